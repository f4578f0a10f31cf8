/**
 * Runs queues on their loops and connects them to publishers, the store, the catalog and other nodes.
 *
 * <p>A {@link Publisher} routes messages, hands them to their queues, and collects the answers. It nacks a message
 * whose queue was deleted before the message arrived. {@link QueueActivity} lists the queues that have been active, so
 * that periodic sampling visits only those.
 */
@NullMarked
package io.jumpmq.broker.runtime;

import org.jspecify.annotations.NullMarked;
