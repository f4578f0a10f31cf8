package io.jumpmq.broker.exchange;

import io.jumpmq.plugin.Binding;
import io.jumpmq.plugin.Destination;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds the bindings of a headers exchange that match a message, without testing the others.
 *
 * <p>A <i>rule</i> is a list of conditions that a message must all meet. The index is a trie, in which a rule's path
 * is its conditions in the order of their names. A match follows only the edges that the message's headers fit. An edge
 * has only a hash of its value, so the match tests each rule that it reaches.
 *
 * <p>The trie depends on the current rules alone, so a message takes the same steps on every node. One thread changes
 * it, and any thread may match meanwhile. A rule may have thousands of conditions, so no method is recursive.
 */
final class HeadersIndex {
    /** A header's name and the {@linkplain HeaderCondition#hash hash} of its value. */
    private record Edge(String name, long valueHash) implements Comparable<Edge> {
        static Edge of(String name, @Nullable Object value) {
            return new Edge(name, HeaderCondition.hash(value));
        }

        /** Hash maps also use the order, to search edges that were chosen to have the same hash code. */
        @Override
        public int compareTo(Edge other) {
            int byName = name.compareTo(other.name);
            return byName != 0 ? byName : Long.compare(valueHash, other.valueHash);
        }
    }

    /** Change the maps only through {@link #with} and {@link #without}. */
    private static final class Node {
        volatile Map<Edge, Node> children = Map.of();

        /** The rules whose path ends here. */
        volatile Map<Binding, List<HeaderCondition>> rules = Map.of();

        boolean isEmpty() {
            return children.isEmpty() && rules.isEmpty();
        }
    }

    private final Node root = new Node();

    /** For each header name, the number of rules that ask for it. */
    private final Map<String, Integer> names = new ConcurrentHashMap<>();

    /** Adds one of a binding's rules. Those must differ in the names of their conditions. */
    void add(Binding binding, List<HeaderCondition> rule) {
        Node node = root;
        for (Edge edge : path(rule)) {
            Node child = node.children.get(edge);
            if (child == null) {
                child = new Node();
                node.children = with(node.children, edge, child);
            }
            node = child;
        }
        if (!node.rules.containsKey(binding)) {
            rule.forEach(condition -> names.merge(condition.name(), 1, Integer::sum));
            node.rules = with(node.rules, binding, List.copyOf(rule));
        }
    }

    void remove(Binding binding, List<HeaderCondition> rule) {
        List<Edge> path = path(rule);
        List<Node> parents = new ArrayList<>();
        Node node = root;
        for (Edge edge : path) {
            parents.add(node);
            node = node.children.get(edge);
            if (node == null) {
                return;
            }
        }
        if (!node.rules.containsKey(binding)) {
            return;
        }
        node.rules = without(node.rules, binding);
        path.forEach(edge -> names.computeIfPresent(edge.name, (unused, count) -> count == 1 ? null : count - 1));
        for (int depth = path.size() - 1; depth >= 0 && node.isEmpty(); depth--) {
            node = parents.get(depth);
            node.children = without(node.children, path.get(depth));
        }
    }

    private static List<Edge> path(List<HeaderCondition> rule) {
        return rule.stream()
                .map(condition -> Edge.of(condition.name(), condition.value()))
                .sorted()
                .toList();
    }

    /** Passes the destination of each rule that the headers meet to {@code found}. */
    void match(Map<String, @Nullable Object> headers, Consumer<Destination> found) {
        Set<Edge> fitting = fittingEdges(headers);
        HeaderCondition.Given given = new HeaderCondition.Given(headers);
        Deque<Node> reached = new ArrayDeque<>();
        for (Node node = root; node != null; node = reached.poll()) {
            node.rules.forEach((binding, rule) -> {
                if (meets(given, rule, found)) {
                    found.accept(binding.destination());
                }
            });
            follow(node.children, fitting, reached, found);
        }
    }

    /** A header fits the edge with its value, and the edge with a void value, which asks only for its presence. */
    private Set<Edge> fittingEdges(Map<String, @Nullable Object> headers) {
        Set<Edge> fitting = new HashSet<>();
        headers.forEach((name, value) -> {
            if (names.containsKey(name)) {
                fitting.add(Edge.of(name, value));
                fitting.add(Edge.of(name, null));
            }
        });
        return fitting;
    }

    /** Adds the children whose edges fit. It looks up the members of the smaller collection in the larger one. */
    private static void follow(
            Map<Edge, Node> children, Set<Edge> fitting, Deque<Node> reached, Consumer<Destination> found) {
        Set<Edge> fewer = children.size() < fitting.size() ? children.keySet() : fitting;
        RouteBuffer.charge(found, fewer.size());
        for (Edge edge : fewer) {
            Node child = children.get(edge);
            if (child != null && fitting.contains(edge)) {
                reached.add(child);
            }
        }
    }

    private static boolean meets(HeaderCondition.Given given, List<HeaderCondition> rule, Consumer<Destination> found) {
        for (HeaderCondition condition : rule) {
            RouteBuffer.charge(found, condition.steps());
            if (!given.meets(condition)) {
                return false;
            }
        }
        return true;
    }

    /**
     * Adds a new key, and returns the map to use from now on. Most maps have at most one entry. Those are immutable,
     * because a concurrent map takes several times their memory.
     */
    private static <K, V> Map<K, V> with(Map<K, V> map, K key, V value) {
        if (map.isEmpty()) {
            return Map.of(key, value);
        }
        Map<K, V> larger = map.size() == 1 ? new ConcurrentHashMap<>(map) : map;
        larger.put(key, value);
        return larger;
    }

    /** Removes a key that the map has, and returns the map to use from now on. */
    private static <K, V> Map<K, V> without(Map<K, V> map, K key) {
        if (map.size() == 1) {
            return Map.of();
        }
        map.remove(key);
        return map.size() == 1 ? Map.copyOf(map) : map;
    }
}
