package io.jumpmq.gossip;

/** What {@link Gossip#count} counts, since the start. */
public enum Counter {
    DATAGRAMS_SENT,
    BYTES_SENT,
    DATAGRAMS_RECEIVED,
    BYTES_RECEIVED,

    /** Items that were sent, by push or on request. */
    ITEMS_SENT,
    /** Items that arrived, duplicates included. */
    ITEMS_RECEIVED,
    /** Items that arrived and were known already. */
    DUPLICATES,
    /** Exceptions from handlers. The item still counts as delivered, so it delays no other. */
    HANDLER_FAILURES,

    /** Probes of this member that got no answer. */
    SUSPICIONS,
    /** Suspicions of this member that it has refuted. */
    REFUTATIONS,
    /** Frames of a later version. */
    UNKNOWN_FRAMES,
    /** Frames of this member that a receiver did not support. */
    UNSUPPORTED_FRAMES,

    DROPPED_OVERSIZED,
    /** Too short to hold a sealed datagram. */
    DROPPED_TRUNCATED,
    /** Of another version, cluster or key. */
    DROPPED_FOREIGN,
    /** Failed authentication: forged, damaged or cut. */
    DROPPED_FORGED,
    /** Received before, sent by an earlier generation, or meant for another member or generation. */
    DROPPED_REPLAYED,
    /** Authentic, but not in the format. */
    DROPPED_MALFORMED
}
