package io.jumpmq.cluster.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.stored.DeathReason;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.queue.stored.Progress;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each change of a stored message reaches the followers, in order, also during a catch-up. */
class ReplicatingLogTest extends ThreeReplicas {

    /** Annotates the first message, requeues the second, rejects the third and acknowledges the fourth. */
    private void changeFourMessages() {
        List<Delivery> held =
                IntStream.range(0, 4).mapToObj(unused -> a.fetch()).toList();
        QueueLeader queue = a.running();
        a.run(() -> {
            queue.annotate(
                    a.shared.loop, held.get(0), held.get(0).message().header().with("x-note", "busy"));
            queue.settle(a.shared.loop, Settlement.RELEASE, held.get(0));
            queue.settle(a.shared.loop, Settlement.REQUEUE, held.get(1));
            queue.settle(a.shared.loop, Settlement.REJECT, held.get(2));
            queue.settle(a.shared.loop, Settlement.ACK, held.get(3));
        });
    }

    private void expectChangesOn(ReplicaUnderTest one) {
        a.publish("5");
        pass(300);
        assertThat(one.flushed()).containsExactly("1", "2*", "3", "5");
        List<Stored> records = one.flushedRecords();
        assertThat(records.get(0).message().header().header("x-note")).hasToString("busy");
        assertThat(records).extracting(Stored::death).containsExactly(null, null, DeathReason.REJECTED, null);
    }

    @Test
    void everyReplicaStoresAnnotationsDeliveryCountsDeathsAndDeletions() {
        a.publish("1", "2", "3", "4");
        changeFourMessages();
        expectChangesOn(a);
        assertThat(b.flushedRecords()).usingRecursiveComparison().isEqualTo(a.flushedRecords());
    }

    @Test
    void aDisconnectedFollowerGetsTheChangesWhenItReturns() {
        a.publish("1", "2", "3", "4");
        ReplicaSet set = leaveBehindC();
        changeFourMessages();
        adopt(set, c);
        expectChangesOn(c);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void changesAreNotOverwrittenByAnEarlierComparisonOrReadOfTheCatchUp(boolean isDuringARead) {
        ReplicaSet set = leaveBehindC();
        a.publish("first read", "first read", "1", "2", "3", "4");
        a.store.holdReads(!isDuringARead);
        c.store.holdFlushes(true);
        adopt(set, c);
        a.store.holdReads(true);
        c.store.holdFlushes(false);
        pass(100);
        a.take(Settlement.ACK);
        a.take(Settlement.ACK);
        changeFourMessages();
        a.store.holdReads(false);
        pass(200);
        expectChangesOn(c);
    }

    /** An election compares the progress counters, so a replica that has missed any change must have a lower one. */
    @ParameterizedTest
    @EnumSource(names = {"ACK", "REQUEUE", "REJECT"})
    void aSettlementRaisesTheProgressCounter(Settlement how) throws IOException {
        a.publish("1");
        Progress before = b.progress();
        a.take(how);
        pass(100);
        b.flush();
        assertThat(b.progress()).isGreaterThan(before);
    }

    @Test
    void anAnnotationRaisesTheProgressCounter() throws IOException {
        a.publish("1");
        Delivery held = a.fetch();
        Progress before = b.progress();
        a.run(() -> a.running()
                .annotate(a.shared.loop, held, held.message().header().with("x-note", "busy")));
        pass(100);
        b.flush();
        assertThat(b.progress()).isGreaterThan(before);
    }

    @Test
    void noTwoReadsOfAReplicaShareAnId() {
        assertThat(IntStream.generate(a.replica::nextTicket).limit(100)).doesNotHaveDuplicates();
    }

    @Test
    void aPurgeDeletesThePagedOutMessagesOfAllReplicas() {
        a.publish("1", "2", "3");
        a.node.pageOut();
        pass(100);
        a.run(() -> a.running().purge(a.shared.loop, reply -> {}));
        pass(100);
        all.forEach(one -> assertThat(one.flushed()).isEmpty());
    }

    @Test
    void messagesThatWerePagedOutAreDeliveredInOrder() {
        a.publish("1", "2", "3");
        a.node.pageOut();
        pass(100);
        assertThat(a.running().figures().pagedOut()).isPositive();
        assertThat(a.fetchAll()).containsExactly("1", "2", "3");
    }

    @Test
    void aRequeuedMessageIsReadAgainIfItsBodyWasDroppedFromMemory() {
        String body = "x".repeat(5_000);
        a.publish(body);
        Delivery held = a.fetch().withoutBody();
        a.node.pageOut();
        pass(100);
        a.run(() -> a.running().settle(a.shared.loop, Settlement.REQUEUE, held));
        assertThat(a.fetchAll()).containsExactly(body + " again");
    }
}
