/**
 * The queue core: a queue's messages, consumers, limits and dead-lettering. It is deterministic, and receives the time
 * as an argument. Each queue's state belongs to one event loop.
 *
 * <p>{@link MessageQueue} handles the calls of publishers and consumers. {@link QueueAssembly} creates the queue's
 * parts, and {@link QueueLifecycle} applies what concerns all of them: recovery, new settings, timers, purges and
 * deletion. For a new key or tenant, {@link KeyChange} hands the messages and consumers to new parts.
 *
 * <p>The subpackages have the parts through which messages pass:
 *
 * <ul>
 *   <li>{@code backlog} keeps the ready messages, in memory or paged out. {@link QueuePaging} passes the result of each
 *       load to the part that asked for it.
 *   <li>{@code delivery} chooses the next message and its consumer, and keeps the message until it is settled.
 *   <li>{@code window} finds how many unsettled deliveries a client needs.
 *   <li>{@code retry} decides when a requeued message returns.
 *   <li>{@code forward} sends dead letters and due messages to other queues.
 *   <li>{@code dedup} discards repeated messages.
 *   <li>{@code log} has the interface to the store, and keeps the queue's own state there.
 *   <li>{@code elastic} and {@code delay} have the backlogs and feeds of elastic queues and of delayed exchanges.
 * </ul>
 *
 * <p>This package has the parts that serve operators and workers:
 *
 * <ul>
 *   <li>{@link QueuePause} keeps an operator's pause, until the queue is resumed or the pause's duration has passed.
 *   <li>{@link MessageMoves} reads, takes and relays single messages for redrives, retirements and operators.
 *   <li>{@link WorkerRequests} carries out extensions, postponements and back-offs, and {@link BackOffs} stores the
 *       back-offs. Reasons: {@code docs/decisions/0028-delivery-requests.md}.
 *   <li>A {@link HangDetector} finds the deliveries that stay unacknowledged, by a periodic review. On a ring's classic or quorum
 *       queue, {@link RingQueueMeter} also finds the late messages.
 * </ul>
 */
@NullMarked
package io.jumpmq.broker.queue;

import org.jspecify.annotations.NullMarked;
