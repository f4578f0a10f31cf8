package io.jumpmq.management.api.common;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.HttpError;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes a message's key in API requests and responses. The field {@code key} has it as text, and the field
 * {@code hex} as hexadecimal bytes.
 */
public final class KeyFields {
    /** The text that is shown instead of a hot key if the user may not read its messages. */
    public static final String HIDDEN = "(hidden)";

    private static final int MAX_QUOTED = 80;

    private KeyFields() {}

    /** Reads the key from a query or a body. */
    public static Optional<byte[]> read(Function<String, @Nullable String> fields) {
        String hex = fields.apply("hex");
        if (hex == null) {
            return Optional.ofNullable(fields.apply("key")).map(text -> text.getBytes(UTF_8));
        }
        if (fields.apply("key") != null) {
            throw HttpError.badRequest("give either key or hex, not both");
        }
        try {
            return Optional.of(HexFormat.of().parseHex(hex));
        } catch (IllegalArgumentException e) {
            String shown = hex.length() <= MAX_QUOTED ? hex : hex.substring(0, MAX_QUOTED) + "…";
            throw HttpError.badRequest("hex must be pairs of hexadecimal digits, not '" + shown + "'");
        }
    }

    /** A key as text; null if it is not UTF-8 or has control characters, so that an operator could not type it. */
    public static @Nullable String text(byte[] key) {
        String text = new String(key, UTF_8);
        return Arrays.equals(text.getBytes(UTF_8), key) && text.chars().noneMatch(Character::isISOControl)
                ? text
                : null;
    }

    /** Parses a request's body, and refuses any field except {@code key}, {@code hex} and {@code others}. */
    public static Fields body(Call call, String... others) {
        return call.json()
                .only(Stream.concat(Stream.of("key", "hex"), Stream.of(others)).toArray(String[]::new));
    }

    /** Reads the key from a body that must have one. */
    public static byte[] required(Fields body) {
        return read(body::text)
                .orElseThrow(() -> HttpError.badRequest("missing key: send its text as key, or its bytes as hex"));
    }
}
