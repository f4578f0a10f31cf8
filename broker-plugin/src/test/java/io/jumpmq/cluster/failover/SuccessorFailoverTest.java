package io.jumpmq.cluster.failover;

import static io.jumpmq.cluster.ThreeBrokers.LEADER;
import static io.jumpmq.cluster.ThreeBrokers.STABLE;
import static io.jumpmq.cluster.ThreeBrokers.THIRD;
import static io.jumpmq.cluster.failover.RecordingClient.numbers;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.value.FieldTable;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The successor of a single active consumer waits for that consumer's deliveries, also at a new leader. */
class SuccessorFailoverTest extends FailoverScenario {
    private static final Map<String, Object> SINGLE_ACTIVE = Map.of("x-single-active-consumer", true);
    private static final Method CANCEL = new Method.BasicCancel("c", false);

    enum Change {
        TRANSFER,
        CRASH,
        MOVE,
        BROKEN_LANE
    }

    private void declareFor(Change change) {
        if (change == Change.MOVE) {
            cluster.declare(LEADER, Q, false, SINGLE_ACTIVE);
        } else {
            cluster.declareQuorum(Q, SINGLE_ACTIVE);
        }
    }

    private void apply(Change change) {
        switch (change) {
            case TRANSFER -> cluster.beginHandOver(Q, THIRD);
            case CRASH -> cluster.crash(LEADER);
            case MOVE -> cluster.beginMove(Q, THIRD);
            case BROKEN_LANE -> cluster.breakLanes(THIRD, LEADER);
        }
        if (change != Change.BROKEN_LANE) {
            cluster.await("a new leader", () -> cluster.isLedBy(Q, THIRD) || cluster.isLedBy(Q, STABLE));
        }
        cluster.run(3_000);
    }

    private void spreadByRing() {
        RecordingClient setup = connect();
        FieldTable spread = FieldTable.of(Map.of("x-spread-consumers", true));
        setup.call(
                new Method.ExchangeDeclare("ring", "x-consistent-hash", false, true, false, false, false, spread),
                Method.ExchangeDeclareOk.class);
        setup.call(new Method.QueueBind(Q, "ring", "1", false, FieldTable.EMPTY), Method.QueueBindOk.class);
        cluster.run(1_000);
    }

    /** Returns a client that has cancelled its consumer, and holds this many of four messages. */
    private RecordingClient cancelledWith(int held) {
        fill(4);
        RecordingClient first = connect(THIRD).consume(Q, held, false);
        first.awaitDeliveries(held);
        first.call(CANCEL, Method.BasicCancelOk.class);
        return first;
    }

    @ParameterizedTest
    @EnumSource
    void theSuccessorWaitsUntilACancelledConsumerHasSettledAll(Change change) {
        declareFor(change);
        RecordingClient first = cancelledWith(2);
        RecordingClient next = connect().consume(Q, 0, false);

        apply(change);
        first.send(new Method.BasicAck(1, false));
        cluster.run(3_000);
        assertThat(next.deliveries).isEmpty();

        first.send(new Method.BasicAck(2, false));
        next.awaitDeliveries(2);
        assertThat(next.bodies()).isEqualTo(numbers(2, 4));
    }

    @ParameterizedTest
    @EnumSource
    void theSuccessorGetsACancelledConsumersMessagesFirstWhenItsChannelCloses(Change change) {
        declareFor(change);
        RecordingClient first = cancelledWith(2);
        RecordingClient next = connect().consume(Q, 0, false);

        apply(change);
        first.call(new Method.ChannelClose(200, "", 0, 0), Method.ChannelCloseOk.class);

        next.awaitDeliveries(4);
        assertThat(next.bodies()).isEqualTo(numbers(0, 4));
    }

    @ParameterizedTest
    @EnumSource(names = {"TRANSFER", "CRASH"})
    void thatAlsoHoldsIfOnlyItsRingGivesTheQueueASingleActiveConsumer(Change change) {
        cluster.declareQuorum(Q, Map.of());
        spreadByRing();
        RecordingClient first = cancelledWith(1);
        RecordingClient next = connect().consume(Q, 0, false);

        apply(change);
        assertThat(next.deliveries).isEmpty();

        first.ackAll();
        next.awaitDeliveries(1);
    }

