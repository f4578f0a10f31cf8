package io.jumpmq.broker.exchange;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Collections.singletonMap;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.plugin.Destination;
import io.jumpmq.plugin.RefusedException;
import io.jumpmq.plugin.Router;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import io.jumpmq.value.PlainValues;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares routing by headers with a naive model that checks every binding. */
class HeadersExchangeTest {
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

    /** A value and its equivalence class, as measured with RabbitMQ 3.10. */
    private record Value(String meaning, @Nullable Object field) {}

    private static final List<Value> VALUES = List.of(
            new Value("5", (byte) 5),
            new Value("5", (short) 5),
            new Value("5", 5),
            new Value("5", 5L),
            new Value("5", 5.0f),
            new Value("5", 5.0),
            new Value("5", Instant.ofEpochSecond(5)),
            new Value("5.5", 5.5f),
            new Value("5.5", 5.5),
            new Value("0", 0.0),
            new Value("0", -0.0),
            new Value("0", 0),
            new Value("max", Long.MAX_VALUE),
            new Value("max - 1", Long.MAX_VALUE - 1),
            new Value("text 5", "5"),
            new Value("text 5", "5".getBytes(UTF_8)),
            new Value("empty text", ""),
            new Value("empty text", new byte[0]),
            new Value("text true", "true"),
            new Value("true", true),
            new Value("false", false),
            new Value("1.0", new BigDecimal("1.0")),
            new Value("1.00", new BigDecimal("1.00")),
            new Value("list", List.of(1, "a")),
            new Value("list of another type", List.of(1L, "a")),
            new Value("table", FieldTable.of(Map.of("k", 1))),
            new Value("another table", FieldTable.of(Map.of("k", 2))),
            new Value("void", null));

    private static final List<String> NAMES = List.of("a", "b", "x-c", "x-d", "x", "X-e", "");
    private static final List<String> MATCHES = List.of("", "all", "any", "all-with-x", "any-with-x");

    /** A binding with what the model needs to know about it. */
    private record Bound(BindingRecord binding, String match, Map<String, Value> wanted) {}

    @Test
    @Tag("slow")
    void routingAgreesWithTheNaiveModel() {
        int found = 0;
        for (long seed = 0; seed < 1_000; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            // Each run uses few values, so that headers often match.
            List<Value> values = random.ints(6, 0, VALUES.size())
                    .mapToObj(VALUES::get)
                    .distinct()
                    .toList();
            Router router = newRouter();
            List<Bound> bindings = new ArrayList<>();
            List<Queue> queues = List.of(new Queue(0), new Queue(1), new Queue(2));
            for (int step = 0; step < 60; step++) {
                if (bindings.isEmpty() || random.nextInt(3) > 0) {
                    Bound bound = anyBinding(queues.get(random.nextInt(3)), random, values);
                    if (bindings.stream().noneMatch(other -> other.binding.equals(bound.binding))) {
                        bindings.add(bound);
                        router.bind(bound.binding);
                    }
                } else {
                    router.unbind(bindings.remove(random.nextInt(bindings.size())).binding);
                }
                @Nullable Map<String, Value> headers = random.nextInt(10) == 0 ? null : anyHeaders(random, values);
                Set<Destination> expected = expected(bindings, headers == null ? Map.of() : headers);
                assertThat(routed(router, headers))
                        .as("seed %d, headers %s, %s", seed, headers, bindings)
                        .isEqualTo(expected);
                found += expected.size();
                if (step % 10 == 9) {
                    Router replayed = newRouter();
                    bindings.forEach(bound -> replayed.bind(bound.binding));
                    Map<String, @Nullable Object> fields = headers == null ? null : fields(headers);
                    assertThat(route(router, fields).steps())
                            .as("steps as after a restart: seed %d, headers %s, %s", seed, headers, bindings)
                            .isEqualTo(route(replayed, fields).steps());
                }
            }
            bindings.forEach(bound -> router.unbind(bound.binding));
            assertThat(routed(router, Map.of())).isEmpty();
        }
        assertThat(found).as("enough of both").isBetween(20_000, 160_000);
    }

    private static Bound anyBinding(Queue queue, SplittableRandom random, List<Value> values) {
        Map<String, Value> wanted = anyHeaders(random, values);
        String match = MATCHES.get(random.nextInt(MATCHES.size()));
        Map<String, @Nullable Object> arguments = fields(wanted);
        if (!match.isEmpty()) {
            arguments.put("x-match", match);
        }
        return new Bound(new BindingRecord(queue, "key", FieldTable.of(arguments)), match, wanted);
    }

