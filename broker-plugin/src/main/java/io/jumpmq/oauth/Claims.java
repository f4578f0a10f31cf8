package io.jumpmq.oauth;

import static io.jumpmq.oauth.InvalidTokenException.quoted;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A token's payload. Only the claims that the broker uses must have their standard types. */
record Claims(Map<String, Object> values) {
    private static final ObjectMapper JSON = new ObjectMapper();

    /**
     * Parses a token's JSON payload. A claim may be repeated only with the same value. A numeric {@code sub} is
     * converted to text.
     */
    static Claims parse(String payload) {
        Map<String, Object> values = new HashMap<>();
        try (JsonParser parser = JSON.createParser(payload)) {
            boolean isObject = parser.nextToken() == JsonToken.START_OBJECT;
            for (String name = parser.nextFieldName(); name != null; name = parser.nextFieldName()) {
                parser.nextToken();
                Object value = parser.readValueAs(Object.class);
                if (values.containsKey(name) && !Objects.equals(values.get(name), value)) {
                    throw new InvalidTokenException("its claim " + quoted(name) + " has two different values");
                }
                values.put(name, value);
            }
            if (!isObject || parser.nextToken() != null) {
                throw notAnObject();
            }
        } catch (IOException e) {
            throw notAnObject();
        }
        values.computeIfPresent("sub", (name, value) -> value instanceof Number ? value.toString() : value);
        return new Claims(values);
    }

    private static InvalidTokenException notAnObject() {
        return new InvalidTokenException("its payload is not a JSON object");
    }

    @Nullable String issuer() {
        return typed("iss", String.class, "a string");
    }

    /**
     * The audiences in the {@code aud} claim. As in RabbitMQ, a single string is split at spaces, but the entries of a
     * list are not.
     */
    List<String> audience() {
        return ResourceServer.listed(values.get("aud")).toList();
    }

    /**
     * Reads a claim that holds seconds since 1970; null if it is absent. The time is clamped to the range of a long in
     * milliseconds.
     */
    @Nullable Instant time(String name) {
        Number seconds = typed(name, Number.class, "a number");
        return seconds == null ? null : Instant.ofEpochMilli((long) (seconds.doubleValue() * 1000));
    }

    private <T> @Nullable T typed(String name, Class<T> type, String expected) {
        Object value = values.get(name);
        if (value != null && !type.isInstance(value)) {
            throw new InvalidTokenException("its claim '" + name + "' is not " + expected + ": " + quoted(value));
        }
        return type.cast(value);
    }
}
