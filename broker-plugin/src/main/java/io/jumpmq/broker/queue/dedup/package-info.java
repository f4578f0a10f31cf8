/** The deduplication window: the ids that a queue has accepted, in memory and in its log. */
@NullMarked
package io.jumpmq.broker.queue.dedup;

import org.jspecify.annotations.NullMarked;
