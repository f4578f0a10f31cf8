package io.jumpmq.cluster.link;

/** Why a connection between nodes is refused or closed. The code is sent to the peer. */
enum Refusal {
    /**
     * Any other cause, such as a closed socket or an I/O error. Also stands for a code that this version does not know.
     */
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
    /**
     * Both ends have the same node id: a node has connected to itself, or to a node that runs on a copy of its data
     * directory.
     */
    SELF(7),
    /** The node that answered is not the one that was called. */
    OTHER_NODE(8),
    /** The peer has opened more lanes than a link allows. */
    TOO_MANY(9),
    SILENCE(10),
    /** The peer reads so slowly that the limit of unsent bytes is exceeded. */
    UNSENT(11),
    /** The node stops, or has no use for the connection any more. */
    GOODBYE(12),
    /**
     * The requested service is not available: the accepting node does not offer it yet, or one of the two nodes has not
     * joined a cluster.
     */
    NOT_SERVED(13),
    /** One end does not trust the other's certificate, or their TLS settings are incompatible. */
    TLS_FAILED(14),
    /** The refusing node's cluster has replaced that of its peer, after {@code jumpmq store recover}. */
    REPLACED(15);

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
