package io.jumpmq.session.amqp091;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.FrameWriter;
import io.jumpmq.amqp.Method;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.session.ConnectionInfo;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.value.FieldTable;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests flow control: a queue whose consumers lag behind throttles its own publishers, and no others. */
class FlowControlTest {
    private static final int BODY_BYTES = 100_000;
    private static final int PREFETCH = 20;

    /** Enough messages to use up a publisher's flow-control credit. */
    private static final int WINDOW = 12;

    private final SteppedBroker broker = new SteppedBroker();
    private final SteppedClient publisher = broker.connect(ConnectionSettings.DEFAULT);
    private final SteppedClient consumer = broker.connect(ConnectionSettings.DEFAULT);

    @BeforeEach
    void openBoth() {
        for (SteppedClient client : List.of(publisher, consumer)) {
            tell(client, out -> {
                out.writeBytes(SteppedClient.opening());
                FrameWriter.method(
                        out, 1, new Method.QueueDeclare("q", false, false, false, false, false, FieldTable.EMPTY));
                FrameWriter.method(out, 1, new Method.BasicQos(0, PREFETCH, false));
            });
        }
    }

    @Test
    void publishersAreNotThrottledWhileTheQueueHasNoActiveConsumer() {
        publish(200);
        broker.advance(10);
        publish(WINDOW);
        assertThat(publisher.isPaused()).isFalse();
    }

    @Test
    void aShortQueueThrottlesNobody() {
        publish(2 * PREFETCH);
        consume();
        broker.advance(10);
        acknowledge(PREFETCH);
        broker.advance(10);
        publish(2);
        assertThat(publisher.isPaused()).isFalse();
    }

    @Test
    void publishersAreThrottledWhileConsumersDrainALongQueue() {
        publish(200);
        consume();
        broker.advance(10);
        acknowledge(PREFETCH);
        broker.advance(10);
        publish(WINDOW);
        assertThat(publisher.isPaused()).isTrue();
        assertThat(state(publisher)).isEqualTo(ConnectionInfo.State.FLOW);
        assertThat(state(consumer)).isEqualTo(ConnectionInfo.State.RUNNING);

        for (int step = 0; step < 550; step++) {
            broker.advance(2);
        }
        acknowledge(PREFETCH + 1); // Just one acknowledgement in 1.1 s, so the consumer counts as slow.
        publish(WINDOW);
        assertThat(publisher.isPaused()).isFalse();
        assertThat(state(publisher)).isEqualTo(ConnectionInfo.State.RUNNING);
    }

    @Test
    void theBacklogOfAPausedQueueThrottlesNobody() {
        publish(200);
        consume();
        broker.advance(10);
        acknowledge(PREFETCH);
        broker.advance(10);
        QueueLeader leader = broker.broker()
                .queues()
                .localQueue(broker.broker().catalog().vhost("/").queue("q").id());
        Loop loop = broker.broker().loops().get(0);
        loop.run(() -> leader.pauseDeliveries(loop, Long.MAX_VALUE, reply -> {}));
        broker.advance(1);
        publish(WINDOW);
        assertThat(publisher.isPaused()).isFalse();
    }

    @Test
    void consumersOfLargeMessagesCountAsFastByTheirByteRate() {
        publish(200);
        consume();
        broker.advance(30); // Too slow by message count (under one per millisecond), but fast by bytes (2 MB).
        publish(WINDOW);
        assertThat(publisher.isPaused()).isTrue();
    }

    @Test
    void aQueueWithALimitOnDeliveriesThrottlesNobody() {
        FieldTable limit = FieldTable.of(Map.of("x-max-unacked", PREFETCH));
        tell(consumer, out -> {
            FrameWriter.method(out, 1, new Method.QueueDelete("q", false, false, false));
            FrameWriter.method(out, 1, new Method.QueueDeclare("q", false, false, false, false, false, limit));
        });
        publish(200);
        consume();
        broker.advance(10);
        publish(WINDOW);
        assertThat(publisher.isPaused()).isFalse();
    }

    @Test
    void consumersThatPauseBrieflyStillCountAsFast() {
        publish(200);
        consume();
        broker.advance(10);
        publish(WINDOW);

        broker.advance(100);
        publish(WINDOW);
        assertThat(publisher.isPaused()).isTrue();
    }

    @Test
    void aPublisherResumesAsSoonAsTheConsumersHaveCaughtUp() {
        fallBehind();
        for (int tag = PREFETCH; tag <= 200; tag += PREFETCH) {
            assertThat(publisher.isPaused()).isTrue();
            acknowledge(tag);
        }
        assertThat(publisher.isPaused()).isFalse();
    }

