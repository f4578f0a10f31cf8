package io.jumpmq.management.definitions;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Json;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.LongString;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.Arrays;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Preserves the argument values that JSON cannot represent exactly, such as byte arrays and timestamps, through an
 * export and import. They are exported twice: in {@code arguments}, for people and for RabbitMQ, and in a further field
 * as an AMQP 0-9-1 field table in Base64.
 */
final class EncodedArguments {
    private static final String FIELD = "encoded_arguments";

    private EncodedArguments() {}

    /**
     * Adds the field to an exported queue, exchange or binding if any of its arguments needs it, and returns the
     * element.
     */
    static Map<String, @Nullable Object> addTo(Map<String, @Nullable Object> element, FieldTable arguments) {
        Map<String, @Nullable Object> inexact = new LinkedHashMap<>(arguments.toMap());
        inexact.values().removeIf(EncodedArguments::survivesJson);
        if (!inexact.isEmpty()) {
            element.put(
                    FIELD,
                    Base64.getEncoder().encodeToString(FieldTable.of(inexact).encoded()));
        }
        return element;
    }

    /**
     * Whether a value is unchanged after a round trip through JSON. Every integer comes back with 64 bits. That counts
     * as a change only inside an array, because only there does a headers exchange distinguish integers of different
     * widths.
     */
    private static boolean survivesJson(@Nullable Object value) {
        if (value instanceof FieldTable table) {
            return table.toMap().values().stream().allMatch(EncodedArguments::survivesJson);
        } else if (value instanceof List<?> items) {
            return items.stream().allMatch(item -> !isNarrowInteger(item) && survivesJson(item));
        } else if (value instanceof LongString text) {
            return Arrays.equals(text.bytes(), text.toString().getBytes(UTF_8));
        } else if (value instanceof Double number) {
            return Double.isFinite(number) && !number.equals(-0.0);
        }
        return value == null || value instanceof Boolean || value instanceof Long || isNarrowInteger(value);
    }

    private static boolean isNarrowInteger(@Nullable Object value) {
        return value instanceof Byte || value instanceof Short || value instanceof Integer;
    }

    /**
     * The arguments of an imported element. A Base64-encoded value is used only if its JSON form still equals the value
     * in {@code arguments}, so an edit of {@code arguments} takes effect.
     *
     * @param warn receives a warning for each encoded value that an edit has replaced
     * @throws HttpError when either field is malformed
     */
    static FieldTable read(Fields element, Consumer<String> warn) {
        FieldTable plain = element.table("arguments");
        String text = element.text(FIELD);
        if (text == null) {
            return plain;
        }
        FieldTable encoded = decode(text);
        JsonNode exported = Json.node(Json.text(Json.of(encoded)));
        Map<String, @Nullable Object> arguments = new LinkedHashMap<>(plain.toMap());
        encoded.toMap().forEach((name, value) -> {
            JsonNode given = element.node().path("arguments").path(name);
            if (given.equals(EncodedArguments::compare, exported.path(name))) {
                arguments.put(name, value);
            } else if (!given.isMissingNode()) {
                warn.accept("the argument " + name + " differs from its value in " + FIELD + ", which is ignored");
            }
        });
        return FieldTable.of(arguments);
    }

    /** Compares numbers by value, because a tool that reformats the file may write 1.0 as 1. */
    private static int compare(JsonNode one, JsonNode other) {
        if (one.isNumber() && other.isNumber()) {
            return one.decimalValue().compareTo(other.decimalValue());
        }
        return one.equals(other) ? 0 : 1;
    }

    private static FieldTable decode(String text) {
        try {
            ByteBuf in = Unpooled.wrappedBuffer(Base64.getDecoder().decode(text));
            FieldTable table = FieldTable.read(in);
            if (in.isReadable()) {
                throw malformed();
            }
            return table;
        } catch (IllegalArgumentException | IndexOutOfBoundsException | AmqpException e) {
            throw malformed();
        }
    }

    private static HttpError malformed() {
        return HttpError.badRequest(FIELD + " must be an AMQP field table in Base64");
    }
}
