package io.jumpmq.cluster.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.runtime.ReplicationStatus.Batches;
import io.jumpmq.cluster.replication.ReplicaUnderTest.QueueType;
import io.jumpmq.value.MessageProperties;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A classic queue is replicated only while it moves, here from {@link #a} to {@link #b}. */
class ClassicMoveTest extends ThreeReplicas {

    @Override
    QueueType type() {
        return QueueType.CLASSIC;
    }

    @Override
    void begin() {
        pass(100);
    }

    private Next on(ReplicaUnderTest... replicas) {
        Next next = next();
        next.replicas = List.of(replicas);
        next.minimum = 1;
        return next;
    }

    @Test
    void aQueueThatHasMovedConfirmsWithoutCommitsAndKeepsTransientMessagesInMemory() {
        adopt(on(a, b).withInSync(a), a, b);
        adopt(on(a).withInSync(a), a);
        a.publish(MessageProperties.NONE, "transient");
        long commits = a.replica.batches().committed();
        a.publish("m");
        pass(100);
        assertThat(a.confirmed).containsExactly("transient", "m");
        assertThat(a.replica.batches().committed()).isEqualTo(commits);
        assertThat(a.stored()).isEqualTo(1);
    }

    @Test
    void aPurgeOfASingleReplicaIsAnswered() {
        a.publish("m");
        List<Integer> purged = new ArrayList<>();
        a.run(() -> a.running().purge(a.shared.loop, reply -> purged.add(reply.orThrow("q"))));
        pass(100);
        assertThat(purged).containsExactly(1);
    }

    @Test
    void aConfirmThatIsPendingWhenTheMoveBeginsIsStillSent() {
        a.node.stallDisk(200);
        a.publish("m");
        adopt(on(a, b).withInSync(a), a, b);
        assertThat(a.confirmed).isEmpty();
        pass(200);
        assertThat(a.confirmed).containsExactly("m");
    }

    @Test
    void transientMessagesMoveToo() {
        a.publish(MessageProperties.NONE, "before");
        adopt(on(a, b).withInSync(a), a, b);
        a.publish(MessageProperties.NONE, "during");
        Next next = on(a, b);
        next.successor = b.id;
        adopt(next.withInSync(a, b), a, b);
        millisUntil(() -> a.decided().leader().equals(b.incarnation()));
        adopt(a.decided(), a, b);
        assertThat(b.fetchAll()).containsExactly("before", "during");
    }

    @Test
    void aSlowTargetIsRemovedFromTheInSyncSet() {
        adopt(on(a, b).withInSync(a, b), a, b);
        b.store.holdFlushes(true);
        a.publish("m");
        assertThat(millisUntil(() -> !a.decided().inSync().contains(b.id))).isBetween(500L, 700L);
        assertThat(a.confirmed).isEmpty();
        adopt(a.decided(), a);
        assertThat(a.confirmed).containsExactly("m");
    }

    @Test
    void aSlowDiskDoesNotTransferTheQueue() {
        adopt(on(a, b).withInSync(a, b), a, b);
        a.store.holdFlushes(true);
        a.publish("m");
        pass(2_500);
        assertThat(a.requests).isEmpty();
    }

    @Test
    void aQueueThatStartsDuringItsMoveCopiesTransientMessages() {
        Next next = on(b, c);
        next.leader = b.incarnation();
        c.adopt(on(a).withInSync(a)); // Ends the queue that each node begins with.
        b.adopt(on(a).withInSync(a));
        adopt(next.withInSync(b), b, c);
        b.resumeOrigins();
        b.publish(MessageProperties.NONE, "transient");
        pass(100);
        assertThat(c.stored()).isEqualTo(1);
    }

    @Test
    void anAcknowledgementReachesTheTargetAlthoughNothingFollowsIt() {
        adopt(on(a, b).withInSync(a, b), a, b);
        a.publish("m");
        a.take(Settlement.ACK);
        pass(GroupCommit.MAX_DELAY_MILLIS);
        assertThat(b.stored()).isZero();
    }

    @Test
    void theTargetFlushesTransientMessagesSoThatPublishersDoNotPause() {
        adopt(on(a, b).withInSync(a, b), a, b);
        a.publish(MessageProperties.NONE, "x".repeat(9_000));
        pass(100);
        assertThat(a.shared.lane(b.id, 0).isBacklogged()).isFalse();
    }

    @Test
    void aQueueThatHasNeverMovedReportsNoCommits() {
        a.publish("m");
        pass(100);
        assertThat(a.replica.batches()).isEqualTo(Batches.NONE);
    }
}
