package io.jumpmq.management.http;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.value.FieldTable;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads and validates the fields of an untrusted JSON object. */
public final class Fields {
    private final JsonNode object;

    public Fields(JsonNode object) {
        this.object = object;
    }

    public JsonNode node() {
        return object;
    }

    public boolean has(String name) {
        return object.hasNonNull(name);
    }

    /** Refuses an object that lacks any of these fields, with RabbitMQ's error text. */
    public void require(String... names) {
        List<String> missing = new ArrayList<>();
        for (String name : names) {
            if (!object.has(name)) {
                missing.add("{key_missing," + name + "}");
            }
        }
        if (!missing.isEmpty()) {
            throw HttpError.badRequest("[" + String.join(",", missing) + "]");
        }
    }

    /** Refuses any other field. If a misspelt field were ignored, the request could do more than intended. */
    public Fields only(String... known) {
        object.fieldNames().forEachRemaining(name -> {
            if (!List.of(known).contains(name)) {
                throw HttpError.badRequest("unknown field '" + name + "': "
                        + (known.length == 0 ? "this request takes none" : "use " + String.join(", ", known)));
            }
        });
        return this;
    }

    public @Nullable String text(String name) {
        JsonNode value = object.get(name);
        if (value == null || value.isNull()) {
            return null;
        }
        if (!value.isTextual()) {
            throw wrong(name, "a string", value);
        }
        return value.textValue();
    }

    public String text(String name, String otherwise) {
        String text = text(name);
        return text == null ? otherwise : text;
    }

    public String requiredText(String name) {
        String text = text(name);
        if (text == null) {
            throw HttpError.badRequest("[{key_missing," + name + "}]");
        }
        return text;
    }

    /** Reads a boolean. The strings "true" and "false" are accepted too. */
    public boolean truth(String name, boolean otherwise) {
        JsonNode value = object.get(name);
        if (value == null || value.isNull()) {
            return otherwise;
        }
        if (value.isBoolean()) {
            return value.booleanValue();
        } else if (value.isTextual()
                && (value.textValue().equals("true") || value.textValue().equals("false"))) {
            return value.textValue().equals("true");
        }
        throw wrong(name, "true or false", value);
    }

    /** Reads a whole number. A string of digits is accepted too, and so is 5.0. */
    public long number(String name, long otherwise) {
        JsonNode value = object.get(name);
        if (value == null || value.isNull()) {
            return otherwise;
        }
        if (value.canConvertToExactIntegral() && value.canConvertToLong()) {
            return value.longValue();
        } else if (value.isTextual()) {
            try {
                return Long.parseLong(value.textValue());
            } catch (NumberFormatException e) {
                throw wrong(name, "a whole number", value);
            }
        }
        throw wrong(name, "a whole number", value);
    }

    /** Reads an object as an AMQP field table, which is empty if the field is missing. */
    public FieldTable table(String name) {
        JsonNode value = object.get(name);
        // An empty array stands for an empty object: some languages cannot tell them apart.
        if (value == null || value.isNull() || (value.isArray() && value.isEmpty())) {
            return FieldTable.EMPTY;
        }
        if (!value.isObject()) {
            throw wrong(name, "an object", value);
        }
        return Json.table(value);
    }

    /** All fields as an AMQP field table. */
    public FieldTable table() {
        return Json.table(object);
    }

    /** Reads an object, which may be written as a list of key-value pairs. A missing field gives an empty object. */
    public Fields object(String name) {
        JsonNode value = object.get(name);
        if (value == null || value.isNull() || (value.isArray() && value.isEmpty())) {
            return Json.read(new byte[0]);
        }
        value = Json.withoutPairs(value);
        if (!value.isObject()) {
            throw wrong(name, "an object", value);
        }
        return new Fields(value);
    }

    /** Reads an array of objects. A missing field gives an empty list. */
    public List<Fields> objects(String name) {
        JsonNode value = object.get(name);
        List<Fields> all = new ArrayList<>();
        if (value == null || value.isNull()) {
            return all;
        }
        if (!value.isArray()) {
            throw wrong(name, "an array", value);
        }
        for (JsonNode item : value) {
            if (!item.isObject()) {
                throw wrong(name, "an array of objects", item);
            }
            all.add(new Fields(item));
        }
        return all;
    }

    private static HttpError wrong(String name, String expected, JsonNode value) {
        String text = value.toString();
        return HttpError.badRequest(
                name + " must be " + expected + ", not " + (text.length() <= 80 ? text : text.substring(0, 80) + "…"));
    }
}
