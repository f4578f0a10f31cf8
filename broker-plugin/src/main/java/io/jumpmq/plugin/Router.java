package io.jumpmq.plugin;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Holds the bindings of one exchange and routes its messages. {@link io.jumpmq.plugin} describes which threads call
 * each method.
 */
public interface Router {
    /**
     * Checks a binding before it is added. Must not change any state.
     *
     * @throws RefusedException if the binding is invalid
     */
    default void validate(Binding binding) {}

    /** Adds a new binding. Must succeed for every binding that {@link #validate} has accepted. */
    void bind(Binding binding);

    /** Removes an existing binding, because a client unbinds it or its destination is deleted. Must succeed. */
    void unbind(Binding binding);

    /**
     * Passes a message's destinations to {@code found}. Any thread may call this.
     *
     * @param routingKey the message's own key, or one from its CC and BCC headers; the broker calls this once for each
     *     key
     * @param found accepts the destinations, and ignores duplicates
     */
    void route(PublishedMessage message, byte[] routingKey, Consumer<Destination> found);

    /**
     * Whether the broker may cache the destinations of a routing key until a binding changes, which makes routing
     * cheaper. Return false if the type routes by more than the key, or must see every message. The result must never
     * change.
     */
    default boolean mayRepeat() {
        return false;
    }

    /**
     * Returns the router's state, or null if replaying its bindings in their original order restores it.
     *
     * <p>The broker stores the bytes unchanged, and a later version of the plugin may read them, so they should begin
     * with a format version.
     */
    default byte @Nullable [] snapshot(DestinationNames names) {
        return null;
    }

    /**
     * Replaces the router's state with a snapshot. The broker has already added exactly the bindings that the snapshot
     * was taken with.
     *
     * @throws IllegalArgumentException if the router cannot read the snapshot
     */
    default void restore(byte[] snapshot, DestinationNames names) {
        throw new IllegalArgumentException("this type of exchange has no state but its bindings");
    }
}
