package io.jumpmq.cluster.failover;

import static io.jumpmq.cluster.ThreeBrokers.LEADER;
import static io.jumpmq.cluster.ThreeBrokers.STABLE;
import static io.jumpmq.cluster.ThreeBrokers.THIRD;
import static io.jumpmq.cluster.failover.RecordingClient.numbers;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.runtime.Claimants;
import io.jumpmq.cluster.ThreeBrokers;
import java.io.IOException;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a queue costs nothing on the loops that do not use it. */
class UnusedLoopsTest extends FailoverScenario {
    private static final int LOOPS = 16;
    private static final int HOLDING_LOOP = 7;
    private static final long UNTIL_FREED_MILLIS = 21_000;

    @BeforeEach
    @Override
    void startCluster() throws IOException {
        cluster = new ThreeBrokers(LOOPS);
    }

    private int usingLoops(int node) {
        return ((FailoverQueue) cluster.queue(node, Q).port()).usingLoops().cardinality();
    }

    private long messagesToQuietestLoop(Runnable action) {
        long[] before = received();
        action.run();
        long[] after = received();
        return IntStream.range(0, LOOPS)
                .mapToLong(i -> after[i] - before[i])
                .min()
                .orElseThrow();
    }

    private long[] received() {
        return cluster.node(STABLE).loops().stream().mapToLong(Loop::received).toArray();
    }

    private void handOver() {
        cluster.beginHandOver(Q, THIRD);
        cluster.await("the transfer", () -> cluster.isLedBy(Q, THIRD));
    }

    @Test
    void aLeaderTransferDoesNotInvolveTheUnusedLoops() {
        cluster.declareQuorum(Q, Map.of());
        fill(1);

        assertThat(messagesToQuietestLoop(() -> {
                    handOver();
                    assertThat(drain(Q)).containsExactly("0");
                }))
                .isZero();
    }

    @Test
    void aNewLeaderNeedNotAskForResumptions() {
        cluster.declareQuorum(Q, Map.of());
        cluster.run(2_000);
        RecordingClient publisher = connect().confirming();
        publisher.publish(Q, numbers(0, 1)).awaitConfirms();
        long start = cluster.nowMillis();

        handOver();
        publisher.publish(Q, numbers(1, 2)).awaitConfirms();

        assertThat(cluster.nowMillis() - start).isLessThan(Claimants.REQUEST_MILLIS);
    }

    @Test
    void aNewLeaderWaitsForEveryLoopThatUsesTheQueue() {
        cluster.declareQuorum(Q, Map.of());
        fill(1);
        RecordingClient holder = new RecordingClient(cluster, STABLE, HOLDING_LOOP).consume(Q, 0, false);
        holder.awaitDeliveries(1);
        RecordingClient other = connect().consume(Q, 0, true);

        Loop stalled = cluster.node(STABLE).loops().get(HOLDING_LOOP);
        cluster.node(STABLE).pause(stalled, true);
        cluster.crash(LEADER);
        cluster.awaitFailover(Q);
        cluster.node(STABLE).pause(stalled, false);
        connect().confirming().publish(Q, numbers(1, 2)).awaitConfirms();

        assertThat(holder.bodies()).containsOnlyOnce("0");
        assertThat(other.bodies()).doesNotContain("0");
    }

    @Test
    void aLeaderAsksLessOftenTheLongerItWaits() {
        cluster.declareQuorum(Q, Map.of());
        fill(1);
        new RecordingClient(cluster, STABLE, HOLDING_LOOP).consume(Q, 0, false).awaitDeliveries(1);
        cluster.node(STABLE).pause(cluster.node(STABLE).loops().get(HOLDING_LOOP), true);
        cluster.crash(LEADER);
        cluster.awaitFailover(Q);
        Loop other = cluster.node(STABLE).loops().get(HOLDING_LOOP + 1);
        long before = other.received();

        cluster.run(60_000);

        assertThat(other.received() - before).isBetween(10L, 30L);
    }

    @Test
    void aLoopDoesNotRepeatAResumptionThatTheLeaderHasNotAnswered() {
        cluster.declareQuorum(Q, Map.of());
        cluster.run(2_000);
        FailoverQueue queue = (FailoverQueue) cluster.queue(LEADER, Q).port();
        Loop loop = cluster.node(LEADER).loops().get(HOLDING_LOOP);
        LongSupplier received = () ->
                cluster.node(LEADER).loops().stream().mapToLong(Loop::received).sum();
        long before = received.getAsLong();

        loop.submit(own -> IntStream.range(0, 1_000).forEach(i -> queue.resumptionRequested(own)), loop);
        cluster.run(10);

        assertThat(received.getAsLong() - before).isLessThan(100);
        assertThat(queue.origins().loops().get(HOLDING_LOOP).emptyResumptions).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"quorum", "classic"})
    void aLoopFreesItsStateAndItsLaterPublishesAreNotTakenForResends(String type) {
        cluster.declare(LEADER, Q, false, Map.of("x-queue-type", type));
        RecordingClient publisher = connect().confirming();
        publisher.publish(Q, numbers(0, 3)).awaitConfirms();
        assertThat(usingLoops(STABLE)).isOne();

        cluster.run(UNTIL_FREED_MILLIS);
        assertThat(usingLoops(STABLE)).isZero();

        publisher.publish(Q, numbers(3, 6)).awaitConfirms();
        assertThat(drain(Q)).isEqualTo(numbers(0, 6));
    }

    @Test
    void aLoopKeepsItsStateWhileItHasAConsumerOrADelivery() {
        cluster.declareQuorum(Q, Map.of());
        fill(1);
        connect().call(new Method.BasicGet(Q, false), Method.BasicGetOk.class);
        RecordingClient consumer = connect(THIRD).consume(Q, 0, true);

        cluster.run(UNTIL_FREED_MILLIS);
        connect(LEADER).confirming().publish(Q, numbers(1, 2)).awaitConfirms();
        consumer.awaitDeliveries(1);

        assertThat(usingLoops(STABLE)).isOne();
        assertThat(consumer.bodies()).containsExactly("1");
    }

    @Test
    void aLateAckOfALostDeliveryDoesNotSettleOneOfTheNewState() {
        cluster.declare(LEADER, Q, false, Map.of());
        fill(1);
        RecordingClient late = connect();
        late.call(new Method.BasicGet(Q, false), Method.BasicGetOk.class);
        cluster.breakLanes(STABLE, LEADER);
        cluster.run(UNTIL_FREED_MILLIS);
        assertThat(usingLoops(STABLE)).isZero();

        RecordingClient next = connect();
        next.call(new Method.BasicGet(Q, false), Method.BasicGetOk.class);
        late.ackAll();
        cluster.run(500);
        next.peer.hangUp();

        assertThat(drain(Q)).containsExactly("0");
    }
}
