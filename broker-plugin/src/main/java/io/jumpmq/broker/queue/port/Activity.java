package io.jumpmq.broker.queue.port;

/** What a queue with a single active consumer tells a consumer about its role: that it stands by, or why it has become active. */
public enum Activity {
    STANDBY(""),

    /** The queue no longer has a single active consumer, and serves all. */
    SHARED(""),

    FIRST("the queue had no active consumer"),
    AFTER_CANCEL("the previous consumer was cancelled"),
    AFTER_CLOSE("the previous consumer has closed its channel, timed out or lost its connection"),
    PRIORITY("it has a higher priority than the previous consumer"),
    BALANCE("the ring spreads its queues over the workers"),
    NEW_LEADER("the queue has a new leader");

    private final String cause;

    Activity(String cause) {
        this.cause = cause;
    }

    /** Whether the consumer has become the single active one. */
    public boolean isTakeover() {
        return this != STANDBY && this != SHARED;
    }

    /** The cause of a takeover, for the log. */
    public String cause() {
        return cause;
    }
}