    private static Map<String, Value> anyHeaders(SplittableRandom random, List<Value> values) {
        Map<String, Value> headers = new LinkedHashMap<>();
        int count = random.nextInt(4);
        for (int i = 0; i < count; i++) {
            headers.put(NAMES.get(random.nextInt(NAMES.size())), values.get(random.nextInt(values.size())));
        }
        return headers;
    }

    private static Map<String, @Nullable Object> fields(Map<String, Value> headers) {
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        headers.forEach((name, value) -> fields.put(name, value.field));
        return fields;
    }

    private static Set<Destination> expected(List<Bound> bindings, Map<String, Value> headers) {
        Set<Destination> expected = new HashSet<>();
        for (Bound bound : bindings) {
            List<Boolean> fits = bound.wanted.entrySet().stream()
                    .filter(want ->
                            bound.match.endsWith("-with-x") || !want.getKey().startsWith("x-"))
                    .map(want -> fits(want.getValue(), headers.get(want.getKey())))
                    .toList();
            if (bound.match.startsWith("any") ? fits.contains(true) : !fits.contains(false)) {
                expected.add(bound.binding.destination());
            }
        }
        return expected;
    }

    private static boolean fits(Value wanted, @Nullable Value given) {
        return given != null && (wanted.meaning.equals("void") || wanted.meaning.equals(given.meaning));
    }

    private static Router newRouter() {
        return new HeadersExchange().create(new Declaration("/", "x", FieldTable.EMPTY));
    }

    private static RouteBuffer<Destination> route(Router router, @Nullable Map<String, ?> headers) {
        FieldTable table = headers == null ? null : FieldTable.of(headers);
        MessageHeader header = BasicFormat.INSTANCE.header(MessageProperties.ofHeaders(table));
        RouteBuffer<Destination> out = new RouteBuffer<>();
        router.route(new Message("x", new byte[0], header, new byte[0]), new byte[0], out);
        return out;
    }

    private static Set<Destination> routed(Router router, @Nullable Map<String, Value> headers) {
        RouteBuffer<Destination> out = route(router, headers == null ? null : fields(headers));
        Set<Destination> found = new HashSet<>();
        for (int i = 0; i < out.size(); i++) {
            assertThat(found.add(out.get(i))).as("each once").isTrue();
        }
        return found;
    }

    @Test
    void equalValuesMatchWhateverTheirType() {
        for (Value wanted : VALUES) {
            Router router = newRouter();
            router.bind(new BindingRecord(new Queue(0), "", FieldTable.of(fields(Map.of("h", wanted)))));
            for (Value given : VALUES) {
                assertThat(routed(router, Map.of("h", given)))
                        .as("%s wanted, %s given", wanted, given)
                        .hasSize(fits(wanted, given) ? 1 : 0);
            }
        }
    }

    /** The index finds values by a hash, which must agree with the comparison also where that is not transitive. */
    @Test
    void theIndexFindsEveryValueThatThePlainComparisonAccepts() {
        List<@Nullable Object> values = new ArrayList<>();
        VALUES.forEach(value -> values.add(value.field));
        values.addAll(List.of(0x1p63, 1.0, 1, Double.NaN, Float.NaN, 0.1f, 0.1, "\u00e9", "\u00e9".getBytes(UTF_8)));
        values.addAll(List.of(new byte[] {-1}, List.of(), List.of(1, "a".getBytes(UTF_8)), List.of(List.of(1))));
        values.addAll(List.of(List.of(List.of(1L)), FieldTable.EMPTY, FieldTable.of(Map.of("k", 1L))));
        for (List<String> names : List.of(List.of("k", "l"), List.of("l", "k"))) {
            Map<String, Object> table = new LinkedHashMap<>();
            names.forEach(name -> table.put(name, name));
            values.add(FieldTable.of(table));
        }
        for (Object wanted : values) {
            BindingRecord binding = new BindingRecord(new Queue(0), "", FieldTable.of(singletonMap("h", wanted)));
            HeaderCondition condition =
                    new HeaderCondition("h", binding.arguments().get("h"));
            Router router = newRouter();
            router.bind(binding);
            for (Object given : values) {
                Map<String, @Nullable Object> headers = singletonMap("h", given);
                boolean meets = new HeaderCondition.Given(PlainValues.of(FieldTable.of(headers))).meets(condition);
                assertThat(route(router, headers).size())
                        .as("%s wanted, %s given", wanted, given)
                        .isEqualTo(meets ? 1 : 0);
            }
        }
    }

