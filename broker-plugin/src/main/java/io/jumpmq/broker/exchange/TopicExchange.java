package io.jumpmq.broker.exchange;

import io.jumpmq.plugin.Binding;
import io.jumpmq.plugin.Destination;
import io.jumpmq.plugin.ExchangeType;
import io.jumpmq.plugin.NewExchange;
import io.jumpmq.plugin.PublishedMessage;
import io.jumpmq.plugin.Router;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Routes to all destinations whose binding pattern matches the routing key. Both consist of words separated by dots.
 * {@code *} matches one word, and {@code #} matches zero or more.
 */
public final class TopicExchange implements ExchangeType {
    @Override
    public String name() {
        return "topic";
    }

    @Override
    public String description() {
        return "AMQP topic exchange";
    }

    @Override
    public Router create(NewExchange exchange) {
        return new TopicRouter();
    }

    private static final class TopicRouter implements Router {
        private static final KeyBytes ONE_WORD = KeyBytes.of("*");
        private static final KeyBytes ANY_WORDS = KeyBytes.of("#");

        /** A trie by words. */
        private static final class Node {
            final Map<KeyBytes, Node> children = new ConcurrentHashMap<>(2);

            /** How many further words the patterns that reach this node can match. */
            final PatternLengths rest = new PatternLengths();

            /** Null until a pattern ends here. */
            volatile @Nullable DestinationCounts destinations;

            void addDestinationsTo(Consumer<Destination> found) {
                DestinationCounts ending = destinations;
                if (ending != null) {
                    ending.addTo(found);
                }
            }
        }

        private final Node root = new Node();

        @Override
        public void bind(Binding binding) {
            List<KeyBytes> words = words(KeyBytes.of(binding.key()).bytes());
            int[] shapes = shapesOfRests(words);
            Node node = root;
            node.rest.add(shapes[0]);
            for (int depth = 0; depth < words.size(); depth++) {
                node = node.children.computeIfAbsent(words.get(depth), unused -> new Node());
                node.rest.add(shapes[depth + 1]);
            }
            DestinationCounts ending = Objects.requireNonNullElseGet(node.destinations, DestinationCounts::new);
            ending.add(binding.destination());
            node.destinations = ending;
        }

        @Override
        public void unbind(Binding binding) {
            List<KeyBytes> words = words(KeyBytes.of(binding.key()).bytes());
            remove(root, words, shapesOfRests(words), 0, binding.destination());
        }

        /** Returns whether the destination was bound with this pattern. */
        private static boolean remove(
                Node node, List<KeyBytes> words, int[] shapes, int depth, Destination destination) {
            if (depth == words.size()) {
                DestinationCounts ending = node.destinations;
                if (ending == null || !ending.remove(destination)) {
                    return false;
                }
            } else {
                Node child = node.children.get(words.get(depth));
                if (child == null || !remove(child, words, shapes, depth + 1, destination)) {
                    return false;
                } else if (child.rest.isEmpty()) {
                    node.children.remove(words.get(depth));
                }
            }
            node.rest.remove(shapes[depth]);
            return true;
        }

        /** For each depth, the {@linkplain PatternLengths#shape shape} of the pattern's words from there on. */
        private static int[] shapesOfRests(List<KeyBytes> pattern) {
            int[] shapes = new int[pattern.size() + 1];
            int words = 0;
            boolean isOpen = false;
            shapes[pattern.size()] = PatternLengths.shape(words, isOpen);
            for (int depth = pattern.size() - 1; depth >= 0; depth--) {
                if (pattern.get(depth).equals(ANY_WORDS)) {
                    isOpen = true;
                } else {
                    words++;
                }
                shapes[depth] = PatternLengths.shape(words, isOpen);
            }
            return shapes;
        }

        @Override
        public boolean mayRepeat() {
            return true;
        }

        @Override
        public void route(PublishedMessage message, byte[] routingKey, Consumer<Destination> found) {
            List<KeyBytes> words = words(routingKey);
            RouteBuffer.charge(found, words.size());
            match(root, words, 0, null, found);
        }

        /**
         * Visits each node at most once for each depth, so a match costs at most words times nodes. It skips a
         * node whose patterns are all too short or too long for the remaining words.
         *
         * @param tried for each {@code #} that follows another, the lowest depth from which the rest of the key has been
         *     tried. Null before the first {@code #}, where only one depth can reach a node
         */
        private static void match(
                @Nullable Node node,
                List<KeyBytes> words,
                int depth,
                @Nullable Map<Node, Integer> tried,
                Consumer<Destination> found) {
            if (node == null || !node.rest.allow(words.size() - depth)) {
                return;
            }
            RouteBuffer.charge(found, 1);
            Node any = node.children.get(ANY_WORDS);
            if (any != null) {
                matchAny(any, words, depth, tried, found);
            }
            if (depth == words.size()) {
                node.addDestinationsTo(found);
                return;
            }
            match(node.children.get(ONE_WORD), words, depth + 1, tried, found);
            KeyBytes word = words.get(depth);
            if (!word.equals(ONE_WORD) && !word.equals(ANY_WORDS)) {
                match(node.children.get(word), words, depth + 1, tried, found);
            }
        }

        /** Continues after a {@code #}, which may match any number of the remaining words. */
        private static void matchAny(
                Node any,
                List<KeyBytes> words,
                int depth,
                @Nullable Map<Node, Integer> tried,
                Consumer<Destination> found) {
            int beyondKey = words.size() + 1;
            int end = tried == null ? beyondKey : tried.getOrDefault(any, beyondKey);
            if (tried != null && depth < end) {
                tried.put(any, depth);
            }
            if (any.children.isEmpty()) {
                if (end == beyondKey) {
                    any.addDestinationsTo(found); // The pattern ends here, so the # matches all remaining words.
                }
                return;
            }
            Map<Node, Integer> triedBelow = tried == null ? new HashMap<>() : tried;
            int first = Math.max(depth, words.size() - any.rest.most());
            int last = Math.min(end - 1, words.size() - any.rest.fewest());
            for (int rest = first; rest <= last; rest++) {
                match(any, words, rest, triedBelow, found);
            }
        }

        private static List<KeyBytes> words(byte[] key) {
            List<KeyBytes> words = new ArrayList<>(4);
            if (key.length == 0) {
                return words;
            }
            int start = 0;
            for (int i = 0; i <= key.length; i++) {
                if (i == key.length || key[i] == '.') {
                    words.add(new KeyBytes(Arrays.copyOfRange(key, start, i)));
                    start = i + 1;
                }
            }
            return words;
        }
    }
}
