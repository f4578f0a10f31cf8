package io.jumpmq.text;

import java.io.IOException;

/**
 * Input that is not usable as text. The message gives the place and the cause, but never the content, which may be a
 * secret.
 */
public final class TextException extends IOException {
    private static final long serialVersionUID = 1L;

    TextException(String message) {
        super(message);
    }
}
