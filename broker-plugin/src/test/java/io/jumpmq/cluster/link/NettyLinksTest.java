package io.jumpmq.cluster.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.jumpmq.app.CapturedLog;
import io.jumpmq.app.TestCertificate;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.link.LinkedNodes.Node;
import io.jumpmq.cluster.link.Links.Service;
import io.jumpmq.transport.Tls;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLContext;
import org.apache.commons.io.input.TeeInputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Links over real sockets. */
@Tag("slow")
class NettyLinksTest {
    private final LinkedNodes nodes = new LinkedNodes();

    @AfterEach
    void stop() {
        nodes.close();
    }

    @Test
    void lanesConnectTheRequestedLoops() throws IOException {
        Node one = nodes.start(1, 0, "secret", null);
        Node other = nodes.start(2, 0, "secret", null);
        for (int there = 0; there < LinkedNodes.LOOPS; there++) {
            LaneEventQueue near = new LaneEventQueue();
            one.links.open(
                    other.self.node(), Service.QUEUES, there, one.loops.loops().get(1), near);
            near.expect("loop-" + there + " on jumpmq-loop " + (there + 1));
        }
        LaneEventQueue near = new LaneEventQueue();
        one.links.open(other.self.node(), Service.CONSENSUS, 0, one.loops.catalogLoop(), near);
        near.expect("loop-2 on jumpmq-catalog 1");
    }

    @Test
    void aBusyLoopThatCallsKeepAliveSendsItsMessagesBeforeItsTurnEnds() throws Exception {
        Node one = nodes.start(1, 0, "secret", null);
        Node other = nodes.start(2, 0, "secret", null);
        LaneEventQueue far = new LaneEventQueue();
        other.links.serve(Service.CONSENSUS, new LaneAcceptor(other.loops.loops(), (peer, on) -> far));
        LaneEventQueue near = new LaneEventQueue();
        Loop busy = one.loops.catalogLoop();
        one.links.open(other.self.node(), Service.CONSENSUS, 0, busy, near);
        near.expect("opened");

        CompletableFuture<Void> arrived = new CompletableFuture<>();
        busy.submit(
                turnEnd -> {
                    near.lane.send(LaneRecorder.text("still here"));
                    one.links.keepAlive(busy);
                    turnEnd.join();
                },
                arrived);
        try {
            far.expect("still here");
        } finally {
            arrived.complete(null);
        }
    }

