package io.jumpmq.session;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * Divides the process's file descriptors among its listeners, so that no flood of connections leaves the store without
 * files. A tenth of the limit is kept free, beyond what is open for other purposes. The HTTP servers and the links of other
 * nodes each have a share that AMQP clients cannot take. Thread-safe.
 */
public final class SocketBudget {

    /** The process's file descriptors. Each number is negative if it is unknown. */
    public interface Descriptors {

        long limit();

        /** It takes time in proportion to the result. */
        long open();
    }

    private static final long MIN_RESERVE = 32;
    private static final long RESERVE_DIVISOR = 10;
    private static final long MAX_SHARE = 1024;
    private static final long SHARE_DIVISOR = 16;
    private static final long REVIEW_MILLIS = 5_000;

    private final Descriptors descriptors;
    private final AtomicInteger clients = new AtomicInteger();
    private final AtomicInteger links = new AtomicInteger();

    /** How many sockets clients and links may have together. */
    private volatile long capacity = Integer.MAX_VALUE;

    private volatile long limit = -1;
    private volatile boolean acceptsLinks;
    private long unreviewedMillis = REVIEW_MILLIS;

    /** The budget has no limit until its first {@link #review}. */
    public SocketBudget(Descriptors descriptors) {
        this.descriptors = descriptors;
    }

    /** How many sockets the HTTP servers may have together, given the process's limit on file descriptors. */
    public static int httpShare(long limit) {
        return (int) (limit < 0 ? MAX_SHARE : Math.min(MAX_SHARE, limit / SHARE_DIVISOR));
    }

    /**
     * Counts the descriptors that the store, shovels and an embedding application use, if that was not done recently. Only
     * one thread may call it.
     */
    public void review(long elapsedMillis) {
        unreviewedMillis += elapsedMillis;
        if (unreviewedMillis < REVIEW_MILLIS) {
            return;
        }
        unreviewedMillis = 0;
        long socketsBefore = sockets();
        long open = descriptors.open();
        long max = descriptors.limit();
        if (open >= 0 && max >= 0) {
            long others = open - Math.min(socketsBefore, sockets());
            limit = max;
            capacity = max - Math.max(MIN_RESERVE, max / RESERVE_DIVISOR) - httpShare(max) - Math.max(0, others);
        }
    }

    private long sockets() {
        return (long) clients.get() + links.get();
    }

    /** The process's limit on file descriptors; -1 if it is unknown. */
    long descriptorLimit() {
        return limit;
    }

    int clients() {
        return clients.get();
    }

    long maxClients() {
        return Math.max(0, capacity - Math.max(links.get(), linkShare()));
    }

    /** Sets a share aside for the links of other nodes. A node without a cluster leaves that share to its clients. */
    public void reserveLinkShare() {
        acceptsLinks = true;
    }

    /** It has the same size as that of the HTTP servers. Links may grow beyond it while clients leave room. */
    private long linkShare() {
        return acceptsLinks ? httpShare(limit) : 0;
    }

    /** Counts a client's socket, or returns false if there are {@code max} already. */
    boolean tryAddClient(long max) {
        return clients.getAndUpdate(count -> count < max ? count + 1 : count) < max;
    }

    void removeClient() {
        clients.decrementAndGet();
    }

    /** Counts a socket that the cluster's listener has accepted, or returns false if it must be closed. */
    public boolean tryAddLink() {
        long max = Math.max(capacity - clients.get(), linkShare());
        return links.getAndUpdate(count -> count < max ? count + 1 : count) < max;
    }

    public void removeLink() {
        links.decrementAndGet();
    }
}
