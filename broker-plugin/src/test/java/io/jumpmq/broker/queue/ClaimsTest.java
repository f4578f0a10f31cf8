package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.replica.NodeAvailability;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.LeaderUnderTest.Client;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.DeliveryHolder;
import io.jumpmq.broker.queue.port.Origin;
import io.jumpmq.broker.queue.port.Resumed;
import io.jumpmq.broker.queue.port.Resumption;
import io.jumpmq.broker.queue.port.Settlement;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that consumers resume with a new leader, and keep their unsettled deliveries by claiming them. */
class ClaimsTest {
    @Test
    void claimedMessagesStayWithTheirConsumerAndCountAgainstItsPrefetch() throws IOException {
        LeaderUnderTest test = LeaderUnderTest.quorum(Map.of());
        Client lost = test.connect(2);
        lost.subscribe(2, false);
        test.here.subscribe(2, false);
        test.here.publish(1, 2, 3, 4, 5);
        test.leaders.connected.clear();
        test.failOver();

        test.here.resume();
        assertThat(test.here.held).containsOnlyKeys("m2", "m4");
        assertThat(test.here.heard).isEmpty();

        test.here.settle(Settlement.ACK, "m4");
        assertThat(test.here.heard).containsExactly("m1*");
        assertThat(test.here.held.get("m1").deliveryCount()).isZero();
        assertThat(test.drain()).containsExactly("m3*", "m5*");
        assertThat(test.leader().figures().unacknowledged()).isEqualTo(2);
    }

    @Test
    void claimedMessagesNeitherExpireNorCountAgainstTheLengthLimit() throws IOException {
        LeaderUnderTest test = LeaderUnderTest.quorum(Map.of("x-max-length", 1, "x-message-ttl", 100));
        test.here.subscribe(3, false);
        test.here.publish(1, 2, 3);
        test.failOver();
        test.node.advance(500);

        test.here.resume();

        assertThat(test.here.held).containsOnlyKeys("m1", "m2", "m3");
    }

    @Test
    void aNewLeaderWaitsOneSecondForAnOriginThatCannotBeAskedToResume() throws IOException {
        LeaderUnderTest test = LeaderUnderTest.quorum(Map.of());
        Client late = test.connect(2);
        late.subscribe(2, false);
        test.here.publish(1, 2);
        test.here.subscribe(1, false);
        test.failOver();
        test.here.resume();
        test.node.advance(999);
        assertThat(test.here.answers).isEmpty();

        test.node.advance(1);
        assertThat(test.here.heard).containsExactly("m1*");

        late.resume();
        assertThat(late.attempts().get(0)).isEqualTo(Resumed.REFUSED);
        assertThat(late.held).as("what was still ready").containsOnlyKeys("m2");
        assertThat(test.drain()).isEmpty();
    }

    @Test
    void aNewLeaderAsksANodeEverySecondAtFirstAndThenLessOftenUntilItResumes() throws IOException {
        LeaderUnderTest test = LeaderUnderTest.quorum(Map.of());
        test.leaders.takesRequests = true;
        Client late = test.connect(2);
        late.subscribe(1, false);
        test.here.publish(1);
        test.here.subscribe(1, false);
        test.failOver();

        test.here.resume();
        IntStream.range(0, 8).forEach(unused -> test.node.advance(500));
        assertThat(test.leaders.requested).as("in the first 4 s").hasSize(4);
        IntStream.range(0, 64).forEach(unused -> test.node.advance(500));
        test.leaders.requested.clear();
        IntStream.range(0, 160).forEach(unused -> test.node.advance(500));
        assertThat(test.leaders.requested).as("in 80 s later on").hasSize(10).containsOnly(late.origin.node());
        late.resume();

        assertThat(late.held).containsOnlyKeys("m1");
        assertThat(test.here.heard).isEmpty();
    }

    @Test
    void anOriginMustResumeAgainIfItsLaneClosesWhileTheLeaderWaits() throws IOException {
        LeaderUnderTest test = LeaderUnderTest.quorum(Map.of());
        Client remote = test.connect(2);
        test.failOver();
        remote.resume();
        test.run(() -> test.leader().laneLost(test.loop(), remote.origin.id()));
        test.here.resume();
        assertThat(test.here.answers).isEmpty();

        remote.resume();
        assertThat(test.here.answers).hasSize(1);
    }

    @Test
    void theWaitForResumptionsEndsWhenANodeResumesAfterRestartingWithFewerLoops() throws IOException {
        LeaderUnderTest test = LeaderUnderTest.quorum(Map.of());
        Client restarted = test.connect(2);
        test.failOver();
        test.here.resume();
        test.new Client(new Origin(9, restarted.origin.node(), 0, 3)).resume();
        assertThat(test.here.answers).isEmpty();

        restarted.resume();
        assertThat(test.here.answers).hasSize(1);
    }

