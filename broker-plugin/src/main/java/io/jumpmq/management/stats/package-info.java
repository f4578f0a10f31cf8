/** Periodic samples of the node's counters, and the rates and chart histories computed from them. */
@NullMarked
package io.jumpmq.management.stats;

import org.jspecify.annotations.NullMarked;
