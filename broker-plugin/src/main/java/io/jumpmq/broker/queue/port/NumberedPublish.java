package io.jumpmq.broker.queue.port;

import io.jumpmq.broker.loop.Sized;

/**
 * A publish that its origin keeps until it is answered, and sends again after losing the leader or the lane to it.
 *
 * @param origin the {@link Origin#id}
 * @param number from 1, rising for each origin and queue; gaps are allowed
 * @param resent whether an earlier attempt may have reached a leader
 * @param isStale whether a router has sent it by an outdated route
 */
public record NumberedPublish(long origin, long number, boolean resent, boolean isStale, Publication publication)
        implements Sized {
    /** One whose route holds, as far as its origin knows. */
    public NumberedPublish(long origin, long number, boolean resent, Publication publication) {
        this(origin, number, resent, false, publication);
    }

    @Override
    public int footprint() {
        return publication.footprint();
    }
}
