package io.jumpmq.session.amqp091;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.FrameReader;
import io.jumpmq.amqp.FrameWriter;
import io.jumpmq.amqp.Method;
import io.jumpmq.broker.flow.ConnectionMemory;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.value.FieldTable;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the limit on the memory that clients occupy with unread output and with <i>uploads</i>, which are messages
 * whose body has only partly arrived.
 */
class HeldMemoryTest {
    private static final int LIMIT_BYTES = 8 << 20;
    private static final int FRAME_BYTES = 100_000;
    private static final long SECOND = 1_000;

    private final SteppedBroker broker = new SteppedBroker(Long.MAX_VALUE, LIMIT_BYTES);
    private final ConnectionMemory memory = broker.broker().memory().connections();

    @Test
    void announcingABodySizeAllocatesNoMemory() {
        SteppedClient client = connect();
        for (int channel = 2; channel < 10; channel++) {
            int number = channel;
            tell(client, out -> FrameWriter.method(out, number, new Method.ChannelOpen()));
            announce(client, channel, 4 << 20);
        }
        assertThat(client.log()).noneMatch(line -> line.contains("TOO_LARGE"));
        assertThat(memory.heldBytes()).isLessThan(FRAME_BYTES);
    }

    @Test
    void aBodyIsAllocatedInAdvanceOnlyWhileThereIsMemory() {
        List<SteppedClient> clients = new ArrayList<>();
        for (int i = 0; i < 30; i++) {
            SteppedClient client = connect();
            announce(client, 1, 15 * FRAME_BYTES);
            body(client, 1, 1);
            clients.add(client);
        }
        // The +1 is the one upload that may exceed the connections' memory limit.
        int admitted = 2 * LIMIT_BYTES / (15 * FRAME_BYTES) + 1;
        assertThat(clients.subList(0, admitted)).noneMatch(SteppedClient::isPaused);
        assertThat(clients.subList(admitted, 30)).allMatch(SteppedClient::isPaused);
        assertThat(memory.heldBytes()).isLessThan((admitted * 15L + 2L * (30 - admitted)) * FRAME_BYTES);
    }

    @Test
    void partialBodiesCountAsConnectionMemoryUntilTheyAreComplete() {
        SteppedClient client = connect();
        announce(client, 1, 10 * FRAME_BYTES);
        body(client, 1, 9);
        assertThat(memory.heldBytes()).isBetween(9L * FRAME_BYTES, 20L * FRAME_BYTES);
        assertThat(broker.broker().memory().heldBytes()).isGreaterThanOrEqualTo(9L * FRAME_BYTES);
        body(client, 1, 1);
        assertThat(memory.heldBytes()).isZero();
    }

    @Test
    void aBodyFrameIsReadInPartsButPublishedOnlyAfterItsEndOctet() {
        SteppedClient client = connectWithQueue();
        announce(client, 1, FRAME_BYTES);
        beginFrame(client, FRAME_BYTES, FRAME_BYTES / 2);
        assertThat(client.unreadBytes()).isZero();
        tell(client, out -> out.writeZero(FRAME_BYTES / 2));
        assertThat(memory.heldBytes()).isGreaterThanOrEqualTo(FRAME_BYTES);

        tell(client, out -> out.writeByte(0));

        assertThat(closes(client, Method.ConnectionClose.class)).isEqualTo(501);
        assertThat(broker.broker().memory().heldBytes()).isLessThan(FRAME_BYTES);
    }

    @Test
    void aBodyFrameLongerThanTheAnnouncedSizeIsAFrameErrorBeforeItIsComplete() {
        SteppedClient client = connectWithQueue();
        announce(client, 1, FRAME_BYTES);

        beginFrame(client, FRAME_BYTES + 10, FRAME_BYTES);

        assertThat(closes(client, Method.ConnectionClose.class)).isEqualTo(501);
        assertThat(broker.broker().memory().heldBytes()).isLessThan(FRAME_BYTES);
    }

