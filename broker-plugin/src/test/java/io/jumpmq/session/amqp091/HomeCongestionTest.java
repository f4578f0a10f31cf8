package io.jumpmq.session.amqp091;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.FrameReader;
import io.jumpmq.amqp.FrameWriter;
import io.jumpmq.amqp.Method;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A publisher waits only for the nodes that lead the queues to which it publishes. */
class HomeCongestionTest {
    private static final int BODY_BYTES = 100_000;

    /** Far more messages than may be in flight to a remote queue. */
    private static final int MANY = 500;

    private final TwoNodes nodes = new TwoNodes();
    private final SteppedClient toFar = open();
    private final SteppedClient toNear = open();

    private SteppedClient open() {
        SteppedClient client = nodes.near.connect(ConnectionSettings.DEFAULT);
        tell(client, out -> {
            FrameWriter.protocolHeader(out);
            FrameWriter.method(
                    out,
                    0,
                    new Method.ConnectionStartOk(
                            FieldTable.of(Map.of("capabilities", FieldTable.of(Map.of("connection.blocked", true)))),
                            "PLAIN",
                            "\0guest\0guest".getBytes(UTF_8),
                            "en_US"));
            FrameWriter.method(out, 0, new Method.ConnectionTuneOk(10, 131_072, 0));
            FrameWriter.method(out, 0, new Method.ConnectionOpen(SteppedBroker.VHOST));
            FrameWriter.method(out, 1, new Method.ChannelOpen());
        });
        client.written().clear();
        return client;
    }

    private static void tell(SteppedClient client, Consumer<ByteBuf> what) {
        ByteBuf out = Unpooled.buffer();
        what.accept(out);
        client.receive(ByteBufUtil.getBytes(out));
    }

    private static void publish(SteppedClient client, String queue) {
        publish(client, queue, BODY_BYTES);
    }

    private static void publish(SteppedClient client, String queue, int bodyBytes) {
        tell(client, out -> {
            FrameWriter.method(out, 1, new Method.BasicPublish("", queue, false, false));
            FrameWriter.content(out, 1, new byte[] {0, 0}, new byte[bodyBytes], 131_072);
        });
    }

    /** Publishes until the connection is paused, and returns the number of messages. */
    private static int publishMany(SteppedClient client, String queue) {
        int count = 0;
        while (count < MANY && !client.isPaused()) {
            publish(client, queue);
            count++;
        }
        return count;
    }

    /**
     * Raises a memory alarm on the node {@code far}, and lets a second pass so that the node {@code near} learns of it.
     */
    private void raiseFarAlarm() {
        nodes.far.broker().memory().limit(0);
        nodes.near.advance(1_000);
    }

    /** The methods that a client has received. */
    private static List<String> told(SteppedClient client) {
        FrameReader reader = new FrameReader(0);
        List<String> told = new ArrayList<>();
        ByteBuf in = client.written();
        while (reader.next(in)) {
            told.add(Method.read(in.slice(reader.payloadIndex(), reader.payloadLength()))
                    .toString());
        }
        return told;
    }

    @Test
    void messagesInFlightAreLimitedByTheRemoteQueuesCredit() {
        nodes.stall();
        assertThat(publishMany(toFar, "far")).isBetween(10, 60);
        assertThat(told(toFar)).isEmpty();
        assertThat(publishMany(toNear, "near")).isEqualTo(MANY);
        nodes.near.advance(100);
        assertThat(toFar.isPaused()).isTrue();
        nodes.goOn();
        assertThat(toFar.isPaused()).isFalse();
        assertThat(publishMany(toFar, "far")).isEqualTo(MANY);
    }

    @Test
    void anotherPublisherMaySendAFewMessagesAfterARemoteQueuesCreditIsUsedUp() {
        nodes.stall();
        publishMany(toFar, "far");
        int count = 0;
        for (; count < MANY && !toNear.isPaused(); count++) {
            publish(toNear, "far", 1_000);
        }
        assertThat(count).isBetween(50, 65);
        nodes.goOn();
    }

