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
            final DestinationCounts destinations = new DestinationCounts();

            boolean isEmpty() {
                return children.isEmpty() && destinations.isEmpty();
            }
        }

        private final Node root = new Node();

        @Override
        public void bind(Binding binding) {
            Node node = root;
            for (KeyBytes word : words(KeyBytes.of(binding.key()).bytes())) {
                node = node.children.computeIfAbsent(word, unused -> new Node());
            }
            node.destinations.add(binding.destination());
        }

        @Override
        public void unbind(Binding binding) {
            remove(root, words(KeyBytes.of(binding.key()).bytes()), 0, binding.destination());
        }

        private static void remove(Node node, List<KeyBytes> words, int depth, Destination destination) {
            if (depth == words.size()) {
                node.destinations.remove(destination);
                return;
            }
            Node child = node.children.get(words.get(depth));
            if (child != null) {
                remove(child, words, depth + 1, destination);
                if (child.isEmpty()) {
                    node.children.remove(words.get(depth));
                }
            }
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
         * Visits each node at most once for each depth, so a match costs at most words times nodes.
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
            if (node == null) {
                return;
            }
            RouteBuffer.charge(found, 1);
            Node any = node.children.get(ANY_WORDS);
            if (any != null) {
                matchAny(any, words, depth, tried, found);
            }
            if (depth == words.size()) {
                node.destinations.addTo(found);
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
                    any.destinations.addTo(found); // The pattern ends here, so the # matches all remaining words.
                }
                return;
            }
            Map<Node, Integer> triedBelow = tried == null ? new HashMap<>() : tried;
            for (int rest = depth; rest < end; rest++) {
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
