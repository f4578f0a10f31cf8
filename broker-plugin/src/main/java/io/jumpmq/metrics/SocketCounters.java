package io.jumpmq.metrics;

import org.jspecify.annotations.Nullable;

/**
 * The traffic of one connection's socket, or the totals of an event loop's sockets: of all, or of those in one virtual
 * host. Each count also goes to the enclosing totals, which therefore include closed connections. The values only grow.
 */
public final class SocketCounters {
    private @Nullable SocketCounters total;
    private long receivedBytes;
    private long reads;
    private long sentBytes;
    private long writes;

    private SocketCounters(@Nullable SocketCounters total) {
        this.total = total;
    }

    /** Creates the totals of a loop. */
    public static SocketCounters ofLoop() {
        return new SocketCounters(null);
    }

    /** Creates counters that also count in these totals. */
    public static SocketCounters within(SocketCounters total) {
        return new SocketCounters(total);
    }

    /** Counts a connection's traffic so far, and from now on, in a virtual host's part of its loop's totals. */
    public void enter(SocketCounters vhost) {
        vhost.receivedBytes += receivedBytes;
        vhost.reads += reads;
        vhost.sentBytes += sentBytes;
        vhost.writes += writes;
        total = vhost;
    }

    /** Counts a read. */
    public void received(int bytes) {
        receivedBytes += bytes;
        reads++;
        if (total != null) {
            total.received(bytes);
        }
    }

    /** Counts a write. */
    public void sent(int bytes) {
        sentBytes += bytes;
        writes++;
        if (total != null) {
            total.sent(bytes);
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
