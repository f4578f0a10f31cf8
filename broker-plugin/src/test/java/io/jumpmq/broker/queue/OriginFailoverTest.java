package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.qpid.protonj2.client.Client;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.replica.QueueSite;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.port.ConsumerExit;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Fetched;
import io.jumpmq.broker.queue.port.LeaderPort;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.port.Resumed;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.runtime.TransferLimits;
import io.jumpmq.cluster.failover.FailoverQueue;
import io.jumpmq.cluster.failover.LeaderLocation;
import io.jumpmq.cluster.failover.Origins;
import io.jumpmq.metrics.DropCounters;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

/**
 * Tests what an origin confirms, resends and keeps of its unsettled deliveries when the queue's leader changes. All
 * leaders run on the origin's own node.
 */
class OriginFailoverTest {
    private final LeaderUnderTest test = LeaderUnderTest.quorum(Map.of());
    private final QueueRecord queue = test.node.vhost().requireQueue("q");
    private final Origins origins = new Origins(
            test.node.broker().incarnation(),
            test.node.loops(),
            test.node.broker().memory(),
            new DropCounters(),
            new TransferLimits(1, 1, 1, 1, 10_000, 1));
    private final FailoverQueue port = new FailoverQueue(queue, route(), origins);
    private final List<String> answers = new ArrayList<>();

    OriginFailoverTest() throws IOException {}

    @Test
    void publishesAreStoredOnceAndConfirmedOnlyByALeader() {
        test.withholdSafety(true);
        List.of("1", "2", "3").forEach(this::publish);
        for (int leaders = 0; leaders < 2; leaders++) {
            test.failOver();
            test.withholdSafety(true);
            followCatalog();
        }
        assertThat(answers).isEmpty();

        test.withholdSafety(false);
        assertThat(answers).containsExactly("1 ACCEPTED", "2 ACCEPTED", "3 ACCEPTED");
        assertThat(test.drain()).containsExactly("1*", "2*", "3*");
    }

    @Test
    void aPublishThatNoLeaderHasTakenIsNotMarkedAsRedelivered() {
        publish("1");
        test.handOver();
        publish("2");
        followCatalog();

        assertThat(answers).containsExactly("1 ACCEPTED", "2 ACCEPTED");
        assertThat(test.drain()).containsExactly("1", "2");
    }

    @Test
    void withoutALeaderAllWorkFailsAfterTheTimeout() {
        holdTwo();
        test.withholdSafety(true);
        commit("1");
        publish("sent");
        test.run(test.leader()::abandon);
        publish("kept");
        List<QueueReply<Fetched>> fetched = test.ask(answer -> port.get(test.loop(), false, answer));
        test.node.advance(FailoverQueue.TIMEOUT_MILLIS - 1);
        assertThat(answers).isEmpty();

        test.node.advance(1);
        assertThat(answers).containsExactly("sent UNKNOWN", "kept UNREACHABLE", "1 false");
        assertThat(test.here.heard).endsWith("QUEUE_UNREACHABLE");
        assertThat(fetched).hasSize(1);
    }

    @Test
    void aLoopGetsPublishCreditOnlyAfterItsEarlierPublishesAreAnswered() {
        AtomicInteger grants = new AtomicInteger();
        test.withholdSafety(true);
        publish("m");
        test.node.loops().forEach(loop -> loop.run(() -> port.requestCredit(loop, grants::incrementAndGet)));
        test.node.settle();
        assertThat(grants)
                .as("those of the other loops")
                .hasValue(test.node.loops().size() - 1);

        test.withholdSafety(false);
        assertThat(grants).hasValue(test.node.loops().size());
    }

    @Test
    void aConsumerKeepsItsDeliveriesAndItsPrefetchLimitAcrossAFailover() {
        holdTwo();
        publish("3");
        test.failOver();
        followCatalog();
        assertThat(test.drain()).containsExactly("3*");

        test.run(() -> port.settle(test.loop(), Settlement.REQUEUE, List.of(test.here.held.get("2"))));
        assertThat(test.here.heard).containsExactly("1", "2", "2*");
    }

    @Test
    void aTransactionalAckWaitsForTheNextLeaderWhetherOrNotTheLastOneAppliedIt() {
        holdTwo();
        test.withholdSafety(true);
        commit("1");
        test.failOver();
        test.withholdSafety(true);
        commit("2");
        followCatalog();
        assertThat(answers).isEmpty();

        test.withholdSafety(false);
        assertThat(answers).containsExactly("1 true", "2 true");
        assertThat(test.leader().figures().unacknowledged()).isZero();
        assertThat(test.drain()).isEmpty();
    }

    @Test
    void anAckIsNotReportedAsSafeJustBecauseAnEarlierOneIs() {
        holdTwo();
        test.withholdSafety(true);
        commit("1");
        test.node.stallDisk(1_000);
        commit("2");
        test.withholdSafety(false);

        assertThat(answers).containsExactly("1 true");
    }

    @Test
    void aTransactionalAckFailsIfItsOriginResumedTooLateToClaimTheDelivery() {
        holdTwo();
        test.failOver();

        test.new Client(test.here.origin).resume(); // An empty resumption ends the leader's wait for this node.
        test.drain();
        followCatalog();
        commit("1");

        assertThat(answers).containsExactly("1 false");
    }

