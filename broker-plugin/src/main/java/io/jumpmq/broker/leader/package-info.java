/**
 * The leader of one queue on this node: {@link io.jumpmq.broker.leader.LocalQueue} and its parts.
 *
 * <p>{@link Leadership} starts and ends the leader. {@link LocalQueue} passes calls to the queue's core, and
 * {@link QueueUpkeep} then updates the queue's memory, credit and timer. {@link CreditGrants} renews the credit of the
 * loops that publish. {@link QueueDeletion} lets the queue check a condition such as {@code if-empty} and stop
 * accepting messages in one step.
 *
 * <p>These parts keep keys in order while they move between queues:
 *
 * <ul>
 *   <li>A change of an ordered ring adds a {@link io.jumpmq.broker.catalog.RingWait} to the catalog for each queue that
 *       loses keys. Until that queue's {@link RingWaitWatch} ends the wait, the {@link RingGate} of each gaining queue
 *       holds the newer messages of those keys. If a queue refuses a message because its route is outdated, the publisher's
 *       {@link io.jumpmq.broker.fence.RouteFence} resends it.
 *   <li>A retiring queue has left its ring, but its keys take a {@link io.jumpmq.broker.exchange.Detour} through it
 *       until its {@link RetirementWatch} has moved its backlog. While a ring wait protects the queue's messages, its
 *       {@link BacklogRelay} passes them to the consumers of the other queues instead of moving them.
 *   <li>The {@link TransferFence} refuses what could break the order of a transfer: a message behind a refused one, or
 *       from a replaced sender.
 * </ul>
 */
@NullMarked
package io.jumpmq.broker.leader;

import org.jspecify.annotations.NullMarked;
