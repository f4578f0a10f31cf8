package io.jumpmq.cluster.failover;

import static io.jumpmq.cluster.ThreeBrokers.LEADER;
import static io.jumpmq.cluster.ThreeBrokers.THIRD;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.queue.port.Activity;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.value.FieldTable;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a worker and the log learn when a queue with a single active consumer changes its consumer, its leader or its keys. */
class TakeoverTest extends FailoverScenario {
    private static final Map<String, Object> SINGLE_ACTIVE = Map.of("x-single-active-consumer", true);
    private static final Map<String, Object> HEADERS = Map.of("x-assignment-headers", true);

    private void assertTakeovers(RecordingClient client, Activity... causes) {
        cluster.run(500);
        assertThat(client.peer.takeovers())
                .isEqualTo(
                        Stream.of(causes).map(cause -> Q + ": " + cause.cause()).toList());
    }

    @Test
    void eachChangeOfTheWorkerIsLoggedOnceWithItsCause() {
        cluster.declareQuorum(Q, SINGLE_ACTIVE);
        RecordingClient first = connect().join(Q, Map.of());
        RecordingClient second = connect(THIRD).join(Q, Map.of());
        fill(1);
        first.call(new Method.BasicCancel("c", false), Method.BasicCancelOk.class);
        assertTakeovers(second);

        first.ackAll();
        assertTakeovers(second, Activity.AFTER_CANCEL);
        RecordingClient preferred = connect(LEADER).join(Q, Map.of("x-priority", 1));
        assertTakeovers(preferred, Activity.PRIORITY);
        preferred.call(new Method.ChannelClose(200, "", 0, 0), Method.ChannelCloseOk.class);
        cluster.run(500);
        cluster.beginHandOver(Q, THIRD);
        cluster.await("the transfer", () -> cluster.isLedBy(Q, THIRD));

        assertTakeovers(first, Activity.FIRST);
        assertTakeovers(second, Activity.AFTER_CANCEL, Activity.AFTER_CLOSE);
    }

    @Test
    void aWorkerThatIsLostWithTheLeaderIsReplacedForThatCause() {
        cluster.declareQuorum(Q, SINGLE_ACTIVE);
        connect(LEADER).join(Q, Map.of());
        RecordingClient standby = connect().join(Q, Map.of());
        cluster.run(500);

        cluster.crash(LEADER);
        cluster.awaitFailover(Q);

        assertTakeovers(standby, Activity.NEW_LEADER);
    }

    private static long assignmentOf(RecordingClient.Received delivery) {
        return (Long) delivery.content().properties().headers().get("x-assignment");
    }

    /** Publishes a message to a queue, and returns the {@code x-assignment} with which its worker gets it. */
    private long nextAssignment(String queue, RecordingClient worker) {
        int before = worker.deliveries.size();
        connect().publish(queue, List.of("m"));
        worker.awaitDeliveries(before + 1);
        worker.ackAll();
        cluster.run(500);
        return assignmentOf(worker.deliveries.get(before));
    }

    @Test
    void theAssignmentRisesWithANewLeader() {
        cluster.declareQuorum(Q, SINGLE_ACTIVE);
        RecordingClient worker = connect().join(Q, HEADERS);
        long before = nextAssignment(Q, worker);
        assertThat(nextAssignment(Q, worker)).isEqualTo(before);

        cluster.crash(LEADER);
        cluster.awaitFailover(Q);

        assertThat(nextAssignment(Q, worker)).isGreaterThan(before);
    }

    private RecordingClient declareRing(boolean isOrdered) {
        cluster.declareQuorum(Q, SINGLE_ACTIVE);
        cluster.declare(THIRD, "other", false, SINGLE_ACTIVE);
        RecordingClient operator = connect();
        declareExchange(operator, "ring", "x-consistent-hash", Map.of("x-ordered", isOrdered));
        return operator;
    }

    private static void declareExchange(RecordingClient by, String name, String type, Map<String, Object> arguments) {
        by.call(
                new Method.ExchangeDeclare(name, type, false, true, false, false, false, FieldTable.of(arguments)),
                Method.ExchangeDeclareOk.class);
    }

    private void bind(RecordingClient by, String queue, String exchange) {
        by.call(new Method.QueueBind(queue, exchange, "1", false, FieldTable.EMPTY), Method.QueueBindOk.class);
        cluster.run(1_000);
    }

    private void unbindOther(RecordingClient by) {
        by.call(new Method.QueueUnbind("other", "ring", "1", FieldTable.EMPTY), Method.QueueUnbindOk.class);
        cluster.run(1_000);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theAssignmentRisesOnlyInTheQueueThatGainsKeysAndAboveThatOfTheirOldQueue(boolean isOrdered) {
        RecordingClient operator = declareRing(isOrdered);
        bind(operator, Q, "ring");
        RecordingClient otherWorker = connect().join("other", HEADERS);
        nextAssignment("other", otherWorker);
        RecordingClient worker = connect().join(Q, HEADERS);
        long first = nextAssignment(Q, worker);

        bind(operator, "other", "ring");
        assertThat(nextAssignment(Q, worker)).isEqualTo(first);
        long moved = nextAssignment("other", otherWorker);
        assertThat(moved).isGreaterThan(first);

        unbindOther(operator);
        assertThat(nextAssignment(Q, worker)).isGreaterThan(moved);
    }

    @Test
    void theAssignmentRisesWhenKeysLeaveAndReturnBetweenTwoDeliveriesOfAQueueBehindAnExchange() {
        RecordingClient operator = declareRing(false);
        declareExchange(operator, "behind", "fanout", Map.of());
        bind(operator, Q, "behind");
        operator.call(
                new Method.ExchangeBind("behind", "ring", "1", false, FieldTable.EMPTY), Method.ExchangeBindOk.class);
        RecordingClient worker = connect().join(Q, HEADERS);
        long before = nextAssignment(Q, worker);

        bind(operator, "other", "ring");
        unbindOther(operator);

        assertThat(nextAssignment(Q, worker)).isGreaterThan(before);
    }

    /** The worker could cache a key from an older message of its own, which the key's old queue then changes. */
    @Test
    void theAssignmentRisesAgainWhenTheMovedKeysStopWaiting() {
        RecordingClient operator = declareRing(true);
        bind(operator, "other", "ring");
        RecordingClient otherWorker = connect().join("other", Map.of());
        operator.peer.publish(1, "ring", "key", SimulatedClient.PERSISTENT, "held");
        RecordingClient worker = connect();
        worker.send(new Method.BasicQos(0, 1, false));
        worker.join(Q, HEADERS);
        fill(2);
        otherWorker.awaitDeliveries(1);
        bind(operator, Q, "ring");
        unbindOther(operator);
        worker.ackAll();
        worker.awaitDeliveries(2);
        worker.ackAll();

        otherWorker.ackAll();
        cluster.run(2_000);

        assertThat(nextAssignment(Q, worker)).isGreaterThan(assignmentOf(worker.deliveries.get(1)));
    }
}
