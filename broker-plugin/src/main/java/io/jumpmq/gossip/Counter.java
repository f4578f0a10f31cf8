package io.jumpmq.gossip;

/** The events that {@link Gossip#count} has counted since the start. */
public enum Counter {
    DATAGRAMS_SENT,
    BYTES_SENT,
    DATAGRAMS_RECEIVED,
    BYTES_RECEIVED,

    /** Items that were sent, by push or on request. */
    ITEMS_SENT,
    /** Items that arrived, duplicates included. */
    ITEMS_RECEIVED,
    /** Items that arrived but were already known. */
    DUPLICATES,
    /** Exceptions from handlers. The item still counts as delivered, so it delays no other. */
    HANDLER_FAILURES,

    /** Suspicions that this member raised because a probe got no answer. */
    SUSPICIONS,
    /** Suspicions about this member that it has refuted. */
    REFUTATIONS,
    /** Received frames of a type from a later version. */
    UNKNOWN_FRAMES,
    /** Sent frames that a receiver did not support. */
    UNSUPPORTED_FRAMES,

    DROPPED_OVERSIZED,
    /** Datagrams that were too short to be sealed. */
    DROPPED_TRUNCATED,
    /** Datagrams with another version, cluster or key. */
    DROPPED_FOREIGN,
    /** Datagrams that failed authentication, because they were forged, damaged or truncated. */
    DROPPED_FORGED,
    /**
     * Datagrams that were received before, sent before their sender's last restart, or meant for another member or an
     * earlier run of this one.
     */
    DROPPED_REPLAYED,
    /** Authentic datagrams with malformed content. */
    DROPPED_MALFORMED
}
