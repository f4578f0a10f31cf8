package io.jumpmq.app;

import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * Checks whether a history has an order that fits real time and explains every response. It uses the search of Wing and
 * Gong ("Testing and verifying concurrent objects", 1993), with Lowe's cache of tried states. The design decision on
 * the catalog log, in docs/decisions, explains why no library is used.
 */
final class Linearizability<S> {
    /** The response time of an operation with an unknown outcome, which may take effect at any later time, or never. */
    static final long NEVER = Long.MAX_VALUE;

    /**
     * One operation of a client.
     *
     * @param effect gives the state after the operation, or empty if its response is impossible in the given state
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
