package io.jumpmq.broker.queue.elastic.balancing;

/**
 * For how long all members of an elastic queue have owed an acknowledgement, and none has sent one. A member's own
 * measurement begins anew with each consumer. This one belongs to the queue, so it outlasts restarts of the consumers.
 */
final class Silence {
    private long millis;
    private boolean wereAllAwaited;

    long millis() {
        return millis;
    }

    /** Adds a round without an acknowledgement, if the queue has waited for all members at its start and at its end. */
    void endRound(long roundMillis, boolean areAllAwaited) {
        millis += wereAllAwaited && areAllAwaited ? roundMillis : 0;
        wereAllAwaited = areAllAwaited;
    }

    void end() {
        millis = 0;
        wereAllAwaited = false;
    }
}
