package io.jumpmq.cluster.link;

import org.jspecify.annotations.Nullable;

/** Remembers the refusals between a cluster and the one that it has replaced, on either side. Thread-safe. */
public final class Succession {
    /** A former node that has not connected for this long counts as stopped. */
    private static final int QUIET_MILLIS = 10 * Links.MAX_PAUSE_MILLIS;

    private boolean isReplaced;
    private @Nullable String formerHost;
    private long formerMillis;

    /** A node of a cluster that has replaced this node's has refused it. */
    synchronized void refusedBySuccessor() {
        isReplaced = true;
    }

    /**
     * Whether a successor has refused this node since it last had a quorum. A cluster with a quorum is not lost, so its
     * successor may be a rehearsal.
     */
    public synchronized boolean isReplaced(boolean hasQuorum) {
        isReplaced &= !hasQuorum;
        return isReplaced;
    }

    /** This node has refused one of the cluster that its own has replaced. */
    synchronized void refusedFormer(String host, long nowMillis) {
        formerHost = host;
        formerMillis = nowMillis;
    }

    synchronized @Nullable String formerHost(long nowMillis) {
        return nowMillis - formerMillis < QUIET_MILLIS ? formerHost : null;
    }
}
