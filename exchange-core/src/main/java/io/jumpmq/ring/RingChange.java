package io.jumpmq.ring;

import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The result of a command: the ring before and after it. Both are the same object if nothing changed. */
public final class RingChange<D> {
    /** A destination's number of buckets before and after the change; 0 if it is not on that ring. */
    public record Weight(int before, int after) {
        public boolean changed() {
            return before != after;
        }
    }

    private final RingState<D> before;
    private final RingState<D> after;
    private volatile @Nullable Movement<D> movement;

    public RingChange(RingState<D> before, RingState<D> after) {
        this.before = before;
        this.after = after;
    }

    public RingState<D> before() {
        return before;
    }

    public RingState<D> after() {
        return after;
    }

    public boolean changed() {
        return before.epoch() != after.epoch();
    }

    /** The weights of all destinations on either ring, starting with those on the earlier one. */
    public Map<D, Weight> weights() {
        Map<D, Integer> are = after.weights();
        Map<D, Weight> all = new LinkedHashMap<>();
        before.weights().forEach((one, was) -> all.put(one, new Weight(was, are.getOrDefault(one, 0))));
        are.forEach((one, is) -> all.putIfAbsent(one, new Weight(0, is)));
        return all;
    }

    /** The shares of keys that moved between destinations. The first call takes O(buckets). Thread-safe. */
    public Movement<D> movement() {
        Movement<D> known = movement;
        if (known == null) {
            known = Movement.between(before, after);
            movement = known;
        }
        return known;
    }

    /** Two changes are equal when they lead from equal rings to equal rings. */
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof RingChange<?> that && before.equals(that.before) && after.equals(that.after);
    }

    @Override
    public int hashCode() {
        return 31 * before.hashCode() + after.hashCode();
    }

    @Override
    public String toString() {
        return before + " to " + after;
    }
}
