package io.jumpmq.broker.queue.elastic;

/**
 * Follows the messages that an elastic queue has found in its log at a restart, a failover or a change of its key. The queue
 * does not know their keys' waits: it <i>restores</i> each by parking the key when the message is about to leave. That takes
 * long for very many keys, so the queue restores one <i>slice</i> of them, and continues at its next tick.
 */
final class InheritedBacklog {
    /** A queue that has restored no wait for this long is no longer busy with that. */
    private static final long RESTORING_MILLIS = 5_000;

    private final int slice;
    private int restoredInSlice;

    private long lastPosition = -1;
    private int restoredKeys;
    private long restoredMillis = Long.MIN_VALUE;

    /** The last of the messages of unknown age; -1 once a consumer has finished one of them. */
    private long lastUnmeasuredPosition = -1;

    /** @param slice how many waits the queue restores between two ticks */
    InheritedBacklog(int slice) {
        this.slice = slice;
    }

    /** A change of the key does not show whether the messages from before a restart or failover move. */
    void takeOver(InheritedBacklog replaced) {
        lastUnmeasuredPosition = replaced.lastUnmeasuredPosition;
    }

    /** @param hasUnknownAge false if the queue has measured this last message's age before a change of its key */
    void endAt(long position, boolean hasUnknownAge) {
        lastPosition = position;
        if (hasUnknownAge) {
            lastUnmeasuredPosition = position;
        }
    }

    boolean includes(long position) {
        return position <= lastPosition;
    }

    /** Notes that a consumer is done with a message. */
    void finished(long position) {
        if (isUnmeasured(position)) {
            lastUnmeasuredPosition = -1;
        }
    }

    /** Whether the queue knows neither how old this message is, nor that consumers finish any such message. */
    boolean isUnmeasured(long position) {
        return position <= lastUnmeasuredPosition;
    }

    // Restoring waits.

    void restored(long position, long nowMillis) {
        restoredInSlice++;
        if (includes(position)) {
            restoredKeys++;
            restoredMillis = nowMillis;
        }
    }

    int restoredKeys() {
        return restoredKeys;
    }

    boolean hasRestoredLately(long nowMillis) {
        return restoredMillis > nowMillis - RESTORING_MILLIS;
    }

    /** Whether no ready message may be offered before {@link #beginSlice}. */
    boolean isSliceOver() {
        return restoredInSlice >= slice;
    }

    void beginSlice() {
        restoredInSlice = 0;
    }
}
