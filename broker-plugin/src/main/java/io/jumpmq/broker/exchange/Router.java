package io.jumpmq.broker.exchange;

import io.jumpmq.amqp.FieldTable;
import io.jumpmq.broker.message.Message;
import io.jumpmq.ring.DestinationCodec;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The bindings of one exchange. Any thread routes; the catalog's thread makes all other calls.
 *
 * @deprecated implement {@link io.jumpmq.plugin.Router}
 */
@Deprecated
public interface Router {
    /**
     * Checks a binding before it is added.
     *
     * @throws io.jumpmq.amqp.AmqpException when it is invalid
     */
    default void validate(String key, FieldTable arguments) {}

    /** Adds a binding that does not exist yet. */
    void bind(Binding binding);

    /** Removes an existing binding. */
    void unbind(Binding binding);

    /** Whether a new binding replaces the one that its destination already has. */
    default boolean oneBindingPerDestination() {
        return false;
    }

    /** Adds the destinations of a message. */
    void route(Message message, byte[] routingKey, RouteBuffer<Destination> out);

    /** Whether the broker may cache the destinations of a routing key. */
    default boolean mayRepeat() {
        return true;
    }

    /** The router's state, or null if its bindings determine it. */
    default byte @Nullable [] snapshot(DestinationCodec<Destination> names) {
        return null;
    }

    /**
     * Replaces the router's state by a snapshot.
     *
     * @return the binding key of each destination
     * @throws IllegalArgumentException when the snapshot is invalid
     */
    default Map<Destination, String> restore(byte[] snapshot, DestinationCodec<Destination> names) {
        throw new IllegalArgumentException("this exchange has no state but its bindings");
    }
}
