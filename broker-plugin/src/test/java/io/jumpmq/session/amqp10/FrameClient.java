package io.jumpmq.session.amqp10;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.broker.runtime.QueuePlacement;
import io.jumpmq.security.Peer;
import io.jumpmq.session.Connection;
import io.jumpmq.session.ConnectionContext;
import io.jumpmq.session.ConnectionListener;
import io.jumpmq.session.ConnectionOutput;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.session.ProtocolNegotiation;
import io.jumpmq.simulation.NodeStorage;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.Simulation;
import io.jumpmq.value.FieldTable;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.qpid.proton.amqp.Binary;
import org.apache.qpid.proton.amqp.Symbol;
import org.apache.qpid.proton.amqp.UnsignedInteger;
import org.apache.qpid.proton.amqp.messaging.Source;
import org.apache.qpid.proton.amqp.messaging.Target;
import org.apache.qpid.proton.amqp.security.SaslInit;
import org.apache.qpid.proton.amqp.transport.Attach;
import org.apache.qpid.proton.amqp.transport.Begin;
import org.apache.qpid.proton.amqp.transport.Open;
import org.apache.qpid.proton.amqp.transport.Role;
import org.apache.qpid.proton.amqp.transport.SenderSettleMode;
import org.apache.qpid.proton.codec.ReadableBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A raw AMQP 1.0 client of a {@link SimulatedNode}. It sends exactly the frames that a test gives it, and enforces no
 * protocol rules.
 */
final class FrameClient implements ConnectionOutput, ConnectionListener {
    private final SimulatedNode node;
    private final Loop loop;
    private Connection machine;
    private final ByteBuf unread = Unpooled.buffer();
    private final ByteBuf out = Unpooled.buffer();
    private final List<String> log = new ArrayList<>();
    private boolean full;
    private boolean reads = true;
    private boolean closing;
    private boolean closed;

    /** The client's maximum frame size. */
    long maxFrameBytes = 131_072;

    FrameClient(SimulatedNode node, long id, ConnectionSettings settings) {
        this.node = node;
        this.loop = node.loops().get(0);
        ConnectionContext context = new ConnectionContext(
                new ConnectionId(node.broker().incarnation(), id),
                loop,
                node.broker(),
                node.authenticator(),
                loop.nowMillis(),
                Peer.at(InetAddress.getLoopbackAddress()),
                "client " + id,
                settings,
                FieldTable.of(Map.of("product", "JumpMQ", "cluster_name", "orders", "node", "jumpmq@here")),
                this,
                this);
        this.machine = new ProtocolNegotiation(List.of(new Amqp10()), context, chosen -> machine = chosen);
    }

    /** Creates a node without a store, which has one queue. */
    static SimulatedNode node(Simulation simulation, String queue) throws IOException {
        return node(simulation, queue, QueuePlacement.HERE);
    }

    static SimulatedNode node(Simulation simulation, String queue, QueuePlacement placement) throws IOException {
        SimulatedNode node = new SimulatedNode(
                simulation,
                new NodeStorage.Volatile(),
                new SimulatedNode.Shape(2, Long.MAX_VALUE, 1 << 30, loops -> placement));
        Command declare = new Command.DeclareQueue(
                SimulatedNode.VHOST,
                queue,
                false,
                false,
                false,
                FieldTable.EMPTY,
                node.broker().operator());
        CompletableFuture<?> declared = node.broker().commands().administer(List.of(declare));
        node.settle();
        declared.join();
        return node;
    }

    // Sending.

    /** Logs in as guest, opens the connection and begins a session on channel 0, without waiting for answers. */
    FrameClient open() {
        say(opening(maxFrameBytes));
        return this;
    }

    static ByteBuf opening(long maxFrameBytes) {
        return opening(open -> open.setMaxFrameSize(UnsignedInteger.valueOf(maxFrameBytes)));
    }

    /** The bytes of the opening handshake. The argument can modify the open frame. */
    static ByteBuf opening(Consumer<Open> with) {
        ByteBuf opening = Unpooled.buffer().writeLong(Amqp10.SASL_HEADER);
        SaslInit init = new SaslInit();
        init.setMechanism(Symbol.valueOf("PLAIN"));
        init.setInitialResponse(new Binary("\0guest\0guest".getBytes(UTF_8)));
        FrameCodec.get().write(opening, FrameCodec.SASL, 0, init);
        opening.writeLong(Amqp10.HEADER);
        Open open = new Open();
        open.setContainerId("test");
        with.accept(open);
        FrameCodec.get().write(opening, FrameCodec.AMQP, 0, open);
        FrameCodec.get().write(opening, FrameCodec.AMQP, 0, begin(1 << 20));
        return opening;
    }

    static Begin begin(int window) {
        Begin begin = new Begin();
        begin.setNextOutgoingId(UnsignedInteger.ZERO);
        begin.setIncomingWindow(UnsignedInteger.valueOf(window));
        begin.setOutgoingWindow(UnsignedInteger.valueOf(Integer.MAX_VALUE));
        return begin;
    }

