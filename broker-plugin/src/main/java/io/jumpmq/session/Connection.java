package io.jumpmq.session;

import io.netty.buffer.ByteBuf;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of one client connection, in any protocol. The transport (the code that owns the socket) feeds it
 * bytes and clock ticks, and it calls {@link ConnectionOutput} and {@link ConnectionListener}. Not thread-safe; only
 * its event loop may use it.
 */
public interface Connection {
    /**
     * Consumes the bytes that can be decoded now. The transport offers the rest again, followed by newly received
     * bytes.
     */
    void onBytes(ByteBuf in);

    /**
     * Whether decoding is suspended: the connection awaits a reply from another loop, its client has too many unread
     * replies, or an alarm blocks its publishes.
     */
    boolean isSuspended();

    /**
     * Whether the last {@link #onBytes} has left input only because the connection had used its turn or its credit. A call of {@link
     * ConnectionOutput#resume} then follows, and the transport must offer that input again before it reports the end of the
     * socket.
     */
    default boolean hasYielded() {
        return false;
    }

    /**
     * Whether the socket must not be read, for lack of flow-control credit or memory, or during an alarm. The transport
     * asks after each read, and again after {@link ConnectionOutput#resume}.
     */
    boolean isPaused();

    /**
     * Whether the socket may be read although an alarm has paused the connection. A client that exits loses the
     * messages that are still in its send buffer, so the transport reads them and keeps them undecoded for as long as
     * there is memory. The transport calls this whenever it calls {@link #isPaused}.
     *
     * @param unreadBytes the undecoded bytes that the transport has buffered
     */
    default boolean mayReadAhead(int unreadBytes) {
        return false;
    }

    /**
     * Whether the client has sent more than heartbeats in the last second, or is held up because the broker has no
     * memory for its input. Such a client has a reason not to read its socket: with blocking I/O it cannot read until
     * its write has completed.
     */
    default boolean isClientSending() {
        return false;
    }

    /** Called when the socket becomes writable again. */
    void onWritable();

    /** Checks timeouts and sends heartbeats. Must be called about once a second. */
    void onTick(long nowMillis);

    /** Closes the connection because the broker is stopping or an operator has asked for it. */
    void shutDown(String reason);

    /** Handles an unexpected internal error by closing only this connection. */
    void defect(Throwable defect);

    /**
     * Receives the bytes, possibly none, that were still undecoded when the socket closed. The messages among them are
     * published later or counted as dropped. {@link #onClosed} follows in the same turn.
     */
    default void onLastBytes(ByteBuf in) {}

    /** Called when the socket has closed. */
    void onClosed();

    /** Returns a snapshot for the management API, or null if the connection is not open. */
    @Nullable ConnectionInfo describe(ConnectionInfo.Socket socket);

    /** Returns those of the selected deliveries that the client holds. */
    default List<DeliveryInfo> unsettled(DeliveryInfo.Selection selection) {
        return List.of();
    }
}
