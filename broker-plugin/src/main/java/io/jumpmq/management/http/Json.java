package io.jumpmq.management.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.core.util.JsonParserDelegate;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.jumpmq.text.JsonErrors;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.LongString;
import java.io.IOException;
import java.io.OutputStream;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Reads and writes JSON, and converts between JSON values and AMQP field values. */
public final class Json {
    private static final ObjectMapper MAPPER = JsonMapper.builder()
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .disable(SerializationFeature.WRAP_EXCEPTIONS)
            .build();

    private static final ObjectReader PLAIN =
            MAPPER.readerFor(Object.class).without(StreamReadFeature.STRICT_DUPLICATE_DETECTION);

    private static final String NOT_JSON = "not_json";
    private static final byte[] NULL = "null".getBytes(UTF_8);
    private static final byte[] UNDEFINED = "undefined".getBytes(UTF_8);

    private Json() {}

    public static byte[] write(Object document) {
        try {
            return MAPPER.writeValueAsBytes(document);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Writes a document. An {@link HttpError} that {@code into} throws reaches the caller unchanged. */
    public static void write(Object document, OutputStream into) {
        try {
            MAPPER.writeValue(into, document);
        } catch (IOException e) {
            throw e.getCause() instanceof HttpError error ? error : new IllegalStateException(e);
        }
    }

    public static String text(Object document) {
        return new String(write(document), UTF_8);
    }

    /** Parses a JSON object. An empty body, {@code null} and {@code undefined} count as an empty object. */
    public static Fields read(byte[] body) {
        return read(body, bytes -> {});
    }

    /** Parses a JSON object, and reserves memory as the tree grows: it can be thirty times as large as its text. */
    static Fields read(byte[] body, LongConsumer reserve) {
        if (body.length == 0 || Arrays.equals(body, NULL) || Arrays.equals(body, UNDEFINED)) {
            return new Fields(MAPPER.createObjectNode());
        }
        try (JsonParser parser = new ReservingParser(MAPPER.createParser(body), reserve)) {
            JsonNode node = MAPPER.readTree(parser);
            if (node == null || !node.isObject()) {
                throw HttpError.badRequest(NOT_JSON);
            }
            return new Fields(node);
        } catch (IOException e) {
            throw HttpError.badRequest(NOT_JSON);
        }
    }

    private static final class ReservingParser extends JsonParserDelegate {
        private static final int BYTES_PER_TOKEN = 64;

        private final LongConsumer reserve;

        ReservingParser(JsonParser parser, LongConsumer reserve) {
            super(parser);
            this.reserve = reserve;
        }

        @Override
        public @Nullable JsonToken nextToken() throws IOException {
            reserve.accept(BYTES_PER_TOKEN);
            return super.nextToken();
        }
    }

    /**
     * Reads a file that must hold one object.
     *
     * @throws IllegalArgumentException saying where and why it does not
     */
    public static JsonNode object(byte[] file) {
        try {
            JsonNode node = MAPPER.readTree(file);
            if (!node.isObject()) {
                throw new IllegalArgumentException(
                        node.isMissingNode() ? "the file is empty" : "the file is JSON, but not a JSON object");
            }
            return node;
        } catch (JsonProcessingException e) {
            JsonLocation at = e.getLocation();
            String place = at == null ? "" : " at line " + at.getLineNr() + ", column " + at.getColumnNr();
            String cause = JsonErrors.reason(e.getOriginalMessage());
            throw new IllegalArgumentException("invalid JSON" + place + ": " + cause, e);
        } catch (IOException e) {
            throw new IllegalArgumentException("invalid JSON: " + JsonErrors.reason(String.valueOf(e.getMessage())), e);
        }
    }

    /** Replaces lists of key-value pairs by objects, recursively. Some versions of RabbitMQ export such lists. */
    public static JsonNode withoutPairs(JsonNode node) {
        if (node.isArray() && !node.isEmpty() && allArePairs(node)) {
            ObjectNode object = MAPPER.createObjectNode();
            node.forEach(pair -> object.set(pair.get(0).textValue(), withoutPairs(pair.get(1))));
            return object;
        } else if (node.isObject()) {
            ObjectNode object = MAPPER.createObjectNode();
            node.properties().forEach(entry -> object.set(entry.getKey(), withoutPairs(entry.getValue())));
            return object;
        }
        return node;
    }

    private static boolean allArePairs(JsonNode array) {
        for (JsonNode item : array) {
            if (!item.isArray() || item.size() != 2 || !item.get(0).isTextual()) {
                return false;
            }
        }
        return true;
    }

    /** Parses JSON that the broker itself has written, and that is therefore valid. */
    public static JsonNode node(String text) {
        try {
            return MAPPER.readTree(text);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Parses another node's JSON into maps, lists, numbers and strings, without a tree in between. */
    public static @Nullable Object plain(byte[] text) {
        try {
            return PLAIN.readValue(text);
        } catch (IOException e) {
            throw HttpError.badRequest(NOT_JSON);
        }
    }

    /** Reads a record from the maps, lists, numbers and strings that {@link JsonRecords#write} has made, possibly on another node. */
    public static <R extends Record> R recordOf(Object plain, Class<R> type) {
        return JsonRecords.read(MAPPER.valueToTree(plain), type);
    }

    /**
     * Converts a field table to JSON. Timestamps become numbers of seconds since 1970, and byte arrays become Base64
     * strings.
     */
    public static Map<String, @Nullable Object> of(FieldTable table) {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        table.toMap().forEach((name, value) -> map.put(name, value(value)));
        return map;
    }

    static @Nullable Object value(@Nullable Object value) {
        if (value instanceof FieldTable table) {
            return of(table);
        } else if (value instanceof List<?> list) {
            List<@Nullable Object> items = new ArrayList<>();
            list.forEach(item -> items.add(value(item)));
            return items;
        } else if (value instanceof Instant time) {
            return time.getEpochSecond();
        } else if (value instanceof LongString text) {
            return text.toString();
        } else if (value instanceof byte[] bytes) {
            return Base64.getEncoder().encodeToString(bytes);
        }
        return value;
    }

    /**
     * Converts a JSON object to a field table.
     *
     * @throws HttpError 400 if a field table cannot hold its contents
     */
    static FieldTable table(JsonNode object) {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        object.properties().forEach(entry -> map.put(entry.getKey(), amqp(entry.getValue())));
        try {
            return FieldTable.of(map);
        } catch (RuntimeException e) {
            throw HttpError.badRequest("invalid AMQP arguments: " + e.getMessage());
        }
    }

    private static @Nullable Object amqp(JsonNode node) {
        if (node.isObject()) {
            return table(node);
        } else if (node.isArray()) {
            List<@Nullable Object> list = new ArrayList<>();
            node.forEach(item -> list.add(amqp(item)));
            return list;
        } else if (node.isBoolean()) {
            return node.booleanValue();
        } else if (node.isIntegralNumber()) {
            return integer(node.bigIntegerValue());
        } else if (node.isNumber()) {
            BigDecimal decimal = node.decimalValue();
            return decimal.doubleValue();
        }
        return node.isNull() ? null : node.textValue();
    }

    private static Object integer(BigInteger value) {
        if (value.bitLength() >= Long.SIZE) {
            throw HttpError.badRequest(value + " does not fit a 64-bit integer");
        }
        return value.longValue();
    }
}