    @Test
    void theWaitForResumptionsEndsWhenTheMissingNodeDisconnects() throws IOException {
        LeaderUnderTest test = LeaderUnderTest.quorum(Map.of());
        test.connect(2);
        test.failOver();
        test.here.resume();

        test.leaders.connected.clear();
        test.node.advance(20);

        assertThat(test.here.answers).hasSize(1);
    }

    @Test
    void aNodeThatIsDownIsNotAwaited() throws IOException {
        LeaderUnderTest test = LeaderUnderTest.quorum(Map.of());
        List<NodeId> down = List.of(test.connect(2).origin.node());
        test.node
                .broker()
                .catalog()
                .apply(new Change.AvailabilityChanged(new NodeAvailability(1, down, List.of(), List.of())));
        test.failOver();

        test.here.resume();

        assertThat(test.here.answers).hasSize(1);
    }

    @Test
    void aMessageThatIsClaimedWhileItIsReadFromDiskIsNotDeliveredAgain() {
        PagingTest.PagingLog log = new PagingTest.PagingLog();
        QueueUnderTest test = new QueueUnderTest(Rules.plain().quorum(), log);
        log.queue = test.queue;
        test.publish("a", "b", "c", "d");
        test.queue.pageOut(0);
        assertThat(test.queue.awaitsLoad(false, test.now)).isTrue();

        assertThat(test.queue.claims().claim(log.kept.get(2L), null)).isPositive();
        assertThat(test.queue.claims().claim(log.kept.get(2L), null)).isEqualTo(Resumed.REFUSED);
        test.consume("other", 0);
        log.answerAll(test.now);

        assertThat(test.channel.bodies()).containsExactly("a", "b", "d");
    }

    @Test
    void ofTwoClaimsToOneMessageTheOneFromTheLaterEpochWins() throws IOException {
        LeaderUnderTest test = LeaderUnderTest.quorum(Map.of());
        Client stale = test.connect(2);
        stale.subscribe(1, false);
        test.here.publish(1);
        test.here.subscribe(1, false);
        test.failOver();
        test.here.resume();
        test.node.advance(1_000);
        test.failOver();

        stale.resume();
        test.here.resume();

        assertThat(stale.attempts()).containsExactly(Resumed.REFUSED);
        assertThat(test.here.held).containsOnlyKeys("m1");
        assertThat(test.here.heard).isEmpty();
    }

    @Test
    void deliveriesFromBeforeTheRestartOfTheOnlyReplicaCannotBeClaimed() throws IOException {
        LeaderUnderTest test = LeaderUnderTest.quorum(Map.of());
        test.here.subscribe(1, false);
        test.here.publish(1);
        test.leaders.replace(test.node, false, 2, 2);

        test.here.resume();

        assertThat(test.here.attempts()).containsExactly(Resumed.REFUSED);
        assertThat(test.here.heard).containsExactly("m1*");
    }

    @Test
    void aClaimToAnAcknowledgedMessageIsAnsweredAsGone() throws IOException {
        LeaderUnderTest test = LeaderUnderTest.quorum(Map.of());
        test.here.subscribe(1, false);
        test.here.publish(1);
        test.run(() -> test.leader().settle(test.loop(), Settlement.ACK, test.here.held.get("m1")));
        test.failOver();

        test.here.resume();

        assertThat(test.here.attempts()).containsExactly(Resumed.GONE);
    }

