package io.jumpmq.session;

import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/** Where a connection is in its life, as far as that is the same in all protocols. A state holds exactly what is known by then. */
public interface Stage {
    /** Whether its client has yet to open the connection: that may not take for ever. */
    default boolean isHandshake() {
        return false;
    }

    /** Whether nothing is read or written any more. */
    default boolean isOver() {
        return false;
    }

    /** Whether the client's token has expired. */
    default boolean hasExpired(long wallMillis) {
        return false;
    }

    /** The client may have read something: what waits for that goes on. */
    default void writeWaiting() {}

    /** To be called about every second. */
    default void onTick(long nowMillis) {}

    /** {@link Connection#onLastBytes}. */
    default void onLastBytes(ByteBuf in) {}

    /** Gives back all that belongs to this connection alone, then goes on. */
    default void release(Runnable then) {
        then.run();
    }

    /** For operators; null when it is not open. */
    default @Nullable ConnectionInfo describe(ConnectionInfo.Socket socket) {
        return null;
    }
}
