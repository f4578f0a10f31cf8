package io.jumpmq.broker.exchange;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.plugin.Destination;
import io.jumpmq.plugin.Router;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Compares topic routing with a naive model that matches every pattern. */
class TopicExchangeTest {
    private record Queue(int number) implements Destination {
        @Override
        public String name() {
            return "q" + number;
        }

        @Override
        public boolean isQueue() {
            return true;
        }
    }

    private static final List<String> WORDS = List.of("a", "b", "c", "", "*", "#", "#", "*");

    @Test
    void routingAgreesWithTheNaiveModel() {
        for (long seed = 0; seed < 400; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            Router router = new TopicExchange().create(new Declaration("/", "x", FieldTable.EMPTY));
            List<BindingRecord> bindings = new ArrayList<>();
            List<Queue> queues = List.of(new Queue(0), new Queue(1), new Queue(2));
            for (int step = 0; step < 60; step++) {
                if (bindings.isEmpty() || random.nextInt(3) > 0) {
                    BindingRecord binding = new BindingRecord(
                            queues.get(random.nextInt(3)),
                            words(random, WORDS.size()),
                            random.nextBoolean() ? FieldTable.EMPTY : FieldTable.of(Map.of("n", random.nextInt(2))));
                    if (!bindings.contains(binding)) {
                        bindings.add(binding);
                        router.bind(binding);
                    }
                } else {
                    router.unbind(bindings.remove(random.nextInt(bindings.size())));
                }
                String key = words(random, seed % 4 == 0 ? WORDS.size() : 4);
                assertThat(routed(router, key))
                        .as("seed %d, key '%s', %s", seed, key, bindings)
                        .isEqualTo(expected(bindings, key));
                Router replayed = new TopicExchange().create(new Declaration("/", "x", FieldTable.EMPTY));
                bindings.forEach(replayed::bind);
                assertThat(route(router, key).steps())
                        .as("steps as after a restart: seed %d, key '%s', %s", seed, key, bindings)
                        .isEqualTo(route(replayed, key).steps());
            }
            new ArrayList<>(bindings).forEach(router::unbind);
            assertThat(routed(router, "a.b")).isEmpty();
        }
    }

    /** A search that backtracks reaches a pattern's end once for each way to match it, which is astronomically often here. */
    @Test
    void aPatternWithManyWildcardsIsMatchedOnlyOnce() {
        for (long seed = 0; seed < 200; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            String pattern = random.ints(random.nextInt(2, 100), 0, 4)
                    .mapToObj(List.of("#", "#", "a", "*")::get)
                    .collect(Collectors.joining("."));
            byte[] key = String.join(".", Collections.nCopies(128, "a")).getBytes(UTF_8);
            Router router = new TopicExchange().create(new Declaration("/", "x", FieldTable.EMPTY));
            router.bind(new BindingRecord(new Queue(0), pattern, FieldTable.EMPTY));
            String label = "seed " + seed + ", pattern " + pattern;
            AtomicInteger matches = new AtomicInteger();

            router.route(
                    new Message("x", key, BasicFormat.INSTANCE.header(MessageProperties.NONE), new byte[0]),
                    key,
                    found -> assertThat(matches.incrementAndGet()).as(label).isOne());

            assertThat(matches).as(label).hasValue(pattern.contains("#") ? 1 : 0);
        }
    }

    /** Each pattern is a {@code #} and a number, spelled in twelve words that all match the key's. */
    @Test
    void patternsOfAFixedLengthAfterAWildcardAreTriedOnlyAtTheEndOfTheKey() {
        Router router = new TopicExchange().create(new Declaration("/", "x", FieldTable.EMPTY));
        for (int i = 0; i < 2_000; i++) {
            String words = Integer.toBinaryString(2_048 + i).replace("0", ".a").replace("1", ".*");
            router.bind(new BindingRecord(new Queue(i), "#" + words, FieldTable.EMPTY));
        }
        BindingRecord open = new BindingRecord(new Queue(0), "#.*.a.a.#.z", FieldTable.EMPTY);
        router.bind(open);
        router.unbind(open);

        RouteBuffer<Destination> ofShortKey = route(router, "a.".repeat(11) + "a");
        RouteBuffer<Destination> ofLongKey = route(router, "a.".repeat(127) + "a");

        assertThat(ofLongKey.size()).isEqualTo(2_000);
        assertThat(ofLongKey.steps() - ofShortKey.steps())
                .as("one step for each further word")
                .isEqualTo(128 - 12);
        assertThat(route(router, "a.".repeat(10) + "a").steps())
                .as("a key that is too short for every pattern")
                .isEqualTo(11);
    }

    private static String words(SplittableRandom random, int kinds) {
        List<String> words = new ArrayList<>();
        int count = random.nextInt(7);
        for (int i = 0; i < count; i++) {
            words.add(WORDS.get(random.nextInt(kinds)));
        }
        return String.join(".", words);
    }

    private static RouteBuffer<Destination> route(Router router, String key) {
        RouteBuffer<Destination> out = new RouteBuffer<>();
        byte[] bytes = key.getBytes(UTF_8);
        router.route(
                new Message("x", bytes, BasicFormat.INSTANCE.header(MessageProperties.NONE), new byte[0]), bytes, out);
        return out;
    }

    private static Set<Destination> routed(Router router, String key) {
        RouteBuffer<Destination> out = route(router, key);
        Set<Destination> found = new HashSet<>();
        for (int i = 0; i < out.size(); i++) {
            assertThat(found.add(out.get(i))).as("each once").isTrue();
        }
        return found;
    }

    private static Set<Destination> expected(List<BindingRecord> bindings, String key) {
        Set<Destination> expected = new HashSet<>();
        for (BindingRecord binding : bindings) {
            if (matches(split(binding.key()), split(key))) {
                expected.add(binding.destination());
            }
        }
        return expected;
    }

    private static List<String> split(String key) {
        return key.isEmpty() ? List.of() : Arrays.asList(key.split("\\.", -1));
    }

    private static boolean matches(List<String> pattern, List<String> key) {
        if (pattern.isEmpty()) {
            return key.isEmpty();
        }
        List<String> rest = pattern.subList(1, pattern.size());
        if (pattern.get(0).equals("#")) {
            return matches(rest, key) || (!key.isEmpty() && matches(pattern, key.subList(1, key.size())));
        }
        return !key.isEmpty()
                && (pattern.get(0).equals("*") || pattern.get(0).equals(key.get(0)))
                && matches(rest, key.subList(1, key.size()));
    }
}