    @Test
    void aNodeWithoutMembersConnectsByAddress() throws IOException {
        Node one = nodes.start(1, 0, "secret", null);
        Node other = nodes.start(2, 0, "secret", null);
        LaneEventQueue near = new LaneEventQueue();
        one.links.open("localhost", other.port(), one.loops.catalogLoop(), near);
        near.expect("loop-0");
        Lane lane = near.lane;
        assertThat(lane).isNotNull();
        assertThat(lane.peer()).isEqualTo(other.self);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anEavesdropperReadsNothingFromNodesThatOtherMachinesCanReach(boolean areExposed) throws Exception {
        nodes.areExposed = areExposed;
        Node one = nodes.start(1, 0, "secret", null);
        Node other = nodes.start(2, 0, "secret", null);
        InetAddress here = InetAddress.getLoopbackAddress();
        ByteArrayOutputStream overheard = new ByteArrayOutputStream();
        try (ServerSocket relay = new ServerSocket(0, 1, here)) {
            LaneEventQueue near = new LaneEventQueue();
            Loop loop = one.loops.catalogLoop();
            one.links.open(here.getHostAddress(), relay.getLocalPort(), loop, near);
            try (Socket caller = relay.accept();
                    Socket called = new Socket(here, other.port())) {
                relay(caller, called, overheard);
                relay(called, caller, overheard);
                near.expect("loop-0");
                loop.submit(text -> near.lane.send(LaneRecorder.text(text)), "a confidential order");
                near.expect("a confidential order");
            }
        }
        assertThat(overheard.toString(StandardCharsets.ISO_8859_1).contains("a confidential order"))
                .isEqualTo(!areExposed);
    }

    private static void relay(Socket from, Socket to, OutputStream copy) {
        new Thread(() -> {
                    try {
                        new TeeInputStream(from.getInputStream(), copy).transferTo(to.getOutputStream());
                    } catch (IOException closed) {
                        // The test has ended.
                    }
                })
                .start();
    }

    @Test
    void certificatesAloneAdmitANode(@TempDir Path directory) throws Exception {
        TestCertificate authority = TestCertificate.authority(directory, "authority");
        TestCertificate signed = TestCertificate.of(directory, "node", 10).signedBy(authority, "localhost");
        Node one = nodes.start(1, 0, null, tls(signed, authority));
        Node other = nodes.start(2, 0, null, tls(signed, authority));
        LaneEventQueue near = new LaneEventQueue();
        one.links.open(other.self.node(), Service.QUEUES, 1, one.loops.loops().get(0), near);
        near.expect("loop-1");

        Node stranger = nodes.start(3, 0, null, tls(TestCertificate.of(directory, "stranger", 10), authority));
        LaneEventQueue refused = new LaneEventQueue();
        stranger.links.open(
                other.self.node(), Service.QUEUES, 0, stranger.loops.loops().get(0), refused);
        refused.expect("closed: ");
        assertThat(refused.told).hasSize(1);
    }

    /** A connecting node gives up with an unencrypted goodbye if the accepting node is frozen for too long. */
    @Test
    void aGoodbyeBeforeTlsHasBegunIsNotLoggedAsATlsFailure(@TempDir Path directory) throws Exception {
        TestCertificate authority = TestCertificate.authority(directory, "authority");
        Node node = nodes.start(1, 0, null, tls(TestCertificate.of(directory, "node", 10), authority));
        ByteBuf opening = Unpooled.buffer().writeInt(0).writeByte(FrameType.OPENING.code());
        new Opening(Opening.VERSION, Opening.VERSION, Service.CONSENSUS, 0, true, true).write(opening);
        ByteBuf goodbye = Unpooled.buffer().writeInt(0).writeByte(FrameType.GOODBYE.code());
        Fields.writeText(goodbye.writeByte(Refusal.SILENCE.code()), "missed heartbeats");
        try (CapturedLog log = new CapturedLog("jumpmq.cluster");
                Socket socket = new Socket(InetAddress.getLoopbackAddress(), node.port())) {
            send(socket, opening);
            assertThat(socket.getInputStream().read()).as("the answer begins").isZero();
            send(socket, goodbye);
            socket.getInputStream().readAllBytes();
            node.stop();
            assertThat(log.lines()).noneMatch(line -> line.contains("TLS"));
        }
    }

    private static void send(Socket socket, ByteBuf frame) throws IOException {
        frame.setInt(0, frame.readableBytes() - Frames.LENGTH_BYTES);
        socket.getOutputStream().write(ByteBufUtil.getBytes(frame));
    }

    private static SSLContext tls(TestCertificate own, TestCertificate authority) throws IOException {
        return Tls.load(own.certificate(), own.key(), authority.certificate(), true, true)
                .context();
    }

    @Test
    void aWrongSecretIsReportedToTheLanesOpener() throws IOException {
        Node one = nodes.start(1, 0, "secret", null);
        Node other = nodes.start(2, 0, "another", null);
        LaneEventQueue near = new LaneEventQueue();
        one.links.open(other.self.node(), Service.QUEUES, 0, one.loops.loops().get(0), near);
        near.expect("different cluster secrets");
    }

    @Test
    void aWaitingLaneIsNotifiedAndOpensOnceTheUnreachableNodeConnectsBack() throws IOException {
        Node one = nodes.start(1, 0, "secret", null);
        Node other = nodes.start(2, 0, "secret", null);
        NodeId peer = other.self.node();
        Member address = nodes.members.remove(peer);
        LaneEventQueue near = new LaneEventQueue() {
            @Override
            public void expected() {
                nodes.members.put(peer, address);
            }

            @Override
            public void closed(String reason) {
                super.closed(reason);
                one.links.open(peer, Service.QUEUES, 0, one.loops.loops().get(0), this);
            }
        };
        one.links.open(peer, Service.QUEUES, 0, one.loops.loops().get(0), near);
        near.expect("closed");
        AtomicInteger calls = new AtomicInteger();
        await().until(() -> {
            // Open lanes repeatedly, because a single one could arrive while the first node is between two connection
            // attempts and has no waiting lane.
            other.links.open(
                    one.self.node(),
                    Service.MEMBERS,
                    calls.getAndIncrement(),
                    other.loops.catalogLoop(),
                    new LaneEventQueue());
            return near.told.contains("opened");
        });
    }

    @Test
    void aPeerThatKeepsRetryingFindsANodeThatReturns() throws IOException {
        Node one = nodes.start(1, 0, "secret", null);
        Node other = nodes.start(2, 0, "secret", null);
        LaneEventQueue near = new LaneEventQueue() {
            @Override
            public void closed(String reason) {
                super.closed(reason);
                one.links.open(
                        other.self.node(), Service.QUEUES, 0, one.loops.loops().get(0), this);
            }
        };
        one.links.open(other.self.node(), Service.QUEUES, 0, one.loops.loops().get(0), near);
        near.expect("opened");
        int port = other.port();
        other.stop();
        near.expect("closed: the node is shutting down");
        near.expect("refused");
        near.told.clear();
        nodes.start(2, port, "secret", null);
        near.expect("opened");
    }

    /** Sends more than any buffer holds, there and back, and obeys backpressure. */
    @Test
    void aLargeTransferArrivesInOrderWithBoundedBuffers() throws IOException {
        Node one = nodes.start(1, 0, "secret", null);
        Node other = nodes.start(2, 0, "secret", null);
        int count = 300;
        // The other end echoes without backpressure, so the messages in flight must stay below a link's limit of unsent
        // bytes.
        int window = 90;
        class Flood extends LaneEventQueue {
            int sent;
            final AtomicInteger received = new AtomicInteger();
            volatile long mostUnsent;

            @Override
            public void received(ByteBuf message) {
                if (message.readableBytes() > 100) {
                    assertThat(message.readInt()).isEqualTo(received.getAndIncrement());
                    if (sent - received.get() == window - 1) {
                        pour();
                    }
                } else {
                    pour();
                }
            }

            @Override
            public void writable() {
                pour();
            }

            private void pour() {
                Lane to = lane;
                while (to != null && sent < Math.min(count, received.get() + window) && to.isWritable()) {
                    int size = sent % 3 == 0 ? Lane.MAX_MESSAGE_BYTES : 1_000;
                    to.send(Unpooled.buffer(size).writeInt(sent++).writeZero(size - 4));
                    mostUnsent = Math.max(mostUnsent, to.unsentBytes());
                }
            }
        }
        Flood near = new Flood();
        one.links.open(other.self.node(), Service.QUEUES, 0, one.loops.loops().get(0), near);
        await().atMost(1, TimeUnit.MINUTES).until(() -> near.received.get() == count);
        assertThat(near.mostUnsent).isBetween(1L, 3L * Lane.HIGH_WATER_BYTES);
    }
}
