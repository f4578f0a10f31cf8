package io.jumpmq.cluster.link;

import org.jspecify.annotations.Nullable;

/**
 * The type of a frame. On the wire, a frame is the length of the rest (4 bytes), its type (1 byte) and its content.
 * Types from {@link #MIN_OPTIONAL} on are for later versions, and a node that does not know them ignores them.
 */
enum FrameType {
    /** The connecting node's first frame, which is never encrypted: see {@link Opening}. */
    OPENING(0),
    /** The agreed protocol version, and whether the link is encrypted. TLS, if it is used, starts after this frame. */
    ACCEPTED(1),
    /** From the connecting node: its identity, the node that it expects, and a nonce. */
    HELLO(2),
    /** From the accepting node: its identity and a nonce. */
    CHALLENGE(3),
    /** From the connecting node: the proof that it knows the cluster secret. */
    PROOF(4),
    /** From the accepting node: the proof that it knows the cluster secret. */
    WELCOME(5),
    /** Closes the connection, during or after the handshake. It contains a code and a reason. */
    GOODBYE(6),
    HEARTBEAT(7),
    // Opens a lane. The content of this frame type and of all later ones begins with a lane number of 4 bytes.
    OPEN_LANE(8),
    LANE_OPENED(9),
    MESSAGE(10),
    /**
     * An {@linkplain Lane#extend optional message} on a lane. It contains the extension's number (2 bytes) and its
     * content.
     */
    EXTENSION(11),
    /** Contains the number of an extension that the sender does not know. */
    UNKNOWN_EXTENSION(12),
    /** Closes a lane, and contains the reason. */
    CLOSE_LANE(13);

    static final int MIN_OPTIONAL = 128;

    private static final FrameType[] ALL = values();

    private final int code;

    FrameType(int code) {
        this.code = code;
    }

    int code() {
        return code;
    }

    /** Whether frames of this type belong to a lane of an open link. */
    boolean isOfLane() {
        return code >= OPEN_LANE.code;
    }

    static @Nullable FrameType of(int code) {
        return code < ALL.length ? ALL[code] : null;
    }
}
