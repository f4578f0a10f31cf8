/**
 * Counters and statistics. A counter has one writing thread, unless its class says otherwise. Any thread may read a
 * recent value.
 */
@NullMarked
package io.jumpmq.metrics;

import org.jspecify.annotations.NullMarked;
