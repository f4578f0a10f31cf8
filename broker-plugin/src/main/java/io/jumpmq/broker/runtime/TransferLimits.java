package io.jumpmq.broker.runtime;

/**
 * The sizes of reads and windows in replication and failover. They are not settings. Simulations choose small ones, so
 * that a few messages reach them.
 *
 * @param readMessages the most messages in one read for a catch-up or a resumption
 * @param readBytes the most bytes in such a read
 * @param catchUpBytes how much of a catch-up may be in flight on a lane
 * @param laneBytes with this much unflushed on a lane, a follower that confirms do not wait for gets no more new
 *     messages, and catches up later. With half of it, publishers pause if their confirms wait for that follower
 * @param publishBytes the credit window of a loop with a clustered queue
 */
public record TransferLimits(int readMessages, int readBytes, int catchUpBytes, int laneBytes, int publishBytes) {
    public static final TransferLimits DEFAULT = new TransferLimits(1_024, 256 << 10, 1 << 20, 16 << 20, 4 << 20);
}
