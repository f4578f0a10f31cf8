package io.jumpmq.session.amqp091;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.FrameReader;
import io.jumpmq.amqp.FrameWriter;
import io.jumpmq.amqp.Method;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.value.FieldTable;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A queue applies a settlement of many deliveries in slices, and nothing overtakes it. */
class SlicedSettlementTest {
    private static final int HELD = 200;
    private static final int SLICE = 10;
    private static final Method CLOSE = new Method.ChannelClose(200, "", 0, 0);
    private static final Method ACK_ALL = new Method.BasicAck(HELD, true);

    private final SteppedBroker broker = new SteppedBroker();
    private final SteppedClient holder = connect();
    private final SteppedClient other = connect();

    static Stream<Arguments> settlements() {
        return Stream.of("classic", "quorum", "elastic")
                .flatMap(type -> Stream.of(
                                CLOSE,
                                ACK_ALL,
                                new Method.BasicNack(HELD, true, false),
                                new Method.BasicNack(HELD, true, true),
                                new Method.BasicRecover(true))
                        .map(method -> Arguments.of(type, method)));
    }

    @ParameterizedTest
    @MethodSource("settlements")
    void aTurnSettlesOnlyAFewDeliveries(String type, Method settlement) {
        QueueLeader queue = holdAll(type);
        tell(holder, new Method.BasicCancel("c", false));
        broker.settle();

        tell(holder, settlement);
        long left = HELD;
        do {
            long now = queue.figures().unacknowledged();
            assertThat(left - now).as("settled in one turn").isLessThanOrEqualTo(2 * SLICE);
            left = now;
        } while (broker.step());

        assertThat(left).isZero();
        assertThat(broker.failures()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "quorum", "elastic"})
    void aChannelIsClosedOnlyWhenAllItsDeliveriesAreBack(String type) {
        QueueLeader queue = holdAll(type);

        tell(holder, CLOSE);
        while (!holder.written().isReadable()) {
            assertThat(broker.step()).isTrue();
        }

        assertThat(queue.figures().ready()).isEqualTo(HELD);
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "quorum", "elastic"})
    void aMessageThatArrivesBetweenTwoSlicesDoesNotOvertakeTheRequeuedOnes(String type) {
        QueueLeader queue = holdAll(type);
        consume(other);
        broker.settle();
        other.written().clear();

        tell(holder, CLOSE);
        stepIntoSettlement(queue);
        publish(other, HELD);
        broker.settle();

        assertThat(bodies(other))
                .isEqualTo(IntStream.rangeClosed(0, HELD).boxed().toList());
    }

    @Test
    void aDeletionDoesNotKeepAChannelFromClosing() {
        QueueLeader queue = holdAll("classic");

        tell(holder, CLOSE);
        stepIntoSettlement(queue);
        tell(other, new Method.QueueDelete("q", false, false, false));
        broker.settle();

        assertThat(holder.written().isReadable()).isTrue();
        assertThat(broker.failures()).isEmpty();
    }

    @Test
    void aShutdownDoesNotOvertakeAnAcknowledgement() {
        QueueLeader queue = holdAll("classic");

        tell(holder, ACK_ALL);
        stepIntoSettlement(queue);
        var answers = broker.broker().queues().noteSeen().values();
        while (!answers.stream().allMatch(answer -> answer.isDone())) {
            broker.step();
        }

        assertThat(queue.figures().unacknowledged()).isZero();
    }

    private void stepIntoSettlement(QueueLeader queue) {
        while (queue.figures().unacknowledged() > HELD - 3 * SLICE) {
            assertThat(broker.step()).isTrue();
        }
        assertThat(queue.figures().unacknowledged()).isPositive();
    }

    /** Declares a queue, and lets one consumer take {@link #HELD} messages of one key from it. */
    private QueueLeader holdAll(String type) {
        Map<String, Object> arguments = type.equals("elastic")
                ? Map.of("x-queue-type", type, "x-bucket-prefetch", 0)
                : Map.of("x-queue-type", type);
        tell(holder, new Method.QueueDeclare("q", false, true, false, false, false, FieldTable.of(arguments)));
        broker.settle();
        consume(holder);
        broker.settle();
        IntStream.range(0, HELD).forEach(number -> publish(holder, number));
        broker.settle();
        assertThat(bodies(holder)).hasSize(HELD);
        broker.setMessagesPerTurn(SLICE);
        return (QueueLeader) broker.vhost().requireQueue("q").port();
    }

    private SteppedClient connect() {
        SteppedClient client = broker.connect(ConnectionSettings.DEFAULT);
        client.receive(ByteBufUtil.getBytes(SteppedClient.opening()));
        return client;
    }

    private static void consume(SteppedClient client) {
        tell(client, new Method.BasicQos(0, 2 * HELD, false));
        tell(client, new Method.BasicConsume("q", "c", false, false, false, false, FieldTable.EMPTY));
    }

    private static void publish(SteppedClient client, int number) {
        ByteBuf out = Unpooled.buffer();
        FrameWriter.method(out, 1, new Method.BasicPublish("", "q", false, false));
        FrameWriter.content(out, 1, new byte[] {0, 0}, Integer.toString(number).getBytes(UTF_8), 0);
        client.receiveUnsettled(ByteBufUtil.getBytes(out));
    }

    private static void tell(SteppedClient client, Method method) {
        ByteBuf out = Unpooled.buffer();
        FrameWriter.method(out, 1, method);
        client.receiveUnsettled(ByteBufUtil.getBytes(out));
    }

    /** Reads all output, and returns the numbers of the messages in it. */
    private static List<Integer> bodies(SteppedClient client) {
        List<Integer> numbers = new ArrayList<>();
        ByteBuf written = client.written();
        FrameReader reader = new FrameReader(0);
        while (reader.next(written)) {
            if (reader.type() == FrameReader.BODY) {
                numbers.add(Integer.parseInt(written.toString(reader.payloadIndex(), reader.payloadLength(), UTF_8)));
            }
        }
        return numbers;
    }
}
