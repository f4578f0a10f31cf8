package io.jumpmq.management.api.contents;

import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.stats.StuckKey;
import io.jumpmq.management.api.common.KeyFields;
import io.jumpmq.management.http.HttpError;
import java.util.HexFormat;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The parameter {@code search}, which selects the keys that contain a text, in any case. A key that is listed in
 * hexadecimal is searched in that form.
 *
 * @param text in upper case; empty for all keys
 */
record KeySearch(String text) {
    static final String NAME = "search";

    private static final int MAX_LENGTH = 2 * StuckKey.MAX_KEY_BYTES;

    static KeySearch of(@Nullable String given) {
        if (given != null && given.length() > MAX_LENGTH) {
            throw HttpError.badRequest(
                    NAME + " has " + given.length() + " characters, but may have at most " + MAX_LENGTH);
        }
        return new KeySearch(given == null ? "" : folded(given));
    }

    /** Lower case alone would not do: it writes a Greek sigma differently at the end of a word. */
    private static String folded(String text) {
        return text.toLowerCase(Locale.ROOT).toUpperCase(Locale.ROOT);
    }

    /** A queue's operations on the selected keys. */
    KeyOperations in(QueueLeader leader) {
        return text.isEmpty() ? leader.keys() : leader.keys().matching(this::matches);
    }

    boolean matches(byte[] key) {
        String listed = KeyFields.text(key);
        return (listed == null ? HexFormat.of().withUpperCase().formatHex(key) : folded(listed)).contains(text);
    }
}
