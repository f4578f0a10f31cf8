package io.jumpmq.cluster.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.link.Links.Service;
import io.jumpmq.cluster.link.Rpc.Subject;
import io.jumpmq.simulation.SimulatedNetwork;
import io.jumpmq.simulation.Simulation;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Requests and their fragments. The literal bytes are those that released versions send and expect. */
class RpcTest {
    private static final Incarnation SERVER = new Incarnation(NodeId.of(0, 2), 1);
    private static final int PAYLOAD = (1 << 20) - 1;

    private final Simulation simulation = Simulation.inOrder(0);
    private final SimulatedLinks links = new SimulatedLinks(
            simulation, new SimulatedNetwork(simulation, new SplittableRandom(2)), new SplittableRandom(3));

    private final Loop loop = new Loop(0, new SimulatedLinksTest.OnActor(simulation.actor()));
    private final Rpc client = new Rpc(links.join(0, new Incarnation(NodeId.of(0, 1), 1)), loop);
    private final Links server = links.join(1, SERVER);
    private final LaneRecorder raw = new LaneRecorder();

    private CompletableFuture<byte[]> call(Subject subject, byte[] request) {
        CompletableFuture<byte[]> response = client.call(SERVER.node(), subject, request);
        pass(2);
        return response;
    }

    private void pass(int seconds) {
        for (int step = 0; step < 10 * seconds; step++) {
            simulation.advance(100);
        }
    }

    private void recordRequests() {
        server.serve(Service.MEMBERS, new LaneAcceptor(List.of(loop), (peer, on) -> raw));
    }

    @ParameterizedTest
    @CsvSource({"MEMBERSHIP, 1", "OPERATIONS, 2", "ADDRESSES, 3"})
    void smallRequestAndFragmentedResponseHaveTheReleasedFormat(Subject subject, int code) {
        recordRequests();
        CompletableFuture<byte[]> response = call(subject, new byte[] {'q'});
        assertThat(raw.told).containsExactly("opened", "\1" + (char) code + "q");

        raw.lane().send(LaneRecorder.text("\0a"));
        raw.lane().send(LaneRecorder.text("\1b"));
        pass(1);
        assertThat(response.getNow(null)).containsExactly('a', 'b');
        assertThat(links.open()).isZero();
    }

    @Test
    void anAnsweredRequestLeavesNoTimerThatHoldsItsBytes() {
        new Rpc(server, loop).serve(Subject.OPERATIONS, CompletableFuture::completedFuture);
        assertThat(call(Subject.OPERATIONS, new byte[1])).isCompleted();
        pass(10);
        int before = simulation.pendingTimers();

        assertThat(call(Subject.OPERATIONS, new byte[1])).isCompleted();

        assertThat(simulation.pendingTimers()).isEqualTo(before);
    }

    @Test
    void largeRequestHasTheReleasedFormat() {
        recordRequests();
        assertThat(call(Subject.OPERATIONS, new byte[PAYLOAD])).isNotDone();
        assertThat(raw.told).containsExactly("opened", "\0\2" + "\0".repeat(PAYLOAD - 1), "\1\0");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, PAYLOAD - 1, PAYLOAD, PAYLOAD + 1, 2 * PAYLOAD, 2 * PAYLOAD + 1})
    void messageAtAFragmentBoundaryArrivesWhole(int size) {
        new Rpc(server, loop).serve(Subject.OPERATIONS, CompletableFuture::completedFuture);
        byte[] request = new byte[size];
        new SplittableRandom(size).nextBytes(request);
        assertThat(call(Subject.OPERATIONS, request).getNow(null)).isEqualTo(request);
    }

    @Test
    void requestWithoutAResponseTimesOutAndClosesItsLane() {
        recordRequests();
        CompletableFuture<byte[]> response = call(Subject.OPERATIONS, new byte[0]);
        pass(2);
        assertThat(response).isNotDone();
        pass(2);
        assertThatThrownBy(() -> response.getNow(null)).hasMessageContaining("no response within 5000 ms");
        assertThat(links.open()).isZero();
    }

    @Test
    void requestWithoutAHandlerFails() {
        new Rpc(server, loop).serve(Subject.OPERATIONS, CompletableFuture::completedFuture);
        CompletableFuture<byte[]> response = call(Subject.ADDRESSES, new byte[0]);
        assertThatThrownBy(() -> response.getNow(null)).hasMessageContaining("does not support this request");
    }

    @Test
    void sizeLimitCountsAllFragments() {
        Fragments fragments = new Fragments(3);
        assertThat(fragments.receive(LaneRecorder.text("\0ab"))).isNull();
        assertThatThrownBy(() -> fragments.receive(LaneRecorder.text("\1cd"))).hasMessage("message too large");
    }

    @Test
    void requestWithAnUnreadableResponseFailsWithItsLane() {
        PendingRequests pending = new PendingRequests();
        List<Object> results = new ArrayList<>();
        long unreadable = pending.add(ByteBuf::readInt, results::add, results::add);
        pending.complete(pending.add(ByteBuf::readInt, results::add, results::add), Unpooled.copyInt(7));
        assertThatThrownBy(() -> pending.complete(unreadable, Unpooled.EMPTY_BUFFER))
                .isInstanceOf(IndexOutOfBoundsException.class);

        pending.failAll("closed");
        assertThat(results).containsExactly(7, "closed");
    }
}