    @Test
    void aBlockedPublisherResumesWhenItsRemoteQueueIsDeleted() {
        raiseFarAlarm();
        publish(toFar, "far");
        assertThat(toFar.isPaused()).isTrue();
        nodes.delete("far", nodes.near);
        nodes.near.settle();
        assertThat(toFar.isPaused()).isFalse();
    }

    /** Creates a reply with a new body array, because a link between nodes sends a shared body only once per batch. */
    private static Message newReply() {
        return new Message("", new byte[0], BasicFormat.INSTANCE.header(MessageProperties.NONE), new byte[1 << 20]);
    }

    @Test
    void directRepliesDoNotPileUpWithoutBound() {
        nodes.stall();
        for (int i = 0; i < 32; i++) {
            assertThat(nodes.reply(newReply()).dropped()).isZero();
        }
        assertThat(nodes.reply(newReply()).dropped()).isOne();
        nodes.goOn();
        assertThat(nodes.reply(newReply()).dropped())
                .as("when they have arrived")
                .isOne();
    }

    @Test
    void aNodesAlarmBlocksRemotePublishersToItsQueues() {
        raiseFarAlarm();
        publish(toFar, "far");
        publish(toNear, "near");
        assertThat(told(toFar)).containsExactly("ConnectionBlocked[reason=low on memory on node n2]");
        assertThat(toFar.isPaused()).isTrue();
        assertThat(toNear.isPaused()).isFalse();
        nodes.far.broker().memory().limit(Long.MAX_VALUE);
        nodes.near.advance(100);
        assertThat(told(toFar)).containsExactly("ConnectionUnblocked[]");
        assertThat(toFar.isPaused()).isFalse();
        assertThat(told(toNear)).isEmpty();
    }

    @Test
    void aRemoteAlarmEndsWhenTheLinkToItsNodeBreaks() {
        raiseFarAlarm();
        publish(toFar, "far");
        assertThat(toFar.isPaused()).isTrue();
        nodes.cut();
        assertThat(toFar.isPaused()).isFalse();
    }

    /** Makes a fast consumer drain a long queue, and returns that consumer. */
    private SteppedClient throttleFar() {
        SteppedClient consumer = nodes.far.connect(ConnectionSettings.DEFAULT);
        tell(consumer, out -> {
            out.writeBytes(SteppedClient.opening());
            FrameWriter.method(out, 1, new Method.BasicQos(0, 20, false));
        });
        for (int i = 0; i < 200; i++) {
            publish(toFar, "far");
        }
        tell(
                consumer,
                out -> FrameWriter.method(
                        out, 1, new Method.BasicConsume("far", "c", false, false, false, false, FieldTable.EMPTY)));
        nodes.near.advance(10);
        tell(consumer, out -> FrameWriter.method(out, 1, new Method.BasicAck(20, true)));
        nodes.near.advance(10);
        publishMany(toFar, "far");
        return consumer;
    }

    @Test
    void anAlarmOnOneQueuesNodeBlocksAPublishEvenIfItsOtherQueuesAreOnlyThrottled() {
        throttleFar();
        TwoNodes others = new TwoNodes();
        others.far.broker().memory().limit(0);
        others.near.advance(1_000);
        QueuePort[] queues = Stream.of(nodes, others, nodes)
                .map(home -> home.near.vhost().requireQueue("far").port())
                .toArray(QueuePort[]::new);
        assertThat(nodes.near.broker().backpressure().alarmFor(queues)).isEqualTo("low on memory on node n2");
    }

    @Test
    void publishersPauseForConsumersThatDrainALongRemoteQueue() {
        SteppedClient consumer = throttleFar();
        publish(toNear, "near");
        assertThat(toFar.isPaused()).isTrue();
        assertThat(toNear.isPaused()).isFalse();
        nodes.near.advance(1_000);
        tell(consumer, out -> FrameWriter.method(out, 1, new Method.BasicAck(21, true)));
        nodes.near.advance(100);
        publish(toFar, "far");
        publish(toFar, "far");
        assertThat(toFar.isPaused()).isFalse();
    }

