package io.jumpmq.broker;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/**
 * Named counters, such as the connections per user. A counter's limit applies to its sum over all nodes. Thread-safe.
 */
public final class Tally {
    private final Map<String, Integer> counts = new ConcurrentHashMap<>();
    private volatile Map<String, Integer> elsewhere = Map.of();

    /** Adds one unless the limit is reached. If it returns true, the caller must later call {@link #subtract} once. */
    public boolean add(String name, OptionalInt max) {
        int count = counts.merge(name, 1, Integer::sum);
        if (max.isPresent() && count + elsewhere.getOrDefault(name, 0) > max.getAsInt()) {
            subtract(name, 1);
            return false;
        }
        return true;
    }

    public void subtract(String name, int fewer) {
        counts.computeIfPresent(name, (unused, count) -> count == fewer ? null : count - fewer);
    }

    /** The counts of this node. */
    Map<String, Integer> counts(Predicate<String> wanted) {
        Map<String, Integer> some = new HashMap<>(counts);
        some.keySet().removeIf(wanted.negate());
        return some;
    }

    /** Replaces the counts that other nodes have reported. */
    void countElsewhere(List<Map<String, Integer>> nodes) {
        Map<String, Integer> sums = new HashMap<>();
        nodes.forEach(node -> node.forEach((name, count) -> sums.merge(name, count, Integer::sum)));
        elsewhere = sums;
    }
}