    @ParameterizedTest
    @EnumSource(names = {"TRANSFER", "CRASH"})
    void aConsumerOfHigherPriorityWaitsUntilTheActiveOneHasSettledAll(Change change) {
        declareFor(change);
        fill(4);
        RecordingClient first = connect(THIRD).consume(Q, 2, false);
        first.awaitDeliveries(2);
        RecordingClient preferred = connect().join(Q, Map.of("x-priority", 1));

        apply(change);
        assertThat(preferred.deliveries).isEmpty();

        first.ackAll();
        preferred.awaitDeliveries(2);
        assertThat(preferred.bodies()).isEqualTo(numbers(2, 4));
    }

    @Test
    void aRequeueDuringTheFailoverIsNotOvertaken() {
        cluster.declareQuorum(Q, SINGLE_ACTIVE);
        RecordingClient first = cancelledWith(1);
        RecordingClient next = connect().consume(Q, 0, false);

        cluster.crash(LEADER);
        cluster.run(20);
        first.send(new Method.BasicReject(1, true));

        next.awaitDeliveries(4);
        assertThat(next.bodies()).isEqualTo(numbers(0, 4));
    }

    @Test
    void theWaitEndsWithTheNodeOfTheCancelledConsumer() {
        cluster.declareQuorum(Q, SINGLE_ACTIVE);
        cancelledWith(2);
        RecordingClient next = connect().consume(Q, 0, false);
        cluster.beginHandOver(Q, STABLE);
        cluster.await("the transfer", () -> cluster.isLedBy(Q, STABLE));
        cluster.run(1_000);

        cluster.crash(THIRD);

        next.awaitDeliveries(4);
        assertThat(next.bodies()).isEqualTo(numbers(0, 4));
    }

    @Test
    void theConsumerTimeoutEndsTheWait() {
        cluster.declareQuorum(Q, Map.of("x-single-active-consumer", true, "x-consumer-timeout", 10_000));
        RecordingClient first = cancelledWith(2);
        cluster.listen(first.peer::tick);
        RecordingClient next = connect().consume(Q, 0, false);

        apply(Change.TRANSFER);
        assertThat(next.deliveries).isEmpty();

        next.awaitDeliveries(4);
        assertThat(next.bodies()).isEqualTo(numbers(0, 4));
    }

    @Test
    void theSuccessorAlsoWaitsForADeliveryThatTheNewLeaderLacks() {
        cluster.declareQuorum(Q, SINGLE_ACTIVE);
        // The follower that leads the fewest queues takes over, so this makes the third node the next leader.
        cluster.declare(STABLE, "busy", false, Map.of("x-queue-type", "quorum"));
        RecordingClient first = connect().consume(Q, 0, false);
        cluster.cut(LEADER, THIRD);
        connect(LEADER).publish(Q, numbers(0, 2));
        cluster.run(100);
        assertThat(first.deliveries).hasSize(2);
        first.call(CANCEL, Method.BasicCancelOk.class);
        cluster.crash(LEADER);
        cluster.awaitFailover(Q);
        assertThat(cluster.isLedBy(Q, THIRD)).isTrue();

        RecordingClient next = connect(THIRD).consume(Q, 0, false);
        connect().confirming().publish(Q, numbers(2, 4)).awaitConfirms();
        cluster.run(3_000);
        assertThat(next.deliveries).isEmpty();

        first.ackAll();
        next.awaitDeliveries(2);
        assertThat(next.bodies()).isEqualTo(numbers(2, 4));
    }

    /** Without its history, the new leader would take the consumer for an unused one, and prefer the higher priority. */
    @Test
    void aConsumerWithAutomaticAcknowledgementKeepsASpreadQueueAtANewLeader() {
        declareFor(Change.MOVE);
        spreadByRing();
        RecordingClient first = connect().consume(Q, 0, true);
        fill(1);
        RecordingClient preferred = connect().join(Q, Map.of("x-priority", 1));
        cluster.run(10_000);

        apply(Change.MOVE);
        cluster.run(10_000);
        fill(1);
        cluster.run(1_000);

        assertThat(first.deliveries).hasSize(2);
        assertThat(preferred.deliveries).isEmpty();
    }

    @Test
    void aFetchedMessageDelaysNoConsumerAtANewLeader() {
        cluster.declareQuorum(Q, SINGLE_ACTIVE);
        fill(2);
        connect().call(new Method.BasicGet(Q, false), Method.BasicGetOk.class);

        apply(Change.TRANSFER);

        RecordingClient consumer = connect().consume(Q, 0, false);
        consumer.awaitDeliveries(1);
        assertThat(consumer.bodies()).containsExactly("1");
    }
}
