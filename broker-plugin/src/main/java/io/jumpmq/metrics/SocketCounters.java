package io.jumpmq.metrics;

import org.jspecify.annotations.Nullable;

/**
 * The traffic of one connection's socket, or the totals of all sockets on an event loop. A connection adds each count
 * to its loop's totals too, so the totals include closed connections. The values only grow.
 */
public final class SocketCounters {
    private final @Nullable SocketCounters loop;
    private long receivedBytes;
    private long reads;
    private long sentBytes;
    private long writes;

    private SocketCounters(@Nullable SocketCounters loop) {
        this.loop = loop;
    }

    /** Creates the totals of a loop. */
    public static SocketCounters ofLoop() {
        return new SocketCounters(null);
    }

    /** Creates the counters of a connection, which also count in its loop's totals. */
    public static SocketCounters ofConnection(SocketCounters loop) {
        return new SocketCounters(loop);
    }

    /** Counts a read. */
    public void received(int bytes) {
        receivedBytes += bytes;
        reads++;
        if (loop != null) {
            loop.received(bytes);
        }
    }

    /** Counts a write. */
    public void sent(int bytes) {
        sentBytes += bytes;
        writes++;
        if (loop != null) {
            loop.sent(bytes);
        }
    }

    public long receivedBytes() {
        return receivedBytes;
    }

    /** The number of reads. */
    public long reads() {
        return reads;
    }

    public long sentBytes() {
        return sentBytes;
    }

    /** The number of writes. */
    public long writes() {
        return writes;
    }
}
