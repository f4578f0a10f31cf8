package io.jumpmq.session.amqp091;

import io.jumpmq.amqp.FrameReader;
import io.jumpmq.amqp.FrameWriter;
import io.jumpmq.amqp.Method;
import io.jumpmq.session.ConnectionContext;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.session.Countdown;
import io.jumpmq.session.Departure;
import io.jumpmq.session.Login;
import io.jumpmq.session.PacedConnection;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import io.netty.buffer.ByteBuf;
import java.util.StringJoiner;

/**
 * The state machine of one AMQP 0-9-1 connection. It receives bytes and clock ticks, and produces frames and requests
 * to the broker. Its states are {@link Handshake}, {@link OpenConnection}, closing and closed. Not thread-safe; it and
 * all its channels belong to one loop.
 *
 * <p>Methods are processed one at a time. Only catalog changes may be pipelined ({@link TopologyChanges}).
 */
final class ConnectionMachine extends PacedConnection<ConnectionState> {
    /** The space reserved for an outgoing method frame. A longer frame makes the buffer grow. */
    private static final int METHOD_ROOM = 512;

    private final InboundFrames frames = new InboundFrames();

    /** The id of the method being processed, for error replies. */
    private int methodId;

    ConnectionMachine(ConnectionContext context) {
        super(context, new ConnectionState.Closed());
    }

    /** Sends connection.start. */
    void begin() {
        become(new Handshake.AwaitingStartOk(this));
        frames.frameMax(Login.maxFrameBytes(context(), ConnectionSettings.FRAME_MIN_BYTES));
        StringJoiner mechanisms = new StringJoiner(" ");
        Login.offeredTo(context()).forEach(mechanism -> mechanisms.add(mechanism.name()));
        send(0, new Method.ConnectionStart(0, 9, context().serverProperties(), mechanisms.toString(), "en_US"));
    }

    // Incoming frames.

    @Override
    protected void decode(ByteBuf in) {
        while (!state().isOver() && mayDecode(in)) {
            int number = 0;
            int start = in.readerIndex();
            methodId = 0;
            try {
                if (!frames.next(in)) {
                    return;
                }
                if (state().defers(frames)) {
                    frames.putBack(start);
                    return;
                }
                number = frames.channel();
                methodId = frames.methodId();
                if (number == 0) {
                    onConnectionFrame();
                } else {
                    state().onChannelFrame(frames);
                }
            } catch (AmqpException e) {
                if (state().defersMistakes()) {
                    frames.putBack(start);
                    return;
                }
                fail(number, e);
                if (in.readerIndex() == start) {
                    in.skipBytes(in.readableBytes()); // Framing is lost: the start of the next frame is unknown.
                }
            } catch (RuntimeException | Error e) {
                defect(e);
            }
        }
    }

    InboundFrames frames() {
        return frames;
    }

    private void onConnectionFrame() {
        frames.requireKnown();
        if (frames.isMethod()) {
            onConnectionMethod(frames.method());
        } else if (!frames.isHeartbeat()) {
            throw frames.unexpected();
        }
    }

    private void onConnectionMethod(Method method) {
        if (method instanceof Method.ConnectionClose) {
            onClose();
        } else if (method instanceof Method.ConnectionCloseOk && isClosing()) {
            close();
        } else {
            state().onMethod(method);
        }
    }

    /**
     * Answers every connection.close, and lets the client close the socket. A client that sees the end of the stream
     * right after close-ok may treat it as a failure. {@link ConnectionState.Closing} bounds the wait.
     */
    private void onClose() {
        context().listener().closing("client closed the connection");
        if (isClosing()) {
            send(0, new Method.ConnectionCloseOk());
            return;
        }
        // Stop decoding, so that a second connection.close is not answered before the deliveries are requeued.
        suspend();
        leave(Departure.ofClient(context()), () -> {
            send(0, new Method.ConnectionCloseOk());
            resume();
        });
    }

    // State transitions.

    private boolean isClosing() {
        return state() instanceof ConnectionState.Closing;
    }

