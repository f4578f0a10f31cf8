package io.jumpmq.cluster.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.node.TestIds;
import io.jumpmq.broker.queue.port.ConsumeOutcome;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Subscriber;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.MemberOptions;
import io.jumpmq.cluster.link.Lane;
import io.jumpmq.cluster.link.LaneAcceptor;
import io.jumpmq.cluster.link.LaneHandler;
import io.jumpmq.cluster.link.Links;
import io.jumpmq.cluster.link.Wire;
import io.jumpmq.simulation.NodeStorage;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.Simulation;
import io.jumpmq.value.FieldTable;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/**
 * Tests of {@link LeaderNode}, which stands for another node that leads queues, and of the lanes that two local event
 * loops open to it.
 */
class LeaderNodeTest {
    private final SimulatedNode node = new SimulatedNode(
            Simulation.inOrder(0), new NodeStorage.Volatile(), new SimulatedNode.Shape(2, 1 << 20, 1 << 20));
    private final List<LaneHandler> lanes = new ArrayList<>();
    private final LeaderNode peer = new LeaderNode(
            NodeId.of(9, 9),
            TestIds.NODE,
            List.of(),
            new RecordingLinks(),
            node.loops(),
            node.broker().counters().drops(),
            node.broker().backpressure(),
            new AtomicLong(),
            () -> {});
    private final RemoteQueue queue;

    LeaderNodeTest() throws IOException {
        node.broker()
                .commands()
                .prepare(List.of(new Command.DeclareQueue(
                        SimulatedNode.VHOST, "q", false, false, false, FieldTable.EMPTY, TestIds.OPERATOR)));
        queue = new RemoteQueue(node.vhost().requireQueue("q"), 1, peer);
        peer.add(queue);
    }

    private final class RecordingLinks implements Links {
        @Override
        public long ignored() {
            return 0;
        }

        @Override
        public void serve(Service service, LaneAcceptor acceptor) {}

        @Override
        public void open(NodeId peer, Service service, int there, Loop loop, LaneHandler handler) {
            lanes.add(handler);
        }

        @Override
        public void open(String host, int port, Loop loop, LaneHandler handler) {}
    }

    /** Records each batch, and each extension but the protocol version. */
    private static final class RecordingLane implements Lane {
        final List<String> sent = new ArrayList<>();

        @Override
        public Incarnation peer() {
            return TestIds.NODE;
        }

        @Override
        public void send(ByteBuf message) {
            sent.add("batch");
            message.release();
        }

        @Override
        public void extend(int extension, ByteBuf content) {
            if (extension != Numbers.HELLO) {
                sent.add("extension " + extension + ": " + ByteBufUtil.hexDump(content));
            }
            content.release();
        }

        @Override
        public long unsentBytes() {
            return 0;
        }

        @Override
        public void close(String reason) {}
    }

    private static final class IdleSubscriber implements Subscriber {
        @Override
        public void subscribed(ConsumeOutcome outcome) {}

        @Override
        public void delivered(Delivery delivery) {}

        @Override
        public void wantsCredit() {}

        @Override
        public void creditReturned(int count) {}

        @Override
        public void creditRequired(boolean required) {}

        @Override
        public void cancelled(Cancellation why) {}
    }

    /**
     * Builds the first batch of a lane, with a single report about the queue. The caller appends the report's content.
     */
    private ByteBuf batch(Report report) {
        ByteBuf out = Unpooled.buffer().writeBoolean(true).writeLong(1).writeLong(TestIds.NODE.number());
        Numbers.REPORTS.write(out, report);
        return out.writeLong(queue.id());
    }

    @Test
    void aLoopCanUseItsLaneEvenBeforeItIsToldOfTheNodesFirstQueue() {
        assertThat(lanes).isEmpty();
        assertThat(peer.lane(node.loops().get(1))).isNotNull();
        node.settle();
        assertThat(lanes).hasSize(2);
    }

    @Test
    void operationsWaitForALaneToAReturningNodeUntilTheTimeout() {
        node.settle();
        Loop loop = node.loops().get(0);
        List.copyOf(lanes).forEach(lane -> lane.closed("connection refused"));
        assertThat(peer.lane(loop)).isNull();
        lanes.subList(2, 4).forEach(LaneHandler::expected);
        assertThat(peer.lane(loop)).isNotNull();
        node.advance(Links.SILENCE_MILLIS);
        assertThat(peer.lane(loop)).isNull();
    }

    @Test
    void aStatedConcurrencyPrecedesASubscriptionThatWaitedForTheLane() {
        node.settle();
        Loop loop = node.loops().get(0);
        for (int concurrency : List.of(0, 65_535)) {
            MemberOptions member = MemberOptions.DEFAULT.withConcurrency(concurrency);
            Subscription terms = new Subscription("t", false, false, 0, false, 0, member);
            loop.run(() -> queue.subscribe(loop, terms, new IdleSubscriber()));
        }
        RecordingLane lane = new RecordingLane();

        loop.run(() -> lanes.get(0).opened(lane));

        assertThat(lane.sent).startsWith("extension 4: " + "0000000000000002" + "ffff", "batch");
    }

    @Test
    void theOtherNodesAlarmIsClearedOnlyWhenTheLaneThatReportedItCloses() {
        node.settle();
        ByteBuf alarm = batch(Report.CONGESTION);
        Wire.writeString(alarm, "low on disk");
        lanes.get(0).received(alarm);

        lanes.get(1).closed("lost");
        assertThat(queue.alarm()).isEqualTo("low on disk");
        lanes.get(0).closed("lost");
        assertThat(queue.alarm()).isEmpty();
    }
}