    @Test
    @Tag("slow")
    void aHundredTimesTheBindingsCostAtMostThreeTimesTheSteps() {
        for (String match : MATCHES) {
            assertIndexed(match, i -> Map.of("id", i));
            assertIndexed(match, i -> Map.of("id", "device-" + i, "serial", i));
            assertIndexed(match, i -> singletonMap("flag-" + i, null));
            if (match.endsWith("-with-x")) {
                assertIndexed(match, i -> Map.of("x-id", i));
            }
            if (!match.startsWith("any")) {
                assertIndexed(match, i -> Map.of("a-shared", "yes", "id", i));
                assertIndexed(match, i -> Map.of("id", i, "shared", "yes"));
                assertIndexed(match, i -> Map.of("row", i / 100, "column", i % 100));
            }
        }
    }

    /** The message has the headers of one binding, and matches no other. */
    private static void assertIndexed(String match, IntFunction<Map<String, ?>> headersOfBinding) {
        Map<String, ?> headers = headersOfBinding.apply(42);
        RouteBuffer<Destination> ofFew = route(bound(100, match, headersOfBinding), headers);
        RouteBuffer<Destination> ofMany = route(bound(10_000, match, headersOfBinding), headers);

        assertThat(ofMany.size()).as("%s, %s", match, headers).isOne();
        assertThat(ofMany.get(0)).isEqualTo(new Queue(42));
        assertThat(ofMany.steps()).as("%s, %s", match, headers).isLessThanOrEqualTo(3 * ofFew.steps());
    }

    private static Router bound(int bindings, String match, IntFunction<Map<String, ?>> headersOfBinding) {
        Router router = newRouter();
        for (int i = 0; i < bindings; i++) {
            Map<String, @Nullable Object> arguments = new LinkedHashMap<>(headersOfBinding.apply(i));
            if (!match.isEmpty()) {
                arguments.put("x-match", match);
            }
            router.bind(new BindingRecord(new Queue(i), "", FieldTable.of(arguments)));
        }
        return router;
    }

    @Test
    void aBindingWithAsManyArgumentsAsFitIntoAFrameTakesLinearSteps() {
        Map<String, Object> headers = new LinkedHashMap<>();
        for (int i = 0; i < 15_000; i++) {
            headers.put(Integer.toHexString(i), true);
        }
        BindingRecord binding = new BindingRecord(new Queue(0), "", FieldTable.of(headers));
        Router router = newRouter();
        router.bind(binding);

        RouteBuffer<Destination> found = route(router, headers);
        assertThat(found.size()).isOne();
        assertThat(found.steps()).isLessThan(3L * headers.size());

        router.unbind(binding);
        assertThat(route(router, headers).steps()).isZero();
    }

    @Test
    void aBindingIsFoundWhileAnotherThreadBindsAndUnbindsItsNeighbours() {
        Router router = newRouter();
        Map<String, Object> headers = Map.of("a", 1, "b", 1);
        router.bind(new BindingRecord(new Queue(0), "", FieldTable.of(headers)));
        List<BindingRecord> neighbours = Stream.of(headers, Map.of("a", 1), Map.of("a", 2), Map.of("a", 1, "b", 2))
                .map(arguments -> new BindingRecord(new Queue(1), "", FieldTable.of(arguments)))
                .toList();
        CompletableFuture<Void> changes = CompletableFuture.runAsync(() -> {
            for (int i = 0; i < 5_000; i++) {
                neighbours.forEach(router::bind);
                neighbours.forEach(router::unbind);
            }
        });

        do {
            RouteBuffer<Destination> found = route(router, headers);
            assertThat(IntStream.range(0, found.size()).mapToObj(found::get)).contains(new Queue(0));
        } while (!changes.isDone());
        changes.join();
    }

    @Test
    void anUnknownMatchModeIsRefused() {
        Router router = newRouter();
        for (String match : MATCHES) {
            router.validate(new BindingRecord(
                    new Queue(0), "", match.isEmpty() ? FieldTable.EMPTY : FieldTable.of(Map.of("x-match", match))));
        }
        for (Object match : Arrays.asList("none", "ALL", "", 5)) {
            BindingRecord binding = new BindingRecord(new Queue(0), "", FieldTable.of(Map.of("x-match", match)));
            assertThatThrownBy(() -> router.validate(binding))
                    .isInstanceOf(RefusedException.class)
                    .hasMessageStartingWith("Invalid x-match field ");
        }
    }
}
