/**
 * The deduplication window: the ids that a queue has accepted, in memory and in its log.
 *
 * <p>{@link Deduplication} discards a message whose id is in the window, unless the message has an {@link Exemption}.
 * A {@link CopyMark} gives a worker's copy of a delivery an id of its own.
 */
@NullMarked
package io.jumpmq.broker.queue.dedup;

import org.jspecify.annotations.NullMarked;
