package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ShutdownSignalException;
import io.jumpmq.app.Linearizability.Operation;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Records concurrent catalog operations on a cluster, and checks that they are linearizable. A client on each node
 * declares queues, binds them to a ring, unbinds them and sets their weights, while the test disturbs the nodes. All
 * clients work on the same queue, and then move on to the next. Queues do not depend on each other, so each has its own
 * short history. No two operations on a queue write the same weight, so a response that contains the previous weight
 * shows which operation came before.
 */
final class CatalogHistory implements AutoCloseable {
    private static final ObjectMapper MAPPER = new ObjectMapper();
    private static final String EXCHANGE = "history";
    private static final String RING = "rings/%2F/" + EXCHANGE;
    private static final int OPERATIONS_PER_QUEUE = 30;

    /** All clients send at the same instants, this far apart, so that their operations overlap. */
    private static final long BEAT_NANOS = 100_000_000;

    /** The state of one queue that the history is checked against. Weight 0 means that the queue is not bound. */
    private record State(boolean exists, int weight) {
        Optional<State> when(Predicate<State> condition) {
            return Optional.of(this).filter(condition);
        }

        Optional<State> declare() {
            return exists ? Optional.empty() : Optional.of(new State(true, 0));
        }

        Optional<State> bind(int newWeight) {
            return exists ? Optional.of(new State(true, newWeight)) : Optional.empty();
        }

        Optional<State> unbind(int key) {
            return Optional.of(key == weight ? new State(exists, 0) : this);
        }
    }

    private interface Effect extends Function<State, Optional<State>> {}

    private interface Request {
        void send() throws IOException;
    }

    private final List<NodeProcess> nodes;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Future<?>> clients = new ArrayList<>();
    private final Map<String, List<Operation<State>>> histories = new ConcurrentHashMap<>();
    private final AtomicLong clock = new AtomicLong();
    private final AtomicInteger tickets = new AtomicInteger();
    private final AtomicInteger weightsSeen = new AtomicInteger();
    private volatile int lastWeight = 1;
    private volatile boolean closed;

    /** Starts the clients. */
    CatalogHistory(List<NodeProcess> nodes) {
        this.nodes = List.copyOf(nodes);
        nodes.forEach(node -> declareExchange(node, EXCHANGE));
        for (NodeProcess node : nodes) {
            clients.add(threads.submit(() -> {
                run(node);
                return node;
            }));
        }
    }

    private static void declareExchange(NodeProcess node, String name) {
        String body = "{\"type\":\"x-consistent-hash\",\"durable\":true}";
        NodeProcess.await(name + " is there", () -> node.status("PUT", "exchanges/%2F/" + name, body) / 100 == 2);
    }

    private void run(NodeProcess node) throws IOException {
        SplittableRandom random = new SplittableRandom(node.name.hashCode());
        Channel channel = null;
        while (!closed) {
            channel = channel != null && channel.isOpen() ? channel : reopen(node, channel);
            LockSupport.parkNanos(BEAT_NANOS - Math.floorMod(System.nanoTime(), BEAT_NANOS));
            if (channel != null) {
                operate(node, channel, random);
            }
        }
        if (channel != null) {
            channel.getConnection().abort();
        }
    }

    /** Opens a new channel; returns null if the node is down. */
    private static @Nullable Channel reopen(NodeProcess node, @Nullable Channel before) {
        try {
            Connection connection = before == null ? null : before.getConnection();
            return (connection != null && connection.isOpen() ? connection : node.connect()).createChannel();
        } catch (Exception e) {
            return null;
        }
    }

    private void operate(NodeProcess node, Channel channel, SplittableRandom random) throws IOException {
        int ticket = tickets.getAndIncrement();
        String queue = "h" + ticket / OPERATIONS_PER_QUEUE;
        int number = 1 + ticket % OPERATIONS_PER_QUEUE;
        int key = lastWeight;
        switch (random.nextInt(number <= 6 ? 2 : 6)) {
            case 0 ->
                new Call(node, queue, "declare")
                        .ask(
                                () -> channel.queueDeclare(queue, true, false, false, Map.of("x-max-length", number)),
                                State::declare);
            case 1, 2 ->
                new Call(node, queue, "bind " + number)
                        .ask(
                                () -> channel.queueBind(queue, EXCHANGE, Integer.toString(number)),
                                state -> state.bind(number));
            case 3 ->
                new Call(node, queue, "unbind " + key)
                        .ask(
                                () -> channel.queueUnbind(queue, EXCHANGE, Integer.toString(key)),
                                state -> state.unbind(key));
            default -> new Call(node, queue, "set " + number).setWeight(number);
        }
    }