    @Test
    void theSingleActiveConsumerStaysActiveAfterAFailover() throws IOException {
        LeaderUnderTest test = LeaderUnderTest.quorum(Map.of("x-single-active-consumer", true));
        Client first = test.connect(2);
        first.subscribe(0, false);
        test.here.subscribe(0, false);
        test.failOver();
        test.here.resume();
        test.node.advance(1_000); // The first consumer resumes too late, and is no longer active.
        test.here.publish(1);
        test.failOver();

        first.resume();
        test.here.resume();
        test.here.publish(2);

        assertThat(test.here.heard).containsExactly("m2");
        assertThat(first.heard).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aHigherPriorityTakesOverAtANewLeaderOnlyOnceTheActiveConsumerHasSettledAll(boolean isFailover)
            throws IOException {
        LeaderUnderTest test = LeaderUnderTest.quorum(Map.of("x-single-active-consumer", true));
        Client high = test.connect(2);
        test.here.subscribe(0, false);
        test.here.publish(1);
        high.subscribe(0, false, 10);
        test.here.publish(2);
        test.leaders.replace(test.node, !isFailover, ++test.epoch, 0);

        high.resume();
        test.here.resume();
        assertThat(test.here.held).containsOnlyKeys("m1");
        assertThat(high.held).isEmpty();

        test.here.settle(Settlement.REQUEUE, "m1");
        assertThat(high.held.keySet()).containsExactly("m1", "m2");
    }

    @Test
    void aHigherPriorityTakesOverAtOnceAfterAFailoverIfTheActiveConsumerClaimsNothing() throws IOException {
        LeaderUnderTest test = LeaderUnderTest.quorum(Map.of("x-single-active-consumer", true));
        Client high = test.connect(2);
        test.here.subscribe(0, false);
        test.here.publish(1);
        high.subscribe(0, false, 10);
        test.failOver();
        test.here.held.clear();

        high.resume();
        test.here.resume();

        assertThat(high.heard).containsExactly("m1*");
    }

    @Test
    void aNewConsumerCannotDisplaceAnExclusiveConsumerDuringALeaderTransfer() throws IOException {
        LeaderUnderTest test = new LeaderUnderTest(Map.of());
        Client exclusive = test.connect(2);
        exclusive.subscribe(0, true);
        test.handOver();

        test.here.resume();
        test.here.subscribe(0, false);
        exclusive.resume();
        test.here.publish(1);

        assertThat(test.here.heard).containsExactly("EXCLUSIVE_USE");
        assertThat(exclusive.heard).containsExactly("m1");
    }

    @Test
    void aConsumerThatItsSuccessorKeepsOutCannotClaimTheOldestMessages() throws IOException {
        LeaderUnderTest test = LeaderUnderTest.quorum(Map.of());
        Client replaced = replaceExclusiveConsumer(test);

        replaced.resume();

        assertThat(replaced.consumer).isEqualTo(Resumed.REFUSED);
        assertThat(replaced.held).isEmpty();
        test.here.settle(Settlement.ACK, "m1");
        assertThat(test.here.held).containsOnlyKeys("m2");
    }

    @Test
    void aConsumerThatResumesTogetherWithItsSuccessorCannotClaimTheOldestMessages() throws IOException {
        LeaderUnderTest test = LeaderUnderTest.quorum(Map.of());
        Client replaced = replaceExclusiveConsumer(test);
        test.failOver();

        replaced.resume();
        test.here.resume();

        assertThat(replaced.consumer).isEqualTo(Resumed.REFUSED);
        assertThat(replaced.held).isEmpty();
        test.here.settle(Settlement.ACK, "m1");
        assertThat(test.here.held).containsOnlyKeys("m2");
    }

    /** Returns an exclusive consumer that misses a failover while it holds m1 and m2. Its successor holds m1. */
    private static Client replaceExclusiveConsumer(LeaderUnderTest test) {
        Client stalled = test.connect(2);
        stalled.subscribe(2, true);
        test.here.publish(1, 2, 3);
        test.failOver();
        test.here.resume();
        test.node.advance(1_000);
        test.here.subscribe(1, true);
        assertThat(test.here.held).containsOnlyKeys("m1");
        return stalled;
    }

    @Test
    void releasingARemoteOriginsDeliveriesRequeuesOnlyItsOwnUnsettledOnes() throws IOException {
        LeaderUnderTest test = LeaderUnderTest.quorum(Map.of());
        Client remote = test.connect(2);
        remote.subscribe(0, false);
        test.here.publish(1, 2);
        DeliveryHolder holder = new DeliveryHolder() {};
        List<Delivery> assigned = List.copyOf(remote.held.values());
        test.run(() -> test.leader().assign(test.loop(), assigned, holder));
        test.here.publish(3, 40);
        remote.settle(Settlement.ACK, "m1");
        test.here.subscribe(0, false);
        test.run(() -> test.leader().suspend(test.loop(), remote.consumer));

        test.run(() -> test.leader().settleAll(test.loop(), Settlement.RELEASE, holder));

        assertThat(test.here.heard).containsExactly("m2*");
    }

    @Test
    void aConsumerThatResumesAfterItsLaneBrokeGetsTheLostDeliveriesAgain() throws IOException {
        LeaderUnderTest test = LeaderUnderTest.quorum(Map.of("x-single-active-consumer", true));
        Client remote = test.connect(2);
        remote.subscribe(3, false);
        test.here.subscribe(0, false);
        test.here.publish(1, 2);
        List<Delivery> sent = List.copyOf(remote.held.values());
        remote.held.remove("m2");
        test.run(() -> test.leader().suspend(test.loop(), remote.consumer));
        test.here.publish(3, 4);
        assertThat(remote.heard).containsExactly("m1", "m2");

        remote.resume(new Resumption.Replaced(List.of(remote.consumer), sent, null));

        assertThat(remote.heard).containsExactly("m2*", "m3");
        assertThat(remote.held.get("m2").deliveryCount()).isZero();
        remote.settle(Settlement.ACK, "m1");
        assertThat(remote.held).containsOnlyKeys("m2", "m3", "m4");
        assertThat(test.here.heard).isEmpty();
    }
}