    /** An attach of a link that consumes. */
    static Attach consumer(int handle, String queue, boolean settled) {
        Attach attach = attach(handle, "consumer " + handle, Role.RECEIVER, "/queues/" + queue, null);
        attach.setSndSettleMode(settled ? SenderSettleMode.SETTLED : SenderSettleMode.UNSETTLED);
        return attach;
    }

    /** An attach of a link that publishes. */
    static Attach publisher(int handle, @Nullable String address) {
        Attach attach = attach(handle, "publisher " + handle, Role.SENDER, null, address);
        attach.setInitialDeliveryCount(UnsignedInteger.ZERO);
        return attach;
    }

    private static Attach attach(int handle, String name, Role role, @Nullable String from, @Nullable String to) {
        Attach attach = new Attach();
        attach.setHandle(UnsignedInteger.valueOf(handle));
        attach.setName(name);
        attach.setRole(role);
        Source source = new Source();
        source.setAddress(from);
        attach.setSource(source);
        Target target = new Target();
        target.setAddress(to);
        attach.setTarget(target);
        return attach;
    }

    void say(Object body) {
        say(0, body, new byte[0]);
    }

    void say(int channel, Object body, byte[] payload) {
        ByteBuf frame = Unpooled.buffer();
        FrameCodec.get()
                .write(
                        frame,
                        FrameCodec.AMQP,
                        channel,
                        body,
                        ReadableBuffer.ByteBufferReader.wrap(payload),
                        Integer.MAX_VALUE,
                        null);
        say(frame);
    }

    /** Passes bytes to the connection, which decodes them before any other task runs. */
    void say(ByteBuf bytes) {
        if (!closed) {
            unread.writeBytes(bytes);
            decode();
        }
    }

    private void decode() {
        if (!closed) {
            loop.run(() -> machine.onBytes(unread));
            unread.discardReadBytes();
        }
    }

    void tick() {
        if (!closed) {
            loop.run(() -> machine.onTick(loop.nowMillis()));
        }
    }

    /** Whether the broker has stopped reading the socket. */
    boolean isPaused() {
        boolean[] isPaused = new boolean[1];
        loop.run(() -> isPaused[0] = machine.isPaused());
        return isPaused[0];
    }

    void hangUp() {
        if (!closed) {
            closed = true;
            loop.run(() -> {
                machine.onLastBytes(unread);
                machine.onClosed();
            });
        }
    }

    // Receiving.

    /** Reads a protocol header of eight bytes. */
    long header() {
        return out.readLong();
    }

    /** The frames received since the last call. Protocol headers and SASL frames are consumed first. */
    List<FrameCodec.Frame> hear() {
        List<FrameCodec.Frame> frames = new ArrayList<>();
        while (out.isReadable()) {
            if (out.getInt(out.readerIndex()) == (int) (Amqp10.HEADER >>> 32)) {
                out.skipBytes(Long.BYTES);
                continue;
            }
            int type = out.getByte(out.readerIndex() + 5);
            frames.add(FrameCodec.get().read(out, type, 1 << 20));
        }
        out.clear();
        return frames;
    }

    /** The last received frame body of this type, which must exist. */
    <B> B hear(Class<B> type) {
        return hear().stream()
                .map(FrameCodec.Frame::body)
                .filter(type::isInstance)
                .map(type::cast)
                .reduce((first, second) -> second)
                .orElseThrow(() -> new AssertionError("no " + type.getSimpleName()));
    }

    boolean isClosed() {
        return closed;
    }

    Connection machine() {
        return machine;
    }

    List<String> log() {
        return log;
    }

    @Override
    public ByteBuf reserve(int bytes) {
        return out.ensureWritable(bytes);
    }

    @Override
    public boolean isWritable() {
        return !full;
    }

    @Override
    public long unwrittenBytes() {
        return full ? 2 << 20 : reads ? 0 : out.readableBytes();
    }

    /**
     * Simulates a client that stops reading: from now on, the broker's output counts as unsent until the test calls
     * {@link #hear()}.
     */
    void stopReading() {
        reads = false;
    }

    /** Sets whether the broker sees the socket as unwritable, as when its send buffer is full. */
    void full(boolean now) {
        if (full && !now && !closed) {
            full = false;
            loop.run(machine::onWritable);
            decode();
        }
        full = now;
    }

    @Override
    public void resume() {
        node.execute(loop, this::decode);
    }

    @Override
    public void read(boolean on) {}

    @Override
    public void close() {
        if (!closing) {
            closing = true;
            loop.atTurnEnd(() -> node.execute(loop, this::hangUp));
        }
    }

    @Override
    public void named(String clientName) {}

    @Override
    public void opened(String user, String vhost) {}

    @Override
    public void failed(String reason) {
        log.add(reason);
    }

    @Override
    public void channelFailed(int channel, String reason) {
        log.add(reason);
    }

    @Override
    public void closing(String why) {}

    @Override
    public void removed(String what) {}
}
