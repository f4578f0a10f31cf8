package io.jumpmq.store.catalog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.catalog.Author;
import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.CatalogObserver;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.LostOrder;
import io.jumpmq.broker.catalog.MemberWeight;
import io.jumpmq.broker.catalog.OldClusters;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.Retirement;
import io.jumpmq.broker.catalog.RingWait;
import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.broker.catalog.TenantOverride;
import io.jumpmq.broker.catalog.VhostLimits;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.codec.ChangeCodec;
import io.jumpmq.broker.catalog.codec.CommandCodec;
import io.jumpmq.broker.catalog.decision.Decisions;
import io.jumpmq.broker.catalog.log.CatalogDifference;
import io.jumpmq.broker.catalog.replica.NodeTags;
import io.jumpmq.broker.catalog.replica.QueueMove;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.node.TestIds;
import io.jumpmq.plugin.ExchangeType;
import io.jumpmq.ring.DestinationCodec;
import io.jumpmq.ring.Ring;
import io.jumpmq.ring.RingSnapshot;
import io.jumpmq.ring.RingState;
import io.jumpmq.ring.hash.HashAlgorithm;
import io.jumpmq.security.PasswordHash;
import io.jumpmq.security.Permission;
import io.jumpmq.security.TopicPermission;
import io.jumpmq.security.UserLimits;
import io.jumpmq.store.SimulatedDisk;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.LongString;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs random commands, also at and beyond every limit. A command's decision, which is its list of changes, can always
 * be applied, both directly and after encoding. A refused command changes nothing, and the bindings always match the
 * rings.
 */
@Tag("slow")
class DecisionsTest {
    private static final List<String> LONG_NAMES =
            List.of("n".repeat(255), "n".repeat(256), "é".repeat(127), "é".repeat(128), "\ud800", "x\udc00", "𝄞", "");

    private static final List<String> WEIGHTS = List.of(
            "0",
            "1",
            "2",
            "3",
            "17",
            "007",
            "+5",
            "9999",
            "10000",
            "10001",
            "-1",
            "2147483648",
            "9".repeat(255),
            "0".repeat(254) + "7",
            "9".repeat(256),
            "ten",
            "",
            "\ud800");

    private static final List<Integer> RUNS =
            List.of(0, 1, 1, 2, 5, 100, 9_999, 10_000, 10_001, -1, Integer.MAX_VALUE, Integer.MIN_VALUE);

    private static final long[] NUMBERS = {
        0,
        1,
        -1,
        5,
        255,
        256,
        Integer.MAX_VALUE,
        Integer.MAX_VALUE + 1L,
        315_360_000_000L,
        315_360_000_001L,
        Ring.MAX_EPOCH / 2,
        Ring.MAX_EPOCH / 2 + 1,
        Ring.MAX_EPOCH,
        Long.MAX_VALUE,
        Long.MIN_VALUE
    };

    private static final List<String> QUEUE_ARGUMENTS = List.of(
            "x-expires",
            "x-message-ttl",
            "x-max-length",
            "x-max-length-bytes",
            "x-max-priority",
            "x-overflow",
            "x-dead-letter-exchange",
            "x-dead-letter-routing-key",
            "x-single-active-consumer",
            "x-queue-type",
            "x-delivery-limit",
            "x-anything");

    private static final List<String> SETTINGS = List.of(
            "message-ttl",
            "expires",
            "max-length",
            "max-length-bytes",
            "delivery-limit",
            "alternate-exchange",
            "dead-letter-exchange",
            "dead-letter-routing-key",
            "overflow",
            "ha-params",
            "queue-mode",
            "unknown");

    private static Catalog empty() {
        Catalog catalog = new Catalog(ServiceLoader.load(ExchangeType.class), CatalogObserver.NONE);
        Member first = new Member(TestIds.NODE.node(), "n0", "host", 1, "1");
        OldClusters.founding(new UUID(1, 1), first).forEach(catalog::apply);
        return catalog;
    }

