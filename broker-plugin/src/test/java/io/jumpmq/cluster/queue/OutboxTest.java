package io.jumpmq.cluster.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.TestIds;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.cluster.link.BatchReader;
import io.jumpmq.cluster.link.BatchWriter;
import io.jumpmq.cluster.link.Lane;
import io.jumpmq.cluster.link.MessageReader;
import io.jumpmq.cluster.link.MessageWriter;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.simulation.NodeStorage;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.Simulation;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/**
 * Tests {@link Outbox}, which writes the records that nodes exchange about a queue, by reading its batches at the other
 * end of a lane.
 */
class OutboxTest {
    private static final Incarnation RECEIVER = TestIds.NODE;

    private final SimulatedNode node = new SimulatedNode(
            Simulation.inOrder(0), new NodeStorage.Volatile(), new SimulatedNode.Shape(1, 1 << 20, 1 << 20));
    private final Loop loop = node.loops().get(0);
    private final Outbox outbox = new Outbox(loop, () -> {});
    private final Deque<ByteBuf> sent = new ArrayDeque<>();

    OutboxTest() throws IOException {}

    /** A lane to one incarnation of the receiver. It accepts a number of messages, and then stops being writable. */
    private final class TestLane implements Lane {
        private final Incarnation peer;
        private int room;
        private boolean isClosed;

        TestLane(Incarnation peer, int room) {
            this.peer = peer;
            this.room = room;
        }

        @Override
        public Incarnation peer() {
            return peer;
        }

        @Override
        public void send(ByteBuf message) {
            assertThat(message.readableBytes()).isLessThanOrEqualTo(MAX_MESSAGE_BYTES);
            room--;
            sent.add(message);
        }

        @Override
        public boolean isWritable() {
            return room > 0;
        }

        @Override
        public void extend(int extension, ByteBuf content) {
            content.release();
        }

        @Override
        public long unsentBytes() {
            return 0;
        }

        @Override
        public void close(String reason) {
            isClosed = true;
        }
    }

    private void inRound(Runnable action) {
        loop.run(action);
        node.settle();
    }

    private void write(long subject, byte[] content) {
        outbox.begin(Order.TOUCH, subject).writeBytes(content);
        outbox.end();
    }

