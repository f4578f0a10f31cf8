package io.jumpmq.management;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.management.http.HttpError;
import io.undertow.server.HttpServerExchange;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;

/** Reads names from a request's URL exactly as the client has sent them. */
final class RawUrl {

    private RawUrl() {}

    /** Undertow cuts each segment of the path at a semicolon. The rest of a name would address another object. */
    static void restoreSemicolons(HttpServerExchange exchange) {
        String uri = exchange.getRequestURI();
        if (uri.indexOf(';') >= 0) {
            String path = exchange.isHostIncludedInRequestURI() ? uri.replaceFirst("^[^/]*//[^/]*", "") : uri;
            exchange.setRequestPath(path);
            exchange.setRelativePath(path);
        }
    }

    /**
     * Decodes percent-encoding, and refuses a result that is not valid UTF-8.
     *
     * @param text has one character for each byte of the request
     */
    static String decoded(String text, boolean plusIsSpace) {
        if (text.indexOf('%') < 0 && text.chars().allMatch(c -> c < 128 && c != '+')) {
            return text;
        }
        byte[] raw = text.getBytes(ISO_8859_1);
        ByteBuffer bytes = ByteBuffer.allocate(raw.length);
        for (int i = 0; i < raw.length; i++) {
            if (raw[i] == '%') {
                bytes.put((byte) hex(raw, i + 1));
                i += 2;
            } else {
                bytes.put(raw[i] == '+' && plusIsSpace ? (byte) ' ' : raw[i]);
            }
        }
        try {
            return UTF_8.newDecoder().decode(bytes.flip()).toString();
        } catch (CharacterCodingException e) {
            throw HttpError.badRequest("the URL is not valid UTF-8");
        }
    }

    private static int hex(byte[] raw, int at) {
        int high = at + 1 < raw.length ? Character.digit(raw[at], 16) : -1;
        int low = at + 1 < raw.length ? Character.digit(raw[at + 1], 16) : -1;
        if (high < 0 || low < 0) {
            throw HttpError.badRequest(
                    "invalid percent-encoding in the URL: % must be followed by two hexadecimal digits");
        }
        return high << 4 | low;
    }
}
