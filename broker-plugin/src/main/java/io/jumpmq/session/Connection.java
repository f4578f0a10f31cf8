package io.jumpmq.session;

import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * One client's connection, whichever protocol it speaks: bytes and time go in, calls on {@link ConnectionOutput} and {@link
 * ConnectionListener} come out. Not thread-safe; it belongs to its loop.
 */
public interface Connection {
    /** Takes out of the buffer what it understands; the rest comes again, with what has arrived meanwhile behind it. */
    void onBytes(ByteBuf in);

    /**
     * Whether it takes no bytes now: it waits for an answer, for its client to read those that there are, or until the broker can
     * take what it publishes.
     */
    boolean isSuspended();

    /**
     * Whether the socket must not be read, for lack of credit or memory or during an alarm. The transport asks after
     * each read, and again after {@link ConnectionOutput#resume}.
     */
    boolean isPaused();

    /**
     * Whether the socket may be read although an alarm has paused the connection. A client that exits loses what is still in its own
     * socket, so the transport keeps the bytes undecoded for as long as there is memory. It asks whenever it asks {@link #isPaused}.
     *
     * @param unreadBytes what the transport keeps now
     */
    default boolean mayReadAhead(int unreadBytes) {
        return false;
    }

    /**
     * Whether the client has sent more than heartbeats in the last second, or waits for memory to do so. A client with a blocking
     * socket cannot read meanwhile.
     */
    default boolean isClientSending() {
        return false;
    }

    /** The socket takes more again. */
    void onWritable();

    /** To be called about every second. */
    void onTick(long nowMillis);

    /** The server stops, or an operator wants this connection to end. */
    void shutDown(String reason);

    /** Something went wrong here that nobody expected: it ends this connection, and no other. */
    void defect(Throwable defect);

    /**
     * The socket is gone, and these bytes, possibly none, have not been decoded. The messages among them are published later or
     * counted as dropped. {@link #onClosed} follows in the same turn.
     */
    default void onLastBytes(ByteBuf in) {}

    /** The socket is gone. */
    void onClosed();

    /** For operators; null when it is not open. */
    @Nullable ConnectionInfo describe(ConnectionInfo.Socket socket);
}
