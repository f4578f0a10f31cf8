package io.jumpmq.gossip;

import org.jspecify.annotations.Nullable;

/**
 * The types of frames. A frame consists of its type and its length as varints, then its body. The ordinal is the type's
 * number, so new types go last. A receiver ignores an unknown type if it is odd, and answers {@link #UNSUPPORTED} if it
 * is even. It also ignores extra bytes at the end of a body, so later versions can add fields.
 */
enum FrameType {
    /** A probe, with a timestamp to echo. */
    PING,
    /** The answer to a probe, with the echoed timestamp. */
    ACK,
    /** Asks a relay to probe a member. The body names that member. */
    PING_REQ,
    /** The relay's probe. The body names the member that asked for it. */
    RELAY,
    /** The probed member's answer to the relay. The body names the member that asked. */
    RELAY_ACK,
    /** The relay's answer to the member that asked. The body names the probed member. */
    INDIRECT_ACK,

    /** Announces the sender's member record; the receiver answers with its own. */
    JOIN,
    /** A member's record, to be passed on. */
    MEMBER,
    /**
     * A short form of {@link #MEMBER}, with only the {@link Member}'s id, generation, incarnation and state. It is
     * passed on.
     */
    STATE,
    /** A member's record that {@link Repair} sends to a peer that lacks it. It is not passed on. */
    REPAIRED_MEMBER,

    /** Reports a frame type that the sender does not know. */
    UNSUPPORTED,

    // The bodies of the following types begin with the number of a topic.

    /** The checksum of the whole topic. */
    DIGEST,
    /**
     * The topic's {@link Checksums}, one per group of entries. The receiver answers with its entries in the groups that
     * differ.
     */
    COMPARE,
    /** An item of a {@link LatestTopic}: its publisher's id and generation, its key, its version and its payload. */
    LATEST,
    /** As {@link #LATEST}, but sent by {@link Repair}, and not passed on. */
    REPAIRED_LATEST,
    /** An item of an {@link EveryTopic}: stream, sequence and payload. */
    ITEM,
    /** As {@link #ITEM}, but sent in answer to a {@link #PULL}, and not passed on. */
    PULLED_ITEM,
    /** A stream and its head: the sequence number up to which the sender has all items. */
    HEAD,
    /** Requests missing items: a stream, the first missing sequence number, and the number of items. */
    PULL,
    /** Says that the sender no longer has the pulled items: a stream and its head. */
    GONE;

    private static final FrameType[] ALL = values();

    static @Nullable FrameType of(long number) {
        return number < ALL.length ? ALL[(int) number] : null;
    }
}