    @Test
    void aRefusedClaimIsNotRepeatedAtTheNextLeader() {
        holdTwo();
        LeaderUnderTest.Client other = test.connect(2);
        other.subscribe(2, false);
        test.failOver();
        other.resume();
        test.new Client(test.here.origin).resume();
        followCatalog();

        test.failOver();
        followCatalog();
        other.resume();
        assertThat(other.held).containsOnlyKeys("1", "2");
    }

    @Test
    void aTransactionalAckFailsIfItsChannelClosesAndRequeuesTheDelivery() {
        holdTwo();
        Delivery delivery = test.here.held.get("1");
        test.run(() -> {
            port.watchSettlement(test.loop(), delivery, isSafe -> answers.add("1 " + isSafe));
            port.close(test.loop(), List.of(), List.of(delivery), ConsumerExit.LEFT, closed -> {});
        });

        assertThat(answers).containsExactly("1 false");
    }

    @Test
    void anOriginResendsAPublishUntilALeaderHasStarted() {
        test.run(test.leader()::abandon);
        publish("1");
        test.node.advance(2_000);
        test.failOver();
        test.node.advance(100);

        assertThat(answers).containsExactly("1 ACCEPTED");
    }

    @Test
    void anOriginWaitsForItsLaneToOpenInsteadOfPolling() {
        AtomicInteger attempts = new AtomicInteger();
        AtomicReference<LeaderPort> leader = new AtomicReference<>(refusing(new QueueReply.Unreachable<>(), attempts));
        test.run(() -> port.follow(new LeaderLocation(queue.replicas(), true, leader::get)));
        publish("1");
        advanceInSteps(90);
        assertThat(attempts).hasValue(1);

        leader.set(test.leader());
        test.run(() -> port.laneOpened(test.loop(), queue.site().node().node()));
        assertThat(answers).containsExactly("1 ACCEPTED");
    }

    @Test
    void anOriginWaitsForTheCatalogToNameAResignedLeadersSuccessorInsteadOfPolling() {
        AtomicInteger attempts = new AtomicInteger();
        LeaderPort resigned = refusing(new QueueReply.NotLeader<>(), attempts);
        ReplicaSet set = queue.replicas();
        ReplicaSet handingOver = new ReplicaSet(
                set.replicas(),
                set.leader(),
                set.epoch(),
                set.inSync(),
                set.minimum(),
                set.size(),
                set.version() + 1,
                set.seen(),
                set.restartEpoch(),
                NodeId.of(1, 2),
                null,
                false,
                List.of(),
                null);
        publish("1");
        test.handOver();
        test.run(() -> port.follow(new LeaderLocation(handingOver, true, () -> resigned)));
        publish("2");
        advanceInSteps(90);
        assertThat(attempts).hasValue(1);

        test.run(() -> port.follow(route()));
        assertThat(answers).containsExactly("1 ACCEPTED", "2 ACCEPTED");
    }

    private void advanceInSteps(int millis) {
        for (int step = 0; step < millis; step++) {
            test.node.advance(1);
        }
    }

    /** A leader that counts and refuses all resumptions, and ignores the other calls. */
    @SuppressWarnings("unchecked") // The last argument of resume() has this type.
    private LeaderPort refusing(QueueReply<Resumed> reply, AtomicInteger attempts) {
        InvocationHandler handler = (proxy, method, arguments) -> {
            if (method.getName().equals("resume")) {
                attempts.incrementAndGet();
                test.loop().send(test.loop(), (Receiver<QueueReply<Resumed>>) arguments[2], reply);
                return null;
            }
            return method.getReturnType() == void.class ? null : method.invoke(test.leader(), arguments);
        };
        return (LeaderPort)
                Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {LeaderPort.class}, handler);
    }

    @Test
    void aConsumerSurvivesABrokenLaneAndAChangeOfTheLeadingReplica() {
        holdTwo();
        test.run(() -> port.laneLost(test.loop(), queue.site().node().node()));
        test.node.advance(100);
        test.failOver();
        test.run(() -> port.follow(
                new LeaderLocation(ReplicaSet.of(new QueueSite(queue.site().node(), 99), 1), true, test::leader)));
        commit("1");

        assertThat(test.here.heard).containsExactly("1", "2");
        assertThat(answers).containsExactly("1 true");
    }

    @Test
    void nothingIsResentToALeaderThatIsMerelySlow() {
        test.withholdSafety(true);
        publish("1");
        test.node.advance(2_000);
        publish("2");
        followCatalog();
        test.run(() -> port.resumptionRequested(test.loop()));

        assertThat(origins.resentPublishes()).isZero();
    }

    private LeaderLocation route() {
        return new LeaderLocation(queue.replicas(), true, test::leader);
    }

    private void followCatalog() {
        test.run(() -> port.follow(route()));
        test.node.advance(10);
    }

    private void publish(String body) {
        Publication.Settlement answer = (sent, outcome) -> answers.add(body + " " + outcome);
        test.run(() -> port.publish(
                test.loop(), new Publication(Letter.of(body).persistent().message(), 1, 1, test.loop(), answer)));
    }

    private void holdTwo() {
        publish("1");
        publish("2");
        test.run(() -> port.subscribe(test.loop(), new Subscription("c", false, false, 2, false, 0), test.here));
        answers.clear();
    }

    /** Acknowledges a delivery as a transaction does, and records whether the acknowledgement becomes safe. */
    private void commit(String body) {
        Delivery delivery = test.here.held.get(body);
        test.run(() -> {
            assertThat(port.watchSettlement(test.loop(), delivery, isSafe -> answers.add(body + " " + isSafe)))
                    .isTrue();
            port.settle(test.loop(), Settlement.ACK, delivery);
        });
    }
}
