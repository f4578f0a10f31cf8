package io.jumpmq.broker.runtime;

/**
 * The batch sizes and flow control windows of replication and failover. They are not configurable; simulation tests
 * choose small values, so that a few messages reach the limits.
 *
 * @param readMessages the most messages in one read for a catch-up or a resumption
 * @param readBytes the most bytes in such a read
 * @param catchUpBytes how much of a catch-up may be in flight on a lane
 * @param laneBytes the limit of unflushed bytes on a lane. If confirms wait for the follower, publishers pause at half
 *     of it. If they do not, the follower gets no more new messages at the limit, and catches up later
 * @param publishBytes the credit window for one loop's publishes to a queue in a cluster
 */
public record TransferLimits(int readMessages, int readBytes, int catchUpBytes, int laneBytes, int publishBytes) {
    public static final TransferLimits DEFAULT = new TransferLimits(1_024, 256 << 10, 1 << 20, 16 << 20, 4 << 20);
}
