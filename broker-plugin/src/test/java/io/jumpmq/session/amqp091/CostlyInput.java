package io.jumpmq.session.amqp091;

import static io.jumpmq.session.amqp091.SteppedBroker.VHOST;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.node.TestIds;
import io.jumpmq.security.Permission;
import io.jumpmq.testing.StepCounter;
import io.jumpmq.testing.StepCounter.Steps;
import io.jumpmq.value.FieldTable;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Generates the worst input of one kind, in which everything that a client can multiply has the same size. A {@link
 * StepCounter} must have loaded it.
 */
final class CostlyInput {

    enum Kind {
        TOPIC_PATTERNS,
        HEADERS_BINDINGS,
        EXCHANGE_CYCLE,
        ALTERNATE_CYCLE,
        COPIES_TO_QUEUES,
        COPIES_TO_FANOUT,
        COLLIDING_KEYS,
        COLLIDING_BINDINGS,
        COLLIDING_ARGUMENTS,
        HEADERS_TO_DEDUPLICATING_QUEUES,
        CONSUMER_PRIORITIES,
        DEATHS,

        NESTED_TABLES,
        MULTIPLE_ACK,
        REQUEUE,
        ELASTIC_REQUEUE,
        REJECT_TO_DEAD_LETTERS,
        CHANNEL_CLOSE,
        COMMIT,
        PURGE,
        EXPIRY,
        DELETE_BOUND_QUEUE,
        DELETE_BOUND_EXCHANGE,
        DELETE_VHOST,
        POLICY,
        PIPELINED_DECLARATIONS,
        IMPORT
    }

    private static final Map<String, Object> NONE = Map.of();

    private final BatchClient client = new BatchClient();
    private final int size;
    private final SplittableRandom random;

    private CostlyInput(int size, long seed) {
        this.size = size;
        this.random = new SplittableRandom(seed);
    }

    /** The steps that the broker takes for the request. The kind is passed by name, as the caller has another copy of it. */
    static long steps(String kind, int size, long seed) {
        CostlyInput input = new CostlyInput(size, seed);
        long steps = input.measure(Kind.valueOf(kind));
        assertThat(input.client.errors()).isEmpty();
        return steps;
    }

    private long measure(Kind kind) {
        return switch (kind) {
            case TOPIC_PATTERNS -> topicPatterns();
            case HEADERS_BINDINGS -> headersBindings();
            case EXCHANGE_CYCLE -> exchangeCycle();
            case ALTERNATE_CYCLE -> alternateCycle();
            case COPIES_TO_QUEUES -> copies("");
            case COPIES_TO_FANOUT -> copies("amq.fanout");
            case COLLIDING_KEYS -> collidingKeys();
            case COLLIDING_BINDINGS -> collidingBindings(key -> bind("amq.direct", key, NONE));
            case COLLIDING_ARGUMENTS -> collidingBindings(value -> bind("amq.headers", "", Map.of("h", value)));
            case HEADERS_TO_DEDUPLICATING_QUEUES -> headersToDeduplicatingQueues();
            case CONSUMER_PRIORITIES -> consumerPriorities();
            case DEATHS -> deaths();
            case NESTED_TABLES -> nestedTables();
            case MULTIPLE_ACK -> settle(NONE, new Method.BasicAck(0, true), 0);
            case REQUEUE -> settle(NONE, new Method.BasicNack(0, true, true), size);
            case ELASTIC_REQUEUE ->
                settle(
                        Map.of("x-queue-type", "elastic", "x-balance", "keys", "x-bucket-prefetch", 0),
                        new Method.ChannelClose(200, "", 0, 0),
                        size);
            case REJECT_TO_DEAD_LETTERS -> rejectToDeadLetters();
            case CHANNEL_CLOSE -> settle(NONE, new Method.ChannelClose(200, "", 0, 0), size);
            case COMMIT -> commit();
            case PURGE -> purge();
            case EXPIRY -> expiry();
            case DELETE_BOUND_QUEUE -> deleteBound(new Method.QueueDelete("q", false, false, false));
            case DELETE_BOUND_EXCHANGE -> deleteBound(new Method.ExchangeDelete("x", false, false));
            case DELETE_VHOST -> deleteVhost();
            case POLICY -> policy();
            case PIPELINED_DECLARATIONS -> pipelinedDeclarations();
            case IMPORT -> importQueues();
        };
    }