    /** The encoded contents of a catalog, in a canonical order. */
    private static Set<String> essence(Catalog catalog) {
        Set<String> all = new TreeSet<>();
        for (Change change : catalog.snapshot()) {
            all.add(change.getClass().getSimpleName() + Arrays.hashCode(ChangeCodec.encode(change)));
        }
        return all;
    }

    /** Encodes a change and decodes it again. */
    private static Change recorded(Change change) {
        byte[] bytes = ChangeCodec.encode(change);
        assertThat(bytes.length).as("bytes of %s", change.getClass()).isLessThanOrEqualTo(Change.MAX_BYTES);
        return Objects.requireNonNull(ChangeCodec.decode(ByteBuffer.wrap(bytes)), () -> "unreadable: " + change);
    }

    private static void assertThatBindingsAreTheRing(Catalog catalog) {
        for (VirtualHost vhost : catalog.vhosts()) {
            Map<String, Map<String, Integer>> bound = new HashMap<>();
            catalog.bindings(vhost)
                    .forEach(binding -> bound.computeIfAbsent(binding.source(), unused -> new TreeMap<>())
                            .merge(
                                    binding.kind() + " " + binding.destination(),
                                    isRing(vhost, binding.source()) ? new BigInteger(binding.key()).intValue() : 0,
                                    Integer::sum));
            for (ExchangeRecord exchange : vhost.exchanges()) {
                if (exchange.router() instanceof ConsistentHashRouter router) {
                    Map<String, Integer> weights = new TreeMap<>();
                    router.state()
                            .weights()
                            .forEach((member, weight) -> weights.put(
                                    member.destination() instanceof QueueRecord queue
                                            ? DestinationKind.QUEUE + " " + queue.name()
                                            : DestinationKind.EXCHANGE + " "
                                                    + ((ExchangeRecord) member.destination()).name(),
                                    weight));
                    assertThat(bound.getOrDefault(exchange.name(), Map.of())).isEqualTo(weights);
                }
            }
        }
    }

