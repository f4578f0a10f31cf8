package io.jumpmq.session.amqp10.types;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLDecoder;
import java.net.URLEncoder;

/** Names within addresses and paths: every byte but letters, digits and {@code -._~} is a percent sign and two digits (RFC 3986). */
public final class Percent {
    private Percent() {}

    public static String encode(String text) {
        return URLEncoder.encode(text, UTF_8)
                .replace("+", "%20")
                .replace("*", "%2A")
                .replace("%7E", "~");
    }

    /**
     * Decodes a name; a plus sign is one.
     *
     * @throws IllegalArgumentException when a percent sign is not followed by two digits
     */
    public static String decode(String encoded) {
        return URLDecoder.decode(encoded.replace("+", "%2B"), UTF_8);
    }
}
