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
 * One AMQP 0-9-1 connection: bytes and ticks go in, frames and requests come out. Not thread-safe; it belongs to its loop
 * with all its channels. What it expects and knows is its state: a {@link Handshake}, an {@link OpenConnection}, closing, closed.
 *
 * <p>While an answer is awaited, only changes of the catalog may follow each other at once ({@link TopologyChanges}).
 */
final class ConnectionMachine extends PacedConnection<ConnectionState> {
    /** How much room a method frame of ours may take; longer ones make the buffer grow. */
    private static final int METHOD_ROOM = 512;

    private final InboundFrames frames = new InboundFrames();

    /** The method that a channel is carrying out. */
    private int methodId;

    ConnectionMachine(ConnectionContext context) {
        super(context, new ConnectionState.Closed());
    }

    /** Offers what the server has. */
    void begin() {
        become(new Handshake.AwaitingStartOk(this));
        frames.frameMax(Login.maxFrameBytes(context(), ConnectionSettings.FRAME_MIN_BYTES));
        StringJoiner mechanisms = new StringJoiner(" ");
        Login.offeredTo(context()).forEach(mechanism -> mechanisms.add(mechanism.name()));
        send(0, new Method.ConnectionStart(0, 9, context().serverProperties(), mechanisms.toString(), "en_US"));
    }

    // Frames in.

    @Override
    protected void decode(ByteBuf in) {
        while (!isSuspended() && !state().isOver()) {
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
                    in.skipBytes(in.readableBytes()); // No frame begins here, and nobody can tell where one does.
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
     * Answers every close, and leaves it to the client to hang up: one that meets the end of the stream right behind close-ok may
     * take that for a failure. {@link ConnectionState.Closing} bounds the wait.
     */
    private void onClose() {
        context().listener().closing("client closed the connection");
        if (isClosing()) {
            send(0, new Method.ConnectionCloseOk());
            return;
        }
        suspend(); // A second close is not answered before the queues have their messages back, either.
        leave(Departure.closed(context()), () -> {
            send(0, new Method.ConnectionCloseOk());
            resume();
        });
    }

    // From one state to the next.

    private boolean isClosing() {
        return state() instanceof ConnectionState.Closing;
    }

    /** What was agreed on with the client. */
    void tune(int frameMaxBytes, long heartbeatMillis) {
        frames.frameMax(frameMaxBytes);
        agree(2 * heartbeatMillis, heartbeatMillis);
    }

    /** Ends what the state has begun, and expects nothing but the client's goodbye from then on. */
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
        left.closeChannels(Departure.failed(context()), () -> {});
        memory().release();
        left.release(() -> {});
    }

    // Mistakes and defects.

    @Override
    public void fail(AmqpException failure) {
        methodId = 0;
        fail(0, failure);
    }

    /** Answers a mistake on the smallest scope. */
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

    /** Notes which method is being carried out, to be named when it fails. */
    void during(int id) {
        methodId = id;
    }

    /** There is no memory for what this connection wants: it ends, so that the others can go on. */
    void outOfMemory(OutOfMemoryError failure) {
        // First of all: what it holds may be what lacks.
        state().closeChannels(Departure.failed(context()), () -> {});
        memory().release();
        context().listener().failed("out of memory for this connection's traffic: " + failure.getMessage());
        try {
            fail(new AmqpException(ReplyCode.RESOURCE_ERROR, "out of memory"));
        } catch (OutOfMemoryError again) {
            close(); // Not even for a goodbye.
        }
    }

    /** Something went wrong here that nobody expected: it ends this connection, and is told to who can log it. */
    @Override
    public void defect(Throwable defect) {
        if (defect instanceof OutOfMemoryError failure) {
            outOfMemory(failure);
            return;
        }
        fail(0, new AmqpException(ReplyCode.INTERNAL_ERROR, "INTERNAL_ERROR"));
        context().loop().survived(defect);
    }

    // Frames out.

    @Override
    protected void missed() {
        context().listener().failed("missed heartbeats from client, timeout: " + heartbeatSeconds() + "s");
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
