package io.jumpmq.session;

import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The protocol-independent view of a connection's state, such as the handshake or the open connection. Each state holds
 * only the data that is known at that stage.
 */
public interface Stage {
    /** Whether the connection is not open yet, so that the handshake timeout applies. */
    default boolean isHandshake() {
        return false;
    }

    /** Whether nothing is read or written any more. */
    default boolean isOver() {
        return false;
    }

    /** Whether the client's OAuth 2 token has expired. */
    default boolean hasExpired(long wallMillis) {
        return false;
    }

    /** Writes the output that was waiting for the client to read. */
    default void writeWaiting() {}

    /** Checks the timeouts of this state. Must be called about once a second. */
    default void onTick(long nowMillis) {}

    /** The current delivery of each channel or link that has one. */
    default Stream<CurrentDelivery> currentDeliveries() {
        return Stream.empty();
    }

    /** See {@link Connection#unsettled}. */
    default List<DeliveryInfo> unsettled(DeliveryInfo.Selection selection) {
        return List.of();
    }

    /** See {@link Connection#onLastBytes}. */
    default void onLastBytes(ByteBuf in) {}

    /** Releases what the connection holds in the broker, such as its exclusive queues, and then runs {@code then}. */
    default void release(Runnable then) {
        then.run();
    }

    /** Returns a snapshot for the management API, or null if the connection is not open. */
    default @Nullable ConnectionInfo describe(ConnectionInfo.Socket socket) {
        return null;
    }
}
