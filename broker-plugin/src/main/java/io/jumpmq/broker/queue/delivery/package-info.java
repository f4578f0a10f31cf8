/**
 * Chooses the next message and its consumer, and keeps deliveries until they are settled.
 *
 * <ul>
 *   <li>The {@link Feed} chooses the next message, and the {@link Dispatcher} its consumer.
 *   <li>Before each delivery, {@link DeliveryControl} decides whether a pause, a back-off, an outage or a limit on the
 *       rate or concurrency forbids it.
 *   <li>{@link Deliveries} keeps the messages until they are settled. When memory is short, {@link DeliveryMemory}
 *       releases their bodies and throttles the consumers.
 *   <li>{@link Relays} passes a retiring queue's deliveries to this queue's consumers, ahead of the backlog.
 * </ul>
 */
@NullMarked
package io.jumpmq.broker.queue.delivery;

import org.jspecify.annotations.NullMarked;
