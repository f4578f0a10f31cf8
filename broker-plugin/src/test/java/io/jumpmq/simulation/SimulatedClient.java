package io.jumpmq.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.amqp.FrameReader;
import io.jumpmq.amqp.FrameWriter;
import io.jumpmq.amqp.Method;
import io.jumpmq.amqp.PropertiesCodec;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.security.Peer;
import io.jumpmq.session.Connection;
import io.jumpmq.session.ConnectionContext;
import io.jumpmq.session.ConnectionListener;
import io.jumpmq.session.ConnectionOutput;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.session.ProtocolNegotiation;
import io.jumpmq.session.amqp091.Amqp091;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A client's connection to a {@link SimulatedNode}, without a socket. */
public final class SimulatedClient implements ConnectionOutput, ConnectionListener {
    /** The properties of persistent messages. */
    public static final MessageProperties PERSISTENT =
            new MessageProperties(null, null, null, 2, null, null, null, null, null, null, null, null, null, null);

    private static final int FRAME_MAX = 131_072;
    private static final int HEADER_FIXED = 12;

    /** Receives the broker's methods. */
    public interface Listener {
        /**
         * A complete method has arrived.
         *
         * @param content null if the method has none
         */
        void received(int channel, Method method, @Nullable Content content);
    }

    /** A received message. */
    public record Content(MessageProperties properties, String body) {}

    private final SimulatedNode node;
    private final Loop loop;
    private final Listener listener;
    private final List<String> takeovers = new ArrayList<>();
    private Connection machine;
    private final ByteBuf unread = Unpooled.buffer();
    private final ByteBuf out = Unpooled.buffer();
    private final FrameReader reader = new FrameReader(0);
    private boolean decoding;
    private boolean isOpened;
    private boolean closed;

    // The method whose content is arriving. There is only one, because the broker never interleaves the content of two
    // channels.
    private @Nullable Method method;
    private @Nullable MessageProperties properties;
    private long bodyLeft;
    private StringBuilder body = new StringBuilder();

    /** Begins to connect as guest, on a loop of the node. */
    public SimulatedClient(SimulatedNode node, long id, Loop loop, Listener listener) {
        this(node, id, loop, listener, FieldTable.EMPTY);
    }

    /** Begins to connect as guest, with these client properties. */
    public SimulatedClient(SimulatedNode node, long id, Loop loop, Listener listener, FieldTable clientProperties) {
        this.node = node;
        this.loop = loop;
        this.listener = listener;
        ConnectionContext context = new ConnectionContext(
                new ConnectionId(node.broker().incarnation(), id),
                loop,
                node.broker(),
                node.authenticator(),
                loop.nowMillis(),
                Peer.at(InetAddress.getLoopbackAddress()),
                "peer " + id,
                ConnectionSettings.DEFAULT,
                FieldTable.EMPTY,
                this,
                this);
        this.machine = new ProtocolNegotiation(List.of(new Amqp091()), context, chosen -> machine = chosen);
        FrameWriter.protocolHeader(unread);
        send(0, new Method.ConnectionStartOk(clientProperties, "PLAIN", "\0guest\0guest".getBytes(UTF_8), "en_US"));
        send(0, new Method.ConnectionTuneOk(2047, FRAME_MAX, 0));
        send(0, new Method.ConnectionOpen(SimulatedNode.VHOST));
    }

    public void send(int channel, Method what) {
        FrameWriter.method(unread, channel, what);
        decodeSoon();
    }

    public void publish(int channel, String exchange, String key, MessageProperties with, String text) {
        publish(channel, exchange, key, with, text, false);
    }

    public void publish(
            int channel, String exchange, String key, MessageProperties with, String text, boolean mandatory) {
        FrameWriter.method(unread, channel, new Method.BasicPublish(exchange, key, mandatory, false));
        FrameWriter.content(unread, channel, PropertiesCodec.encode(with), text.getBytes(UTF_8), FRAME_MAX);
        decodeSoon();
    }

    private void decodeSoon() {
        if (!decoding && !closed) {
            decoding = true;
            node.execute(loop, this::decode);
        }
    }

