package io.jumpmq.broker.catalog;

import io.jumpmq.value.LongString;
import java.util.regex.Pattern;

/** Reads booleans and integers that arrive as text, as from annotations, connection strings and Terraform. */
final class TextValues {
    private static final Pattern INTEGER = Pattern.compile("-?[0-9]{1,18}");

    private TextValues() {}

    /** Returns the boolean or integer that a text spells. Any other value is returned unchanged. */
    static Object parse(Object value) {
        String text = value instanceof LongString || value instanceof String ? value.toString() : "";
        if (text.equalsIgnoreCase("true") || text.equalsIgnoreCase("false")) {
            return Boolean.valueOf(text);
        }
        return INTEGER.matcher(text).matches() ? Long.valueOf(text) : value;
    }
}