    private SteppedClient connectWithQueue() {
        SteppedClient client = connect();
        tell(
                client,
                out -> FrameWriter.method(
                        out, 1, new Method.QueueDeclare("q", false, true, false, false, false, FieldTable.EMPTY)));
        return client;
    }

    private static void beginFrame(SteppedClient client, int length, int sent) {
        tell(
                client,
                out -> out.writeByte(FrameReader.BODY)
                        .writeShort(1)
                        .writeInt(length)
                        .writeZero(sent));
    }

    @Test
    void aDisconnectReleasesAllOfTheConnectionsMemory() {
        SteppedClient client = connect();
        announce(client, 1, 10 * FRAME_BYTES);
        body(client, 1, 9);
        client.hangUp();
        assertThat(memory.heldBytes()).isZero();
        assertThat(broker.broker().memory().heldBytes()).isZero();
    }

    @Test
    void aChannelThatExceedsTheConnectionsMemoryLimitIsClosed() {
        SteppedClient client = connect();
        int size = (int) memory.maxBytes() / 2;
        tell(client, out -> FrameWriter.method(out, 2, new Method.ChannelOpen()));
        announce(client, 1, size);
        body(client, 1, size / FRAME_BYTES);
        announce(client, 2, size + FRAME_BYTES);
        body(client, 2, size / FRAME_BYTES);
        assertThat(client.log())
                .filteredOn(line -> line.contains("CONTENT_TOO_LARGE"))
                .singleElement()
                .asString()
                .startsWith(
                        "channel 2: CONTENT_TOO_LARGE - partially received and uncommitted messages of this connection");
        assertThat(closes(client, Method.ChannelClose.class)).isEqualTo(311);
        assertThat(client.isClosed()).isFalse();
        assertThat(memory.heldBytes()).isBetween(1L, memory.maxBytes());
    }

    @Test
    void aTransactionIsBoundedByTheConnectionsMemoryLimit() {
        SteppedClient client = connect();
        tell(client, out -> {
            FrameWriter.method(
                    out, 1, new Method.QueueDeclare("q", false, false, false, false, false, FieldTable.EMPTY));
            FrameWriter.method(out, 1, new Method.TxSelect());
        });
        int fitting = (int) (memory.maxBytes() / FRAME_BYTES) - 1;
        publish(client, fitting);
        assertThat(memory.heldBytes()).isGreaterThan((long) fitting * FRAME_BYTES);
        tell(client, out -> FrameWriter.method(out, 1, new Method.TxRollback()));
        assertThat(memory.heldBytes()).isZero();

        publish(client, fitting);
        tell(client, out -> FrameWriter.method(out, 1, new Method.TxCommit()));
        assertThat(memory.heldBytes()).isZero();

        publish(client, fitting + 2);
        assertThat(closes(client, Method.ChannelClose.class)).isEqualTo(311);
        assertThat(memory.heldBytes()).isZero();
    }

    @Test
    void slowUploadsAreReadConcurrentlyWhileThereIsMemory() {
        List<SteppedClient> clients = beginUploads(5, 30);
        for (int frame = 1; frame < 30; frame++) {
            assertThat(clients).noneMatch(SteppedClient::isPaused);
            broker.advance(20 * SECOND);
            clients.forEach(client -> body(client, 1, 1));
        }
        assertThat(clients).allMatch(client -> client.log().size() == 1);
        assertThat(memory.heldBytes()).isZero();
    }

    @ParameterizedTest
    @ValueSource(longs = {Long.MAX_VALUE, 3L * LIMIT_BYTES, LIMIT_BYTES / 8})
    void slowUploadsThatExceedTheMemoryAllFinishWithoutAnAlarm(long watermark) {
        broker.broker().memory().limit(watermark);
        Map<SteppedClient, Integer> left = framesLeft(beginUploads(30, 30), 29);
        for (int second = 0; second < (watermark < LIMIT_BYTES ? 1_000 : 300); second++) {
            sendForASecond(left);
            assertThat(memory.heldBytes()).isLessThan(3L * LIMIT_BYTES + memory.maxBytes());
            assertThat(broker.broker().memory().isSpent()).isFalse();
        }
        assertThat(left.values()).containsOnly(0);
        assertThat(left.keySet()).allMatch(client -> client.log().size() == 1);
        assertThat(memory.heldBytes()).isZero();
    }

