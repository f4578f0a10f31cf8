package io.jumpmq.gossip;

import org.jspecify.annotations.Nullable;

/**
 * A frame is its type and its length as varints, then its body. The ordinal is the type's number, so new types go last. A
 * receiver ignores an unknown type if it is odd, and answers {@link #UNSUPPORTED} if it is even. It also ignores bytes at
 * the end of a body, so later versions can add fields.
 */
enum FrameType {
    /** A timestamp to echo. */
    PING,
    /** The echoed timestamp. */
    ACK,
    /** To a relay: the member to probe. */
    PING_REQ,
    /** From a relay to that member: who has asked. */
    RELAY,
    /** Back to the relay: who has asked. */
    RELAY_ACK,
    /** From the relay: the member that has answered. */
    INDIRECT_ACK,

    /** The sender's record; the receiver answers with its own. */
    JOIN,
    /** A member's record, to be passed on. */
    MEMBER,
    /** A member's id, generation, incarnation and state, to be passed on. */
    STATE,
    /** A member's record from repair. */
    REPAIRED_MEMBER,

    /** The type that the receiver does not know. */
    UNSUPPORTED,

    // The others begin with the number of a topic.

    /** The checksum of the whole topic. */
    DIGEST,
    /** The checksum of each bucket; the receiver sends the entries of those that differ. */
    COMPARE,
    /** Origin, generation, key, version and payload. */
    LATEST,
    /** The same from repair. */
    REPAIRED_LATEST,
    /** Stream, sequence and payload. */
    ITEM,
    /** The same on request. */
    PULLED_ITEM,
    /** A stream and its highest contiguous sequence. */
    HEAD,
    /** A stream, the first missing sequence and how many follow. */
    PULL,
    /** A stream and its head: the sender no longer has what was pulled. */
    GONE;

    private static final FrameType[] ALL = values();

    static @Nullable FrameType of(long number) {
        return number < ALL.length ? ALL[(int) number] : null;
    }
}
