package io.jumpmq.cluster.failover;

import io.jumpmq.broker.runtime.Claimants;

/** The delays between attempts to reach a leader that is about to start. */
final class LeaderBackoff {
    /** How long a new leader waits before it requests resumptions. An idle origin stops its own attempts then. */
    static final long LEADER_WAIT_MILLIS = Claimants.REQUEST_MILLIS;

    private static final long MIN_DELAY_MILLIS = 2;
    private static final long MAX_DELAY_MILLIS = 100;

    private LeaderBackoff() {}

    /** A retry lengthens a pause by an eighth at most. */
    static long delayMillis(long waitedMillis) {
        return Math.max(MIN_DELAY_MILLIS, Math.min(waitedMillis / 8, MAX_DELAY_MILLIS));
    }
}