    @Test
    void aDeepQueueSlowsItsPublishersButDoesNotStopThem() {
        fallBehind();
        for (int step = 0; step < 16; step++) {
            assertThat(publisher.isPaused()).isTrue();
            broker.advance(2);
        }
        assertThat(publisher.isPaused()).isFalse();
    }

    @Test
    void aQueueThatIsBehindDoesNotDelayThePublishersOfAnother() {
        fallBehind();
        tell(
                consumer,
                out -> FrameWriter.method(
                        out, 1, new Method.QueueDeclare("other", false, false, false, false, false, FieldTable.EMPTY)));
        publish(consumer, "other", 100);
        assertThat(state(consumer)).isEqualTo(ConnectionInfo.State.RUNNING);
        assertThat(publisher.isPaused()).isTrue();
    }

    @Test
    void duringAnAlarmAThrottledConnectionIsReadAgainUntilItsNextPublish() {
        fallBehind();
        broker.broker().memory().limit(0);
        broker.settle();
        assertThat(publisher.isPaused()).isFalse();
        publish(1);
        assertThat(state(publisher)).isEqualTo(ConnectionInfo.State.BLOCKED);
    }

    @Test
    void aConnectionWithoutCreditDecodesOnlyOneMoreMessageUntilTheGrant() {
        fallBehind();
        publish(3);
        assertThat(publisher.unreadBytes()).isBetween(2 * BODY_BYTES, 3 * BODY_BYTES);

        for (int tag = PREFETCH; tag <= 200; tag += PREFETCH) {
            acknowledge(tag);
        }
        assertThat(publisher.unreadBytes()).isZero();
    }

    @Test
    void aWorkerWithoutCreditStillGetsItsAcknowledgementsThrough() {
        publish(2);
        consume();
        tell(
                consumer,
                out -> FrameWriter.method(
                        out,
                        1,
                        new Method.QueueDeclare("results", false, false, false, false, false, FieldTable.EMPTY)));
        broker.pause(broker.otherLoop(), true); // The second queue runs there, and so grants nothing.
        for (int i = 0; i < WINDOW && !consumer.isPaused(); i++) {
            publish(consumer, "results", 1);
        }

        acknowledge(1);
        assertThat(consumer.unreadBytes())
                .as("an acknowledgement before the next message")
                .isZero();

        publish(consumer, "results", 3);
        acknowledge(2);
        assertThat(consumer.unreadBytes()).isPositive();
        broker.advance(1_000);
        assertThat(consumer.unreadBytes())
                .as("an acknowledgement behind further messages")
                .isZero();
        assertThat(consumer.isPaused()).isTrue();
    }

    private void fallBehind() {
        publish(200);
        consume();
        broker.advance(10);
        for (int i = 0; i < WINDOW && !publisher.isPaused(); i++) {
            publish(1);
        }
        assertThat(publisher.isPaused()).isTrue();
    }

    private void publish(int count) {
        publish(publisher, "q", count);
    }

    private static void publish(SteppedClient client, String queue, int count) {
        for (int i = 0; i < count; i++) {
            tell(client, out -> {
                FrameWriter.method(out, 1, new Method.BasicPublish("", queue, false, false));
                FrameWriter.content(out, 1, new byte[] {0, 0}, new byte[BODY_BYTES], 131_072);
            });
        }
    }

    private void consume() {
        tell(
                consumer,
                out -> FrameWriter.method(
                        out, 1, new Method.BasicConsume("q", "c", false, false, false, false, FieldTable.EMPTY)));
    }

    /** Acknowledges all deliveries up to this one. */
    private void acknowledge(long deliveryTag) {
        tell(consumer, out -> FrameWriter.method(out, 1, new Method.BasicAck(deliveryTag, true)));
    }

    private static void tell(SteppedClient client, Consumer<ByteBuf> what) {
        ByteBuf out = Unpooled.buffer();
        what.accept(out);
        client.receive(ByteBufUtil.getBytes(out));
        client.written().clear();
    }

    private static ConnectionInfo.State state(SteppedClient client) {
        InetSocketAddress nowhere = InetSocketAddress.createUnresolved("nowhere", 1);
        return Objects.requireNonNull(
                        client.machine().describe(new ConnectionInfo.Socket(nowhere, nowhere, null, 0, 0, 0, 0)))
                .state();
    }
}
