package io.jumpmq.broker.queue;

import io.jumpmq.broker.loop.Sized;

/**
 * A publish that its origin keeps until it is answered, and sends again after losing the leader or the lane to it.
 *
 * @param origin the {@link Origin#id}
 * @param number from 1, rising for each origin and queue; gaps are allowed
 * @param resent whether an earlier attempt may have reached a leader
 */
public record NumberedPublish(long origin, long number, boolean resent, Publication publication) implements Sized {
    @Override
    public int footprint() {
        return publication.footprint();
    }
}
