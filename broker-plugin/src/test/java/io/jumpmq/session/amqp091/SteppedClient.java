package io.jumpmq.session.amqp091;

import io.jumpmq.amqp.FrameReader;
import io.jumpmq.amqp.OpeningFrames;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.security.Peer;
import io.jumpmq.session.Connection;
import io.jumpmq.session.ConnectionContext;
import io.jumpmq.session.ConnectionListener;
import io.jumpmq.session.ConnectionOutput;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.session.ProtocolNegotiation;
import io.jumpmq.value.FieldTable;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * One connection to a {@link SteppedBroker}. It drives the connection's state machine as a socket handler would, and
 * keeps the output.
 */
final class SteppedClient implements ConnectionOutput, ConnectionListener {
    private static final FieldTable SERVER_PROPERTIES = FieldTable.of(Map.of("product", "JumpMQ"));

    private final SteppedBroker broker;
    private Connection machine;
    private final ByteBuf unread = Unpooled.buffer();
    private final ByteBuf out = Unpooled.buffer();
    private final List<String> log = new ArrayList<>();
    private long discardedBytes;
    private boolean isPaused;
    private boolean reads = true;
    private int maxBytes = Integer.MAX_VALUE;
    private boolean closing;
    private boolean closed;

    SteppedClient(SteppedBroker broker, long id, ConnectionSettings settings) {
        this.broker = broker;
        ConnectionContext context = new ConnectionContext(
                new ConnectionId(broker.broker().incarnation(), id),
                broker.loop(),
                broker.broker(),
                broker.authenticator(),
                broker.nowMillis(),
                Peer.at(InetAddress.getLoopbackAddress()),
                "client " + id,
                settings,
                SERVER_PROPERTIES,
                this,
                this);
        this.machine = new ProtocolNegotiation(List.of(new Amqp091()), context, chosen -> machine = chosen);
    }

    /** The bytes with which guest opens a connection and channel 1, without waiting for answers. */
    static ByteBuf opening() {
        return opening(0);
    }

    static ByteBuf opening(int heartbeatSeconds) {
        ByteBuf out = Unpooled.buffer();
        OpeningFrames.write(out, 10, heartbeatSeconds);
        return out;
    }

    /** Passes bytes to the connection, and runs all resulting tasks. */
    void receive(byte[] bytes) {
        receiveUnsettled(bytes);
        broker.settle();
    }

    /**
     * Passes bytes to the connection, but does not yet run the resulting tasks on other loops, so that the test can
     * interleave another event.
     */
    void receiveUnsettled(byte[] bytes) {
        if (!closed) {
            unread.writeBytes(bytes);
            decode();
        }
    }

    private void decode() {
        if (!closed) {
            broker.loop().run(() -> machine.onBytes(unread));
            unread.discardReadBytes();
            broker.loop().run(() -> isPaused = machine.isPaused());
        }
    }

    /** Makes each later output allocation above this size fail for lack of memory. */
    void memoryFor(int bytes) {
        maxBytes = bytes;
    }

    /** Simulates a client that stops reading its socket, except when the test calls {@link #readAll}. */
    void readNothing() {
        reads = false;
        out.clear();
    }

    /** Reads all pending output, and returns the number of messages in it. */
    int readAll() {
        FrameReader reader = new FrameReader(0);
        int messages = 0;
        while (reader.next(out)) {
            messages += reader.type() == FrameReader.HEADER ? 1 : 0;
        }
        broker.loop().run(machine::onWritable);
        resume();
        broker.settle();
        return messages;
    }

    /** Closes the client's end of the socket. */
    void hangUp() {
        hangUpUnsettled();
        broker.settle();
    }

    /** As {@link #hangUp}, without running the other loops. */
    void hangUpUnsettled() {
        if (!closed) {
            closed = true;
            broker.forget(this);
            broker.loop().run(() -> {
                machine.onLastBytes(unread);
                machine.onClosed();
            });
        }
    }

    void tick() {
        broker.loop().run(() -> machine.onTick(broker.nowMillis()));
    }

    /** The output that has not been read yet. */
    ByteBuf written() {
        return out;
    }

    /** The total size of all output so far. */
    long writtenBytes() {
        return discardedBytes + out.writerIndex();
    }

    /** Whether the broker has closed the socket. */
    boolean isClosed() {
        return closed;
    }

    /** The received bytes that are not decoded yet: a partial frame, or more if the connection is suspended. */
    int unreadBytes() {
        return unread.readableBytes();
    }

    /** Whether the broker has stopped reading the socket. */
    boolean isPaused() {
        return isPaused;
    }

    Connection machine() {
        return machine;
    }

    /** The connection's log lines. */
    List<String> log() {
        return log;
    }

    @Override
    public ByteBuf reserve(int bytes) {
        if (bytes > maxBytes) {
            throw new OutOfMemoryError("for " + bytes + " bytes");
        }
        if (!out.isReadable()) {
            discardedBytes += out.writerIndex();
            out.clear();
        }
        return out.ensureWritable(bytes);
    }

    @Override
    public boolean isWritable() {
        return reads || !out.isReadable();
    }

    @Override
    public long unwrittenBytes() {
        return reads ? 0 : out.readableBytes();
    }

    @Override
    public void resume() {
        broker.execute(this::decode);
    }

    @Override
    public void read(boolean on) {}

    @Override
    public void close() {
        if (!closing) {
            closing = true;
            broker.loop().atTurnEnd(() -> broker.execute(this::hangUp));
        }
    }

    @Override
    public void named(String clientName) {}

    @Override
    public void opened(String user, String vhost) {
        log.add("opened " + vhost + " by " + user);
    }

    @Override
    public void failed(String reason) {
        log.add(reason);
    }

    @Override
    public void channelFailed(int channel, String reason) {
        log.add("channel " + channel + ": " + reason);
    }

    @Override
    public void closing(String why) {}

    @Override
    public void removed(String what) {}
}