    private void repeat(IntConsumer action) {
        IntStream.range(0, size).forEach(action);
    }

    private <T> List<T> list(IntFunction<T> item) {
        return IntStream.range(0, size).mapToObj(item).toList();
    }

    /** Sends what the client has collected, and checks how many messages are then ready in the queue {@code q}. */
    private long send(int expected) {
        byte[] request = client.take();
        long steps = Steps.of(() -> client.connection.receive(request));
        assertThat(client.ready("q")).as("ready messages").isEqualTo(expected);
        return steps;
    }

    private long topicPatterns() {
        client.queue("q", NONE).bind("q", "amq.topic", "#", NONE);
        repeat(i -> client.bind(
                "q",
                "amq.topic",
                random.ints(20, 0, 3).mapToObj(List.of("#", "*", "a")::get).collect(Collectors.joining(".")) + ".z",
                NONE));
        client.send().publish("amq.topic", "a.".repeat(60) + "a", NONE);
        return send(1);
    }

    private long headersBindings() {
        client.queue("q", NONE);
        Map<String, Object> headers = new HashMap<>();
        repeat(i -> {
            headers.put("h" + i, i);
            String match = List.of("all", "any", "all-with-x").get(random.nextInt(3));
            client.bind("q", "amq.headers", "", Map.of("x-match", match, "h" + i, -1, "list", List.of(i)));
        });
        headers.put("list", list(i -> i));
        client.bind("q", "amq.headers", "", Map.of("h0", 0)).send().publish("amq.headers", "", headers);
        return send(1);
    }

    private long exchangeCycle() {
        repeat(i -> client.exchange("x" + i, random.nextBoolean() ? "fanout" : "topic", NONE));
        repeat(i -> client.bindExchange("x" + (i + 1) % size, "x" + i, "#")
                .bindExchange("x" + random.nextInt(size), "x" + i, "#"));
        client.queue("q", NONE).bind("q", "x" + (size - 1), "#", NONE).send().publish("x0", "key", NONE);
        return send(1);
    }

    private long alternateCycle() {
        repeat(i -> client.exchange("x" + i, "direct", Map.of("alternate-exchange", "x" + (i + 1) % size)));
        client.queue("q", NONE).send().publish("x" + random.nextInt(size), "key", NONE);
        return send(0);
    }

    private long copies(String exchange) {
        client.queue("q", NONE).bind("q", "amq.fanout", "", NONE);
        repeat(i -> client.queue("q" + i, NONE).bind("q" + i, "amq.fanout", "", NONE));
        client.send()
                .publish(exchange, "q", Map.of("CC", list(i -> "q" + i), "BCC", list(i -> "q" + random.nextInt(size))));
        return send(1);
    }

    /** "Aa" and "BB" have the same hash code, and so have all keys of the same length that consist of them. */
    private List<String> keysOfOneHash() {
        return list(
                i -> Integer.toBinaryString(i + (1 << 12)).replace("0", "Aa").replace("1", "BB"));
    }

    private long collidingBindings(Function<String, Command> binding) {
        client.queue("q", NONE).send();
        Command[] binds = keysOfOneHash().stream().map(binding).toArray(Command[]::new);
        return Steps.of(() -> client.administer(binds));
    }

    private static Command bind(String exchange, String key, Map<String, Object> arguments) {
        return new Command.Bind(
                VHOST, exchange, DestinationKind.QUEUE, "q", key, FieldTable.of(arguments), TestIds.CLIENT);
    }

