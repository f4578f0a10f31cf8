package io.jumpmq.session.amqp10;

import io.jumpmq.session.ConnectionContext;
import io.jumpmq.session.Departure;
import io.jumpmq.session.PacedConnection;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import io.netty.buffer.ByteBuf;

/**
 * One AMQP 1.0 connection: bytes and ticks go in, frames and requests come out. Not thread-safe; it belongs to its loop with all
 * its sessions and links. What it expects and knows is its state: a {@link Handshake}, an {@link OpenConnection}, ended.
 */
final class ConnectionMachine extends PacedConnection<ConnectionState> {

    ConnectionMachine(ConnectionContext context) {
        super(context, new ConnectionState.Ended());
    }

    /** Offers a login, or to begin with one. */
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
            while (!isSuspended() && state().take(in)) {
                // There may be more.
            }
        });
    }

    // Mistakes and defects.

    /** Does something for this connection: a mistake met there ends it, and so does a defect. */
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
        if (!state().isOver()) {
            context().listener().failed(failure.replyText());
            state().explain(failure);
            close(Departure.after(context(), failure));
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

    /** There is no memory for what this connection wants: it ends, so that the others can go on. */
    private void outOfMemory(OutOfMemoryError failure) {
        memory().release();
        try {
            fail(new AmqpException(
                    ReplyCode.RESOURCE_ERROR, "out of memory for this connection's traffic: " + failure.getMessage()));
        } catch (OutOfMemoryError again) {
            close(); // Not even for a goodbye.
        }
    }

    // The end.

    /** Closes the socket when all that was written has left, and gives back what it held. */
    @Override
    public void close() {
        close(Departure.failed(context()));
    }

    private void close(Departure departure) {
        end().release(departure, () -> {});
        context().output().close();
    }

    /** Closes the socket when what it held is back, and a last word was said. */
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
        end().release(Departure.failed(context()), () -> {});
    }

    // Time.

    @Override
    protected void missed() {
        fail(new AmqpException(ReplyCode.RESOURCE_ERROR, "idle time-out expired: no frame received from the client"));
    }

    @Override
    protected void beat() {
        FrameCodec.get().write(reserve(FrameCodec.HEADER_BYTES), FrameCodec.AMQP, 0, null);
    }
}
