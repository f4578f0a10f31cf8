package io.jumpmq.cluster.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.ReplicaRequest.Kind;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.runtime.ReplicationStatus.State;
import org.junit.jupiter.api.Test;

/** When a leader transfer begins, what it waits for, and how the queue goes on if it fails. */
class HandOverTest extends ThreeReplicas {

    private ReplicaSet withSuccessorC(ReplicaUnderTest... inSync) {
        Next next = next();
        next.successor = c.id;
        return next.withInSync(inSync);
    }

    private void askForTransferToC() {
        a.resumeOrigins();
        a.adopt(withSuccessorC(a, b, c));
    }

    private long millisUntilCLeads() {
        return millisUntil(() -> a.decided().leader().equals(c.incarnation()));
    }

    private void expectQueueToServe() {
        a.resumeOrigins();
        a.publish("served");
        assertThat(a.confirmed).endsWith("served");
        assertThat(a.decided().leader()).isEqualTo(a.incarnation());
    }

    @Test
    void theSuccessorMarksOnlyDeliveredMessagesAsRedelivered() {
        a.publish("1", "2");
        a.fetch();
        askForTransferToC();
        assertThat(millisUntilCLeads()).isLessThanOrEqualTo(100);
        adopt(a.decided(), a, b, c);
        assertThat(c.fetchAll()).containsExactly("1 again", "2");
    }

    @Test
    void aTransferWaitsUntilTheOriginsHaveResumed() {
        adopt(withSuccessorC(a, b, c), a);
        pass(500);
        assertThat(a.requests).isEmpty();
        a.resumeOrigins();
        assertThat(millisUntilCLeads()).isLessThanOrEqualTo(100);
    }

    @Test
    void theQueueServesUntilTheSuccessorIsInSync() {
        a.declareDown(c.id);
        a.resumeOrigins();
        adopt(withSuccessorC(a, b), a, b, c);
        pass(300);
        expectQueueToServe();
        assertThat(a.requests).isEmpty();
    }

    @Test
    void theQueueServesUntilTheSuccessorFollows() {
        a.resumeOrigins();
        Next next = next();
        next.epoch = 2;
        next.successor = c.id;
        ReplicaSet set = next.withInSync(a, b, c);
        adopt(set, a, b);
        a.publish("m");
        c.adopt(set);
        millisUntilCLeads();
        assertThat(a.confirmed).containsExactly("m");
    }

    @Test
    void aSuccessorThatHasJustReconnectedWaitsUntilRoutersHaveReachedItToo() {
        links.reset(1, 3);
        millisUntil(() -> a.statusOf(c).state() == State.DISCONNECTED);
        millisUntil(() -> a.statusOf(c).state() == State.FOLLOWING);
        askForTransferToC();
        assertThat(millisUntilCLeads()).isBetween(1_200L, 1_400L);
    }

    @Test
    void aLeaderThatIsCutOffFromTheCatalogKeepsServing() {
        a.isCutOff = true;
        askForTransferToC();
        pass(300);
        expectQueueToServe();
        a.isCutOff = false;
        assertThat(millisUntilCLeads()).isLessThanOrEqualTo(200);
    }

    @Test
    void theQueueStaysStoppedWhileTheCatalogMayStillGrantTheTransfer() {
        a.timeouts = Integer.MAX_VALUE;
        askForTransferToC();
        pass(200);
        links.leave(3);
        pass(2_500);
        a.publish("m");
        pass(100);
        assertThat(b.flushed()).isEmpty();
        assertThat(a.requests).containsOnly(Kind.HAND_OVER);

        adopt(next().withInSync(a, b), a, b);
        expectQueueToServe();
    }

    @Test
    void aRefusedTransferResumesTheQueueAndIsRepeatedAfterFiveSeconds() {
        a.publish("1", "2");
        a.fetch();
        a.declareDown(c.id);
        Next next = next();
        next.successor = c.id;
        next.isMove = true; // The catalog cancels any other transfer to a node that is down.
        a.adopt(next.withInSync(a, b, c));
        millisUntil(() -> !a.requests.isEmpty());
        a.declareDown();
        pass(200);
        assertThat(a.fetchAll()).containsExactly("1 again", "2");
        assertThat(millisUntilCLeads()).isBetween(4_700L, 5_100L);
    }

    @Test
    void aCancelledTransferResumesTheQueueAtOnce() {
        a.store.holdFlushes(true);
        askForTransferToC();
        pass(200);
        a.adopt(next().withInSync(a, b, c));
        a.store.holdFlushes(false);
        pass(200);
        expectQueueToServe();
        assertThat(a.requests).isEmpty();
    }

    @Test
    void aTransferWaitsTwoSecondsForItsRecordsToBecomeSafe() {
        all.forEach(one -> one.store.holdFlushes(true));
        QueueLeader first = a.running();
        askForTransferToC();
        assertThat(millisUntil(() -> a.running() != first)).isBetween(2_000L, 2_100L);
    }

    @Test
    void aTransferWaitsUntilTheTargetHasConfirmedADeadLetter() {
        a.publish("dead");
        a.take(Settlement.REJECT);
        askForTransferToC();
        pass(1_000);
        expectQueueToServe();

        a.startTarget();
        assertThat(millisUntilCLeads()).isLessThanOrEqualTo(200);
        assertThat(c.flushed()).containsExactly("served");
    }

    @Test
    void aTransferWaitsAtMostFortySecondsForADeadLetter() {
        a.publish("dead");
        a.take(Settlement.REJECT);
        askForTransferToC();
        pass(1_000);
        adopt(next().withInSync(a, b, c), a);

        askForTransferToC();
        assertThat(millisUntilCLeads()).isBetween(40_000L, 40_200L);
        assertThat(c.flushed()).containsExactly("dead");
    }

    @Test
    void aLeaderWithAFullDiskSkipsADrainedFollower() {
        a.declareDrained(b.id);
        fillDisks(a);
        millisUntilCLeads();
    }

    @Test
    void aLeaderWithAFullDiskStaysIfAFollowerIsDown() {
        a.declareDown(c.id);
        fillDisks(a);
        pass(500);
        assertThat(a.requests).isEmpty();
    }

    @Test
    void aLeaderWhoseLoopWasPausedDoesNotTakeItsDiskForSlow() {
        a.store.holdFlushes(true);
        a.publish("m");
        pass(1_900);
        a.node.pause(a.shared.loop, true);
        pass(200); // The timer of the next check fires before the store reports its flush.
        a.store.holdFlushes(false);
        pass(100);
        a.node.pause(a.shared.loop, false);
        pass(200);
        assertThat(a.confirmed).containsExactly("m");
        assertThat(a.requests).isEmpty();
    }

    @Test
    void aLeaderThatHasFlushedStaysWhileItWaitsForAFollower() {
        a.timeouts = Integer.MAX_VALUE;
        c.store.holdFlushes(true);
        adopt(next().withInSync(a, b, c), a);
        b.store.holdFlushes(true);
        a.publish("m");
        pass(2_200);
        b.store.holdFlushes(false);
        pass(200);
        assertThat(a.requests).doesNotContain(Kind.HAND_OVER);
    }
}
