package io.jumpmq.cluster.failover;

import static io.jumpmq.cluster.ThreeBrokers.LEADER;
import static io.jumpmq.cluster.ThreeBrokers.STABLE;
import static io.jumpmq.cluster.ThreeBrokers.THIRD;
import static io.jumpmq.cluster.failover.RecordingClient.numbers;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Clients of a classic queue that moves. */
@Tag("slow")
class ClassicMoveClientsTest extends FailoverScenario {
    private void move(int to) {
        cluster.beginMove(Q, to);
        cluster.await("the move", () -> cluster.isLedBy(Q, to));
        cluster.run(200);
    }

    /** Publishes and acknowledges at each step of time while the queue visits every node. */
    private int moveUnderLoad(RecordingClient publisher, RecordingClient consumer, boolean acknowledges) {
        int published = 0;
        for (int to : new int[] {THIRD, STABLE, LEADER}) {
            cluster.beginMove(Q, to);
            for (int after = 0; after < 10; after += cluster.isLedBy(Q, to) ? 1 : 0) {
                assertThat(published).as("publishes during the moves").isLessThan(5_000);
                publisher.publish(Q, numbers(published, published + 3));
                published += 3;
                if (acknowledges) {
                    consumer.ackAll();
                }
                cluster.run(3);
            }
        }
        for (int step = 0; step < 2_000 && consumer.deliveries.size() < published; step++) {
            if (acknowledges) {
                consumer.ackAll();
            }
            cluster.run(5);
        }
        cluster.run(1_500);
        return published;
    }

    private void expectEachMessageOnce(RecordingClient publisher, RecordingClient consumer, int published) {
        assertThat(consumer.bodies()).isEqualTo(numbers(0, published));
        assertThat(consumer.deliveries).noneMatch(RecordingClient.Received::redelivered);
        assertThat(publisher.failures()).isEmpty();
        assertThat(consumer.failures()).isEmpty();
    }

    @Test
    void confirmedMessagesArriveOnceAndInOrder() {
        cluster.declare(LEADER, Q, false, Map.of());
        RecordingClient publisher = connect().confirming();
        RecordingClient consumer = connect(THIRD).consume(Q, 20, false);
        expectEachMessageOnce(publisher, consumer, moveUnderLoad(publisher, consumer, true));
        publisher.awaitConfirms();
    }

    @Test
    void nothingIsLostWithoutConfirmsAndAcknowledgements() {
        cluster.declare(LEADER, Q, false, Map.of());
        RecordingClient publisher = connect(THIRD);
        RecordingClient consumer = connect().consume(Q, 0, true);
        expectEachMessageOnce(publisher, consumer, moveUnderLoad(publisher, consumer, false));
    }

    @Test
    void aChannelPrefetchLimitIsPreservedAcrossMoves() {
        cluster.declare(LEADER, Q, false, Map.of());
        RecordingClient publisher = connect().confirming();
        RecordingClient consumer = connect();
        consumer.send(new Method.BasicQos(0, 5, true));
        consumer.call(RecordingClient.consumeMethod(Q, "c", false, false), Method.BasicConsumeOk.class);
        int published = moveUnderLoad(publisher, consumer, true);
        expectEachMessageOnce(publisher, consumer, published);

        consumer.ackAll();
        publisher.publish(Q, numbers(0, 20));
        move(THIRD);
        assertThat(consumer.deliveries).hasSize(published + 5);
    }

    @ParameterizedTest
    @CsvSource({"drop-head, 0", "drop-head, 5", "reject-publish, 5"})
    void aFullQueueDropsNothingAndItsConsumerKeepsWhatItHolds(String overflow, int held) {
        cluster.declare(LEADER, Q, false, Map.of("x-max-length", 10, "x-overflow", overflow));
        RecordingClient publisher = connect().confirming();
        RecordingClient consumer = connect(LEADER);
        if (held > 0) {
            consumer.consume(Q, held, false);
            publisher.publish(Q, numbers(0, held)).awaitConfirms();
            consumer.awaitDeliveries(held);
        }
        publisher.publish(Q, numbers(held, held + 10)).awaitConfirms();
        move(THIRD);
        consumer.call(new Method.BasicCancel("c", false), Method.BasicCancelOk.class);
        consumer.ackAll();
        consumer.call(new Method.ChannelClose(200, "", 0, 0), Method.ChannelCloseOk.class);
        assertThat(consumer.bodies()).isEqualTo(numbers(0, held));
        assertThat(drain(Q)).isEqualTo(numbers(held, held + 10));
    }

    @Test
    void aQueueThatFillsUpWhileItMovesDropsNothing() {
        cluster.declare(LEADER, Q, false, Map.of("x-max-length", 60));
        fill(30);
        RecordingClient publisher = connect().confirming();
        cluster.beginMove(Q, THIRD);
        for (int i = 30; i < 60; i++) {
            publisher.publish(Q, numbers(i, i + 1));
            cluster.run(5);
        }
        cluster.await("the move", () -> cluster.isLedBy(Q, THIRD));
        publisher.awaitConfirms();
        assertThat(drain(Q)).isEqualTo(numbers(0, 60));
    }

    @Test
    void anExclusiveConsumerStaysExclusive() {
        cluster.declare(LEADER, Q, false, Map.of());
        connect().call(RecordingClient.consumeMethod(Q, "c", false, true), Method.BasicConsumeOk.class);
        move(THIRD);
        Method second = RecordingClient.consumeMethod(Q, "d", false, false);
        assertThat(connect(THIRD).call(second, Method.ChannelClose.class).replyCode())
                .isEqualTo(403);
    }

    @Test
    void anAutoDeleteQueueSurvivesItsMoveAndIsDeletedWithItsLastConsumer() {
        cluster.declare(LEADER, Q, true, Map.of());
        RecordingClient consumer = connect().consume(Q, 1, false);
        move(THIRD);
        assertThat(cluster.queue(STABLE, Q)).isNotNull();

        cluster.beginMove(Q, LEADER);
        for (int step = 0; cluster.node(THIRD).broker().queues().runs(cluster.queue(THIRD, Q)); step++) {
            assertThat(step).as("milliseconds until the hand-over").isLessThan(5_000);
            cluster.run(1);
        }
        consumer.call(new Method.BasicCancel("c", false), Method.BasicCancelOk.class);
        cluster.await("the deletion", () -> cluster.queue(STABLE, Q) == null);
    }

    @Test
    void clientsDoNotWaitForAMovedQueueWhoseNodeIsDown() {
        cluster.declare(LEADER, Q, false, Map.of());
        RecordingClient publisher = connect().confirming();
        RecordingClient consumer = connect().consume(Q, 1, false);
        move(THIRD);
        cluster.crash(THIRD);
        publisher.publish(Q, numbers(0, 1));
        cluster.run(500);
        assertThat(publisher.failures()).hasSize(1);
        assertThat(consumer.failures()).hasSize(1);
    }
}