    @Test
    void recordsOfAnySizeArriveInOrder() {
        SplittableRandom random = new SplittableRandom(7);
        TestLane lane = new TestLane(RECEIVER, 2);
        inRound(() -> outbox.open(lane));
        BatchReader inbox = new BatchReader(RECEIVER);
        List<Integer> sizes = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            sizes.add(random.nextInt(20) == 0 ? random.nextInt(3 * Lane.MAX_MESSAGE_BYTES) : random.nextInt(1_000));
        }
        int next = 0;
        for (int written = 0; next < sizes.size(); ) {
            int until = Math.min(sizes.size(), written + random.nextInt(10));
            int from = written;
            inRound(() -> {
                for (int i = from; i < until; i++) {
                    write(i, new byte[sizes.get(i)]);
                }
            });
            written = until;
            lane.room = random.nextInt(4);
            outbox.goOn();
            while (!sent.isEmpty()) {
                ByteBuf message = sent.remove();
                ByteBuf in = inbox.receive(message);
                while (in.isReadable()) {
                    assertThat(in.readInt()).isEqualTo(1 + Long.BYTES + sizes.get(next));
                    assertThat(Numbers.ORDERS.read(in)).isEqualTo(Order.TOUCH);
                    assertThat(in.readLong()).isEqualTo(next);
                    in.skipBytes(sizes.get(next++));
                }
                message.release();
            }
        }
    }

    @Test
    void aBatchIsRejectedIfThePreviousOneIsMissing() {
        inRound(() -> outbox.open(new TestLane(RECEIVER, 9)));
        inRound(() -> write(1, new byte[1]));
        inRound(() -> write(2, new byte[1]));
        ByteBuf lost = sent.remove();
        BatchReader inbox = new BatchReader(RECEIVER);
        assertThatThrownBy(() -> inbox.receive(sent.element())).hasMessageContaining("expected batch 1, got 2");
        lost.release();
    }

    @Test
    void aChecksumExposesAFlippedBit() {
        BatchWriter checked = new BatchWriter(loop, true, () -> {});
        inRound(() -> checked.open(new TestLane(RECEIVER, 9)));
        for (int batch = 0; batch < 2; batch++) {
            inRound(() -> {
                checked.begin().writeLong(42).writeZero(100);
                checked.end();
            });
        }
        BatchReader reader = new BatchReader(RECEIVER, true);

        ByteBuf intact = reader.receive(sent.remove());
        assertThat(intact.readableBytes()).isEqualTo(108);
        assertThat(intact.readLong()).isEqualTo(42);
        assertThatThrownBy(() -> reader.receive(sent.remove().setByte(50, 1))).hasMessage("wrong checksum");
    }

    @Test
    void aRecordThatWasNotFinishedEndsTheLaneAndIsNotSent() {
        TestLane lane = new TestLane(RECEIVER, 9);

        inRound(() -> {
            outbox.open(lane);
            outbox.begin(Order.ENQUEUE, 1).writeInt(1_000);
            write(2, new byte[1_000]);
        });

        assertThat(sent).isEmpty();
        assertThat(lane.isClosed).isTrue();
    }

    @Test
    void aBodyForManyQueuesIsSentOnlyAFewTimes() {
        MessageWriter writer = new MessageWriter();
        MessageReader reader = new MessageReader(List.of(BasicFormat.INSTANCE));
        ByteBuf wire = Unpooled.buffer();
        for (int bytes : new int[] {600_000, 700_000, 1}) {
            Message message =
                    new Message("", new byte[0], BasicFormat.INSTANCE.header(MessageProperties.NONE), new byte[bytes]);
            for (int queue = 0; queue < 20; queue++) {
                writer.write(wire, message);
                assertThat(reader.read(wire).bodyBytes()).isEqualTo(bytes);
            }
        }

        assertThat(wire.isReadable()).isFalse();
        assertThat(wire.writerIndex()).isLessThan(4_000_000);
    }

    private long declare() {
        node.broker()
                .commands()
                .prepare(List.of(new Command.DeclareQueue(
                        SimulatedNode.VHOST, "q", false, false, false, FieldTable.EMPTY, TestIds.OPERATOR)));
        return node.vhost().requireQueue("q").id();
    }

    /** Opens a lane to this incarnation of the receiver, and sends a request to purge a queue. */
    private void purge(Incarnation meant, long queue) {
        Outbox to = new Outbox(loop, () -> {});
        inRound(() -> {
            to.open(new TestLane(meant, 1));
            to.begin(Order.PURGE, queue).writeLong(1);
            to.end();
        });
    }

    private void awaitChecks() {
        for (int i = 0; i < 5; i++) {
            node.advance(WatchedFigures.INTERVAL_MILLIS);
        }
    }

    @Test
    void watchedStatisticsAreSentOnlyWhenTheyChange() {
        long queue = declare();
        QueuePort port = node.vhost().requireQueue("q").port();
        List<Long> visited = new ArrayList<>();
        WatchedFigures figures =
                new WatchedFigures(loop, outbox, node.broker().queues().activity(), id -> {
                    visited.add(id);
                    return port.figures();
                });
        inRound(() -> {
            outbox.open(new TestLane(RECEIVER, 100));
            figures.watch(queue);
        });
        assertThat(sent).hasSize(1);
        awaitChecks();
        sent.clear();
        visited.clear();
        awaitChecks();
        assertThat(visited).as("an idle queue is not visited").isEmpty();

        Message message =
                new Message("", new byte[0], BasicFormat.INSTANCE.header(MessageProperties.NONE), new byte[1]);
        inRound(() -> port.publish(loop, message));
        awaitChecks();
        assertThat(sent).hasSize(1);
    }

    /** The origin has reported the request as failed, so the node must not apply it after a restart. */
    @Test
    void aRequestForAnEarlierIncarnationIsNotApplied() {
        long id = declare();
        QueuePort queue = node.vhost().requireQueue("q").port();
        Message message =
                new Message("", new byte[0], BasicFormat.INSTANCE.header(MessageProperties.NONE), new byte[1]);
        inRound(() -> queue.publish(loop, message));
        for (Incarnation meant : List.of(new Incarnation(RECEIVER.node(), RECEIVER.number() - 1), RECEIVER)) {
            purge(meant, id);
            QueueHost host = new QueueHost(
                    node.broker(),
                    "n1",
                    loop,
                    List.of(BasicFormat.INSTANCE),
                    new VisitingOrigins(loop),
                    new Visitors());
            if (meant.equals(RECEIVER)) {
                inRound(() -> host.received(sent.remove()));
                node.settle();
                assertThat(queue.figures().ready()).isZero();
            } else {
                assertThatThrownBy(() -> host.received(sent.remove())).hasMessageContaining("meant for incarnation 6");
                node.settle();
                assertThat(queue.figures().ready()).isOne();
            }
        }
    }
}
