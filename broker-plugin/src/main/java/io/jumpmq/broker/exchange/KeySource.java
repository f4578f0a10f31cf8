package io.jumpmq.broker.exchange;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.plugin.PublishedMessage;
import io.jumpmq.ring.hash.HashAlgorithm;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The part of a message that is hashed: a header, a property, or else its routing key. Keys in a CC header are never
 * hashed.
 *
 * @param property message_id, correlation_id or timestamp
 */
public record KeySource(@Nullable String header, @Nullable String property) {
    /** Returns the routing key, header or property that is hashed; null if the message lacks it. */
    public @Nullable Object keyOf(PublishedMessage message) {
        if (header == null && property == null) {
            return message.routingKey();
        }
        if (header != null) {
            return message.header(header);
        }
        return switch (String.valueOf(property)) {
            case "message_id" -> message.messageId();
            case "correlation_id" -> message.correlationId();
            default -> {
                Long timestamp = message.timestamp();
                yield timestamp == null ? null : timestamp.toString();
            }
        };
    }

    /**
     * Hashes a key of any type. A key of a type that cannot be hashed, such as a table, gets the hash of a missing key.
     */
    public static long hash(HashAlgorithm algorithm, @Nullable Object value) {
        if (value instanceof String text) {
            return algorithm.hash(text.getBytes(UTF_8));
        } else if (value instanceof byte[] bytes) {
            return algorithm.hash(bytes);
        } else if (value instanceof Boolean truth) {
            return algorithm.hashOfBoolean(truth);
        } else if (value instanceof Double || value instanceof Float) {
            return algorithm.hash(((Number) value).doubleValue());
        } else if (value instanceof Byte
                || value instanceof Short
                || value instanceof Integer
                || value instanceof Long) {
            return algorithm.hash(((Number) value).longValue());
        } else if (value instanceof Instant time) {
            return algorithm.hash(time.getEpochSecond());
        } else if (value instanceof List<?> list) {
            if (list.isEmpty()) {
                return algorithm.hashOfEmptyArray();
            }
            return hash(algorithm, list.get(0));
        }
        return algorithm.hashOfNothing();
    }

    /** A key of any type, as reports show it. */
    public static byte[] bytes(@Nullable Object key) {
        return key instanceof byte[] bytes ? bytes : String.valueOf(key).getBytes(UTF_8);
    }

    @Override
    public String toString() {
        return header != null ? "header " + header : property != null ? "property " + property : "routing key";
    }
}
