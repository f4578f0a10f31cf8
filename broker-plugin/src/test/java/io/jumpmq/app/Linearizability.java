package io.jumpmq.app;

import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * Whether a history has an order that fits real time and explains every answer: the search of Wing and Gong ("Testing and verifying
 * concurrent objects", 1993), with Lowe's cache of what was tried. Decision 6 tells why no library does this.
 */
final class Linearizability<S> {
    /** When an operation was answered whose outcome nobody knows: it takes effect at any later time, or not at all. */
    static final long NEVER = Long.MAX_VALUE;

    /**
     * What a client did.
     *
     * @param effect the state after it; empty: it could not have got its answer in that state
     */
    record Operation<S>(String text, long asked, long answered, Function<S, Optional<S>> effect) {
        @Override
        public String toString() {
            return asked + " to " + (answered == NEVER ? "?" : Long.toString(answered)) + ": " + text;
        }
    }

    private record Attempt<S>(BitSet left, S state) {}

    private final List<Operation<S>> history;
    private final Set<Attempt<S>> tried = new HashSet<>();

    private Linearizability(List<Operation<S>> history) {
        this.history = history;
    }

    static <S> boolean holds(S initial, List<Operation<S>> history) {
        BitSet all = new BitSet();
        all.set(0, history.size());
        return new Linearizability<>(history).search(all, initial);
    }

    private boolean search(BitSet left, S state) {
        long firstAnswer =
                left.stream().mapToLong(i -> history.get(i).answered).min().orElse(NEVER);
        if (firstAnswer == NEVER) {
            return true;
        }
        return tried.add(new Attempt<>(left, state))
                && left.stream().anyMatch(i -> history.get(i).asked <= firstAnswer && canBeNext(i, left, state));
    }

    private boolean canBeNext(int operation, BitSet left, S state) {
        BitSet rest = (BitSet) left.clone();
        rest.clear(operation);
        Optional<S> next = history.get(operation).effect.apply(state);
        return next.isPresent() && search(rest, next.get());
    }
}