    /** Applies the negotiated frame size and heartbeat interval. */
    void tune(int frameMaxBytes, long heartbeatMillis) {
        frames.frameMax(frameMaxBytes);
        agree(2 * heartbeatMillis, heartbeatMillis);
    }

    /** Closes the channels, releases the connection's resources, and enters the closing state. */
    private void leave(Departure departure, Runnable then) {
        ConnectionState left = state();
        Countdown both = new Countdown(2, then);
        left.closeChannels(departure, both);
        become(new ConnectionState.Closing(this, context().loop().nowMillis(), left.isBlocked()));
        left.release(both);
    }

    private void leave(Departure departure, ReplyCode reply, String text, int failedMethod) {
        state().closeChannels(departure, () -> {});
        send(0, new Method.ConnectionClose(reply.code(), text, failedMethod >>> 16, failedMethod & 0xffff));
        leave(departure, () -> {});
    }

    @Override
    public void close() {
        if (!state().isOver()) {
            become(new ConnectionState.Ending(state()));
        }
        context().output().close();
    }

    @Override
    public void shutDown(String reason) {
        context().listener().closing(reason);
        if (state() instanceof OpenConnection) {
            leave(
                    Departure.interrupted(context()),
                    ReplyCode.CONNECTION_FORCED,
                    ReplyCode.CONNECTION_FORCED.text(reason),
                    0);
        } else {
            close();
        }
    }

    @Override
    public void onClosed() {
        ConnectionState left = state();
        become(new ConnectionState.Closed());
        left.closeChannels(Departure.ofClient(context()), () -> {});
        memory().release();
        left.release(() -> {});
    }

    // Protocol errors and internal errors.

    @Override
    public void fail(AmqpException failure) {
        methodId = 0;
        fail(0, failure);
    }

    /** Reports an error by closing the channel if that is enough, and otherwise the connection. */
    void fail(int number, AmqpException failure) {
        if (state().isOver() || isClosing()) {
            return;
        }
        int failedMethod = methodId;
        boolean ofChannel = number != 0 && !failure.reply().closesConnection();
        if (ofChannel && state().failChannel(number, failure, failedMethod)) {
            return;
        }
        context().listener().failed(failure.replyText());
        if (state().owesGoodbye()) {
            leave(Departure.after(context(), failure), failure.reply(), failure.replyText(), failedMethod);
        } else {
            close();
        }
    }

    /** Records the method being processed, so that an error reply can name it. */
    void during(int id) {
        methodId = id;
    }

    /** Closes this connection after an allocation for it has failed, so that other connections can continue. */
    void outOfMemory(OutOfMemoryError failure) {
        // Free the connection's memory first, because the steps below need some.
        state().closeChannels(Departure.ofClient(context()), () -> {});
        memory().release();
        context().listener().failed("out of memory for this connection's traffic: " + failure.getMessage());
        try {
            fail(new AmqpException(ReplyCode.RESOURCE_ERROR, "out of memory"));
        } catch (OutOfMemoryError again) {
            close(); // There is not even memory for connection.close.
        }
    }

    /** Closes this connection after an unexpected internal error, and reports the error to the loop for logging. */
    @Override
    public void defect(Throwable defect) {
        if (defect instanceof OutOfMemoryError failure) {
            outOfMemory(failure);
            return;
        }
        fail(0, new AmqpException(ReplyCode.INTERNAL_ERROR, "INTERNAL_ERROR"));
        context().loop().survived(defect);
    }

    // Outgoing frames.

    @Override
    protected void missed(Departure departure) {
        context().listener().failed("missed heartbeats from client, timeout: " + heartbeatSeconds() + "s");
        state().closeChannels(departure, () -> {});
        close();
    }

    @Override
    protected void beat() {
        FrameWriter.heartbeat(reserve(FrameReader.OVERHEAD));
    }

    void send(int channel, Method method) {
        if (!state().isOver()) {
            FrameWriter.method(reserve(METHOD_ROOM), channel, method);
        }
    }
}
