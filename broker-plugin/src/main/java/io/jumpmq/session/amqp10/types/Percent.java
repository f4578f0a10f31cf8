package io.jumpmq.session.amqp10.types;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLDecoder;
import java.net.URLEncoder;

/**
 * Percent-encoding (RFC 3986) of names in addresses and paths. Every byte except letters, digits and {@code -._~} is
 * encoded.
 */
public final class Percent {
    private Percent() {}

    public static String encode(String text) {
        return URLEncoder.encode(text, UTF_8)
                .replace("+", "%20")
                .replace("*", "%2A")
                .replace("%7E", "~");
    }

    /**
     * Decodes a name. A plus sign is not decoded as a space.
     *
     * @throws IllegalArgumentException if a percent sign is not followed by two hexadecimal digits
     */
    public static String decode(String encoded) {
        return URLDecoder.decode(encoded.replace("+", "%2B"), UTF_8);
    }
}
