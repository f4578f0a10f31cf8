package io.jumpmq.broker.flow;

/** Why a node cannot take more messages. */
public enum Congestion {
    NONE(""),
    /** The store has reached its limit of unflushed bytes, which delays credit grants. */
    BUSY(""),
    MEMORY("low on memory"),
    DISK("low on disk"),
    CUT_OFF("this router cannot reach a cluster node with quorum");

    private final String reason;

    Congestion(String reason) {
        this.reason = reason;
    }

    /** Whether it blocks publishers. */
    public boolean isAlarm() {
        return !reason.isEmpty();
    }

    /** The reason in {@code connection.blocked}. */
    public String reason() {
        return reason;
    }
}
