package io.jumpmq.plugin;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a message that a {@link Router} can read. Everything except the routing key is decoded on each call, so
 * a router should read only the values that it needs, and each only once.
 */
public interface PublishedMessage {
    /** The message's own routing key in UTF-8, not a key from its CC header. The array must not be modified. */
    byte[] routingKey();

    /** A header's value; null if it is void or missing. */
    @Nullable Object header(String name);

    /** All headers, in the publisher's order. */
    Map<String, @Nullable Object> headers();

    @Nullable String messageId();

    @Nullable String correlationId();

    /** The message's timestamp property, in seconds since 1970. */
    @Nullable Long timestamp();
}