    private void decode() {
        decoding = false;
        if (!closed) {
            loop.run(() -> machine.onBytes(unread));
            unread.discardReadBytes();
        }
    }

    /** Whether a publish would be blocked now. */
    public boolean mustWait() {
        return machine.isPaused() || !node.broker().backpressure().alarms().isEmpty();
    }

    /** Whether the broker has stopped processing this client's input, because it has published during an alarm. */
    public boolean isHeldByAlarm() {
        return isWaiting() && !node.broker().backpressure().alarms().isEmpty();
    }

    public boolean isBlocked() {
        return !closed && machine.isSuspended();
    }

    /** Whether the broker has not yet processed all that this client has sent. */
    public boolean isWaiting() {
        return unread.isReadable();
    }

    /** Passes the broker's output to the listener. */
    public void listen() {
        while (out.isReadable() && reader.next(out)) {
            ByteBuf payload = out.slice(reader.payloadIndex(), reader.payloadLength());
            switch (reader.type()) {
                case FrameReader.METHOD -> {
                    Method read = Method.read(payload);
                    if (read instanceof Method.BasicDeliver
                            || read instanceof Method.BasicGetOk
                            || read instanceof Method.BasicReturn) {
                        method = read;
                    } else {
                        listener.received(reader.channel(), read, null);
                    }
                }
                case FrameReader.HEADER -> {
                    bodyLeft = payload.getLong(4);
                    properties = PropertiesCodec.decode(
                            ByteBufUtil.getBytes(payload, HEADER_FIXED, payload.readableBytes() - HEADER_FIXED));
                    body = new StringBuilder();
                }
                default -> {
                    body.append(payload.toString(UTF_8));
                    bodyLeft -= payload.readableBytes();
                }
            }
            Method of = method;
            MessageProperties with = properties;
            if (of != null && with != null && bodyLeft == 0) {
                method = null;
                properties = null;
                listener.received(reader.channel(), of, new Content(with, body.toString()));
            }
        }
        if (!out.isReadable()) {
            out.clear();
        }
    }

    /**
     * Lets the connection check its timeouts, as its transport does every second. That begins after the handshake, which would
     * otherwise time out if the node stalls, and this client cannot connect again.
     */
    public void tick() {
        node.execute(loop, () -> {
            if (isOpened) {
                loop.run(() -> machine.onTick(loop.nowMillis()));
            }
        });
    }

    /** Makes the broker close the connection, as an operator can. */
    public void shutDown() {
        node.execute(loop, () -> loop.run(() -> machine.shutDown("closed by the test")));
    }

    /** Breaks the connection. Data in flight is lost. */
    public void hangUp() {
        if (!closed) {
            closed = true;
            node.execute(loop, () -> loop.run(machine::onClosed));
        }
    }

    @Override
    public ByteBuf reserve(int bytes) {
        return out.ensureWritable(bytes);
    }

    @Override
    public boolean isWritable() {
        return true;
    }

    @Override
    public long unwrittenBytes() {
        return 0;
    }

    @Override
    public void resume() {
        decodeSoon();
    }

    @Override
    public void read(boolean on) {}

    /**
     * Fails the test, with two exceptions. The broker's decision to close can cross with the client's own hang-up. And if
     * the store has failed, clients that wait for the disk get an error instead.
     */
    @Override
    public void close() {
        if (!closed && !node.isBroken()) {
            throw new AssertionError("nothing here is a reason to close a connection");
        }
    }

    @Override
    public void named(String clientName) {}

    @Override
    public void opened(String user, String vhost) {
        isOpened = true;
    }

    @Override
    public void failed(String reason) {
        if (!node.isBroken()) {
            throw new AssertionError(reason);
        }
    }

    @Override
    public void channelFailed(int channel, String reason) {}

    @Override
    public void closing(String why) {}

    @Override
    public void removed(String what) {}

    @Override
    public void tookOver(QueueRecord queue, String consumerTag, String cause) {
        takeovers.add(queue.name() + ": " + cause);
    }

    /** The queue and the cause of each takeover that the transport would have logged, the oldest first. */
    public List<String> takeovers() {
        return List.copyOf(takeovers);
    }
}