    @Test
    void aLocalAlarmDoesNotBlockPublishersToRemoteQueues() {
        nodes.near.broker().memory().limit(0);
        publish(toFar, "far");
        publish(toNear, "near");
        assertThat(toFar.isPaused()).isFalse();
        assertThat(toNear.isPaused()).isTrue();
        assertThat(told(toNear)).containsExactly("ConnectionBlocked[reason=low on memory]");
    }

    @Test
    void aPausedPublisherResumesWhenTheRemoteNodeIsLost() {
        nodes.stall();
        publishMany(toFar, "far");
        nodes.cut();
        assertThat(toFar.isPaused()).isFalse();
    }

    /**
     * The broker must keep reading the connection until that publish, because the client's acknowledgements may be what
     * ends the alarm.
     */
    @Test
    void aRemoteAlarmBlocksAConnectionOnlyAtItsNextPublishToThatNode() {
        publish(toFar, "far");
        raiseFarAlarm();
        publish(open(), "far");
        publish(toFar, "near");
        assertThat(toFar.isPaused()).isFalse();
        assertThat(told(toFar)).isEmpty();

        publish(toFar, "far");
        assertThat(toFar.isPaused()).isTrue();
    }

    @Test
    void aLocalAlarmBlocksAConnectionOnlyAtItsNextPublishToALocalQueue() {
        publish(toFar, "near");
        nodes.near.broker().memory().limit(0);
        publish(toFar, "far");
        assertThat(toFar.isPaused()).isFalse();
        assertThat(nodes.queue("far").figures().ready()).isEqualTo(1);

        publish(toFar, "near");
        assertThat(told(toFar)).containsExactly("ConnectionBlocked[reason=low on memory]");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDelayedExchangeServesOtherQueuesWhileOneIsUnresponsiveOrUnderAnAlarm(boolean isSilent) {
        FieldTable direct = FieldTable.of(Map.of("x-delayed-type", "direct"));
        tell(toNear, out -> {
            FrameWriter.method(
                    out,
                    1,
                    new Method.ExchangeDeclare(
                            "later", "x-delayed-message", false, false, false, false, false, direct));
            for (String queue : List.of("far", "near")) {
                FrameWriter.method(out, 1, new Method.QueueBind(queue, "later", queue, false, FieldTable.EMPTY));
            }
        });
        byte[] delayed = BasicFormat.INSTANCE
                .header(MessageProperties.ofHeaders(FieldTable.of(Map.of("x-delay", 100))))
                .encoded();
        if (isSilent) {
            nodes.stall();
        } else {
            raiseFarAlarm();
        }
        for (int i = 0; i < 200; i++) {
            String key = i % 2 == 0 ? "far" : "near";
            tell(toNear, out -> {
                FrameWriter.method(out, 1, new Method.BasicPublish("later", key, false, false));
                FrameWriter.content(out, 1, delayed, new byte[BODY_BYTES], 131_072);
            });
        }

        nodes.near.advance(150);
        nodes.near.advance(150);
        assertThat(nodes.queue("near").figures().ready()).isEqualTo(100);
        assertThat(nodes.queue("far").figures().ready()).isLessThan(10);

        nodes.far.broker().memory().limit(Long.MAX_VALUE);
        nodes.goOn();
        assertThat(nodes.queue("far").figures().ready()).isEqualTo(100);
    }

    @Test
    void deadLettersStuckBehindAStalledLinkPauseTheSourceQueuesPublishers() {
        FieldTable dying = FieldTable.of(
                Map.of("x-max-length", 0, "x-dead-letter-exchange", "", "x-dead-letter-routing-key", "far"));
        tell(
                toNear,
                out -> FrameWriter.method(
                        out, 1, new Method.QueueDeclare("dying", false, false, false, false, false, dying)));
        nodes.near.broker().memory().limit(50L * BODY_BYTES);
        nodes.stall();
        int published = publishMany(toNear, "dying");
        assertThat(published).isBetween(10, 50);

        nodes.goOn();
        assertThat(toNear.isPaused()).isFalse();
        assertThat(nodes.queue("far").figures().ready()).isEqualTo(published);
    }
}
