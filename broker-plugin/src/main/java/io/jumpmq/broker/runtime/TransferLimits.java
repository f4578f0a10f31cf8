package io.jumpmq.broker.runtime;

/**
 * The batch sizes and flow control windows of replication and failover. They are not configurable; simulation tests
 * choose small values, so that a few messages reach the limits.
 *
 * @param readMessages the most messages in one read from disk for a follower's catch-up or for a resumption
 * @param readBytes the most bytes in such a read
 * @param catchUpBytes how many bytes of a catch-up may be in flight on a lane
 * @param laneBytes the most bytes on a lane that the follower has not flushed. If confirms wait for that follower,
 *     publishers pause at half this limit. Otherwise the leader stops sending it new messages at the limit, and it
 *     catches up later
 * @param publishBytes the credit window for one loop's publishes to a queue in a cluster
 * @param comparisons for how many queues of a lane the leader compares the follower's messages with its own at once
 */
public record TransferLimits(
        int readMessages, int readBytes, int catchUpBytes, int laneBytes, int publishBytes, int comparisons) {
    public static final TransferLimits DEFAULT = new TransferLimits(1_024, 256 << 10, 1 << 20, 16 << 20, 4 << 20, 128);
}
