package io.jumpmq.gossip;

/**
 * The events that a gossip member counts: see {@link Gossip#count}. An <i>item</i> is a payload that is broadcast in a
 * {@link Topic}.
 */
public enum Counter {
    DATAGRAMS_SENT,
    BYTES_SENT,
    DATAGRAMS_RECEIVED,
    BYTES_RECEIVED,

    /** Items that were sent, whether as a broadcast or on request. */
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
    /** Datagrams that were shorter than the header and tag that {@link Seal} adds. */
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
