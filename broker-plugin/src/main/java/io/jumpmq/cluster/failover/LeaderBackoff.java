package io.jumpmq.cluster.failover;

import io.jumpmq.broker.runtime.Claimants;

/** The delays between attempts to reach a leader that is about to start. */
final class LeaderBackoff {
    /**
     * How long a new leader waits before it asks the origins for their resumptions. An origin without pending work
     * stops retrying after this time, and waits to be asked.
     */
    static final long LEADER_WAIT_MILLIS = Claimants.REQUEST_MILLIS;

    private static final long MIN_DELAY_MILLIS = 2;

    /** The longest delay. An origin that will be woken uses it from the start, in case that event never comes. */
    static final long MAX_DELAY_MILLIS = 100;

    private LeaderBackoff() {}

    /** The delay before the next attempt: an eighth of the time waited so far, within fixed bounds. */
    static long delayMillis(long waitedMillis) {
        return Math.max(MIN_DELAY_MILLIS, Math.min(waitedMillis / 8, MAX_DELAY_MILLIS));
    }
}
