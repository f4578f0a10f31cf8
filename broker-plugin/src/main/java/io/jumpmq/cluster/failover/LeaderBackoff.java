package io.jumpmq.cluster.failover;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.runtime.Claimants;

/** Schedules the attempts of one loop's queues to reach leaders that are about to start. */
final class LeaderBackoff {
    /** An idle origin stops its own attempts after this time, since a leader that starts later requests its resumption. */
    static final long LEADER_WAIT_MILLIS = Claimants.REQUEST_MILLIS;

    private static final long MIN_DELAY_MILLIS = 2;
    private static final long MAX_DELAY_MILLIS = 100;

    /** When thousands of queues wait, their attempts must leave time for the leaders to start. */
    private static final int ATTEMPTS_PER_MILLI = 5;

    private final Loop loop;
    private int scheduled;

    LeaderBackoff(Loop loop) {
        this.loop = loop;
    }

    /** Schedules an attempt for a queue that has waited this long. */
    void schedule(Runnable attempt, long waitedMillis) {
        long delayMillis =
                Math.max(delayMillis(waitedMillis), Math.min(scheduled++ / ATTEMPTS_PER_MILLI, LEADER_WAIT_MILLIS));
        loop.schedule(
                () -> {
                    scheduled--;
                    attempt.run();
                },
                delayMillis);
    }

    /** The delay before the next attempt: an eighth of the wait so far, within the limits. */
    private static long delayMillis(long waitedMillis) {
        return Math.max(MIN_DELAY_MILLIS, Math.min(waitedMillis / 8, MAX_DELAY_MILLIS));
    }
}
