package io.jumpmq.broker.catalog;

/**
 * The weight that an operator, a file or a retirement has last given to a ring's destination, with its author. A later
 * bind with another weight <i>undoes</i> it. The record outlasts the destination, since a client may declare that again.
 *
 * @param weight 0 if the author has taken the destination off the ring
 * @param ringEpoch the ring's epoch before the change
 * @param binder the author of the last bind that has changed the weight since, even a deferred one; empty if no bind has
 */
public record AuthoredWeight(
        DestinationKind kind, String destination, int weight, Author author, long ringEpoch, String binder) {
    /**
     * Whether a bind has undone it, given the destination's weight on the ring. A bind does not undo an automatic
     * retirement: the broker retires a queue only until its consumer returns.
     */
    public boolean isUndoneAt(int current) {
        return current > 0 && current != weight && author.role() != Author.Role.BROKER;
    }

    /** Whether the broker has retired the queue, and no bind has put it back since. */
    public boolean isRetiredByBroker() {
        return author.role() == Author.Role.BROKER && binder.isEmpty();
    }

    AuthoredWeight boundBy(String user) {
        return new AuthoredWeight(kind, destination, weight, author, ringEpoch, user);
    }
}
