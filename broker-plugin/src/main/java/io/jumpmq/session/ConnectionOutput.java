package io.jumpmq.session;

import io.netty.buffer.ByteBuf;

/** The socket operations that a connection needs. Called on the connection's loop. */
public interface ConnectionOutput {
    /**
     * Returns the output buffer, with space for at least {@code bytes} more. It is flushed at the end of the loop's
     * turn.
     */
    ByteBuf reserve(int bytes);

    /** Whether the socket accepts more output. If not, {@link Connection#onWritable} is called when it does again. */
    boolean isWritable();

    /** The approximate number of written bytes that the socket has not accepted yet; 0 if there are only a few. */
    long unwrittenBytes();

    /**
     * Schedules further reading and decoding, after {@link Connection#isSuspended} or {@link Connection#isPaused} was
     * true.
     */
    void resume();

    /** Stops or starts reading from the socket, so that back-pressure reaches the client. */
    void read(boolean on);

    /** Closes the socket once all pending output has been sent. */
    void close();
}