    /** One client operation from its request until its response, when it is added to the queue's history. */
    private final class Call {
        private final long asked = clock.incrementAndGet();
        private final NodeProcess node;
        private final String queue;
        private final String what;

        Call(NodeProcess node, String queue, String what) {
            this.node = node;
            this.queue = queue;
            this.what = what;
        }

        void ask(Request request, Effect effect) {
            try {
                request.send();
                answered("done", effect);
            } catch (IOException | ShutdownSignalException e) {
                failed(String.valueOf(e.getCause()), effect);
            }
        }

        /** Sets a weight. The response shows the previous weight, unless the node has applied many changes since. */
        void setWeight(int weight) throws IOException {
            Effect set = state -> state.bind(weight);
            HttpResponse<String> answer =
                    node.ask("PUT", RING + "/weights", "{\"weights\":{\"" + queue + "\":" + weight + "}}");
            if (answer == null || answer.statusCode() != 200) {
                failed(answer == null ? "no answer" : answer.body(), set);
                return;
            }
            lastWeight = weight;
            JsonNode change = MAPPER.readTree(answer.body());
            int before = weights(change, "weight_before").getOrDefault(queue, 0);
            if (before == weights(change, "weight_after").getOrDefault(queue, 0)) {
                answered("done", set);
            } else {
                weightsSeen.incrementAndGet();
                answered(
                        "was " + before,
                        state -> state.when(found -> found.weight == before).flatMap(set));
            }
        }

        private void failed(String reason, Effect effect) {
            if (reason.contains("cluster metadata cannot be changed now")) {
                answered("no quorum", Optional::of);
            } else if (reason.contains("no queue '")) {
                answered("no queue", state -> state.when(found -> !found.exists));
            } else if (reason.contains("inequivalent")) {
                answered("it exists", state -> state.when(State::exists));
            } else {
                note(reason, Linearizability.NEVER, effect);
            }
        }

        void answered(String answer, Effect effect) {
            note(answer, clock.incrementAndGet(), effect);
        }

        private void note(String answer, long answered, Effect effect) {
            histories
                    .computeIfAbsent(queue, unused -> new CopyOnWriteArrayList<>())
                    .add(new Operation<>(what + " at " + node.name + ": " + answer, asked, answered, effect));
        }
    }

    private static Map<String, Integer> weights(JsonNode document, String field) {
        Map<String, Integer> weights = new HashMap<>();
        document.findParents(field)
                .forEach(one -> weights.put(
                        one.path("destination").asText(), one.path(field).asInt()));
        return weights;
    }

    /** Stops the clients, and checks their responses together with each node's final state. */
    void check() throws Exception {
        close();
        for (Future<?> client : clients) {
            client.get();
        }
        nodes.forEach(this::readWeights);
        histories.forEach((queue, history) -> assertThat(Linearizability.holds(new State(false, 0), history))
                .as("the history of %s is linearizable: %s", queue, history)
                .isTrue());
        long unknown = histories.values().stream()
                .flatMap(List::stream)
                .filter(one -> one.answered() == Linearizability.NEVER)
                .count();
        System.out.printf(
                "Linearizable: %,d operations; %,d saw the weight before, %,d with unknown outcome%n",
                tickets.get(), weightsSeen.get(), unknown);
        assertThat(weightsSeen).hasPositiveValue();
        assertThat(unknown).isLessThan(tickets.get() / 2);
    }

    /**
     * Reads the ring's weights from a node. A node answers reads from its own copy of the catalog, so this method first
     * makes a change through that node, which forces the node to apply all earlier changes.
     */
    private void readWeights(NodeProcess node) {
        List<Call> reads = histories.keySet().stream()
                .map(queue -> new Call(node, queue, "read"))
                .toList();
        declareExchange(node, "barrier-" + node.name);
        Map<String, Integer> weights = weights(node.get(RING), "weight");
        for (Call read : reads) {
            int weight = weights.getOrDefault(read.queue, 0);
            read.answered("is " + weight, state -> state.when(found -> found.weight == weight));
        }
    }

    @Override
    public void close() {
        closed = true;
        threads.shutdown();
    }
}
