/** A queue's counters, and the snapshots that operators see. */
@NullMarked
package io.jumpmq.broker.queue.stats;

import org.jspecify.annotations.NullMarked;
