package io.jumpmq.oauth;

import io.jumpmq.text.TextFile;
import org.jspecify.annotations.Nullable;

/** Says why a token is refused, for the log. The message never contains the token. */
final class InvalidTokenException extends RuntimeException {
    private static final long serialVersionUID = 1L;
    private static final int SHOWN = 200;

    InvalidTokenException(String reason) {
        super(reason, null, false, false);
    }

    /** Quotes an untrusted value from a token for the log, as one short line. */
    static String quoted(@Nullable Object value) {
        String text = String.valueOf(value);
        return "'" + TextFile.visible(text.length() > SHOWN ? text.substring(0, SHOWN) + "…" : text) + "'";
    }
}
