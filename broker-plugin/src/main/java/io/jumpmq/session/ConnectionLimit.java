package io.jumpmq.session;

import java.util.function.LongSupplier;

/**
 * Limits a node's client connections to {@code connection_max}, or to fewer if the {@link SocketBudget} has no more. A
 * connection counts from the moment it is accepted. Thread-safe.
 */
public final class ConnectionLimit {

    /** A refusal is reported for this long, so that the report does not flicker while clients come and go. */
    private static final long RECENT_MILLIS = 10_000;

    private final int connectionMax;
    private final SocketBudget sockets;
    private final LongSupplier nowMillis;
    private volatile long refusingUntilMillis = Long.MIN_VALUE;

    public ConnectionLimit(int connectionMax, SocketBudget sockets, LongSupplier nowMillis) {
        this.connectionMax = connectionMax;
        this.sockets = sockets;
        this.nowMillis = nowMillis;
    }

    public SocketBudget sockets() {
        return sockets;
    }

    /** Counts a new connection, or returns false if it must be closed. */
    public boolean tryAdd() {
        boolean fits = sockets.tryAddClient(maxConnections());
        if (!fits) {
            refusingUntilMillis = nowMillis.getAsLong() + RECENT_MILLIS;
        }
        return fits;
    }

    public void remove() {
        sockets.removeClient();
    }

    public long maxConnections() {
        return Math.min(connectionMax, sockets.maxClients());
    }

    /** Whether the limit on open files allows fewer connections than {@code connection_max}. */
    public boolean isSetByFiles() {
        return sockets.maxClients() < connectionMax;
    }

    public boolean isReached() {
        return sockets.clients() >= maxConnections();
    }

    /** Whether the next connection would be refused, or one has been refused in the last few seconds. */
    public boolean isRefusing() {
        return isReached() || nowMillis.getAsLong() < refusingUntilMillis;
    }

    /** Says that the limit is reached, and what sets it. */
    public String describe() {
        String cause =
                isSetByFiles() ? "the process may open only " + sockets.descriptorLimit() + " files" : "connection_max";
        return "the node's limit of " + maxConnections() + " connections is reached (" + cause + ")";
    }
}
