package io.jumpmq.session.amqp10;

import io.jumpmq.session.ConnectionContext;
import io.jumpmq.session.Departure;
import io.jumpmq.session.PacedConnection;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import io.netty.buffer.ByteBuf;

/**
 * The state machine of one AMQP 1.0 connection. It receives bytes and clock ticks, and produces frames and requests to
 * the broker. Its states are {@link Handshake}, {@link OpenConnection} and ended. Not thread-safe; it and all its
 * sessions and links belong to one loop.
 */
final class ConnectionMachine extends PacedConnection<ConnectionState> {

    ConnectionMachine(ConnectionContext context) {
        super(context, new ConnectionState.Ended());
    }

    /** Starts SASL. A client that skipped SASL is sent the SASL header and disconnected. */
    void begin(long header) {
        if (header == Amqp10.SASL_HEADER) {
            Handshake.AwaitingLogin login = new Handshake.AwaitingLogin(this);
            become(login);
            login.begin();
        } else {
            reserve(Long.BYTES).writeLong(Amqp10.SASL_HEADER);
            context().listener().failed("AMQP 1.0 without SASL is not supported: enable SASL in the client");
            close();
        }
    }

    @Override
    protected void decode(ByteBuf in) {
        guard(() -> {
            while (mayDecode(in) && state().take(in)) {
                // The loop's condition does the work, one frame at a time.
            }
        });
    }

    // Protocol errors and internal errors.

    /** Runs an action, and closes the connection if it fails with a protocol error or an internal error. */
    void guard(Runnable action) {
        try {
            action.run();
        } catch (AmqpException e) {
            fail(e);
        } catch (RuntimeException | Error e) {
            defect(e);
        }
    }

    @Override
    public void fail(AmqpException failure) {
        fail(failure, Departure.after(context(), failure));
    }

    private void fail(AmqpException failure, Departure departure) {
        if (!state().isOver()) {
            context().listener().failed(failure.replyText());
            state().explain(failure);
            close(departure);
        }
    }

    @Override
    public void defect(Throwable defect) {
        if (defect instanceof OutOfMemoryError failure) {
            outOfMemory(failure);
            return;
        }
        fail(new AmqpException(ReplyCode.INTERNAL_ERROR, "internal error; see the broker log for details"));
        context().loop().survived(defect);
    }

    /** Closes this connection after an allocation for it has failed, so that other connections can continue. */
    private void outOfMemory(OutOfMemoryError failure) {
        memory().release();
        try {
            fail(new AmqpException(
                    ReplyCode.RESOURCE_ERROR, "out of memory for this connection's traffic: " + failure.getMessage()));
        } catch (OutOfMemoryError again) {
            close(); // There is not even memory for a close frame.
        }
    }

    // Closing.

    /** Releases the connection's resources, and closes the socket once all pending output has been sent. */
    @Override
    public void close() {
        close(Departure.ofClient(context()));
    }

    private void close(Departure departure) {
        end().release(departure, () -> {});
        context().output().close();
    }

    /** Returns the connection's deliveries to their queues, then runs {@code goodbye} and closes the socket. */
    void close(Departure departure, Runnable goodbye) {
        end().release(departure, () -> {
            goodbye.run();
            context().output().close();
        });
    }

    private ConnectionState end() {
        ConnectionState left = state();
        become(new ConnectionState.Ended());
        return left;
    }

    @Override
    public void shutDown(String reason) {
        if (!state().isOver()) {
            context().listener().closing(reason);
            state().explain(new AmqpException(ReplyCode.CONNECTION_FORCED, reason));
            close(Departure.interrupted(context()));
        }
    }

    @Override
    public void onClosed() {
        memory().release();
        end().release(Departure.ofClient(context()), () -> {});
    }

    // Heartbeats.

    @Override
    protected void missed(Departure departure) {
        fail(
                new AmqpException(ReplyCode.RESOURCE_ERROR, "idle time-out expired: no frame received from the client"),
                departure);
    }

    @Override
    protected void beat() {
        FrameCodec.get().write(reserve(FrameCodec.HEADER_BYTES), FrameCodec.AMQP, 0, null);
    }
}
