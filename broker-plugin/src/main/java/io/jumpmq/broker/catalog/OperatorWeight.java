package io.jumpmq.broker.catalog;

/**
 * A weight that an operator has given to a ring's destination. A bind with another weight <i>undoes</i> it, unless it
 * is pinned. This record decides binds and unbinds, and ends with its destination. An {@link AuthoredWeight} says who has
 * set the weight.
 *
 * @param weight 0 if the operator has taken the destination off the ring
 * @param boundKey the key with which a client last bound the destination, and will unbind it; empty if there is none
 * @param pinned whether every bind gets this weight instead of its own
 */
public record OperatorWeight(DestinationKind kind, String destination, int weight, String boundKey, boolean pinned) {
    /** Whether a bind has undone it, given the destination's weight on the ring. */
    public boolean isUndoneAt(int current) {
        return !pinned && current > 0 && current != weight;
    }

    /** Whether it is worth recording. It is not if the destination's clients bind with the same weight anyway. */
    boolean matters() {
        return pinned || weight != (boundKey.isEmpty() ? 0 : Integer.parseInt(boundKey));
    }
}
