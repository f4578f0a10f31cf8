package io.jumpmq.cluster.link;

import java.util.LinkedHashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs problems between nodes. A lasting problem is logged once, and then repeated at intervals. Thread-safe. */
final class LinkLog {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.cluster");
    private static final long REPEATED_MILLIS = 600_000;
    private static final int MAX_TROUBLES = 1_000;

    /**
     * Identifies a problem, so that it is logged once.
     *
     * @param what empty for malformed input, whose text differs each time
     */
    private record Trouble(String where, String what) {}

    private final Map<Trouble, Long> told = new LinkedHashMap<>();

    /** Logs that a connection could not be opened, or was closed for a reason that an operator can fix. */
    void trouble(String where, LinkException reason, boolean isPeers, long nowMillis) {
        if (isNews(where, reason, nowMillis)) {
            LOG.warn("{} {}: {}", isPeers ? "Refused by" : "No link with", where, reason.reason());
        } else {
            LOG.debug("Still no link with {}: {}", where, reason.reason());
        }
    }

    synchronized boolean isNews(String where, LinkException reason, long nowMillis) {
        Trouble trouble = new Trouble(where, reason.refusal() == Refusal.BAD_FRAME ? "" : reason.reason());
        Long before = told.get(trouble);
        if (before != null && nowMillis - before < REPEATED_MILLIS) {
            return false;
        }
        told.remove(trouble);
        told.put(trouble, nowMillis);
        if (told.size() > MAX_TROUBLES) {
            told.remove(told.keySet().iterator().next());
        }
        return true;
    }

    void linked(NodeIdentity peer) {
        LOG.info("Linked with node {}, JumpMQ {}", peer, peer.version());
    }

    void unlinked(NodeIdentity peer, String reason) {
        LOG.info("No longer linked with node {}: {}", peer, reason);
    }

    /** Forgets the problems of a connection that works again, so that its next problem is logged at once. */
    synchronized void well(String where) {
        told.keySet().removeIf(trouble -> trouble.where.equals(where));
    }
}
