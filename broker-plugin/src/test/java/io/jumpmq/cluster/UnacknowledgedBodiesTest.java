package io.jumpmq.cluster;

import static io.jumpmq.cluster.ThreeBrokers.LEADER;
import static io.jumpmq.cluster.ThreeBrokers.STABLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.flow.MemoryBudget;
import io.jumpmq.broker.queue.stats.QueueFigures;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Consumers that hold several times their node's memory in unacknowledged deliveries. */
@Tag("slow")
class UnacknowledgedBodiesTest {
    private static final int CHANNEL = 1;
    private static final int MESSAGES = 80;
    private static final int BODY_BYTES = 50_000;
    private static final List<Integer> ALL =
            IntStream.range(0, MESSAGES).boxed().toList();
    private static final Map<String, Object> QUORUM = Map.of("x-queue-type", "quorum");
    private static final Map<String, Object> ELASTIC = Map.of("x-elastic", true, "x-bucket-prefetch", 0);

    private final ThreeBrokers cluster = new ThreeBrokers();
    private int connections;

    UnacknowledgedBodiesTest() throws IOException {}

    private final class Client {
        final SimulatedClient connection;

        /** The numbers of the messages that it has received. */
        final List<Integer> received = new ArrayList<>();

        Client(int node) {
            connection = new SimulatedClient(
                    cluster.node(node),
                    ++connections,
                    cluster.node(node).loops().get(0),
                    (channel, method, content) -> {
                        assertThat(method).isNotInstanceOfAny(Method.ChannelClose.class, Method.ConnectionClose.class);
                        if (content != null) {
                            assertThat(content.body().length()).isEqualTo(BODY_BYTES);
                            received.add(Integer.valueOf(content.body().trim()));
                        }
                    });
            connection.send(CHANNEL, new Method.ChannelOpen());
            cluster.listen(connection::listen);
        }

        Client consume(String queue) {
            connection.send(CHANNEL, new Method.BasicConsume(queue, "c", false, false, false, false, FieldTable.EMPTY));
            return this;
        }

        List<Integer> awaitAll() {
            cluster.await("all messages", () -> received.size() >= MESSAGES);
            List<Integer> all = List.copyOf(received);
            received.clear();
            return all;
        }

        void nackAll(boolean requeue) {
            connection.send(CHANNEL, new Method.BasicNack(0, true, requeue));
        }
    }

    static Stream<Arguments> queues() {
        return Stream.of(
                Arguments.of(Map.of(), LEADER, false),
                Arguments.of(Map.of("x-max-priority", 3), STABLE, true),
                Arguments.of(QUORUM, STABLE, true),
                Arguments.of(
                        Map.of("x-queue-type", "quorum", "x-delayed-retry-type", "all", "x-delayed-retry-min", 500),
                        LEADER,
                        true),
                Arguments.of(ELASTIC, STABLE, false));
    }

    @ParameterizedTest(name = "{0}, consumer on node {1}, persistent: {2}")
    @MethodSource("queues")
    void unacknowledgedBodiesRaiseNoAlarmAndAreRedeliveredIntact(
            Map<String, Object> arguments, int node, boolean isPersistent) {
        declare(arguments);
        AtomicInteger alarms = new AtomicInteger();
        memory().alarmChanges().await(alarms::incrementAndGet);
        Client worker = new Client(node).consume("q");
        publish(isPersistent ? SimulatedClient.PERSISTENT : MessageProperties.NONE);
        assertThat(worker.awaitAll()).containsExactlyInAnyOrderElementsOf(ALL);
        assertThat(figures("q").heldBytes()).isLessThan(memory().limitBytes());

        worker.nackAll(true);
        assertThat(worker.awaitAll()).isEqualTo(ALL);
        assertThat(alarms).hasValue(0);

        worker.nackAll(false);
        assertThat(new Client(node).consume("dead").awaitAll()).containsExactlyInAnyOrderElementsOf(ALL);
        cluster.await(
                "an empty queue",
                () -> figures("q").unacknowledged() + figures("q").ready() == 0);
        assertThat(figures("q").heldBytes()).isZero();
    }

    @Test
    void aNewLeaderTakesOverUnacknowledgedDeliveriesWithoutLoadingTheirBodies() {
        declare(QUORUM);
        publish(SimulatedClient.PERSISTENT);
        Client worker = new Client(STABLE).consume("q");
        worker.awaitAll();

        List<MemoryBudget> survivors = Stream.of(STABLE, ThreeBrokers.THIRD)
                .map(node -> cluster.node(node).broker().memory())
                .toList();
        AtomicInteger shortages = new AtomicInteger();
        survivors.forEach(memory -> memory.deliveryShortages().await(shortages::incrementAndGet));

        cluster.crash(LEADER);
        cluster.awaitFailover("q");
        cluster.run(5_000);
        assertThat(worker.received).as("duplicates").isEmpty();
        assertThat(shortages)
                .as("times that the claimed bodies filled the memory")
                .hasValue(0);

        worker.nackAll(true);
        assertThat(worker.awaitAll()).isEqualTo(ALL);
    }

    @Test
    void anAutoDeleteQueueSendsItsPagedOutDeadLettersBeforeItIsDeleted() {
        cluster.declare(STABLE, "dead", false, Map.of());
        cluster.declare(LEADER, "q", true, Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", "dead"));
        Client worker = new Client(LEADER).consume("q");
        publish(SimulatedClient.PERSISTENT);
        worker.awaitAll();

        worker.connection.send(CHANNEL, new Method.BasicReject(1, false));
        worker.connection.send(CHANNEL, new Method.BasicCancel("c", false));

        cluster.await("the deletion", () -> cluster.queue(LEADER, "q") == null);
        Client reader = new Client(STABLE).consume("dead");
        cluster.run(1_000);
        assertThat(reader.received).containsExactly(0);
    }

    @Test
    void aConsumerWhoseHeadersFillTheMemoryPausesAndPublishersContinue() {
        declare(Map.of());
        Client hoarder = new Client(LEADER).consume("q");
        FieldTable headers = FieldTable.of(Map.of("large", "x".repeat(BODY_BYTES)));
        publish(new MessageProperties(
                null, null, headers, 2, null, null, null, null, null, null, null, null, null, null));

        cluster.await("all publishes", () -> figures("q").counters().published() == MESSAGES);
        cluster.run(1_000);
        assertThat(hoarder.received).hasSizeBetween(10, MESSAGES / 2);
        assertThat(memory().isSpent()).isFalse();

        cluster.listen(() -> hoarder.connection.send(CHANNEL, new Method.BasicAck(0, true)));
        assertThat(hoarder.awaitAll()).isEqualTo(ALL);
    }

    private void declare(Map<String, Object> arguments) {
        Map<String, Object> all = new HashMap<>(arguments);
        all.putAll(Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", "dead"));
        cluster.declare(STABLE, "dead", false, Map.of());
        if (arguments.containsKey("x-queue-type")) {
            cluster.declareQuorum("q", all);
        } else {
            cluster.declare(LEADER, "q", false, all);
        }
    }

    private void publish(MessageProperties properties) {
        Client publisher = new Client(LEADER);
        for (int i = 0; i < MESSAGES; i++) {
            publisher.connection.publish(CHANNEL, "", "q", properties, String.format("%" + BODY_BYTES + "d", i));
            cluster.run(10);
        }
    }

    private QueueFigures figures(String queue) {
        return cluster.queue(LEADER, queue).port().figures();
    }

    private MemoryBudget memory() {
        return cluster.node(LEADER).broker().memory();
    }
}
