package io.jumpmq.cli.perf;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.amqp.FrameReader;
import io.jumpmq.amqp.FrameWriter;
import io.jumpmq.amqp.Method;
import io.jumpmq.value.FieldTable;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.Closeable;
import java.io.IOException;
import java.util.Map;

/** A blocking AMQP 0-9-1 connection with one channel. One thread may write while another reads. */
final class Link implements Closeable {
    private static final int CHANNEL = 1;

    private final Wire wire;
    private final ByteBuf in;
    private final FrameReader frames = new FrameReader(0);
    private int frameMax;

    private Link(Wire wire) {
        this.wire = wire;
        this.in = wire.in;
    }

    /**
     * Connects, logs in and opens a channel.
     *
     * @throws IOException if the broker is unreachable or refuses the connection
     */
    static Link open(Target target) throws IOException {
        return Wire.open(target, wire -> {
            Link link = new Link(wire);
            link.shakeHands(target);
            return link;
        });
    }

    private void shakeHands(Target target) throws IOException {
        ByteBuf out = Unpooled.buffer();
        FrameWriter.protocolHeader(out);
        write(out);
        await(Method.ConnectionStart.class);
        byte[] response = ("\0" + target.user() + "\0" + target.password()).getBytes(UTF_8);
        FieldTable capabilities = FieldTable.of(Map.of("authentication_failure_close", true, "basic.nack", true));
        send(
                0,
                new Method.ConnectionStartOk(
                        FieldTable.of(Map.of("product", "jumpmq perf", "capabilities", capabilities)),
                        "PLAIN",
                        response,
                        "en_US"));
        Method.ConnectionTune tune = await(Method.ConnectionTune.class);
        frameMax = (int) tune.frameMax();
        // Heartbeats are off, because they would disturb the measurement and the sockets are busy anyway.
        send(0, new Method.ConnectionTuneOk(tune.channelMax(), tune.frameMax(), 0));
        send(0, new Method.ConnectionOpen(target.vhost()));
        await(Method.ConnectionOpenOk.class);
        send(CHANNEL, new Method.ChannelOpen());
        await(Method.ChannelOpenOk.class);
    }

    int frameMax() {
        return frameMax;
    }

    /** Sends a method on the channel and waits for its answer. */
    <M extends Method> M call(Method method, Class<M> answer) throws IOException {
        send(CHANNEL, method);
        return await(answer);
    }

    void send(Method method) throws IOException {
        send(CHANNEL, method);
    }

    private void send(int channel, Method method) throws IOException {
        ByteBuf out = Unpooled.buffer();
        FrameWriter.method(out, channel, method);
        write(out);
    }

    /** Writes the whole buffer, and empties it. */
    void write(ByteBuf out) throws IOException {
        wire.write(out);
    }

    private <M extends Method> M await(Class<M> type) throws IOException {
        while (true) {
            Method method = nextMethod();
            if (type.isInstance(method)) {
                return type.cast(method);
            }
            refuse(method);
        }
    }

    /** Throws if the method closes the channel or the connection. */
    private static void refuse(Method method) throws IOException {
        if (method instanceof Method.ConnectionClose close) {
            throw new IOException("broker error: " + close.replyText());
        } else if (method instanceof Method.ChannelClose close) {
            throw new IOException("broker error: " + close.replyText());
        }
    }

    private Method nextMethod() throws IOException {
        while (true) {
            while (frames.next(in)) {
                if (frames.type() == FrameReader.METHOD) {
                    return Method.read(in.slice(frames.payloadIndex(), frames.payloadLength()));
                }
            }
            wire.read();
        }
    }

    /** Receives the frames that {@link #receive} has read. */
    interface Receiver {
        void frame(FrameReader frame, ByteBuf in) throws IOException;

        /** Called after all frames of one socket read. */
        void pause() throws IOException;
    }

    /** Passes frames to the receiver as they arrive, until the socket is closed. */
    void receive(Receiver receiver) throws IOException {
        try {
            while (true) {
                while (frames.next(in)) {
                    if (frames.channel() == 0 || isClose()) {
                        refuse(Method.read(in.slice(frames.payloadIndex(), frames.payloadLength())));
                    }
                    receiver.frame(frames, in);
                }
                receiver.pause();
                wire.read();
            }
        } catch (java.nio.channels.ClosedChannelException e) {
            // This process has closed the socket.
        }
    }

    private boolean isClose() {
        return frames.type() == FrameReader.METHOD
                && frames.payloadLength() >= Integer.BYTES
                && in.getInt(frames.payloadIndex()) == Method.ChannelClose.ID;
    }

    @Override
    public void close() throws IOException {
        wire.close();
    }
}