    @Test
    void partialUploadsPlusDeduplicationIdsRaiseNoMemoryAlarm() {
        broker.broker().memory().limit(LIMIT_BYTES / 2);
        broker.broker().memory().resizeIds(0, LIMIT_BYTES / 4);
        beginUploads(5, 15);
        assertThat(memory.heldBytes()).isGreaterThan(LIMIT_BYTES / 2);
        assertThat(broker.broker().memory().isSpent()).isFalse();
    }

    @Test
    void onlyAFewUploadsFinishDuringAnAlarmAndTheRestAfterIt() {
        Map<SteppedClient, Integer> left = framesLeft(beginUploads(30, 30), 29);
        broker.broker().memory().limit(0);
        IntStream.range(0, 300).forEach(second -> sendForASecond(left));
        assertThat(left.values()).filteredOn(frames -> frames == 0).hasSizeBetween(1, 3);

        broker.broker().memory().limit(Long.MAX_VALUE);
        IntStream.range(0, 300).forEach(second -> sendForASecond(left));
        assertThat(left.values()).containsOnly(0);
        assertThat(left.keySet()).allMatch(client -> client.log().size() == 1);
    }

    private static Map<SteppedClient, Integer> framesLeft(List<SteppedClient> clients, int frames) {
        Map<SteppedClient, Integer> left = new LinkedHashMap<>();
        clients.forEach(client -> left.put(client, frames));
        return left;
    }

    /** Sends one frame from each client that is not paused. */
    private void sendForASecond(Map<SteppedClient, Integer> framesLeft) {
        framesLeft.replaceAll((client, frames) -> {
            if (frames == 0 || client.isPaused()) {
                return frames;
            }
            body(client, 1, 1);
            return frames - 1;
        });
        broker.advance(SECOND);
    }

    @Test
    void aStalledUploadIsClosedOnlyWhenOthersWaitForMemory() {
        List<SteppedClient> idle = beginUploads(12, 15);
        broker.advance(60 * SECOND);
        assertThat(idle).allMatch(client -> client.log().size() == 1);

        SteppedClient other = beginUploads(1, 30).get(0);
        broker.advance((memory.input().stallSeconds() - 1) * SECOND);
        assertThat(other.isPaused()).isTrue();
        broker.advance(SECOND);
        assertThat(closes(idle.get(0), Method.ConnectionClose.class)).isEqualTo(506);
        assertThat(idle.get(0).log())
                .last()
                .asString()
                .contains("has sent less than 65536 bytes in 10 s while other connections wait for memory");
        assertThat(other.isPaused()).isFalse();
        body(other, 1, 29);
        assertThat(other.log()).hasSize(1);
    }

    @Test
    void smallMessagesArePublishedWhileLargeUploadsWaitForMemory() {
        assertThat(beginUploads(15, 15)).anyMatch(SteppedClient::isPaused);
        SteppedClient small = connect();
        announce(small, 1, 2 * FRAME_BYTES);
        body(small, 1, 1);
        assertThat(small.isPaused()).isFalse();
        body(small, 1, 1);
        assertThat(small.log()).hasSize(1);
    }

