package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.flow.MemoryBudget;
import io.jumpmq.broker.queue.stats.QueueFigures;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests of a queue that is many times larger than its node's memory, and whose messages expire or stay unacknowledged
 * during an alarm, a restart or a loss of quorum.
 */
@Tag("slow")
class BacklogTest {
    private static final long SEED = 20_261_225;
    private static final int CHANNEL = 1;
    private static final int MESSAGES = 200;
    private static final String BODY = "x".repeat(100_000);
    private static final int TTL_MILLIS = 30_000;
    private static final int PATIENCE_MILLIS = 60_000;

    private final ClusterOfBrokers cluster = new ClusterOfBrokers(new SplittableRandom(SEED), Flaw.none());
    private final ClusteredNode home;
    private final ClusteredNode other;
    private final ClusteredNode third;
    private final List<Method> heard = new ArrayList<>();
    private int clients;

    BacklogTest() throws IOException {
        home = cluster.addThree();
        other = cluster.nodes().get(1);
        third = cluster.nodes().get(2);
    }

    @ParameterizedTest(name = "on the same node: {0}")
    @ValueSource(booleans = {false, true})
    void expiredMessagesStayOnDiskWhileTheDeadLetterQueuesNodeHasAMemoryAlarm(boolean isLocal) {
        ClusteredNode target = isLocal ? home : other;
        fillToExpireInto(target);
        memory(target).limit(0);

        cluster.run(TTL_MILLIS + 5_000);
        assertThat(figures(home, "q").ready()).isGreaterThan(MESSAGES / 2);
        long received = home.broker().loops().get(0).received();
        cluster.run(10_000);
        assertThat(home.broker().loops().get(0).received() - received)
                .as("work while it waits")
                .isLessThan(100);

        memory(target).limit(memory(third).limitBytes());
        cluster.await(
                "all dead letters",
                PATIENCE_MILLIS,
                () -> figures(target, "dead").ready() == MESSAGES);
    }

    @ParameterizedTest(name = "on the same node: {0}")
    @ValueSource(booleans = {false, true})
    void anAlarmDoesNotKeepDeadLettersFromAWaitingConsumer(boolean isLocal) {
        ClusteredNode target = isLocal ? home : other;
        fillToExpireInto(target);
        connect(target)
                .send(CHANNEL, new Method.BasicConsume("dead", "c", false, true, false, false, FieldTable.EMPTY));

        memory(target).limit(0);

        cluster.await(
                "all dead letters",
                PATIENCE_MILLIS,
                () -> figures(target, "dead").counters().deliveredNoAck() == MESSAGES);
    }

    @Test
    void aQueueDoesNotExpireBeforeClientsCanConnect() {
        declare(home, "q", Map.of("x-expires", 5_000));
        home.broker().broker().queues().suspendExpiry();
        cluster.run(8_000);

        home.broker().broker().queues().resumeExpiry();
        cluster.run(4_000);

        assertThat(home.broker().vhost().queue("q")).isNotNull();
        cluster.await("it is gone", 2_000, () -> home.broker().vhost().queue("q") == null);
    }

    @Test
    void expiredMessagesAreLoadedNoFasterThanTheyAreForwarded() {
        fillToExpireInto(other);

        cluster.await("all dead letters", PATIENCE_MILLIS, () -> {
            assertThat(memory(home).heldBytes()).isLessThan(8 << 20);
            return figures(other, "dead").ready() == MESSAGES;
        });
    }

    @Test
    void messagesOnDiskStillExpireAfterAGetHasTakenTheOnlyOneInMemory() throws IOException {
        declare(home, "q", Map.of("x-message-ttl", TTL_MILLIS));
        publish(1);
        cluster.run(5_000);
        publish(1);
        cluster.run(5_000);
        publish(1);
        restart(home);

        connect(home).send(CHANNEL, new Method.BasicGet("q", true));

        cluster.await(
                "the others expire", PATIENCE_MILLIS, () -> figures(home, "q").ready() == 0);
    }

    @Test
    void consumersThatNeverAcknowledgeKeepNoBodiesInMemory() {
        declare(home, "q", Map.of());
        publish(MESSAGES);

        for (int i = 0; i < 20; i++) {
            consume(connect(home));
        }
        cluster.run(5_000);

        assertThat(figures(home, "q").unacknowledged()).isEqualTo(MESSAGES);
        assertThat(figures(home, "q").heldBytes()).isLessThan(MESSAGES / 10L * BODY.length());
        assertThat(memory(home).isSpent()).isFalse();
    }

    @Test
    void fetchingWithoutAcknowledgingFailsWhenHeadersHaveUsedUpTheMemory() {
        declare(home, "q", Map.of());
        FieldTable headers = FieldTable.of(Map.of("large", BODY));
        publish(
                MESSAGES,
                new MessageProperties(
                        null, null, headers, 2, null, null, null, null, null, null, null, null, null, null),
                "");
        SimulatedClient client = connect(home);

        for (int i = 0; i < MESSAGES; i++) {
            client.send(CHANNEL, new Method.BasicGet("q", false));
        }
        cluster.run(5_000);

        QueueFigures figures = figures(home, "q");
        assertThat(figures.counters().got()).isBetween(1L, MESSAGES / 4L);
        assertThat(figures.counters().getEmpty()).isZero();
        assertThat(figures.ready()).as("the closed channel gave all back").isEqualTo(MESSAGES);
        assertThat(client.isWaiting()).as("it could not acknowledge").isFalse();
    }

