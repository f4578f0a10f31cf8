package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.queue.stats.QueueFigures;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Delayed messages and at-least-once dead letters for a queue that is full, on their own node or on another. */
class FullDestinationTest {
    private static final int CHANNEL = 1;

    private final ClusterOfBrokers cluster = new ClusterOfBrokers(new SplittableRandom(1), Flaw.none());

    private final List<SimulatedClient> clients;
    private final SimulatedClient client;

    /**
     * Sets up two paths to {@code amq.direct}. A message published to the exchange {@code later} arrives after its
     * delay. One published to {@code amq.fanout} expires in a quorum queue, and arrives as a dead letter.
     */
    FullDestinationTest() throws IOException {
        cluster.addThree();
        clients = cluster.nodes().stream().map(FullDestinationTest::connect).toList();
        client = clients.get(0);
        FieldTable arguments = FieldTable.of(Map.of("x-delayed-type", "fanout"));
        client.send(
                CHANNEL,
                new Method.ExchangeDeclare("later", "x-delayed-message", false, true, false, false, false, arguments));
        client.send(CHANNEL, new Method.ExchangeBind("amq.direct", "later", "", false, FieldTable.EMPTY));
        declare(
                0,
                "dying",
                Map.of(
                        "x-queue-type",
                        "quorum",
                        "x-message-ttl",
                        1,
                        "x-overflow",
                        "reject-publish",
                        "x-dead-letter-strategy",
                        "at-least-once",
                        "x-dead-letter-exchange",
                        "amq.direct"));
        client.send(CHANNEL, new Method.QueueBind("dying", "amq.fanout", "", false, FieldTable.EMPTY));
        declare(0, "other", Map.of());
    }

    @ParameterizedTest
    @CsvSource({
        "later, 0, classic, amq.direct, other",
        "later, 1, quorum, amq.direct, closed",
        "later, 1, quorum, amq.direct, other",
        "later, 1, classic, missing, other",
        "amq.fanout, 1, classic, amq.direct, other",
        "amq.fanout, 0, quorum, amq.direct, unbound"
    })
    void aMessageThatAFullQueueRefusesWaitsInsteadOfBeingDeadLettered(
            String exchange, int node, String type, String deadLetterExchange, String deadLetterKey) {
        declare(0, "closed", Map.of("x-max-length", 0, "x-overflow", "reject-publish"));
        declareFull(node, type, deadLetterExchange, deadLetterKey);

        publish(exchange, "full", 3);

        for (int waiting = 2; waiting >= 0; waiting--) {
            assertThat(figures(node, "full").ready()).isOne();
            assertThat(pending()).isEqualTo(waiting);
            client.send(CHANNEL, new Method.QueuePurge("full", false));
            cluster.run(2_000);
        }
        assertThat(figures(node, "full").ready()).isZero();
        assertThat(figures(0, "other").ready()).isZero();
    }

    @Test
    void aFullQueueDeadLettersAnAtMostOnceDeadLetterThatItRefuses() {
        declareFull(1, "classic", "", "other");
        declare(
                0,
                "once",
                Map.of("x-message-ttl", 1, "x-dead-letter-exchange", "", "x-dead-letter-routing-key", "full"));

        publish("", "once", 4);

        assertThat(figures(0, "other").ready()).isEqualTo(3);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aFullTenantAcceptsAtMostOnceDeadLettersAndRefusesClients(int node) {
        declare(node, "full", Map.of("x-queue-type", "elastic", "x-tenant-word", 1, "x-tenant-max-length", 1));
        declare(
                0,
                "once",
                Map.of("x-message-ttl", 1, "x-dead-letter-exchange", "", "x-dead-letter-routing-key", "full"));

        publish("", "once", 4);
        publish("", "full", 2);

        assertThat(figures(node, "full").ready()).isEqualTo(4);
    }

    @ParameterizedTest
    @CsvSource({"later, full", "amq.fanout, full", "amq.fanout, unbound"})
    void messagesThatWaitForAFullQueueDelayNoOtherQueue(String exchange, String key) {
        declare(1, "full", Map.of("x-max-length", 0, "x-overflow", "reject-publish-dlx")); // No dead-letter exchange.

        publish(exchange, key, 100);
        publish(exchange, "other", 1);

        assertThat(figures(0, "other").ready()).isOne();
        assertThat(pending()).isEqualTo(100);
    }

    private static SimulatedClient connect(ClusteredNode node) {
        SimulatedClient client =
                new SimulatedClient(node.broker(), 1, node.broker().loops().get(0), (channel, method, content) -> {});
        client.send(CHANNEL, new Method.ChannelOpen());
        return client;
    }

    private void declare(int node, String queue, Map<String, Object> arguments) {
        SimulatedClient there = clients.get(node);
        there.send(CHANNEL, new Method.QueueDeclare(queue, false, true, false, false, false, FieldTable.of(arguments)));
        there.send(CHANNEL, new Method.QueueBind(queue, "amq.direct", queue, false, FieldTable.EMPTY));
        cluster.run(1_000);
    }

    private void declareFull(int node, String type, String deadLetterExchange, String deadLetterKey) {
        declare(
                node,
                "full",
                Map.of(
                        "x-queue-type",
                        type,
                        "x-max-length",
                        1,
                        "x-overflow",
                        "reject-publish-dlx",
                        "x-dead-letter-exchange",
                        deadLetterExchange,
                        "x-dead-letter-routing-key",
                        deadLetterKey));
    }

    private void publish(String exchange, String key, int count) {
        for (int i = 0; i < count; i++) {
            client.publish(
                    CHANNEL, exchange, key, SimulatedClient.PERSISTENT.with(FieldTable.of(Map.of("x-delay", 1))), "m");
        }
        cluster.run(3_000);
    }

    private int pending() {
        return figures(0, "amq.delayed.later").ready() + figures(0, "dying").dead();
    }

    private QueueFigures figures(int node, String queue) {
        return cluster.nodes().get(node).broker().vhost().queue(queue).port().figures();
    }
}