    private long headersToDeduplicatingQueues() {
        Map<String, Object> headers = new HashMap<>();
        repeat(i -> {
            headers.put("header" + i, random.nextInt());
            String queue = i == 0 ? "q" : "q" + i;
            client.queue(queue, Map.of("x-deduplication-window", 60_000)).bind(queue, "amq.fanout", "", NONE);
        });
        client.send().publish("amq.fanout", "", headers);
        return send(1);
    }

    private long consumerPriorities() {
        client.queue("q", NONE).add(new Method.BasicQos(0, 1, false));
        repeat(i -> client.add(new Method.BasicConsume(
                "q", "c" + i, false, false, false, true, FieldTable.of(Map.of("x-priority", random.nextInt())))));
        client.send();
        repeat(i -> client.publish("", "q", NONE));
        return send(0);
    }

    private long collidingKeys() {
        List<String> keys = keysOfOneHash();

        client.queue("q", NONE);
        keys.forEach(key -> client.bind("q", "amq.direct", key, NONE));
        client.send().publish("amq.direct", "", Map.of("CC", keys));
        return send(1);
    }

    private long deaths() {
        client.queue("q", NONE).queue("dying", Map.of("x-dead-letter-exchange", "amq.fanout", "x-max-length", 0));
        List<FieldTable> deaths =
                list(i -> FieldTable.of(Map.of("queue", "q" + random.nextInt(size), "reason", "expired", "count", 1L)));
        client.bind("q", "amq.fanout", "", NONE).send().publish("", "dying", Map.of("x-death", deaths));
        return send(1);
    }

    private long nestedTables() {
        Object nested = list(i -> FieldTable.of(Map.of("k", i)));
        for (int depth = 0; depth < 12; depth++) {
            nested = random.nextBoolean() ? List.of(nested) : FieldTable.of(Map.of("k", nested));
        }
        Map<String, Object> headers = Map.of("nested", nested);
        client.queue("q", NONE).send().bind("q", "amq.headers", "", headers).publish("amq.headers", "", headers);
        return send(1);
    }

    private void fill(String queue, Map<String, Object> arguments) {
        client.queue(queue, arguments).bind(queue, "amq.topic", "#", NONE);
        repeat(i -> client.publish("amq.topic", i + "." + random.nextInt(), NONE));
        client.send();
    }

    /** Takes all messages of the queue, without acknowledging them. */
    private void holdAll(String queue) {
        client.add(new Method.BasicQos(0, size, false)).consume(queue, "c").send();
        client.add(new Method.BasicCancel("c", false)).send().broker.advance(1_000);
        assertThat(client.ready(queue)).isZero();
    }

    private long settle(Map<String, Object> arguments, Method request, int expected) {
        fill("q", arguments);
        holdAll("q");
        client.add(request);
        return send(expected);
    }

    private long rejectToDeadLetters() {
        client.queue("q", NONE).bind("q", "amq.fanout", "", NONE);
        fill("dying", Map.of("x-dead-letter-exchange", "amq.fanout"));
        holdAll("dying");
        client.add(new Method.BasicNack(0, true, false));
        return send(size);
    }

    private long commit() {
        client.add(new Method.TxSelect());
        fill("q", NONE);
        client.add(new Method.TxCommit());
        return send(size);
    }

    private long purge() {
        fill("q", Map.of("x-max-priority", 1 + random.nextInt(9)));
        client.add(new Method.QueuePurge("q", false));
        return send(0);
    }

    private long expiry() {
        client.queue("q", NONE).bind("q", "amq.fanout", "", NONE);
        fill("dying", Map.of("x-dead-letter-exchange", "amq.fanout", "x-message-ttl", 1_000));
        long steps = Steps.of(() -> client.broker.advance(2_000));
        assertThat(client.ready("q")).isEqualTo(size);
        return steps;
    }

