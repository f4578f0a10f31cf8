package io.jumpmq.broker.queue.port;

/**
 * A publish that its origin keeps until it is answered, and sends again after losing the leader or the lane to it.
 *
 * @param origin the {@link Origin#id}
 * @param number its sequence number among this origin's publishes to this queue, starting at 1; gaps are allowed
 * @param resent whether an earlier attempt may have reached a leader
 * @param awaitsSafety whether the answer waits until the message is safe. If not, the leader answers at once, and
 *     reports even a message that the full queue has refused as accepted
 * @param isStale whether a router has sent it by an outdated route
 */
public record NumberedPublish(
        long origin, long number, boolean resent, boolean awaitsSafety, boolean isStale, Publication publication) {
    /** Creates a publish that is answered once it is safe, and whose route is not outdated. */
    public NumberedPublish(long origin, long number, boolean resent, Publication publication) {
        this(origin, number, resent, true, false, publication);
    }

    public NumberedPublish asStale() {
        return new NumberedPublish(origin, number, resent, awaitsSafety, true, publication);
    }

    public int footprint() {
        return publication.footprint();
    }
}