    private static boolean isRing(VirtualHost vhost, String exchange) {
        return vhost.requireExchange(exchange).router() instanceof ConsistentHashRouter;
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    void theChangesOfEveryAcceptedCommandApplyAndARefusedCommandChangesNothing(long seed) {
        Commands commands = new Commands(new SplittableRandom(seed));
        Catalog catalog = empty();
        Catalog replica = empty();
        Set<String> before = essence(catalog);
        int refused = 0;
        int made = 0;
        for (int i = 0; i < 700; i++) {
            List<Change> changes;
            try {
                changes = Decisions.decide(catalog, commands.next());
            } catch (AmqpException e) {
                assertThat(essence(catalog)).as("after '%s'", e.getMessage()).isEqualTo(before);
                refused++;
                continue;
            }
            for (Change change : changes) {
                catalog.isDurable(change);
                catalog.apply(change);
                replica.apply(recorded(change));
            }
            assertThatBindingsAreTheRing(catalog);
            before = essence(catalog);
            made += changes.size();
        }
        assertThat(essence(replica)).as("a replica").isEqualTo(before);
        Catalog restarted = empty();
        catalog.snapshot().forEach(change -> restarted.apply(recorded(change)));
        assertThat(essence(restarted)).as("a restart").isEqualTo(before);
        assertThat(refused).as("refused").isBetween(50, 600);
        assertThat(made).as("changes").isGreaterThan(100);
    }

    /**
     * Three nodes reach the same state in different ways: one applied every change, one started from its snapshot, and
     * one from the second node's snapshot. They must produce the same changes for every later command.
     */
    @ParameterizedTest
    @ValueSource(longs = {11, 12, 13, 14, 15, 16, 17, 18})
    void nodesThatStartedFromSnapshotsProduceTheSameChangesAsTheOthers(long seed) {
        Commands commands = new Commands(new SplittableRandom(seed));
        SplittableRandom when = new SplittableRandom(seed);
        Catalog first = empty();
        List<Catalog> others = new ArrayList<>(List.of(empty(), empty()));
        int made = 0;
        for (int i = 0; i < 600; i++) {
            if (when.nextInt(20) == 0) {
                Catalog restored = empty();
                others.get(0).snapshot().forEach(change -> restored.apply(recorded(change)));
                others.set(when.nextInt(2), restored);
            }
            Command command;
            Command received;
            try {
                command = commands.next();
                received = received(command);
            } catch (AmqpException e) {
                continue; // The command cannot even be built or encoded.
            }
            List<Change> changes = decided(first, command);
            for (Catalog other : others) {
                assertThat(encoded(decided(other, received)))
                        .as("%s, seed %d", command, seed)
                        .isEqualTo(encoded(changes));
                changes.forEach(change -> other.apply(recorded(change)));
            }
            changes.forEach(first::apply);
            made += changes.size();
            assertThat(encoded(others.get(0).snapshot())).isEqualTo(encoded(first.snapshot()));
        }
        assertThat(made).isGreaterThan(100);
    }

    @ParameterizedTest
    @ValueSource(longs = {21, 22, 23, 24, 25, 26})
    void aLaggingCatalogCatchesUpByApplyingTheDifference(long seed) {
        Commands commands = new Commands(new SplittableRandom(seed));
        SplittableRandom when = new SplittableRandom(seed);
        Catalog first = empty();
        Catalog behind = empty();
        int differences = 0;
        for (int i = 0; i < 1_500; i++) {
            try {
                Decisions.decide(first, commands.next()).forEach(first::apply);
            } catch (AmqpException e) {
                continue; // The command was refused and changed nothing.
            }
            if (when.nextInt(25) == 0) {
                List<Change> difference = CatalogDifference.between(behind, first.snapshot());
                difference.forEach(change -> behind.apply(recorded(change)));
                assertThat(encoded(behind.snapshot())).as("seed %d", seed).isEqualTo(encoded(first.snapshot()));
                assertThat(CatalogDifference.between(behind, first.snapshot())).isEmpty();
                differences += difference.size();
            }
        }
        assertThat(differences).isGreaterThan(100);
    }

    /** A command as another node decodes it. */
    private static Command received(Command command) {
        byte[] bytes = CommandCodec.encode(command);
        Command received =
                Objects.requireNonNull(CommandCodec.decode(ByteBuffer.wrap(bytes)), () -> "unreadable: " + command);
        assertThat(received).hasSameClassAs(command);
        assertThat(CommandCodec.encode(received)).as("%s", command).isEqualTo(bytes);
        return received;
    }

    @Test
    void everyKindOfCommandRoundTripsAndWrongLengthsAreRejected() {
        SplittableRandom random = new SplittableRandom(31);
        Commands commands = new Commands(random);
        Set<Class<?>> seen = new HashSet<>();
        for (int i = 0; i < 10_000; i++) {
            Command command;
            try {
                command = commands.next();
                received(command);
            } catch (AmqpException e) {
                continue;
            }
            seen.add(command.getClass());
            byte[] bytes = CommandCodec.encode(command);
            assertThat(CommandCodec.decode(ByteBuffer.wrap(bytes, 0, random.nextInt(bytes.length))))
                    .as("a part of %s", command)
                    .isNull();
            assertThat(CommandCodec.decode(ByteBuffer.wrap(Arrays.copyOf(bytes, bytes.length + 1))))
                    .as("more than %s", command)
                    .isNull();
        }
        Set<Class<?>> all = new HashSet<>(List.of(Command.class.getPermittedSubclasses()));
        all.addAll(List.of(Command.InVirtualHost.class.getPermittedSubclasses()));
        all.addAll(List.of(Command.OfShovel.class.getPermittedSubclasses()));
        all.addAll(List.of(Command.OfRetirement.class.getPermittedSubclasses()));
        all.addAll(List.of(Command.OfPins.class.getPermittedSubclasses()));
        all.addAll(List.of(Command.OfWeights.class.getPermittedSubclasses()));
        all.removeAll(List.of(Command.OfPins.class, Command.OfWeights.class));
        all.removeAll(List.of(Command.InVirtualHost.class, Command.OfShovel.class, Command.OfRetirement.class));
        all.removeIf(Command.OfReplicas.class::isAssignableFrom); // ReplicaInvariantsTest generates these commands.
        assertThat(seen).as("kinds").isEqualTo(all);
    }

    private static List<Change> decided(Catalog catalog, Command command) {
        try {
            return Decisions.decide(catalog, command);
        } catch (AmqpException e) {
            return List.of();
        }
    }

    private static List<String> encoded(List<Change> changes) {
        return changes.stream()
                .map(change -> HexFormat.of().formatHex(ChangeCodec.encode(change)))
                .toList();
    }

    /** Commands near the record size limit are either refused, or produce changes that can be stored. */
    @Test
    void noCommandProducesChangesThatAreTooLargeToStore() {
        Catalog catalog = empty();
        run(catalog, new Command.CreateVhost("/", "", Set.of()));
        run(catalog, new Command.DeclareQueue("/", "q", true, false, false, FieldTable.EMPTY, TestIds.OPERATOR));
        int refused = 0;
        for (int bytes : new int[] {Change.MAX_BYTES - (8 << 10), Change.MAX_BYTES - 4, Change.MAX_BYTES}) {
            FieldTable table = FieldTable.of(Map.of("x-note", new LongString(new byte[bytes])));
            String text = "é".repeat(bytes / 2);
            for (Command command : List.of(
                    new Command.DeclareQueue("/", "large", true, false, false, table, TestIds.OPERATOR),
                    new Command.DeclareExchange("/", "large", "fanout", true, false, false, table, TestIds.CLIENT),
                    new Command.Bind("/", "amq.fanout", DestinationKind.QUEUE, "q", "k", table, TestIds.OPERATOR),
                    new Command.CreateVhost("/", text, Set.of()),
                    new Command.PutUser(text, PasswordHash.NONE, Set.of()),
                    new Command.PutUser("u", PasswordHash.NONE, Set.of(text)),
                    new Command.SetPolicy(
                            "/",
                            Policy.of("p", "", Policy.Target.ALL, 0, Map.of("dead-letter-exchange", text), false)))) {
                try {
                    Decisions.decide(catalog, command).forEach(DecisionsTest::recorded);
                } catch (AmqpException e) {
                    assertThat(e.getMessage()).contains("is too large to store; the limit is " + Change.MAX_BYTES);
                    refused++;
                }
            }
        }
        assertThat(refused).isEqualTo(2 * 7);
    }

    /** Starts a few bindings below the largest allowed ring. */
    @ParameterizedTest
    @ValueSource(longs = 21)
    void aRingNeverOutgrowsItsLimit(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        Catalog catalog = empty();
        run(catalog, new Command.CreateVhost("/", "", Set.of()));
        run(
                catalog,
                new Command.DeclareExchange(
                        "/", "ch", "x-consistent-hash", true, false, false, FieldTable.EMPTY, TestIds.CLIENT));
        int queues = Ring.MAX_BUCKETS / Ring.MAX_WEIGHT + 2;
        for (int i = 0; i < queues; i++) {
            run(
                    catalog,
                    new Command.DeclareQueue("/", "q" + i, true, false, false, FieldTable.EMPTY, TestIds.OPERATOR));
            if (i < queues - 3) {
                run(catalog, bind("q" + i, String.valueOf(Ring.MAX_WEIGHT)));
            }
        }
        ConsistentHashRouter router = (ConsistentHashRouter)
                Objects.requireNonNull(catalog.vhost("/")).requireExchange("ch").router();
        int refused = 0;
        for (int i = 0; i < 80; i++) {
            String weight = random.nextBoolean()
                    ? WEIGHTS.get(random.nextInt(WEIGHTS.size()))
                    : String.valueOf(Ring.MAX_WEIGHT - random.nextInt(50));
            Command command = switch (random.nextInt(20)) {
                case 0 -> weights(random, queues);
                case 1, 2, 3 ->
                    bind("q" + random.nextInt(queues), String.valueOf(Ring.MAX_WEIGHT - random.nextInt(50)));
                default -> bind("q" + (queues - 1 - random.nextInt(3)), weight);
            };
            int buckets = router.state().bucketCount();
            try {
                run(catalog, command);
            } catch (AmqpException e) {
                assertThat(router.state().bucketCount()).isEqualTo(buckets);
                refused += String.valueOf(e.getMessage()).contains("the limit is " + Ring.MAX_BUCKETS) ? 1 : 0;
            }
        }
        assertThat(refused).as("refused for the ring's size").isPositive();
        assertThatBindingsAreTheRing(catalog);
    }

    private static Command weights(SplittableRandom random, int queues) {
        List<Command.Weight> weights = new ArrayList<>();
        for (int i = queues - 3; i < queues; i++) {
            weights.add(new Command.Weight(DestinationKind.QUEUE, "q" + i, random.nextInt(10_001)));
        }
        return new Command.SetWeights("/", "ch", weights, OptionalLong.empty());
    }

    private static Command bind(String queue, String weight) {
        return new Command.Bind("/", "ch", DestinationKind.QUEUE, queue, weight, FieldTable.EMPTY, TestIds.OPERATOR);
    }

    private static void run(Catalog catalog, Command command) {
        Decisions.decide(catalog, command).forEach(catalog::apply);
    }

    /**
     * Many small changes can give a ring any layout of buckets. A snapshot must hold every such layout, because no
     * client could repair a ring that prevents snapshots.
     */
    @Test
    @Tag("long")
    void aSnapshotHoldsARingOfAnyShape() throws Exception {
        int queues = 650;
        Catalog catalog = empty();
        run(catalog, new Command.CreateVhost("/", "", Set.of()));
        run(
                catalog,
                new Command.DeclareExchange(
                        "/", "ch", "x-consistent-hash", true, false, false, FieldTable.EMPTY, TestIds.CLIENT));
        List<Command.Weight> single = new ArrayList<>();
        for (int i = 0; i < queues; i++) {
            run(
                    catalog,
                    new Command.DeclareQueue("/", "q" + i, true, false, false, FieldTable.EMPTY, TestIds.OPERATOR));
            single.add(new Command.Weight(DestinationKind.QUEUE, "q" + i, 1));
        }
        List<Command.Weight> runs = new ArrayList<>();
        Collections.nCopies(Ring.MAX_WEIGHT, single).forEach(runs::addAll);
        Command restore = new Command.RestoreRing(
                "/", "ch", new Command.RingArray(HashAlgorithm.JUMP, 5, runs), OptionalLong.empty());
        assertThatThrownBy(() -> Decisions.decide(catalog, restore))
                .isInstanceOf(AmqpException.class)
                .hasMessageMatching("a ring of \\d+ bytes is too large to store; the limit is " + Change.MAX_BYTES);
        Iterable<RingState.Run<String>> named = () -> runs.stream()
                .map(run -> new RingState.Run<>("Q" + run.destination(), 1))
                .iterator();
        byte[] snapshot = RingSnapshot.encode(RingState.of(HashAlgorithm.JUMP, 5, named), DestinationCodec.TEXT);
        assertThat(snapshot.length).isGreaterThan(Change.MAX_BYTES);
        catalog.apply(new Change.RingRestored("/", "ch", snapshot));
        SimulatedDisk disk = new SimulatedDisk();
        OpenedJournal.open(disk, 4096).journal().snapshot(catalog.snapshot(), Set.of());
        Catalog restarted = empty();
        OpenedJournal.open(disk, 4096).changes().forEach(restarted::apply);
        assertThat(essence(restarted)).isEqualTo(essence(catalog));
    }

    /** Generates commands of all kinds. They use few names, so that they often concern the same objects. */
    private static final class Commands {
        private Incarnation incarnation = TestIds.NODE;
        private final SplittableRandom random;

        Commands(SplittableRandom random) {
            this.random = random;
        }

        private <T> T any(List<T> all) {
            return all.get(random.nextInt(all.size()));
        }

        private boolean seldom() {
            return random.nextInt(12) == 0;
        }

        private String name(String... usual) {
            return seldom() ? any(LONG_NAMES) : any(List.of(usual));
        }

        private String vhost() {
            return seldom() ? "gone" : any(List.of("/", "/", "/", "v"));
        }

        private String exchange() {
            return name("ch", "ch", "rabbit", "fan", "topic", "headers", "amq.direct", "amq.mine", "");
        }

        private String queue() {
            return name("a", "b", "c", "d", "e", "f");
        }

        private long number() {
            return random.nextInt(3) == 0 ? NUMBERS[random.nextInt(NUMBERS.length)] : random.nextInt(20);
        }

        private Set<String> tags() {
            return random.nextBoolean() ? Set.of() : Set.of(name("administrator"), "monitoring" + random.nextInt(3));
        }

        private FieldTable table() {
            return random.nextBoolean()
                    ? FieldTable.EMPTY
                    : FieldTable.of(Map.of("n", number(), "list", List.of(1, "")));
        }

        private Object value() {
            return switch (random.nextInt(6)) {
                case 0 -> any(LONG_NAMES);
                case 1 -> random.nextBoolean();
                case 2 -> random.nextDouble();
                case 3 -> any(List.of("drop-head", "reject-publish", "quorum", "classic", "lazy", "jump", "m"));
                default -> number();
            };
        }

        private FieldTable arguments(List<String> known) {
            Map<String, Object> arguments = new HashMap<>();
            for (int i = random.nextInt(3); i > 0; i--) {
                arguments.put(any(known), value());
            }
            return FieldTable.of(arguments);
        }

        private VhostLimits limits() {
            return new VhostLimits(
                    random.nextBoolean() ? OptionalInt.empty() : OptionalInt.of(Integer.MAX_VALUE),
                    random.nextInt(4) > 0 ? OptionalInt.empty() : OptionalInt.of(random.nextInt(12)));
        }

        private Permission permission() {
            return Permission.of(name(".*", "^a"), "", "\\Q" + queue());
        }

        private Policy policy() {
            Map<String, @Nullable Object> definition = new HashMap<>();
            for (int i = random.nextInt(4); i > 0; i--) {
                definition.put(any(SETTINGS), seldom() ? null : seldom() ? List.of("n") : value());
            }
            return Policy.of(
                    name("p", "p2"),
                    name(".*", "^a", "("),
                    any(List.of(Policy.Target.values())),
                    (int) number(),
                    definition,
                    random.nextInt(3) == 0);
        }

        private List<Command.Weight> weights() {
            List<Command.Weight> weights = new ArrayList<>();
            for (int i = 1 + random.nextInt(4); i > 0; i--) {
                DestinationKind kind = seldom() ? DestinationKind.EXCHANGE : DestinationKind.QUEUE;
                weights.add(new Command.Weight(kind, kind == DestinationKind.QUEUE ? queue() : exchange(), any(RUNS)));
            }
            return weights;
        }

        private OptionalLong epoch() {
            return random.nextInt(3) > 0 ? OptionalLong.empty() : OptionalLong.of(number());
        }

        private Incarnation nextIncarnation() {
            incarnation = incarnation.next(0);
            return incarnation;
        }

        /**
         * A client's connection or none. Occasionally it belongs to an earlier incarnation of the node, as a late
         * command would.
         */
        private ConnectionId connection() {
            return new ConnectionId(seldom() ? TestIds.NODE : incarnation, random.nextInt(3));
        }

        private Command.Bind bind() {
            boolean toQueue = random.nextInt(4) > 0;
            return new Command.Bind(
                    vhost(),
                    exchange(),
                    toQueue ? DestinationKind.QUEUE : DestinationKind.EXCHANGE,
                    toQueue ? queue() : exchange(),
                    any(WEIGHTS),
                    table(),
                    connection());
        }

        private Command topicPermission() {
            String vhost = vhost();
            String user = name("u", "w");
            String exchange = name("amq.topic", "t");
            return switch (random.nextInt(3)) {
                case 0 -> new Command.ClearTopicPermissions(vhost, user, random.nextBoolean() ? exchange : null);
                default ->
                    new Command.SetTopicPermission(
                            vhost, user, exchange, TopicPermission.of(user, vhost, "^a", "{username}.*"));
            };
        }

        private Command vhostSetting() {
            return random.nextInt(4) == 0
                    ? new Command.SetVhostProtection(vhost(), random.nextBoolean())
                    : new Command.SetVhostLimits(vhost(), limits());
        }

        private Command membership() {
            int number = random.nextInt(3);
            NodeId node = NodeId.of(7, number);
            return switch (random.nextInt(8)) {
                case 4 -> new Command.EvictConnection(connection());
                case 6 -> new Command.EvictQueue(vhost(), queue(), 1 + random.nextInt(60), incarnation.node());
                case 7 -> new Command.TagNode(node, NodeTags.of(Map.of("az", any(List.of("", "a", "b"))), ""));
                case 5 -> new Command.StopNode(incarnation);
                case 0 -> new Command.ForgetMember(node);
                case 1 -> new Command.ReleaseNode(new Incarnation(node, 1 + random.nextInt(3)));
                default ->
                    new Command.AdmitMember(
                            new Member(
                                    node,
                                    seldom() ? "n0" : "n" + (1 + number),
                                    name("host"),
                                    random.nextInt(65_536),
                                    "1"),
                            1 + random.nextInt(3));
            };
        }

        private Command move() {
            NodeId node = random.nextInt(3) == 0 ? TestIds.NODE.node() : NodeId.of(7, random.nextInt(3));
            return random.nextBoolean()
                    ? new Command.MoveQueue(vhost(), queue(), node)
                    : new Command.StepMove(
                            vhost(),
                            queue(),
                            1 + random.nextInt(60),
                            any(List.of(QueueMove.Step.values())),
                            seldom() ? incarnation : new Incarnation(node, 1 + random.nextInt(3)));
        }

        private Command limitsOrParameter() {
            return switch (random.nextInt(4)) {
                case 3 -> membership();
                case 0 ->
                    new Command.SetUserLimits(
                            name("u", "w"), new UserLimits(OptionalInt.of(random.nextInt(5)), OptionalInt.empty()));
                case 1 -> new Command.SetGlobalParameter(name("g", "h"), "{\"a\":" + random.nextInt(5) + "}");
                default -> new Command.ClearGlobalParameter(name("g", "h"));
            };
        }

        private Command ofRetirements() {
            Retirement retirement = new Retirement(exchange(), queue(), 1, 1, 0, 2, List.of(1), List.of());
            return switch (random.nextInt(6)) {
                case 0 -> new Command.CancelRetirement(vhost(), exchange(), queue());
                case 1 -> new Command.AdvanceRetirement(vhost(), retirement, random.nextBoolean());
                default -> new Command.RetireQueues(vhost(), exchange(), List.of(queue()), OptionalLong.empty());
            };
        }

        private Command ofShovels() {
            FieldTable value =
                    FieldTable.of(Map.of("src-uri", "amqp://", "dest-uri", "amqp://", "src-queue", name("a", "b")));
            Shovel shovel = new Shovel(vhost(), name("s", "s2"), name("u", "w"), value);
            return switch (random.nextInt(5)) {
                case 0 -> new Command.DeleteShovel(shovel.vhost(), shovel.name());
                case 1 -> new Command.FinishShovel(shovel);
                case 2 -> new Command.RecordShovelOffset(shovel, 7);
                default -> new Command.SetShovel(shovel);
            };
        }

        private Command ofDrains() {
            return switch (random.nextInt(5)) {
                case 3 ->
                    new Command.RecordLostOrder(
                            vhost(),
                            List.of(new RingWait(exchange(), 1 + random.nextInt(20), 1, 1, queue(), List.of(2L))),
                            LostOrder.Cause.MOVED);
                case 2 ->
                    new Command.TimeOutWaits(
                            vhost(),
                            random.nextInt(20),
                            random.nextInt(20),
                            random.nextBoolean(),
                            random.nextBoolean());
                case 0 -> new Command.EndWaits(vhost(), random.nextInt(20), random.nextInt(20));
                case 1 -> new Command.ReleaseRing(vhost(), exchange());
                default -> new Command.RaiseQueueEpoch(vhost(), queue(), random.nextInt(20), random.nextInt(20));
            };
        }

        Command next() {
            return switch (random.nextInt(32)) {
                case 30, 31 -> ofRetirements();
                case 29 -> ofShovels();
                case 28 -> ofDrains();
                case 20 -> topicPermission();
                case 21 -> limitsOrParameter();
                case 0 -> new Command.CreateVhost(name("/", "v"), name("mine", "yours"), tags());
                case 1 -> seldom() ? new Command.DeleteVhost(vhost()) : vhostSetting();
                case 2 -> new Command.PutUser(name("u", "w"), PasswordHash.of("p", new byte[4]), tags());
                case 3 -> new Command.DeleteUser(name("u", "w"));
                case 4 -> new Command.SetPermission(vhost(), name("u", "w"), permission());
                case 5 -> new Command.ClearPermission(vhost(), name("u", "w"));
                case 6 -> new Command.SetPolicy(vhost(), policy());
                case 7 -> new Command.DeletePolicy(vhost(), name("p", "p2"), random.nextBoolean());
                case 8, 9 -> {
                    String name = exchange();
                    String type = name.startsWith("ch") || name.equals("rabbit")
                            ? "x-consistent-hash"
                            : any(List.of("fanout", "topic", "headers", "direct", "none"));
                    Command.DeclareExchange declare = new Command.DeclareExchange(
                            vhost(),
                            name,
                            type,
                            random.nextBoolean(),
                            random.nextInt(3) == 0,
                            random.nextBoolean(),
                            arguments(List.of("alternate-exchange", "hash-header", "hash-property", "hash-algorithm"))
                                    .with("x-ordered", random.nextBoolean()),
                            connection());
                    yield declare.internal() ? new Command.RedeclareExchange(declare) : declare;
                }
                case 10 -> new Command.DeleteExchange(vhost(), exchange(), random.nextBoolean());
                case 13 ->
                    new Command.ChangeQueue(
                            vhost(),
                            queue(),
                            arguments(QUEUE_ARGUMENTS),
                            random.nextBoolean() ? List.of() : List.of(any(QUEUE_ARGUMENTS)),
                            List.of());
                case 11, 12 ->
                    new Command.DeclareQueue(
                            vhost(),
                            queue(),
                            random.nextBoolean(),
                            random.nextInt(4) == 0,
                            random.nextInt(4) == 0,
                            arguments(QUEUE_ARGUMENTS),
                            connection());
                case 26, 27 -> move();
                case 14 -> new Command.DeleteQueue(vhost(), queue(), 1 + random.nextInt(60));
                case 15 -> {
                    Command.Bind as = bind();
                    yield new Command.Unbind(
                            as.vhost(),
                            as.source(),
                            as.kind(),
                            as.destination(),
                            as.key(),
                            FieldTable.EMPTY,
                            as.connection());
                }
                case 16 ->
                    seldom() ? new Command.ReleaseNode(nextIncarnation()) : new Command.ReleaseConnection(connection());
                case 18 ->
                    random.nextBoolean()
                            ? new Command.SetMemberWeights(
                                    vhost(), queue(), List.of(new MemberWeight(name("m", "n"), random.nextInt(3))))
                            : new Command.OverrideTenants(
                                    vhost(),
                                    queue(),
                                    List.of(new TenantOverride("t", TenantOverride.Rule.RATE, "5/s")),
                                    7);
                case 17 ->
                    switch (random.nextInt(5)) {
                        case 0 -> new Command.PinWeights(vhost(), exchange(), weights());
                        case 1 -> new Command.UnpinWeight(vhost(), exchange(), DestinationKind.QUEUE, queue());
                        case 2 ->
                            new Command.RecordWeight(
                                    vhost(),
                                    exchange(),
                                    new Command.Weight(DestinationKind.QUEUE, queue(), 2),
                                    Author.FILE);
                        default -> new Command.SetWeights(vhost(), exchange(), weights(), epoch());
                    };
                case 19 ->
                    new Command.RestoreRing(
                            vhost(),
                            exchange(),
                            new Command.RingArray(
                                    random.nextInt(4) == 0 ? HashAlgorithm.RABBITMQ : HashAlgorithm.JUMP,
                                    number(),
                                    weights()),
                            epoch());
                default -> bind();
            };
        }
    }
}
