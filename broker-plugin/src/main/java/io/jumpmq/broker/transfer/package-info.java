/**
 * Takes messages from a queue to another place without loss and in order: for moving messages, returning dead letters,
 * draining a queue from a ring, and shovels.
 *
 * <p>A {@link Transfer} acknowledges each message to its source after the target has confirmed it. {@link QueueTarget}
 * publishes to the cluster's queues, where a {@code broker.leader.TransferFence} refuses what could break the order.
 * Reasons: {@code docs/decisions/0024-transfers.md}.
 */
@NullMarked
package io.jumpmq.broker.transfer;

import org.jspecify.annotations.NullMarked;
