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
    private boolean isUnmeasured;

    /** @param slice how many waits the queue restores between two ticks */
    InheritedBacklog(int slice) {
        this.slice = slice;
    }

    /** @param hasUnknownAge false if the queue has measured the messages' ages before a change of its key */
    void endAt(long position, boolean hasUnknownAge) {
        lastPosition = position;
        isUnmeasured = hasUnknownAge;
    }

    boolean includes(long position) {
        return position <= lastPosition;
    }

    /** Notes that a consumer is done with a message. */
    void finished(long position) {
        isUnmeasured = isUnmeasured && !includes(position);
    }

    /** Whether the queue knows neither how old these messages are, nor that consumers finish any. */
    boolean isUnmeasured() {
        return isUnmeasured;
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
