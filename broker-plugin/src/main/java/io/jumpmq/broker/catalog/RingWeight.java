package io.jumpmq.broker.catalog;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * What the catalog remembers about the weight of a ring's destination: who has set it, whether it is pinned, and with which
 * key the destination's clients bind. A later bind with another weight <i>undoes</i> the weight that was set.
 *
 * <p>The weight and its author outlast the destination, since a client may declare that again. The operator's weight, the key
 * and the pin decide binds and unbinds, and end with the destination.
 *
 * @param weight the weight that an operator, a file or a retirement has last set; 0 if that took the destination off the ring
 * @param recordedAuthor null if the catalog has recorded none; then {@code weight} is the operator's weight
 * @param ringEpoch the ring's epoch before the author's change
 * @param binder the user of the last bind that has changed the weight since, even a deferred one; empty if no bind has
 * @param operatorWeight the weight that the pin and {@code boundKey} refer to. It can differ from {@code weight}: a
 *     retirement sets 0, but the pin outlasts it
 * @param boundKey the key with which a client last bound the destination, and will unbind it; empty if there is none
 * @param pinned whether every bind gets the operator's weight instead of its own
 */
public record RingWeight(
        DestinationKind kind,
        String destination,
        int weight,
        @Nullable Author recordedAuthor,
        long ringEpoch,
        String binder,
        int operatorWeight,
        String boundKey,
        boolean pinned) {
    public RingWeight {
        weight = recordedAuthor == null ? operatorWeight : weight;
    }

    /** The record of a destination whose weight no operator, file or retirement has set. */
    static RingWeight unset(DestinationKind kind, String destination) {
        return new RingWeight(kind, destination, 0, null, 0, "", 0, "", false);
    }

    /** Whether the weight has an author. An operator's weight that is not pinned needs no recorded author. */
    boolean hasAuthor() {
        return hasRecordedAuthor() || (hasOperatorWeight() && !pinned);
    }

    public boolean hasRecordedAuthor() {
        return recordedAuthor != null;
    }

    /** The recorded author, or else an unknown operator. */
    public Author author() {
        return Objects.requireNonNullElse(recordedAuthor, Author.OPERATOR);
    }

    /**
     * Whether a bind has undone the weight, given the destination's weight on the ring. A bind does not undo an automatic
     * retirement: the broker retires a queue only until its consumer returns.
     */
    public boolean isUndoneAt(int current) {
        return hasAuthor() && current > 0 && current != weight && author().role() != Author.Role.BROKER;
    }

    /** Whether the broker has retired the queue, and no bind has put it back since. */
    public boolean isRetiredByBroker() {
        return author().role() == Author.Role.BROKER && binder.isEmpty();
    }

    /** Whether an operator has pinned a weight, or set another than the one that the destination's clients bind with. */
    public boolean hasOperatorWeight() {
        return pinned || operatorWeight != (boundKey.isEmpty() ? 0 : Integer.parseInt(boundKey));
    }

    /** Whether a binding with this key has the operator's weight, so that its client knows it by {@link #boundKey}. */
    public boolean isOperatorsBinding(String key) {
        return hasOperatorWeight() && (pinned || Integer.parseInt(key) == operatorWeight);
    }

    RingWeight with(Change.OperatorWeight set) {
        return new RingWeight(
                kind,
                destination,
                weight,
                recordedAuthor,
                ringEpoch,
                binder,
                set.weight(),
                set.boundKey(),
                set.pinned());
    }

    RingWeight withoutOperatorWeight() {
        return new RingWeight(kind, destination, weight, recordedAuthor, ringEpoch, binder, 0, "", false);
    }

    RingWeight with(Change.AuthoredWeight set) {
        return new RingWeight(
                kind,
                destination,
                set.weight(),
                set.author(),
                set.ringEpoch(),
                set.binder(),
                operatorWeight,
                boundKey,
                pinned);
    }

    RingWeight withoutAuthor() {
        return new RingWeight(kind, destination, 0, null, 0, "", operatorWeight, boundKey, pinned);
    }

    Change.OperatorWeight operatorForm() {
        return new Change.OperatorWeight(kind, destination, operatorWeight, boundKey, pinned);
    }

    Change.AuthoredWeight authoredForm(String boundBy) {
        return new Change.AuthoredWeight(kind, destination, weight, author(), ringEpoch, boundBy);
    }
}
