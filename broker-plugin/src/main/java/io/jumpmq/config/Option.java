package io.jumpmq.config;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The single declaration of a setting, from which its parsing, the help, the sample file and the reference page are
 * derived.
 *
 * @param key the key in a file; one that ends in {@code .*} is a family of keys, each with its own member name in place
 *     of the asterisk
 * @param initial the default value; null if there is none
 * @param meaning a short description
 */
public record Option<T>(String key, Kind<T> kind, @Nullable T initial, String meaning) {
    private static final String FAMILY = ".*";

    /** Whether this is a family of keys, each with its own member name. */
    boolean isFamily() {
        return key.endsWith(FAMILY);
    }

    /** The common prefix of a family's keys, including the dot. */
    private String prefix() {
        return key.substring(0, key.length() - 1);
    }

    /** Whether a key in a file refers to this option. */
    boolean matches(String given) {
        return isFamily() ? given.startsWith(prefix()) && given.length() > prefix().length() : given.equals(key);
    }

    /** The member name in a key that {@linkplain #matches matches} this option. */
    String member(String given) {
        return isFamily() ? given.substring(prefix().length()) : "";
    }

    /**
     * Parses a value.
     *
     * @throws IllegalArgumentException if it is invalid; the message names the allowed values
     */
    public T parse(String text) {
        return kind.parse(text);
    }

    /** The environment variable that sets this option. */
    String variable() {
        String name = key.toUpperCase(Locale.ROOT).replace('.', '_');
        return name.startsWith(Environment.OURS) ? name : Environment.OURS + name;
    }
}
