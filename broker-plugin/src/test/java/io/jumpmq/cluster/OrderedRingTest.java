package io.jumpmq.cluster;

import static io.jumpmq.cluster.RingClient.RING;
import static io.jumpmq.simulation.SimulatedNode.VHOST;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.RingWait;
import io.jumpmq.metrics.QueueEvent;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An ordered ring on one node with simulated disks. At first, queue a has all keys and the message "old". */
class OrderedRingTest extends SimulatedRing {
    private void assertNewWaitsForOld(String gaining) {
        RingClient consumer = consume(gaining);
        assertThat(consumer.held()).isEmpty();
        ack(consume("a"), "old");
        ack(consumer, "new");
        assertThat(node.vhost().ringWaits().all()).isEmpty();
        assertThat(events(QueueEvent.WaitTimedOut.class)).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void aKeysNewQueueWaitsUntilTheOldQueuesMessagesAreAcknowledged(Map<String, Object> kind) throws IOException {
        start(kind);
        RingClient losing = consume("a");
        RingClient gaining = consume("b");
        moveTo("b");
        publish("new");
        losing.requeue();
        gaining.get("b");
        run(1_000);
        assertThat(publisher.confirmed).hasSize(2);
        assertThat(gaining.held()).isEmpty();
        RingWait ringWait = node.vhost().ringWaits().of(RING).get(0);
        assertThat(node.broker().queues().localQueue(ringWait.queueId()).messagesBefore(ringWait.epoch()))
                .isEqualTo(1);
        ack(losing, "old");
        ack(gaining, "new");
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void ringWaitsSurviveACrashAndAHeldHighPriorityMessageBlocksNoOlderOne(Map<String, Object> kind)
            throws IOException {
        start(kind);
        moveTo("b");
        publish("new");
        moveTo("a");
        publisher.publish(RING, "key", "urgent", 9);
        run(100);
        crash();
        RingClient a = consume("a");
        RingClient b = consume("b");
        assertThat(b.held()).isEmpty();
        ack(a, "old");
        assertThat(a.held()).isEmpty();
        ack(b, "new");
        ack(a, "urgent");
    }

    @Test
    void aQueueThatWasEmptyAtACrashStillHoldsMessagesForItsRingWait() throws IOException {
        start(Map.of());
        RingClient consumer = consume("b");
        publisher.publish("", "b", "direct", 0);
        run(100);
        ack(consumer, "direct");
        moveTo("b");
        run(100);
        crash();
        publish("new");
        assertNewWaitsForOld("b");
    }

    @ParameterizedTest
    @ValueSource(strings = {"b", "no queue"})
    void aKeyThatMovesTwiceWaitsForItsFirstQueue(String between) throws IOException {
        start(Map.of());
        moveTo(between);
        moveTo("c");
        publish("new");
        assertNewWaitsForOld("c");
    }

    @Test
    void aKeyStillWaitsForItsFirstQueueAfterItsSecondIsDeleted() throws IOException {
        start(Map.of());
        moveTo("b");
        delete("b");
        bind("c");
        publish("new");
        assertNewWaitsForOld("c");
    }

    @Test
    void deletingAKeysOldQueueEndsTheRingWait() throws IOException {
        start(Map.of());
        moveTo("b");
        publish("new");
        delete("a");
        ack(consume("b"), "new");
    }

    @Test
    void anOperatorsReleaseCommandEndsAllWaitsOfTheRing() throws IOException {
        start(Map.of());
        moveTo("b");
        moveTo("c");
        publish("new");
        command(new Command.ReleaseRing(VHOST, RING));
        ack(consume("c"), "new");
    }

    @Test
    void aRingWaitTimesOutOnlyForAQueueThatCanDeliverButSettlesNothing() throws IOException {
        start(Map.of());
        publish("stuck");
        moveTo("b");
        publish("new");
        moveTo("c");
        publish("newest");
        RingClient a = consume("a");
        RingClient b = consume("b");
        RingClient c = consume("c");
        run(TIMEOUT_MILLIS - 2_000);
        ack(a, "old");
        run(TIMEOUT_MILLIS - 1_000);
        assertThat(b.held()).isEmpty();
        run(2_000);
        assertThat(events(QueueEvent.WaitTimedOut.class))
                .containsExactly(new QueueEvent.WaitTimedOut(RING, "a", TIMEOUT_MILLIS, false));
        assertThat(c.held()).isEmpty();
        ack(b, "new");
        ack(c, "newest");
    }

    @Test
    void publishesWaitUntilAQueueHasRestoredItsCountOfRingChangesThatTheCatalogLost() throws IOException {
        start(Map.of());
        moveTo("b");
        ack(consume("a"), "old");
        RingClient consumer = consume("b");
        publish("first");
        ack(consumer, "first");
        Change loss =
                new Change.QueueEpochRaised(VHOST, "b", node.vhost().queue("b").id(), 0);
        node.broker().commands().loop().run(() -> node.broker().catalog().apply(loss));
        publish("new");
        for (int i = 0; i < 3; i++) {
            publisher.publish("key", "x".repeat(100_000));
        }
        run(100);
        assertThat(publisher.unanswered()).isEqualTo(4);
        assertThat(publisher.mustWait()).as("its fence holds too much").isTrue();
        assertThat(clients.get(1).mustWait()).isFalse();
        run(3_000);
        assertThat(publisher.mustWait()).isFalse();
        ack(consumer, "new");
    }
}
