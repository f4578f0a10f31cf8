package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.port.PublishOutcome.ACCEPTED;
import static io.jumpmq.broker.queue.port.PublishOutcome.UNKNOWN;
import static io.jumpmq.broker.queue.port.PublishOutcome.UNREACHABLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.LeaderUnderTest.Client;
import io.jumpmq.broker.queue.port.DeleteRequest;
import io.jumpmq.broker.queue.port.DeleteResult;
import io.jumpmq.broker.queue.port.Fetched;
import io.jumpmq.broker.queue.port.Origin;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.port.Settlement;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Tests a leader that stops: it resigns for a leader transfer, or is abandoned because another node may lead. */
class ResignationTest {
    @Test
    void aResignedLeaderRefusesAllWorkAndLeavesItsLogAlone() throws IOException {
        LeaderUnderTest test = LeaderUnderTest.quorum(Map.of("x-message-ttl", 500));
        test.here.subscribe(1, false);
        test.here.publish(1, 2);
        test.run(() -> test.leader().resign());
        test.leaders.writes.clear();

        test.here.settle(Settlement.ACK, "m1");
        test.here.publish(3);
        test.here.subscribe(1, false);
        test.node.pageOut();
        test.node.advance(1_000);

        assertThat(test.<Integer>ask(answer -> test.leader().purge(test.loop(), answer)))
                .containsExactly(new QueueReply.NotLeader<>());
        assertThat(test.here.heard).containsExactly("m1", "QUEUE_MOVED", "QUEUE_UNREACHABLE");
        assertThat(test.here.outcomes).containsEntry(3L, UNREACHABLE);
        assertThat(test.leaders.writes).isEmpty();
    }

    @Test
    void aResignedLeaderStillConfirmsMessagesThatBecomeSafe() throws IOException {
        LeaderUnderTest test = LeaderUnderTest.quorum(Map.of());
        test.withholdSafety(true);
        test.here.publish(1);
        test.run(() -> test.leader().resign());
        assertThat(test.here.outcomes).isEmpty();

        test.withholdSafety(false);
        assertThat(test.here.outcomes.values()).containsExactly(ACCEPTED);
    }

    @Test
    void anAbandonedLeaderAnswersPendingRequestsAndFreesItsMemory() throws IOException {
        LeaderUnderTest test = LeaderUnderTest.quorum(Map.of());
        test.withholdSafety(true);
        test.here.send(1, false, Letter.of("x".repeat(200_000)));
        List<QueueReply<Long>> checkpoint = test.ask(answer -> test.leader().checkpoint(test.loop(), answer));
        assertThat(test.node.broker().memory().heldBytes()).isPositive();

        test.run(() -> test.leader().abandon());
        test.run(() -> test.leader().abandon());
        test.withholdSafety(false);

        assertThat(test.here.outcomes.values()).containsExactly(UNKNOWN);
        assertThat(checkpoint).containsExactly(new QueueReply.Unreachable<>());
        assertThat(test.node.broker().memory().heldBytes()).isZero();
        assertThat(test.leaders.writes).containsExactly("append");
    }

    @Test
    void workThatWaitsForResumptionsIsRefusedOnResigning() throws IOException {
        LeaderUnderTest test = LeaderUnderTest.quorum(Map.of());
        test.connect(2);
        test.failOver();
        test.here.resume();
        List<QueueReply<Fetched>> get = test.ask(answer -> test.leader().get(test.loop(), true, answer));

        test.run(() -> test.leader().resign());

        assertThat(test.here.answers).containsExactly(new QueueReply.NotLeader<>());
        assertThat(get).containsExactly(new QueueReply.NotLeader<>());
    }

    @Test
    void aLeaderTransferKeepsTransientMessagesAndExactRedeliveredFlags() throws IOException {
        LeaderUnderTest test = new LeaderUnderTest(Map.of());
        test.here.send(1, false, Letter.of("held"));
        test.ask((Receiver<QueueReply<Fetched>> answer) -> test.leader().get(test.loop(), false, answer));
        test.here.send(2, false, Letter.of("ready"));
        test.run(() -> test.leader().logEverything(true));
        test.here.send(3, false, Letter.of("later"));
        test.here.publish(4);
        assertThat(test.leaders.writes).hasSize(4);

        test.handOver();
        test.here.resume();

        assertThat(test.leader().figures().persistent()).isEqualTo(1);
        assertThat(test.drain()).containsExactly("held*", "ready", "later", "m4");
    }

    @Test
    void aDeposedLeaderCannotDeleteItsQueue() throws IOException {
        LeaderUnderTest test = LeaderUnderTest.quorum(Map.of());
        DeleteRequest ifEmpty = new DeleteRequest(false, true, false, "guest");
        test.leaders.beginEpoch(test.node, 2, 0);

        assertThat(test.<DeleteResult>ask(answer -> test.leader().delete(test.loop(), ifEmpty, answer)))
                .containsExactly(new QueueReply.NotLeader<>());
        assertThat(test.node.vhost().queue("q")).isNotNull();

        test.failOver();
        test.here.resume();
        test.<DeleteResult>ask(answer -> test.leader().delete(test.loop(), ifEmpty, answer));
        assertThat(test.node.vhost().queue("q"))
                .as("after its current leader has deleted it")
                .isNull();
    }

    @Test
    void theWaitForResumptionsEndsOnlyWhenEveryLoopOfEveryConnectedNodeHasResumed() throws IOException {
        LeaderUnderTest test = new LeaderUnderTest(Map.of());
        NodeId other = new NodeId(new UUID(1, 2));
        test.leaders.connected.add(other);
        AtomicBoolean hasRun = new AtomicBoolean();
        test.run(() -> test.leader().whenResumed(() -> hasRun.set(true)));

        test.new Client(new Origin(2, other, 1, 2)).resume();
        assertThat(hasRun).isFalse();
        test.new Client(new Origin(3, other, 0, 2)).resume();
        assertThat(hasRun).isTrue();
    }
}
