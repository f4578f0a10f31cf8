package io.jumpmq.cluster.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.LoopThread;
import io.jumpmq.broker.loop.Timer;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.link.Links.Service;
import io.jumpmq.simulation.SimulatedNetwork;
import io.jumpmq.simulation.Simulation;
import io.jumpmq.testing.LogCheck;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SimulatedLinksTest {
    private final Simulation simulation = Simulation.anyOrder(new SplittableRandom(1), 1_000_000);
    private final SimulatedNetwork network = new SimulatedNetwork(simulation, new SplittableRandom(2));
    private final SimulatedLinks links = new SimulatedLinks(simulation, network, new SplittableRandom(3));
    private final Incarnation one = new Incarnation(NodeId.of(0, 1), 1);
    private final Incarnation other = new Incarnation(NodeId.of(0, 2), 1);
    private final Loop loop = new Loop(0, new OnActor(simulation.actor()));
    private final LaneRecorder near = new LaneRecorder();
    private final LaneRecorder far = new LaneRecorder();
    private Links here = links.join(0, one);

    record OnActor(Simulation.Actor actor) implements LoopThread {
        @Override
        public void execute(Runnable task) {
            actor.execute(task);
        }

        @Override
        public Timer schedule(Runnable task, long delayMillis) {
            return actor.schedule(task, delayMillis);
        }

        @Override
        public long nowMillis() {
            return 0;
        }

        @Override
        public void failed(Throwable failure) {
            throw new AssertionError(failure);
        }
    }

    @BeforeEach
    void listen() {
        links.join(1, other).serve(Service.QUEUES, new LaneAcceptor(List.of(loop), (peer, on) -> far));
    }

    private void open() {
        here.open(other.node(), Service.QUEUES, 0, loop, near);
        assertThat(simulation.advance(1_000)).isTrue();
    }

    private void pass(int seconds) {
        for (int i = 0; i < seconds; i++) {
            assertThat(simulation.advance(1_000)).isTrue();
        }
    }

    @Test
    void messagesArriveInOrderUntilOneEndCloses() {
        open();
        near.lane().send(LaneRecorder.text("a"));
        near.lane().send(LaneRecorder.text("b"));
        near.lane().close("enough");
        near.lane().send(LaneRecorder.text("c"));
        pass(1);
        assertThat(far.told).containsExactly("opened", "a", "b", "closed: enough");
        assertThat(near.told).containsExactly("opened", "closed: enough");
        assertThat(links.open()).isZero();
    }

    @Test
    void aHandlersExceptionIsLoggedAndClosesTheLaneAtBothEnds() {
        open();
        near.lane().send(LaneRecorder.text("bad"));
        near.lane().send(LaneRecorder.text("never read"));
        pass(1);
        assertThat(far.told).hasSize(2).last().asString().contains("cannot be read");
        assertThat(near.told).hasSize(2).last().asString().contains("cannot be read");
        assertThatThrownBy(LogCheck::verify).hasMessageContaining("IllegalArgumentException: cannot be read");
    }

    @Test
    void aCutIsDetectedByTheSilenceTimeout() {
        open();
        network.cut(0, 1);
        near.lane().send(LaneRecorder.text("held"));
        pass(4);
        assertThat(near.told).containsExactly("opened");
        pass(3);
        assertThat(far.told).hasSize(2).last().asString().contains("nothing heard");
        assertThat(near.told).hasSize(2).last().asString().contains("reset by peer");
    }

    @Test
    void aProcessThatEndsIsNoticedAtOnceAndRestartsAsANewIncarnation() {
        open();
        links.leave(0);
        pass(1);
        assertThat(far.told).hasSize(2).last().asString().contains("reset by peer");
        assertThat(near.told).containsExactly("opened");
        here = links.join(0, one.next(0));
        open();
        assertThat(far.lane().peer()).isEqualTo(one.next(0));
    }

    @Test
    void immediateRetriesAreDelayed() {
        links.leave(1);
        int[] attempts = new int[1];
        class Stubborn implements LaneHandler {
            @Override
            public void opened(Lane lane) {}

            @Override
            public void received(ByteBuf message) {}

            @Override
            public void closed(String reason) {
                attempts[0]++;
                here.open(other.node(), Service.QUEUES, 0, loop, this);
            }
        }
        here.open(other.node(), Service.QUEUES, 0, loop, new Stubborn());
        for (int i = 0; i < 1_000; i++) {
            assertThat(simulation.advance(10)).isTrue();
        }
        assertThat(attempts[0]).isBetween(10, 30);
    }
}
