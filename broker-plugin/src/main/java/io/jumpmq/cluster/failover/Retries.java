package io.jumpmq.cluster.failover;

/** The delays between attempts to reach a leader that is about to start. */
final class Retries {
    /** How long a new leader waits for resumptions. One that brings nothing is of no use afterwards. */
    static final long LEADER_WAIT_MILLIS = 1_000;

    static final long FIRST_DELAY_MILLIS = 2;
    private static final long MAX_DELAY_MILLIS = 100;

    private Retries() {}

    static long after(long delayMillis) {
        return Math.min(2 * delayMillis, MAX_DELAY_MILLIS);
    }
}
