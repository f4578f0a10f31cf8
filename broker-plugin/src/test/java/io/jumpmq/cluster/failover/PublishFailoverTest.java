package io.jumpmq.cluster.failover;

import static io.jumpmq.cluster.ThreeBrokers.LEADER;
import static io.jumpmq.cluster.ThreeBrokers.STABLE;
import static io.jumpmq.cluster.ThreeBrokers.THIRD;
import static io.jumpmq.cluster.failover.RecordingClient.numbers;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.flow.MemoryBudget;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.RouteVersion;
import io.jumpmq.metrics.DropReason;
import io.jumpmq.simulation.SimulatedNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Publishes to a quorum queue that loses its leader, or the lane to it. */
class PublishFailoverTest extends FailoverScenario {
    private long resent() {
        return cluster.node(STABLE).broker().queues().placement().resentPublishes();
    }

    @Test
    void aClassicQueueAcceptsPublishesThroughOtherNodesOnceItsRestartedNodeIsReady() throws IOException {
        cluster.declare(LEADER, Q, false, Map.of());
        List<RecordingClient> publishers =
                List.of(connect().confirming(), connect(THIRD).confirming());
        for (int restart = 0; restart < 3; restart++) {
            cluster.crash(LEADER);
            cluster.run(5_000); // The reconnection backoff reaches its maximum.
            cluster.start(LEADER);
            cluster.await("readiness", () -> cluster.isReady(LEADER));
            publishers.forEach(publisher -> publisher.publish(Q, List.of("a")));
            cluster.run(200);
            publishers.forEach(publisher -> assertThat(publisher.failures()).isEmpty());
            publishers.forEach(RecordingClient::awaitConfirms);
        }
    }

    @Test
    void publishesWithoutConfirmsAreResentInOrderAndCounted() {
        cluster.declareQuorum(Q, Map.of());
        RecordingClient publisher = connect().publish(Q, numbers(0, 3));
        cluster.run(200);
        loseLeaderDuring(() -> publisher.publish(Q, numbers(3, 7)));
        cluster.awaitFailover(Q);
        publisher.publish(Q, numbers(7, 9));
        assertThat(drain(Q)).isEqualTo(numbers(0, 9));
        assertThat(resent()).isEqualTo(4);
    }

    @Test
    void aLaneThatLosesConfirmsCausesNoDuplicates() {
        cluster.declareQuorum(Q, Map.of());
        RecordingClient publisher = connect().confirming();
        publisher.publish(Q, numbers(0, 1)).awaitConfirms();
        cluster.cut(LEADER, STABLE);
        publisher.publish(Q, numbers(1, 5));
        cluster.run(100);
        cluster.breakLanes(STABLE, LEADER);
        publisher.publish(Q, numbers(5, 7)).awaitConfirms();
        assertThat(publisher.failures()).isEmpty();
        assertThat(drain(Q)).isEqualTo(numbers(0, 7));
        assertThat(resent()).isEqualTo(4);
    }

    /**
     * A resend is <i>stale</i> if a router routed it with an outdated catalog. If the queue refuses it, the router
     * routes it again, possibly to another queue. So refusing a message that this queue already has would duplicate it.
     */
    @Test
    void aNewLeaderRefusesAStaleResendOnlyIfItLacksTheMessage() {
        cluster.declareQuorum(Q, Map.of());
        List<Publication> sent = new ArrayList<>();
        List<PublishOutcome> outcomes = new ArrayList<>();
        Consumer<String> publish =
                body -> sent.add(cluster.publish(THIRD, Q, body, (publication, outcome) -> outcomes.add(outcome)));
        publish.accept("0");
        cluster.await("the first confirm", () -> !outcomes.isEmpty());
        cluster.cut(LEADER, THIRD);
        numbers(1, 3).forEach(publish);
        cluster.run(100);
        loseLeaderDuring(() -> publish.accept("3"));
        sent.forEach(one -> one.routedBy(new RouteVersion(RouteVersion.CURRENT, RouteVersion.STALE, 1)));
        cluster.breakLanes(THIRD, LEADER);
        cluster.awaitFailover(Q);
        cluster.run(3_000);
        assertThat(cluster.isLedBy(Q, STABLE)).isTrue();
        assertThat(outcomes).hasSize(4).containsOnlyOnce(PublishOutcome.STALE);
        assertThat(drain(Q)).isEqualTo(numbers(0, 3));
    }

