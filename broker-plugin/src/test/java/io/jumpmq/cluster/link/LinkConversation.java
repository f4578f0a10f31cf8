package io.jumpmq.cluster.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.link.Links.Service;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Both ends of a link on one thread. A seed decides in what pieces bytes arrive, and which end runs next. */
final class LinkConversation {
    static final UUID CLUSTER = new UUID(7, 7);
    static final NodeIdentity ONE = node(1);
    static final NodeIdentity TWO = node(2);

    private static final int MAX_PIECE_BYTES = 300;

    final SplittableRandom random;
    final End caller = new End();
    final End called = new End();
    long nowMillis = 1_000_000;

    LinkConversation(long seed) {
        random = new SplittableRandom(seed);
    }

    static NodeIdentity node(long id) {
        return new NodeIdentity(CLUSTER, new Incarnation(NodeId.of(0, id), 3), 100 + id, "n" + id, "1.0");
    }

    Credentials of(NodeIdentity node, @Nullable String secret) {
        return new Credentials(
                () -> node, secret == null ? null : ClusterSecret.of(secret), secret == null, random.split());
    }

    LinkConversation begin(Credentials one, Credentials other, Service service, @Nullable NodeId expected) {
        called.machine = LinkMachine.called(other, called, nowMillis);
        caller.machine = LinkMachine.calling(one, caller, nowMillis, service, 0, expected);
        return this;
    }

    /** Opens a link between two nodes that share a secret. */
    static LinkConversation open(long seed) {
        LinkConversation open = new LinkConversation(seed);
        open.begin(open.of(ONE, "secret"), open.of(TWO, "secret"), Service.QUEUES, TWO.node())
                .run();
        assertThat(open.caller.link).isNotNull();
        assertThat(open.called.link).isNotNull();
        return open;
    }

    /** Delivers all bytes in flight. */
    void run() {
        while (step()) {}
    }

    boolean step() {
        boolean callerFirst = random.nextBoolean();
        return callerFirst
                ? step(caller, called) || step(called, caller)
                : step(called, caller) || step(caller, called);
    }

    private boolean step(End from, End to) {
        Runnable next = from.deferred.poll();
        if (next != null) {
            next.run();
            return true;
        }
        if (!from.sent.isReadable()) {
            return false;
        }
        int piece = Math.min(from.sent.readableBytes(), 1 + random.nextInt(MAX_PIECE_BYTES));
        to.receive(from.sent.readBytes(piece));
        return true;
    }

    void pass(int ticks) {
        for (int i = 0; i < ticks; i++) {
            nowMillis += LinkMachine.TICK_MILLIS;
            caller.machine().onTick(nowMillis);
            called.machine().onTick(nowMillis);
            run();
        }
    }

    /** One end. Its output waits until the conversation delivers it. */
    final class End implements LinkOutput {
        final ByteBuf sent = Unpooled.buffer();
        final ByteBuf unread = Unpooled.buffer();
        final Deque<Runnable> deferred = new ArrayDeque<>();
        final List<LaneRecorder> accepted = new ArrayList<>();
        LivePeers peers = new LivePeers(node -> {});

        @Nullable LinkMachine machine;

        @Nullable OpenLink link;

        @Nullable LinkException end;

        boolean isEndedByPeer;
        Encryption encryption = Encryption.NONE;
        byte[] certificate = {1};
        boolean isExposed;
        boolean isStuck;
        int ignored;
        int failures;

        LinkMachine machine() {
            return Objects.requireNonNull(machine);
        }

        LinkException end() {
            return Objects.requireNonNull(end, "it goes on");
        }

        void receive(ByteBuf bytes) {
            unread.discardReadBytes().writeBytes(bytes);
            bytes.release();
            if (end == null) {
                machine().onBytes(unread, nowMillis);
                assertThat(unread.readableBytes())
                        .as("what waits for the rest of a frame")
                        .isLessThanOrEqualTo(Frames.LENGTH_BYTES + LinkLane.MAX_FRAME_BYTES);
            }
        }

        LaneRecorder open() {
            LaneRecorder recorder = new LaneRecorder();
            Objects.requireNonNull(link).open(recorder);
            return recorder;
        }

        @Override
        public ByteBuf reserve(int bytes) {
            return sent.ensureWritable(bytes);
        }

        @Override
        public void write(ByteBuf buffer) {
            sent.writeBytes(buffer);
            buffer.release();
        }

        @Override
        public boolean isWritable() {
            return unsentBytes() < Lane.HIGH_WATER_BYTES;
        }

        @Override
        public long unsentBytes() {
            return isStuck ? Lane.MAX_UNSENT_BYTES + 1 : sent.readableBytes();
        }

        @Override
        public void moveTo(Service service, int loop) {
            deferred.add(() -> machine().moved());
        }

        @Override
        public boolean isExposed() {
            return isExposed;
        }

        @Override
        public void secure(Encryption started) {
            encryption = started;
        }

        @Override
        public byte[] acceptorsCertificate() {
            return certificate;
        }

        @Override
        public void admit(NodeIdentity peer) throws LinkException {
            peers.enter(peer);
        }

        @Override
        public void opened(NodeIdentity peer, OpenLink opened) {
            link = opened;
        }

        @Override
        public LaneHandler accept(NodeIdentity peer) {
            LaneRecorder recorder = new LaneRecorder();
            accepted.add(recorder);
            return recorder;
        }

        @Override
        public void laneOver(boolean hasSucceeded) {}

        @Override
        public void ignored() {
            ignored++;
        }

        @Override
        public void defer(Runnable action) {
            deferred.add(action);
        }

        @Override
        public long nowMillis() {
            return nowMillis;
        }

        @Override
        public void laneFailed(NodeIdentity peer, RuntimeException failure) {
            failures++;
        }

        @Override
        public void close(LinkException reason, boolean isPeers) {
            assertThat(end).as("it ends once").isNull();
            end = reason;
            isEndedByPeer = isPeers;
        }
    }
}