    /** In the first case the connections' shared memory limits the uploads, and in the second the watermark does. */
    @ParameterizedTest
    @ValueSource(longs = {Long.MAX_VALUE, 2L * LIMIT_BYTES})
    void slowUploadsDoNotPauseAClientWithSmallerMessages(long watermark) {
        broker.broker().memory().limit(watermark);
        Map<SteppedClient, Integer> left = framesLeft(beginUploads(12, 20), 19);
        sendForASecond(left);
        assertThat(left.keySet()).anyMatch(SteppedClient::isPaused);
        SteppedClient fast = connect();
        for (int second = 0; second < 100; second++) {
            announce(fast, 1, 5 * FRAME_BYTES);
            for (int frame = 0; frame < 5; frame++) {
                assertThat(fast.isPaused()).as("in second %d", second).isFalse();
                body(fast, 1, 1);
            }
            sendForASecond(left);
        }
        assertThat(left.values()).containsOnly(0);
        assertThat(fast.log()).hasSize(1);
    }

    @Test
    void aWaitForMemoryCountsNeitherAsMissedHeartbeatsNorTowardsTheSendTimeout() {
        beginUploads(12, 15);
        SteppedClient waits = broker.connect(ConnectionSettings.DEFAULT);
        waits.receive(ByteBufUtil.getBytes(SteppedClient.opening(1)));
        announce(waits, 1, 15 * FRAME_BYTES);
        body(waits, 1, 1);
        broker.advance(5 * SECOND);
        assertThat(waits.isPaused()).isTrue();
        assertThat(waits.machine().isClientSending()).isTrue();
        assertThat(waits.log()).hasSize(1);
    }

    @Test
    void connectionsAreClosedAtTheHardLimit() {
        List<SteppedClient> clients = beginUploads(100, 15);
        assertThat(clients.get(99).log()).last().asString().contains("all connections together exceed their limit");
        assertThat(memory.heldBytes()).isLessThan(memory.input().hardLimitBytes() + memory.maxBytes());
    }

