package io.jumpmq.cluster.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.ReplicaRequest.Kind;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.queue.port.DeleteRequest;
import io.jumpmq.broker.queue.port.Fetched;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.testing.ExpectedLog;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** When a leader starts and stops its queue, and which positions and redelivery marks the messages then get. */
class ServingTest extends ThreeReplicas {

    private ReplicaSet inSecondEpoch() {
        Next next = next();
        next.epoch = 2;
        return next.withInSync(a, b, c);
    }

    @Test
    void aRunningQueueTakesItsPositionsFromTheNewEpochsRange() {
        QueueLeader queue = a.running();
        ReplicaSet set = inSecondEpoch();
        adopt(set, a, b, c);
        a.publish("m");
        assertThat(a.running()).isSameAs(queue);
        assertThat(a.fetch().position()).isEqualTo(set.firstPosition());
    }

    @Test
    void aQueueThatStartsAgainGivesNoPositionTwice() {
        a.publish("1");
        long first = a.flushedRecords().get(0).position();
        a.take(Settlement.ACK);
        restartQueue();
        a.publish("2");
        assertThat(a.fetch().position()).isGreaterThan(first);
    }

    @Test
    void aQueueThatStartsAgainMarksItsMessagesAsRedelivered() {
        a.publish("1");
        a.fetch();
        restartQueue();
        a.publish("2");
        assertThat(a.fetchAll()).containsExactly("1 again", "2");
    }

    @Test
    void aQueueThatStartsAgainWaitsForAllLoopsOfANode() {
        a.publish("1");
        restartQueue();
        a.resumeOrigin(0, 2);
        a.publish("2");
        pass(100);
        assertThat(a.confirmed).containsExactly("1");

        a.resumeOrigin(1, 2);
        pass(100);
        assertThat(a.confirmed).containsExactly("1", "2");
    }

    @Test
    void afterAFailoverAllMessagesAreMarkedAsRedelivered() {
        a.publish("1", "2");
        adopt(ledByB().withInSync(b, c), a, b, c);
        b.publish("3");
        assertThat(b.fetchAll()).containsExactly("1 again", "2 again", "3");
    }

    @Test
    void aQueueKeepsServingWhileItAsksForANewEpochHalfwayThroughItsPositions() {
        ReplicaSet set = a.decided();
        long middle = set.firstPosition() + (set.lastPosition() - set.firstPosition()) / 2;
        a.run(() -> a.running().continueFrom(middle));
        a.run(a.replica::review);
        assertThat(a.requests).isEmpty();

        a.publish("m");
        a.run(a.replica::review);
        assertThat(a.requests).containsExactly(Kind.NEW_EPOCH);
        assertThat(a.running()).isNotNull();
    }

    @Test
    void aQueueWhoseDeletionMayStillSucceedStartsAgainOnlyInANewEpoch() {
        a.node.pause(a.node.broker().commands().loop(), true);
        a.timeouts = 1;
        a.run(() -> a.running().delete(a.shared.loop, DeleteRequest.by("guest"), reply -> {}));
        restartQueue();
        a.node.pause(a.node.broker().commands().loop(), false);
        pass(300);
        assertThat(a.running()).isNull();
        assertThat(a.decided().epoch()).isEqualTo(2);

        adopt(a.decided(), a, b, c);
        a.resumeOrigins();
        a.publish("m");
        assertThat(a.confirmed).containsExactly("m");
    }

    @Test
    void aQueueWhoseDeletionMayStillSucceedIsNotTransferred() {
        a.resumeOrigins();
        a.node.pause(a.node.broker().commands().loop(), true);
        a.run(() -> a.running().delete(a.shared.loop, DeleteRequest.by("guest"), reply -> {}));
        Next next = next();
        next.successor = c.id;
        adopt(next.withInSync(a, b, c), a);
        pass(300);
        a.timeouts = 1;
        a.node.pause(a.node.broker().commands().loop(), false);
        a.node.settle();
        assertThat(a.requests).isEmpty();
    }

    @Test
    void aQueueThatStopsWhileItReadsItsStoreStartsOnlyOnce() {
        a.publish("1");
        a.node.stallDisk(100);
        restartQueue();
        restartQueue();
        pass(200);
        assertThat(a.fetchAll()).containsExactly("1 again");
    }

    @Test
    void aDeposedLeaderStopsItsQueue() {
        a.publish("m");
        QueueLeader queue = a.running();
        adopt(ledByB().withInSync(b, c), a);
        List<Object> answers = new ArrayList<>();
        a.run(() -> queue.get(a.shared.loop, true, answers::add));
        assertThat(answers).singleElement().isInstanceOf(QueueReply.NotLeader.class);
    }

    @Test
    void aDroppedReplicaDeletesItsMessagesAndTakesNoFurtherRole() {
        a.publish("1");
        ReplicaSet set = a.decided();
        c.run(c.replica::drop);
        adopt(set, c);
        a.publish("2");
        pass(100);
        assertThat(c.flushed()).isEmpty();
        assertThat(a.confirmed).containsExactly("1");

        a.run(a.replica::drop);
        adopt(set, a);
        assertThat(a.running()).isNull();
    }

    private void restartQueueAndHoldItsFirstRead() {
        a.store.holdReads(true);
        restartQueue();
        a.node.pause(a.shared.loop, true);
        a.store.holdReads(false);
        a.node.settle(); // The store summarises its messages for the start.
        a.store.holdReads(true);
        a.node.pause(a.shared.loop, false);
        a.node.settle();
    }

    @Test
    @ExpectedLog(ExpectedLog.QUARANTINE)
    void aQueueThatStartsAgainIgnoresTheLateResultOfAnEarlierRead() {
        a.publish("damaged");
        a.damage("damaged");
        all.forEach(one -> one.store.holdReads(one != a));
        restartQueue(); // The queue's first read now waits for a follower's copy.
        a.resumeOrigins();
        a.run(() -> a.running().purge(a.shared.loop, reply -> {}));
        a.publish("new");

        restartQueueAndHoldItsFirstRead();
        a.resumeOrigins();
        List<Fetched> answers = new ArrayList<>();
        a.run(() -> a.running().get(a.shared.loop, true, reply -> answers.add(reply.orThrow("q"))));
        b.store.holdReads(false);
        pass(100);
        assertThat(a.shared.counters.totals().healedRecords()).isEqualTo(1);
        assertThat(answers).isEmpty();

        a.store.holdReads(false);
        pass(100);
        assertThat(answers).hasSize(1);
        assertThat(answers.get(0).delivery().message().body()).asString().isEqualTo("new");
    }

    @Test
    void aQueueThatStopsBeforeItHasStartedGivesNoPositionTwice() {
        a.publish("1");
        long first = a.flushedRecords().get(0).position();
        a.take(Settlement.ACK);
        a.node.stallDisk(100);
        restartQueue();
        restartQueue();
        pass(200);
        a.publish("2");
        assertThat(a.fetch().position()).isGreaterThan(first);
    }

    @Test
    void aQueueThatWasTransferredMarksItsOwnDeliveriesAsRedeliveredWhenItStartsAgain() {
        Next next = ledByB();
        next.seen = -1;
        adopt(next.withInSync(a, b, c), a, b, c);
        b.publish("1");
        assertThat(b.fetchAll()).containsExactly("1");

        b.run(() -> b.shared.setUnresponsive(Set.of(a.id, c.id)));
        b.run(() -> b.shared.setUnresponsive(Set.of()));
        assertThat(b.fetchAll()).containsExactly("1 again");
    }
}
