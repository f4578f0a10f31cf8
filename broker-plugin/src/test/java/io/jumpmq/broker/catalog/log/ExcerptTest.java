package io.jumpmq.broker.catalog.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.CatalogObserver;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.broker.catalog.decision.Decisions;
import io.jumpmq.broker.catalog.decision.ShovelBindings;
import io.jumpmq.broker.node.TestIds;
import io.jumpmq.plugin.ExchangeType;
import io.jumpmq.simulation.Seeds;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** An excerpt leaves out most bindings, and yet leads to the same decisions as the whole catalog. */
class ExcerptTest {
    private static final Iterable<ExchangeType> TYPES = ServiceLoader.load(ExchangeType.class);

    private final Catalog catalog = copy(List.of());

    ExcerptTest() {
        decideAll(catalog, List.of(new Command.CreateVhost("/", "", Set.of()), queue("q"), queue("r")));
    }

    private static Catalog copy(List<Change> changes) {
        Catalog copy = new Catalog(TYPES, CatalogObserver.NONE);
        copy.applyAll(changes);
        return copy;
    }

    /** Applies the commands that the catalog accepts, and returns their changes. */
    private static List<Change> decideAll(Catalog on, List<Command> commands) {
        List<Change> all = new ArrayList<>();
        for (Command command : commands) {
            try {
                List<Change> changes = Decisions.decide(on, command);
                on.applyAll(changes);
                all.addAll(changes);
            } catch (AmqpException e) {
                // A random command may be invalid. It then has no changes on either catalog.
            }
        }
        return all;
    }

    private List<Change> following(List<Change> excerpt, List<Change> decided) {
        return ShovelBindings.following(
                catalog,
                decided,
                () -> copy(Stream.concat(excerpt.stream(), decided.stream()).toList()),
                TestIds.NODE);
    }

    private static Command queue(String name) {
        return new Command.DeclareQueue("/", name, true, false, false, FieldTable.EMPTY, TestIds.CLIENT);
    }

    private static Command.DeclareExchange exchange(String name, String type, boolean autoDelete) {
        return new Command.DeclareExchange("/", name, type, false, autoDelete, false, FieldTable.EMPTY, TestIds.CLIENT);
    }

    private static Command bind(String exchange, String queue, String key) {
        return new Command.Bind("/", exchange, DestinationKind.QUEUE, queue, key, FieldTable.EMPTY, TestIds.CLIENT);
    }

    private static Command shovel(String exchange, String key) {
        Map<String, String> definition = Map.of(
                "src-uri", "amqp:///%2F", "dest-uri", "amqp://", "src-exchange", exchange, "src-exchange-key", key);
        return new Command.SetShovel(new Shovel("/", "s", "", FieldTable.of(definition)));
    }

    @Test
    void aShovelCopiesNoneOfTheBindingsThatFillTheHeap() {
        decideAll(catalog, List.of(exchange("temporary", "topic", true)));
        for (int i = 0; i < 100; i++) {
            for (String exchange : List.of("amq.topic", "amq.fanout", "temporary")) {
                decideAll(catalog, List.of(bind(exchange, "q", "key" + i)));
            }
        }
        Command shovel = shovel("amq.topic", "#");

        assertThat(Excerpt.forCommands(catalog, List.of(queue("new"), shovel)))
                .filteredOn(Change.BindingAdded.class::isInstance)
                .hasSize(1);
        assertThat(Excerpt.forBuffers(catalog, Decisions.decide(catalog, shovel)))
                .filteredOn(Change.BindingAdded.class::isInstance)
                .hasSize(1);
    }

    static LongStream seeds() {
        return Seeds.from(1, 2).stream();
    }

    private static Command randomCommand(SplittableRandom random) {
        String exchange = "e" + random.nextInt(2);
        String queue = random.nextBoolean() ? "q" : "r";
        String key = "k" + random.nextInt(2);
        Command.DeclareExchange declare = exchange(exchange, "topic", random.nextBoolean());
        return switch (random.nextInt(10)) {
            case 0 -> declare;
            case 1 -> new Command.RedeclareExchange(declare);
            case 2 -> new Command.DeleteExchange("/", exchange, random.nextBoolean());
            case 3, 4, 5 -> bind(exchange, queue, key);
            case 6 ->
                new Command.Unbind("/", exchange, DestinationKind.QUEUE, queue, key, FieldTable.EMPTY, TestIds.CLIENT);
            default -> shovel(exchange, key);
        };
    }

    @Tag("slow")
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void anExcerptDecidesAsTheWholeCatalogDoes(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        for (int step = 0; step < 2_000; step++) {
            List<Command> commands = Stream.generate(() -> randomCommand(random))
                    .limit(1 + random.nextInt(3))
                    .toList();

            List<Change> decided = decideAll(copy(catalog.snapshot()), commands);
            assertThat(decideAll(copy(Excerpt.forCommands(catalog, commands)), commands))
                    .as("seed %d, step %d", seed, step)
                    .isEqualTo(decided);
            List<Change> following = following(catalog.snapshot(), decided);
            assertThat(following(Excerpt.forBuffers(catalog, decided), decided))
                    .as("seed %d, step %d", seed, step)
                    .isEqualTo(following);

            catalog.applyAll(decided);
            catalog.applyAll(following);
        }
    }
}