    @Test
    void nacksThatWereLostWithALaneAreSentAgain() {
        cluster.declareQuorum(Q, Map.of("x-max-length", 1, "x-overflow", "reject-publish"));
        fill(1);
        RecordingClient publisher = connect().confirming();
        cluster.cut(LEADER, STABLE);
        publisher.publish(Q, numbers(1, 5));
        cluster.run(100);
        cluster.breakLanes(STABLE, LEADER);
        cluster.run(3_000);
        assertThat(publisher.all(Method.BasicNack.class).size() + drain(Q).size())
                .isEqualTo(5);
    }

    @ParameterizedTest
    @CsvSource({"100000000, 42", "1000000, 10"})
    void withoutALeaderPublishersAreBlockedAtTheFlowControlWindowOrTheMemoryLimit(long limitBytes, int fitting)
            throws IOException {
        cluster.declareQuorum(Q, Map.of());
        MemoryBudget memory = cluster.node(STABLE).broker().memory();
        memory.limit(limitBytes);
        RecordingClient publisher = connect().confirming();
        cluster.crash(LEADER);
        cluster.crash(THIRD);
        List<String> body = List.of("x".repeat(100_000));
        int sent = 0;
        for (; sent < 100 && !publisher.peer.mustWait(); sent++) {
            publisher.publish(Q, body);
            cluster.run(10);
        }
        assertThat(sent).isBetween(fitting, fitting + 2);
        assertThat(memory.heldBytes()).isGreaterThan(fitting * 100_000L);

        cluster.start(LEADER);
        cluster.start(THIRD);
        publisher.awaitConfirms();
        assertThat(publisher.peer.mustWait()).isFalse();
        assertThat(drain(Q)).hasSize(sent);
        assertThat(memory.heldBytes()).isLessThan(500_000);
    }

    @Test
    void afterTheTimeoutPublishesFailAtOnceUntilTheQueueIsBack() throws IOException {
        cluster.declareQuorum(Q, Map.of());
        RecordingClient publisher = connect().confirming();
        cluster.crash(LEADER);
        cluster.crash(THIRD);
        cluster.run(100);
        publisher.publish(Q, List.of("late"));
        connect().publish(Q, List.of("unconfirmed"));
        cluster.run(FailoverQueue.TIMEOUT_MILLIS - 1_000);
        assertThat(publisher.failures()).isEmpty();
        cluster.run(1_500);
        assertThat(publisher.failures()).hasSize(1);
        assertThat(cluster.node(STABLE).broker().counters().drops().total(DropReason.UNREACHABLE))
                .isOne();
        publisher.publish(Q, List.of("later"));
        cluster.run(20);
        assertThat(publisher.failures()).hasSize(2);

        cluster.start(LEADER);
        cluster.start(THIRD);
        cluster.run(10_000);
        publisher.publish(Q, List.of("accepted"));
        assertThat(drain(Q)).containsExactly("accepted");
    }

    @Test
    void deadLettersWaitForTheirTargetsNextLeader() {
        cluster.declareQuorum(Q, Map.of());
        cluster.declare(
                STABLE,
                "source",
                false,
                Map.of("x-message-ttl", 0, "x-dead-letter-exchange", "", "x-dead-letter-routing-key", Q));
        RecordingClient publisher = connect();
        loseLeaderDuring(() -> publisher.publish("source", numbers(0, 5)));
        cluster.awaitFailover(Q);
        assertThat(drain(Q)).isEqualTo(numbers(0, 5));
    }

    @Test
    void deletingTheQueueNacksThePublishesThatWaitForItsLeader() {
        cluster.declareQuorum(Q, Map.of());
        RecordingClient publisher = connect().confirming();
        RecordingClient consumer = connect().consume(Q, 1, false);
        cluster.cut(STABLE, LEADER);
        publisher.publish(Q, numbers(0, 1));
        cluster.run(50);
        long since = cluster.nowMillis();
        cluster.begin(new Command.DeleteQueue(
                SimulatedNode.VHOST, Q, cluster.queue(STABLE, Q).id()));
        publisher.await(Method.BasicNack.class);
        assertThat(cluster.nowMillis() - since).isLessThan(2_000);
        assertThat(consumer.all(Method.ChannelClose.class)).isEmpty();
    }
}
