/**
 * The backlog of a delayed exchange, ordered by due time.
 *
 * <p>{@link DelayBacklog} holds the pending messages, and {@link DelayFeed} passes them on when they are due.
 */
@NullMarked
package io.jumpmq.broker.queue.delay;

import org.jspecify.annotations.NullMarked;
