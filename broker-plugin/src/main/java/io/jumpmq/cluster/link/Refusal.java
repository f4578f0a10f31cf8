package io.jumpmq.cluster.link;

/** Why a connection between nodes is refused or closed. The code is sent to the peer. */
enum Refusal {
    /** An unknown code, most likely from a later version. */
    OTHER(0),
    /** The input is not a frame, or not one that is allowed now. */
    BAD_FRAME(1),
    INCOMPATIBLE_VERSION(2),
    /** One of the two uses TLS, the other does not. */
    TLS_MISMATCH(3),
    WRONG_SECRET(4),
    OTHER_CLUSTER(5),
    /** Another process has the same node id, and is alive. */
    CLONE(6),
    /** A node has called itself. */
    SELF(7),
    /** The node that answered is not the one that was called. */
    OTHER_NODE(8),
    /** The limit of connections or lanes is exceeded. */
    TOO_MANY(9),
    SILENCE(10),
    /** The peer reads so slowly that the limit of unsent bytes is exceeded. */
    UNSENT(11),
    /** The node stops, or has no use for the connection any more. */
    GOODBYE(12),
    /** The node does not serve this kind of lane, or not yet. */
    NOT_SERVED(13),
    /** One end does not trust the other's certificate, or their TLS settings are incompatible. */
    TLS_FAILED(14);

    private static final Refusal[] ALL = values();

    private final int code;

    Refusal(int code) {
        this.code = code;
    }

    int code() {
        return code;
    }

    static Refusal of(int code) {
        return code < ALL.length ? ALL[code] : OTHER;
    }
}
