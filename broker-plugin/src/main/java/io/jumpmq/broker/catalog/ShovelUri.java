package io.jumpmq.broker.catalog;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.value.AmqpException;
import java.io.ByteArrayOutputStream;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The address of one end of a shovel, with its parts decoded.
 *
 * @param host empty for this broker; an IPv6 address has no brackets
 * @param options the validated parameters of the query, such as {@code heartbeat} and {@code cacertfile}
 * @param shown the URI without its credentials and its query, for logs and status
 */
public record ShovelUri(
        boolean isTls,
        @Nullable String user,
        @Nullable String password,
        String host,
        int port,
        String vhost,
        Map<String, String> options,
        String shown) {
    private static final Pattern SYNTAX = Pattern.compile("(?<scheme>amqps?)://"
            + "(?:(?<user>[^:@/?#]*)(?::(?<password>[^@/?#]*))?@)?"
            + "(?<address>(?:\\[(?<ipv6>[0-9a-fA-F:.]+)]|(?<host>[\\w.-]*))(?::(?<port>\\d{1,5}))?"
            + "(?:/(?<vhost>[^@/?#\\p{Cntrl}]*))?)"
            + "(?:\\?(?<query>[^#]*))?");

    private static final List<String> FILES = List.of("cacertfile", "certfile", "keyfile");

    /** The values that each option takes, as a regular expression. */
    private static final Map<String, String> OPTIONS = Map.of(
            "heartbeat", "\\d{1,4}",
            "connection_timeout", "\\d{1,9}",
            "channel_max", "\\d{1,5}",
            "frame_max", "\\d{1,9}",
            "auth_mechanism", "(?i)plain|external",
            "verify", "verify_peer|verify_none",
            "server_name_indication", "[\\w.-]+",
            "cacertfile", "\\P{Cntrl}+",
            "certfile", "\\P{Cntrl}+",
            "keyfile", "\\P{Cntrl}+");

    /**
     * Parses the URI of a key such as {@code src-uri}.
     *
     * @param isLocal whether the end's protocol is {@code local}, which means this broker whatever the host is
     * @throws AmqpException PRECONDITION_FAILED. The text never quotes the URI, since any part of a malformed one may
     *     be a password
     */
    static ShovelUri parse(String key, String text, boolean isLocal) {
        Matcher parts = SYNTAX.matcher(text);
        if (!parts.matches()) {
            throw Policy.invalid(key + " is not a URI of the form amqp[s]://user:password@host:port/vhost;"
                    + " percent-encode the characters @ / ? # and % in its parts");
        }
        boolean isTls = parts.group("scheme").equals("amqps");
        String host = parts.group("ipv6") != null ? parts.group("ipv6") : parts.group("host");
        int port = parts.group("port") != null ? Integer.parseInt(parts.group("port")) : isTls ? 5671 : 5672;
        if (port < 1 || port > 65_535) {
            throw Policy.invalid(key + " must have a port from 1 to 65535");
        } else if (host.isEmpty() && (isTls || parts.group("port") != null)) {
            throw Policy.invalid(key + " needs a host, because it has a port or uses TLS");
        }
        String vhost = parts.group("vhost");
        return new ShovelUri(
                isTls,
                parts.group("user") == null ? null : decode(key, parts.group("user")),
                parts.group("password") == null ? null : decode(key, parts.group("password")),
                isLocal ? "" : host,
                port,
                vhost == null || vhost.isEmpty() ? "/" : decode(key, vhost),
                options(key, parts.group("query"), isTls),
                parts.group("scheme") + "://" + parts.group("address"));
    }

    private static Map<String, String> options(String key, @Nullable String query, boolean isTls) {
        Map<String, String> options = new HashMap<>();
        for (String pair : query == null || query.isEmpty() ? new String[0] : query.split("&", -1)) {
            String[] option = pair.split("=", 2);
            String values = OPTIONS.get(option[0]);
            if (values == null) {
                throw Policy.invalid(key + " has an unsupported query parameter; the parameters are "
                        + String.join(", ", new TreeSet<>(OPTIONS.keySet())));
            }
            String value = option.length == 2 ? decode(key, option[1]) : "";
            if (!value.matches(values)) {
                throw Policy.invalid(key + " has an invalid value for the query parameter " + option[0]);
            }
            options.put(option[0], value);
        }
        if (!isTls && (options.containsKey("verify") || FILES.stream().anyMatch(options::containsKey))) {
            throw Policy.invalid(key + " has TLS parameters, so it must begin with amqps://");
        } else if (options.containsKey("certfile") != options.containsKey("keyfile")) {
            throw Policy.invalid(key + " must have both certfile and keyfile, or neither");
        }
        return Map.copyOf(options);
    }

    private static String decode(String key, String text) {
        ByteArrayOutputStream decoded = new ByteArrayOutputStream();
        String[] pieces = text.split("%", -1);
        decoded.writeBytes(pieces[0].getBytes(UTF_8));
        for (String piece : List.of(pieces).subList(1, pieces.length)) {
            if (!piece.matches("(?s)\\p{XDigit}{2}.*")) {
                throw Policy.invalid(key + " has a % that two hexadecimal digits do not follow; write it as %25");
            }
            decoded.write(HexFormat.fromHexDigits(piece, 0, 2));
            decoded.writeBytes(piece.substring(2).getBytes(UTF_8));
        }
        return decoded.toString(UTF_8);
    }

    /** Whether it means this broker, which a shovel reaches without a network connection. */
    public boolean isLocal() {
        return host.isEmpty();
    }

    /** Whether it makes the node read certificates or keys from its own disk. */
    public boolean namesFiles() {
        return FILES.stream().anyMatch(options::containsKey);
    }

    @Override
    public String toString() {
        return shown;
    }
}