    @Test
    void aChannelPrefetchLimitIsFilledWithMessagesTooLargeToStayInMemory() {
        declare(home, "q", Map.of());
        SimulatedClient client = connect(home);
        for (int i = 0; i < 3; i++) {
            client.publish(CHANNEL, "", "q", SimulatedClient.PERSISTENT, BODY.repeat(3));
        }
        cluster.run(1_000);

        client.send(CHANNEL, new Method.BasicQos(0, 2, true));
        consume(client);

        cluster.await("two deliveries", 1_000, () -> figures(home, "q").unacknowledged() == 2);
    }

    @Test
    void aBacklogIsReadOnceAlthoughLittleOfItFitsInMemory() {
        declare(home, "q", Map.of());
        publish(MESSAGES);
        SimulatedClient client = connect(home);
        client.send(CHANNEL, new Method.BasicQos(0, 1, false));
        consume(client);

        cluster.await("the end of it", PATIENCE_MILLIS, () -> {
            client.send(CHANNEL, new Method.BasicAck(0, true));
            return figures(home, "q").ready() == 0;
        });

        assertThat(home.broker().broker().store().figures().messages().read()).isLessThan(MESSAGES * 3L / 2);
    }

    @Test
    void theIndexOfPagedOutMessagesCountsAsMemory() throws IOException {
        declare(home, "q", Map.of());
        SimulatedClient client = connect(home);
        for (int i = 0; i < 10_000; i++) {
            client.publish(CHANNEL, "", "q", SimulatedClient.PERSISTENT, "x");
        }
        cluster.run(2_000);

        restart(home);

        assertThat(memory(home).heldBytes()).isBetween(160_000L, 170_000L);
    }

    @Test
    void theFirehoseStopsSendingToANodeWithAMemoryAlarm() {
        declare(home, "q", Map.of());
        declare(other, "trace", Map.of());
        connect(other).send(CHANNEL, new Method.QueueBind("trace", "amq.rabbitmq.trace", "#", false, FieldTable.EMPTY));
        cluster.run(1_000);
        home.broker().vhost().trace(home.name());
        memory(other).limit(0);

        publish(MESSAGES);
        cluster.run(5_000);

        assertThat(figures(other, "trace").ready()).isBetween(1, MESSAGES / 4);
    }

    @Test
    void aQueueThatExpiresWithoutAMajorityIsDeletedOnceTheMajorityReturns() throws IOException {
        declare(home, "q", Map.of("x-expires", TTL_MILLIS));
        other.crash();
        third.crash();
        cluster.run(TTL_MILLIS + PATIENCE_MILLIS);

        restart(other);

        cluster.await("it is gone", PATIENCE_MILLIS, () -> home.broker().vhost().queue("q") == null);
    }

    private static void consume(SimulatedClient client) {
        client.send(CHANNEL, new Method.BasicConsume("q", "c", false, false, false, false, FieldTable.EMPTY));
    }

    private void fillToExpireInto(ClusteredNode target) {
        declare(target, "dead", Map.of());
        declare(
                home,
                "q",
                Map.of("x-message-ttl", TTL_MILLIS, "x-dead-letter-exchange", "", "x-dead-letter-routing-key", "dead"));
        publish(MESSAGES);
    }

    private SimulatedClient connect(ClusteredNode node) {
        SimulatedClient client = new SimulatedClient(
                node.broker(),
                ++clients,
                node.broker().loops().get(0),
                (channel, method, content) -> heard.add(method));
        client.send(CHANNEL, new Method.ChannelOpen());
        client.send(CHANNEL, new Method.ConfirmSelect(false));
        return client;
    }

    private void declare(ClusteredNode node, String name, Map<String, Object> arguments) {
        connect(node)
                .send(
                        CHANNEL,
                        new Method.QueueDeclare(name, false, true, false, false, false, FieldTable.of(arguments)));
        cluster.run(1_000);
    }

    private void publish(int count) {
        publish(count, SimulatedClient.PERSISTENT, BODY);
    }

    private void publish(int count, MessageProperties properties, String body) {
        heard.clear();
        SimulatedClient publisher = connect(home);
        for (int i = 0; i < count; i++) {
            publisher.publish(CHANNEL, "", "q", properties, body);
        }
        cluster.await("all confirms", PATIENCE_MILLIS, () -> {
            publisher.listen();
            return heard.stream()
                    .anyMatch(method -> method instanceof Method.BasicAck ack && ack.deliveryTag() == count);
        });
    }

    private void restart(ClusteredNode node) throws IOException {
        node.crash();
        node.start(null);
        cluster.await("a start", PATIENCE_MILLIS, node::hasBegun);
    }

    private static QueueRecord queue(ClusteredNode node, String name) {
        return Objects.requireNonNull(node.broker().vhost().queue(name));
    }

    private static QueueFigures figures(ClusteredNode node, String name) {
        return queue(node, name).port().figures();
    }

    private static MemoryBudget memory(ClusteredNode node) {
        return node.broker().broker().memory();
    }
}