    private long deleteBound(Method request) {
        client.exchange("x", "topic", NONE).queue("q", NONE);
        repeat(i -> client.bind("q", "x", "a." + i + ".#", NONE).bind("q", "amq.headers", "", Map.of("h", i)));
        byte[] deletion = client.send().add(request).take();
        return Steps.of(() -> client.connection.receive(deletion));
    }

    private void declareQueues() {
        repeat(i -> client.queue("q" + i, NONE).bind("q" + i, "amq.fanout", "", NONE));
    }

    private long deleteVhost() {
        declareQueues();
        client.send().connection.hangUp();
        return Steps.of(() -> client.administer(new Command.DeleteVhost(VHOST)));
    }

    /** A new policy is compared with each queue, but the earlier policies are not compared again. */
    private long policy() {
        repeat(i -> client.administer(policy("p" + i, "^other" + i)));
        declareQueues();
        client.send();
        return Steps.of(() -> client.administer(policy("last", "^q")));
    }

    /** Each declaration is matched against the policies a fixed number of times, however many follow it. */
    private long pipelinedDeclarations() {
        IntStream.range(0, 20).forEach(i -> client.administer(policy("p" + i, "^other" + i)));
        client.queue("q", NONE).send();
        declareQueues();
        return send(0);
    }

    private Command policy(String name, String pattern) {
        return new Command.SetPolicy(
                VHOST,
                Policy.of(name, pattern, Policy.Target.QUEUES, random.nextInt(9), Map.of("max-length", 9L), false));
    }

    private long importQueues() {
        List<Command> commands = new ArrayList<>();
        repeat(i -> {
            commands.add(
                    new Command.DeclareQueue(VHOST, "q" + i, true, false, false, FieldTable.EMPTY, TestIds.CLIENT));
            commands.add(new Command.Bind(
                    VHOST, "amq.fanout", DestinationKind.QUEUE, "q" + i, "", FieldTable.EMPTY, TestIds.CLIENT));
        });
        return Steps.of(() -> client.administer(commands.toArray(Command[]::new)));
    }

    /** The steps of 100 pipelined declarations that each wait for all nodes, beside this many policies. */
    static long stepsOfAwaitedDeclarations(int policies, boolean isPipelined) {
        CostlyInput input = new CostlyInput(policies, 0);
        BatchClient client = input.client;
        input.repeat(i -> client.administer(input.policy("p" + i, "^other" + i)));
        client.broker.broker().commands().awaitAll(true);
        long steps = Steps.of(() -> {
            for (int i = 0; i < 100; i++) {
                client.add(new Method.QueueDeclare("q" + i, false, true, false, false, false, FieldTable.EMPTY));
                if (!isPipelined) {
                    client.send();
                }
            }
            client.send();
        });
        assertThat(client.ready("q99")).isZero();
        return steps;
    }

    private static Map<String, Object> largeHeaders() {
        return Map.of("list", IntStream.range(0, 20_000).boxed().toList());
    }

    static long stepsOfDecodingLargeHeaders() {
        return Steps.of(FieldTable.of(largeHeaders()).undecoded()::toMap);
    }

    /** The steps of a message with large headers to the queue {@code q}, or to {@code dying}, which dead-letters it to {@code q}. */
    static long stepsOfLargeHeaders(String queue) {
        CostlyInput input = new CostlyInput(0, 0);
        BatchClient client = input.client;
        client.queue("q", NONE).queue("dying", Map.of("x-dead-letter-exchange", "amq.fanout", "x-max-length", 0));
        client.bind("q", "amq.fanout", "", NONE).send().publish("", queue, largeHeaders());
        return input.send(1);
    }

    /** The steps that a new virtual host takes beside this many queues. */
    static long stepsOfNewVhost(int size) {
        CostlyInput input = new CostlyInput(size, 0);
        input.declareQueues();
        BatchClient client = input.client.send();
        List<Command> commands = List.of(
                new Command.CreateVhost("new", "", Set.of()),
                new Command.SetPermission("new", "guest", Permission.ALL));
        return Steps.of(() -> client.administer(commands.toArray(Command[]::new)));
    }
}
