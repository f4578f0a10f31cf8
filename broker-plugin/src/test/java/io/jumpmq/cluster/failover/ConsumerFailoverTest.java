package io.jumpmq.cluster.failover;

import static io.jumpmq.cluster.ThreeBrokers.LEADER;
import static io.jumpmq.cluster.ThreeBrokers.STABLE;
import static io.jumpmq.cluster.ThreeBrokers.THIRD;
import static io.jumpmq.cluster.failover.RecordingClient.numbers;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Consumers of a quorum queue that loses its leader, or the lane to it. */
class ConsumerFailoverTest extends FailoverScenario {
    /**
     * The parameter is the consumer's node, whose lane to the queue's leader breaks. If that node leads the catalog,
     * the break causes a failover. Otherwise the node resumes with the same queue leader.
     */
    @ParameterizedTest
    @ValueSource(ints = {STABLE, THIRD})
    void aBrokenLaneKeepsTheActiveConsumerAndItsDeliveries(int node) {
        int other = node == THIRD ? STABLE : THIRD;
        cluster.declareQuorum(Q, Map.of("x-single-active-consumer", true));
        RecordingClient active = connect(node).consume(Q, 4, false);
        RecordingClient waiting = connect(other).consume(Q, 4, false);
        fill(2);
        active.awaitDeliveries(2);
        cluster.cut(LEADER, node);
        connect(other).publish(Q, numbers(2, 6));
        cluster.run(100);
        cluster.freeze(node);
        cluster.breakLanes(node, LEADER);
        cluster.run(200);
        cluster.thaw(node);
        cluster.run(3_000);
        assertThat(active.bodies()).isEqualTo(numbers(0, 4));
        active.ackAll();
        active.awaitDeliveries(6);
        assertThat(active.bodies()).isEqualTo(numbers(0, 6));
        assertThat(waiting.deliveries).isEmpty();
        assertThat(active.failures()).isEmpty();
        assertThat(cluster.isLedBy(Q, LEADER)).isEqualTo(node == THIRD);
    }

    @Test
    void theDeliveriesOfALostNodeGoToOtherConsumers() {
        cluster.declareQuorum(Q, Map.of());
        fill(2);
        connect(THIRD).consume(Q, 2, false).awaitDeliveries(2);
        cluster.crash(THIRD);
        RecordingClient other = connect().consume(Q, 2, false);
        other.awaitDeliveries(2);
        assertThat(other.bodies()).isEqualTo(numbers(0, 2));
    }

    @Test
    void settlementsMadeDuringAFailoverTakeEffect() {
        cluster.declare(STABLE, "dead", false, Map.of());
        cluster.declareQuorum(Q, Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", "dead"));
        fill(3);
        RecordingClient consumer = connect().consume(Q, 3, false);
        consumer.awaitDeliveries(3);
        cluster.crash(LEADER);
        cluster.run(20);
        consumer.send(new Method.BasicAck(1, false));
        consumer.send(new Method.BasicReject(2, false));
        consumer.send(new Method.BasicReject(3, true));
        cluster.awaitFailover(Q);
        assertThat(drain("dead")).containsExactly("1");
        assertThat(consumer.bodies()).containsExactly("0", "1", "2", "2");
        assertThat(consumer.deliveries.get(3).content().properties().headers().get("x-delivery-count"))
                .isEqualTo(1L);
    }

    @Test
    void aChannelClosesWithoutALeaderAndItsDeliveriesReturnInOrder() throws IOException {
        cluster.declareQuorum(Q, Map.of());
        fill(4);
        RecordingClient consumer = connect().consume(Q, 2, false);
        consumer.awaitDeliveries(2);
        cluster.crash(LEADER);
        cluster.crash(THIRD);
        cluster.run(100);
        long since = cluster.nowMillis();
        consumer.call(new Method.ChannelClose(200, "", 0, 0), Method.ChannelCloseOk.class);
        assertThat(cluster.nowMillis() - since).isLessThan(100);
        cluster.start(LEADER);
        cluster.start(THIRD);
        assertThat(drain(Q)).isEqualTo(numbers(0, 4));
    }

    @Test
    void aCancelledConsumerGetsNothingMoreAndMayStillAcknowledge() {
        cluster.declareQuorum(Q, Map.of());
        fill(3);
        RecordingClient consumer = connect().consume(Q, 1, false);
        consumer.awaitDeliveries(1);
        loseLeaderDuring(() -> consumer.send(new Method.BasicCancel("c", false)));
        consumer.await(Method.BasicCancelOk.class);
        cluster.awaitFailover(Q);
        consumer.ackAll();
        consumer.call(new Method.ChannelClose(200, "", 0, 0), Method.ChannelCloseOk.class);
        assertThat(consumer.bodies()).containsExactly("0");
        assertThat(drain(Q)).isEqualTo(numbers(1, 3));
    }

    @Test
    void aSubscriptionInFlightIsAnsweredByTheNextLeader() {
        cluster.declareQuorum(Q, Map.of());
        fill(2);
        RecordingClient consumer = connect();
        loseLeaderDuring(() -> consumer.send(RecordingClient.consumeMethod(Q, "c", false, false)));
        consumer.awaitDeliveries(2);
        assertThat(consumer.all(Method.BasicConsumeOk.class)).hasSize(1);
        assertThat(consumer.call(PASSIVE_DECLARE, Method.QueueDeclareOk.class).consumerCount())
                .isOne();
    }

    @Test
    void largeDeliveriesKeepFlowingAfterALeaderTransfer() {
        cluster.declareQuorum(Q, Map.of());
        RecordingClient consumer = connect().consume(Q, 0, true);
        RecordingClient publisher = connect().confirming();
        List<String> large = Collections.nCopies(12, "x".repeat(50_000));
        publisher.publish(Q, large).awaitConfirms();
        consumer.awaitDeliveries(12);
        cluster.beginHandOver(Q, THIRD);
        cluster.await("the hand-over", () -> cluster.isLedBy(Q, THIRD));
        publisher.publish(Q, large).awaitConfirms();
        cluster.run(500);
        assertThat(consumer.deliveries).hasSize(24);
    }
}
