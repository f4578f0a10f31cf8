package io.jumpmq.session.amqp091;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.FrameWriter;
import io.jumpmq.amqp.Method;
import io.jumpmq.amqp.OpeningFrames;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.value.FieldTable;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Time during which the broker does not read a connection does not count as missed heartbeats. */
class OwnPauseTest {
    private static final int HEARTBEAT_SECONDS = 5;
    private static final int BODY_BYTES = 200_000;

    private final SteppedBroker broker = new SteppedBroker(BODY_BYTES, 1L << 30);

    private SteppedClient connect() {
        return connect(broker);
    }

    private static SteppedClient connect(SteppedBroker broker) {
        SteppedClient client = broker.connect(ConnectionSettings.DEFAULT);
        tell(client, out -> {
            OpeningFrames.write(out, 10, HEARTBEAT_SECONDS);
            FrameWriter.method(
                    out, 1, new Method.QueueDeclare("q", false, false, false, false, false, FieldTable.EMPTY));
        });
        return client;
    }

    private static void tell(SteppedClient client, Consumer<ByteBuf> what) {
        ByteBuf out = Unpooled.buffer();
        what.accept(out);
        client.receive(ByteBufUtil.getBytes(out));
    }

    @Test
    void timeBlockedByAnAlarmDoesNotCountAsMissedHeartbeats() {
        SteppedClient publisher = connect();
        raiseTheAlarm(publisher);
        tell(publisher, OwnPauseTest::publish);
        assertThat(publisher.isPaused()).isTrue();
        broker.advance(20 * HEARTBEAT_SECONDS * 1_000L);
        assertThat(publisher.isClosed()).isFalse();

        SteppedClient other = connect();
        tell(other, out -> FrameWriter.method(out, 1, new Method.QueuePurge("q", true)));
        broker.advance(HEARTBEAT_SECONDS * 1_000L);
        assertThat(publisher.isPaused()).isFalse();
        assertThat(publisher.isClosed()).isFalse();
        broker.advance(3 * HEARTBEAT_SECONDS * 1_000L);
        assertThat(publisher.isClosed())
                .as("closed when it is silent by itself")
                .isTrue();
        assertThat(publisher.log()).last().asString().contains("missed heartbeats");
    }

    @Test
    void duringAnAlarmAConnectionIsReadUntilItPublishes() {
        SteppedClient client = connect();
        raiseTheAlarm(client);
        tell(
                client,
                out -> FrameWriter.method(
                        out, 1, new Method.BasicConsume("q", "c", false, false, false, false, FieldTable.EMPTY)));
        assertThat(client.isPaused()).isFalse();
        assertThat(client.unreadBytes()).isZero();

        tell(client, out -> {
            publish(out);
            FrameWriter.method(out, 1, new Method.QueuePurge("q", true));
        });
        assertThat(client.isPaused()).isTrue();
        assertThat(client.unreadBytes()).as("the message waits").isGreaterThan(BODY_BYTES);
    }

    /** Publishes more than the memory watermark allows. */
    private static void raiseTheAlarm(SteppedClient publisher) {
        tell(publisher, out -> {
            publish(out);
            publish(out);
        });
    }

    private static void publish(ByteBuf out) {
        FrameWriter.method(out, 1, new Method.BasicPublish("", "q", false, false));
        FrameWriter.content(out, 1, new byte[] {0, 0}, new byte[BODY_BYTES], 131_072);
    }

    @Test
    void timeSuspendedUntilTheClientReadsItsRepliesDoesNotCountAsMissedHeartbeats() {
        SteppedBroker roomy = new SteppedBroker();
        SteppedClient client = connect(roomy);
        client.readNothing();
        tell(client, out -> {
            for (int i = 0; i < 6; i++) {
                FrameWriter.method(out, 1, new Method.BasicPublish("", "nowhere", true, false));
                FrameWriter.content(out, 1, new byte[] {0, 0}, new byte[BODY_BYTES], 131_072);
            }
        });
        assertThat(client.machine().isSuspended()).isTrue();
        roomy.advance(20 * HEARTBEAT_SECONDS * 1_000L);
        assertThat(client.isClosed()).isFalse();
        client.readAll();
        roomy.advance(HEARTBEAT_SECONDS * 1_000L);
        assertThat(client.isClosed()).isFalse();
        roomy.advance(3 * HEARTBEAT_SECONDS * 1_000L);
        assertThat(client.isClosed()).isTrue();
    }

    @Test
    void aPauseOfTheBrokerDoesNotCountAsMissedHeartbeats() {
        SteppedClient client = connect();
        broker.standStill(20 * HEARTBEAT_SECONDS * 1_000L);
        broker.advance(HEARTBEAT_SECONDS * 1_000L);
        assertThat(client.isClosed()).isFalse();
        broker.advance(3 * HEARTBEAT_SECONDS * 1_000L);
        assertThat(client.isClosed()).isTrue();
    }
}