    /** Creates clients that have each sent the first frame of a message with this many frames. */
    private List<SteppedClient> beginUploads(int count, int frames) {
        List<SteppedClient> clients = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            SteppedClient client = connect();
            announce(client, 1, (long) frames * FRAME_BYTES);
            body(client, 1, 1);
            clients.add(client);
        }
        return clients;
    }

    @Test
    void unreadDeliveriesDelayNeitherAcknowledgementsNorPublishes() {
        List<SteppedClient> workers = beginWorkers(5);
        assertThat(memory.output().heldBytes()).isGreaterThan(LIMIT_BYTES);
        SteppedClient worker = workers.get(0);
        broker.advance(5 * SECOND);
        assertThat(worker.machine().isClientSending()).isFalse();

        tell(worker, out -> FrameWriter.method(out, 1, new Method.BasicAck(1, false)));
        assertThat(broker.vhost().requireQueue("q").port().figures().unacknowledged())
                .isEqualTo(4);
        announce(worker, 1, 30 * FRAME_BYTES);
        for (int frame = 0; frame < 30; frame++) {
            assertThat(worker.isPaused()).isFalse();
            body(worker, 1, 1);
        }
        assertThat(worker.unreadBytes()).isZero();
        broker.advance(SECOND);
        assertThat(worker.machine().isClientSending()).isTrue();
        assertThat(workers).allMatch(client -> client.log().size() == 1);
    }

    @Test
    void theBrokerStopsDecodingWhenTooManyRepliesPileUpBehindAnUnreadDelivery() {
        SteppedClient worker = beginWorkers(1).get(0);
        int delivered = worker.written().readableBytes();
        tell(worker, out -> {
            for (int i = 0; i < 30; i++) {
                FrameWriter.method(out, 1, new Method.BasicPublish("", "nowhere", true, false));
                FrameWriter.content(out, 1, new byte[] {0, 0}, new byte[FRAME_BYTES], 131_072);
            }
            for (int i = 0; i < 100_000; i++) {
                FrameWriter.method(out, 1, new Method.BasicQos(0, 1, false));
            }
        });
        assertThat(worker.machine().isSuspended()).isTrue();
        assertThat(worker.unreadBytes()).isPositive();
        assertThat(worker.written().readableBytes() - delivered).isLessThan(31 * FRAME_BYTES);
    }

    @Test
    void aConsumerThatReadsNothingIsClosedWhenOthersWaitForMemory() {
        List<SteppedClient> workers = beginWorkers(5);
        SteppedClient last = workers.get(4);
        assertThat(last.written().readableBytes()).isLessThan(FRAME_BYTES);
        broker.advance((memory.output().stallSeconds() - 1) * SECOND);
        assertThat(workers).noneMatch(SteppedClient::isClosed);

        broker.advance(2 * SECOND);
        assertThat(workers.get(0).log()).last().asString().contains("has read less than 65536 bytes in 30 s");
        assertThat(last.readAll()).isOne();
    }

    /** Creates consumers that read nothing, each with one delivery of 3 MB from the queue q. */
    private List<SteppedClient> beginWorkers(int count) {
        List<SteppedClient> workers = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            SteppedClient worker = connect();
            tell(worker, out -> {
                FrameWriter.method(
                        out, 1, new Method.QueueDeclare("q", false, false, false, false, false, FieldTable.EMPTY));
                FrameWriter.method(out, 1, new Method.BasicQos(0, 1, false));
            });
            announce(worker, 1, 30 * FRAME_BYTES);
            body(worker, 1, 30);
            worker.readNothing();
            tell(
                    worker,
                    out -> FrameWriter.method(
                            out, 1, new Method.BasicConsume("q", "c", false, false, false, false, FieldTable.EMPTY)));
            workers.add(worker);
        }
        return workers;
    }

    @Test
    void theOutputBufferOfAClientThatDoesNotReadStaysBounded() {
        SteppedClient publisher = connect();
        SteppedClient consumer = connect();
        tell(
                consumer,
                out -> FrameWriter.method(
                        out, 1, new Method.QueueDeclare("q", false, false, false, false, false, FieldTable.EMPTY)));
        consumer.readNothing();
        tell(
                consumer,
                out -> FrameWriter.method(
                        out, 1, new Method.BasicConsume("q", "c", false, false, false, false, FieldTable.EMPTY)));
        tell(
                consumer,
                out -> FrameWriter.method(
                        out, 1, new Method.BasicConsume("q", "d", false, false, false, false, FieldTable.EMPTY)));
        publish(publisher, 100);
        assertThat(consumer.written().readableBytes()).isLessThan(3 << 19);
        assertThat(consumer.unreadBytes()).isZero();

        // Once the client has left too many answers unread, the broker stops reading from it.
        tell(consumer, out -> {
            for (int i = 0; i < 100; i++) {
                FrameWriter.method(out, 1, new Method.BasicGet("q", true));
            }
        });
        assertThat(consumer.unreadBytes()).isPositive();

        int deliveries = 0;
        for (int i = 0; i < 200 && deliveries < 100; i++) {
            deliveries += consumer.readAll();
        }
        assertThat(deliveries).isEqualTo(100);
        assertThat(consumer.unreadBytes()).isZero();
        assertThat(memory.heldBytes()).isZero();
    }

    @Test
    void headersCountTowardsTheMemoryLimitLikeBodies() {
        SteppedClient client = connect();
        tell(client, out -> {
            FrameWriter.method(
                    out, 1, new Method.QueueDeclare("q", false, false, false, false, false, FieldTable.EMPTY));
            for (int i = 0; i < 10; i++) {
                FrameWriter.method(out, 1, new Method.BasicPublish("", "q", false, false));
                FrameWriter.content(out, 1, headers(), new byte[0], 131_072);
            }
        });
        assertThat(broker.broker().memory().heldBytes()).isGreaterThan(10L * FRAME_BYTES);
        tell(client, out -> {
            for (int i = 0; i < 10; i++) {
                FrameWriter.method(out, 1, new Method.BasicGet("q", i % 2 == 0));
            }
            FrameWriter.method(out, 1, new Method.BasicAck(0, true));
        });
        assertThat(broker.broker().memory().heldBytes()).isZero();
    }

    /** Properties with one large header. */
    private static byte[] headers() {
        ByteBuf out = Unpooled.buffer();
        int entry = 1 + 1 + 1 + Integer.BYTES + FRAME_BYTES;
        out.writeShort(1 << 13).writeInt(entry).writeByte(1).writeByte('h').writeByte('S');
        out.writeInt(FRAME_BYTES).writeZero(FRAME_BYTES);
        return ByteBufUtil.getBytes(out);
    }

    @Test
    void anOutOfMemoryErrorClosesOneConnectionAndRequeuesItsMessages() {
        SteppedClient publisher = connect();
        SteppedClient consumer = connect();
        tell(consumer, out -> {
            FrameWriter.method(
                    out, 1, new Method.QueueDeclare("q", false, false, false, false, false, FieldTable.EMPTY));
            FrameWriter.method(out, 1, new Method.BasicConsume("q", "c", false, false, false, false, FieldTable.EMPTY));
        });
        consumer.memoryFor(FRAME_BYTES / 2);
        publish(publisher, 2);
        assertThat(closes(consumer, Method.ConnectionClose.class)).isEqualTo(506);
        assertThat(consumer.log()).last().asString().startsWith("RESOURCE_ERROR - out of memory");
        assertThat(broker.failures()).isEmpty();

        SteppedClient other = connect();
        tell(other, out -> {
            FrameWriter.method(out, 1, new Method.BasicGet("q", true));
            FrameWriter.method(out, 1, new Method.BasicGet("q", true));
        });
        assertThat(other.readAll()).isEqualTo(2);
        publish(publisher, 1);
        other.memoryFor(FRAME_BYTES / 2);
        tell(other, out -> FrameWriter.method(out, 1, new Method.BasicGet("q", false)));
        assertThat(closes(other, Method.ConnectionClose.class)).isEqualTo(506);
        assertThat(broker.failures()).isEmpty();
        assertThat(memory.heldBytes()).isZero();
    }

    private SteppedClient connect() {
        SteppedClient client = broker.connect(ConnectionSettings.DEFAULT);
        client.receive(ByteBufUtil.getBytes(SteppedClient.opening()));
        return client;
    }

    private static void publish(SteppedClient client, int count) {
        for (int i = 0; i < count; i++) {
            announce(client, 1, FRAME_BYTES);
            body(client, 1, 1);
        }
    }

    /** Sends the publish method and the content header of a message to the queue q. */
    private static void announce(SteppedClient client, int channel, long size) {
        tell(client, out -> {
            FrameWriter.method(out, channel, new Method.BasicPublish("", "q", false, false));
            int start = FrameWriter.begin(out, FrameReader.HEADER, channel);
            out.writeShort(60).writeShort(0).writeLong(size).writeShort(0);
            FrameWriter.end(out, start);
        });
    }

    private static void body(SteppedClient client, int channel, int frames) {
        for (int i = 0; i < frames; i++) {
            tell(client, out -> {
                int start = FrameWriter.begin(out, FrameReader.BODY, channel);
                out.writeZero(FRAME_BYTES);
                FrameWriter.end(out, start);
            });
        }
    }

    private static void tell(SteppedClient client, Consumer<ByteBuf> what) {
        ByteBuf out = Unpooled.buffer();
        what.accept(out);
        client.receive(ByteBufUtil.getBytes(out));
    }

    /** The reply code of the last close method of this type; -1 if there is none. */
    private static int closes(SteppedClient client, Class<? extends Method> type) {
        FrameReader reader = new FrameReader(0);
        int code = -1;
        ByteBuf in = client.written();
        while (reader.next(in)) {
            if (reader.type() == FrameReader.METHOD) {
                Method method = Method.read(in.slice(reader.payloadIndex(), reader.payloadLength()));
                if (type.isInstance(method) && method instanceof Method.ChannelClose close) {
                    code = close.replyCode();
                } else if (type.isInstance(method) && method instanceof Method.ConnectionClose close) {
                    code = close.replyCode();
                }
            }
        }
        return code;
    }
}
