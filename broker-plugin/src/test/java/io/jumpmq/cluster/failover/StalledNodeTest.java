package io.jumpmq.cluster.failover;

import static io.jumpmq.cluster.ThreeBrokers.LEADER;
import static io.jumpmq.cluster.ThreeBrokers.STABLE;
import static io.jumpmq.cluster.ThreeBrokers.THIRD;
import static io.jumpmq.cluster.failover.RecordingClient.numbers;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node that wakes from a stall delivers nothing until it has heard from the cluster. */
class StalledNodeTest extends FailoverScenario {
    private static final long STALL_MILLIS = 6_000;

    /** Resumes a paused node, which receives nothing until {@link #heal}. */
    private void wakeInSilence(int node, int other) {
        cluster.cut(STABLE, node);
        cluster.cut(other, node);
        cluster.thaw(node);
    }

    private void heal(int node, int other) {
        cluster.breakLanes(STABLE, node);
        cluster.breakLanes(node, other);
        cluster.run(8_000);
    }

    @ParameterizedTest(name = "get: {0}")
    @ValueSource(booleans = {false, true})
    void aReplacedLeaderDeliversNothingOfAKeyThatAnotherConsumerHolds(boolean gets) {
        cluster.declareQuorum(Q, Map.of("x-elastic", true));
        RecordingClient stalled = gets ? connect(LEADER) : connect(LEADER).consume(Q, 0, false);
        RecordingClient publisher = connect(LEADER).confirming();
        publisher.publish(Q, List.of("first")).awaitConfirms();
        if (!gets) {
            stalled.ackAll();
        }
        cluster.run(200);
        stalled.deliveries.clear();

        cluster.cut(STABLE, LEADER);
        cluster.cut(THIRD, LEADER);
        cluster.freeze(LEADER);
        cluster.awaitFailover(Q);
        RecordingClient holder = connect().consume(Q, 0, false);
        connect().publish(Q, List.of("held"));
        holder.awaitDeliveries(1);
        cluster.thaw(LEADER);
        publisher.publish(Q, List.of("late"));
        if (gets) {
            stalled.send(new Method.BasicGet(Q, false));
        }
        cluster.run(1_000);
        assertThat(stalled.bodies()).isEmpty();

        heal(LEADER, THIRD);
        assertThat(stalled.bodies()).isEmpty();
        assertThat(stalled.failures()).isEmpty();
        cluster.listen(holder::ackAll);
        cluster.await(
                "the late message",
                () -> holder.bodies().contains("late") || stalled.bodies().contains("late"));
    }

    @Test
    void deliveriesThatWaitedInASocketAndHaveGoneToAnotherConsumerAreDiscarded() {
        cluster.declareQuorum(Q, Map.of());
        RecordingClient stalled = connect(THIRD).consume(Q, 0, false);
        cluster.freeze(THIRD);
        connect().publish(Q, numbers(0, 3));
        cluster.run(100);
        cluster.cut(LEADER, THIRD);
        cluster.cut(THIRD, LEADER);
        connect().consume(Q, 0, false).awaitDeliveries(3);

        wakeInSilence(THIRD, LEADER);
        cluster.run(1_000);
        heal(THIRD, LEADER);

        assertThat(stalled.bodies()).isEmpty();
        connect().publish(Q, numbers(3, 5));
        stalled.awaitDeliveries(1);
    }

    @ParameterizedTest(name = "quorum: {0}")
    @ValueSource(booleans = {false, true})
    void heldDeliveriesArriveInOrderBeforeCancelOkOnceTheLeaderAnswers(boolean quorum) {
        if (quorum) {
            cluster.declareQuorum(Q, Map.of());
        } else {
            cluster.declare(LEADER, Q, false, Map.of());
        }
        RecordingClient stalled = connect(THIRD).consume(Q, 0, false);
        cluster.freeze(THIRD);
        connect().publish(Q, numbers(0, 3));
        cluster.run(1_900);
        cluster.thaw(THIRD);

        stalled.call(new Method.BasicCancel("c", false), Method.BasicCancelOk.class);
        assertThat(stalled.bodies()).isEqualTo(numbers(0, 3));
    }

    @Test
    void anAutoAckDeliveryIsHeldAfterAStallButNotLost() {
        cluster.declare(LEADER, Q, false, Map.of());
        RecordingClient stalled = connect(THIRD).consume(Q, 0, true);
        cluster.freeze(THIRD);
        connect().publish(Q, numbers(0, 3));
        cluster.run(100);
        cluster.cut(LEADER, THIRD);
        cluster.run(STALL_MILLIS);

        wakeInSilence(THIRD, LEADER);
        cluster.run(100);
        assertThat(stalled.bodies()).isEmpty();
        heal(THIRD, LEADER);
        assertThat(stalled.bodies()).isEqualTo(numbers(0, 3));
    }
}
