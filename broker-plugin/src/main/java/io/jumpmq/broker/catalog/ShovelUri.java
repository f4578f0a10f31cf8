package io.jumpmq.broker.catalog;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.value.AmqpException;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The address of one end of a shovel, with its parts decoded.
 *
 * @param host empty for this broker; an IPv6 address has no brackets
 * @param options the validated parameters of the query, such as {@code heartbeat} and {@code cacertfile}
 * @param mechanisms the values of {@code auth_mechanism} in their order, such as {@code plain}
 * @param ignored the names of the parameters that have no effect, as in RabbitMQ
 * @param needsVersion7 whether nodes of an earlier catalog version refuse this URI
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
        List<String> mechanisms,
        List<String> ignored,
        boolean needsVersion7,
        String shown) {
    private static final Pattern SYNTAX = Pattern.compile("(?<scheme>(?i:amqps?))://"
            + "(?:(?<user>[^:@/?#]*)(?::(?<password>[^@/?#]*))?@)?"
            + "(?<address>(?:\\[(?<ipv6>[0-9a-fA-F:.]+)]|(?<host>[\\w.-]*))(?::(?<port>\\d{1,5}))?"
            + "(?:/(?<vhost>[^@/?#\\p{Cntrl}]*))?)"
            + "(?:\\?(?<query>[^#]*))?"
            + "(?<fragment>#[^@]*)?"); // With an @, the # is part of a password.

    private static final Pattern STRAY_PERCENT = Pattern.compile("%(?!\\p{XDigit}{2})");
    private static final String INTEGER = "\\+?\\d{1,9}";
    private static final String TEXT = "\\P{Cntrl}+";
    private static final List<String> FILES = List.of("cacertfile", "certfile", "keyfile");

    /** The parameters of every connection, each with its values as a regular expression. */
    private static final Map<String, String> CONNECTION_OPTIONS = Map.of(
            "heartbeat",
            INTEGER,
            "connection_timeout",
            INTEGER,
            "channel_max",
            INTEGER,
            "frame_max",
            INTEGER,
            "auth_mechanism",
            "(?i)(amqp_auth_mechanisms:)?(plain|amqplain|external|crdemo)");

    /** The further parameters of a connection with TLS. */
    private static final Map<String, String> TLS_OPTIONS = Map.of(
            "verify", "verify_peer|verify_none",
            "server_name_indication", TEXT,
            "customize_hostname_check", "https",
            "depth", INTEGER,
            "cacertfile", TEXT,
            "certfile", TEXT,
            "keyfile", TEXT,
            "password", "(?s).*");

    /** RabbitMQ refuses these parameters. Ignoring them would connect elsewhere, or as another user. */
    private static final Set<String> REFUSED = Set.of("username", "virtual_host", "host", "port");

    /** The parameters and values that nodes of catalog version 6 accept. */
    private static final Pattern VERSION_6_PARAMETER = Pattern.compile("heartbeat=\\d{1,4}|channel_max=\\d{1,5}"
            + "|(connection_timeout|frame_max)=\\d{1,9}|auth_mechanism=(?i:plain|external)"
            + "|verify=verify_(peer|none)|server_name_indication=[\\w.-]+|(cacert|cert|key)file=\\P{Cntrl}+");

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
            throw malformed(key);
        }
        boolean isTls = parts.group("scheme").equalsIgnoreCase("amqps");
        String host = parts.group("ipv6") != null ? parts.group("ipv6") : parts.group("host");
        int port = parts.group("port") != null ? Integer.parseInt(parts.group("port")) : isTls ? 5671 : 5672;
        if (port < 1 || port > 65_535) {
            throw Policy.invalid(key + " must have a port from 1 to 65535");
        } else if (host.isEmpty() && (isTls || parts.group("port") != null)) {
            throw Policy.invalid(key + " needs a host, because it has a port or uses TLS");
        }
        List<String> parameters = split(parts.group("query"));
        Query query = new Query(key, !host.isEmpty(), isTls);
        for (String parameter : parameters) {
            boolean isUsed = query.add(parameter);
            if (!isUsed && parameter.contains("@") && parts.group("user") == null && parts.group("port") != null) {
                throw malformed(key); // The apparent host, port and query are a user and a password with a ? in it.
            }
        }
        String vhost = parts.group("vhost");
        boolean isAnonymous =
                (isLocal || host.isEmpty()) && "".equals(parts.group("user")) && parts.group("password") == null;
        return new ShovelUri(
                isTls,
                parts.group("user") == null || isAnonymous ? null : decode(key, parts.group("user")),
                parts.group("password") == null ? null : decode(key, parts.group("password")),
                isLocal ? "" : host,
                port,
                vhost == null || vhost.isEmpty() ? "/" : decode(key, vhost),
                Map.copyOf(query.options),
                query.mechanisms.isEmpty() ? List.of("plain", "amqplain") : List.copyOf(query.mechanisms),
                List.copyOf(query.ignored),
                !text.matches("(?s)amqps?:.*")
                        || parts.group("fragment") != null
                        || !suitsVersion6(key, parameters, isTls),
                parts.group("scheme") + "://" + parts.group("address"));
    }

    private static AmqpException malformed(String key) {
        return Policy.invalid(key + " is not a URI of the form amqp[s]://user:password@host:port/vhost;"
                + " percent-encode the characters @ / ? # and % in its parts");
    }

    private static List<String> split(@Nullable String query) {
        return query == null || query.isEmpty() ? List.of() : List.of(query.split("&", -1));
    }

    private static boolean suitsVersion6(String key, List<String> parameters, boolean isTls) {
        Set<String> names = new HashSet<>();
        for (String parameter : parameters) {
            String[] pair = parameter.split("=", 2);
            if (pair.length == 1
                    || STRAY_PERCENT.matcher(pair[1]).find()
                    || !VERSION_6_PARAMETER
                            .matcher(pair[0] + "=" + decode(key, pair[1]))
                            .matches()) {
                return false;
            }
            names.add(pair[0]);
        }
        return names.contains("certfile") == names.contains("keyfile")
                && (isTls || !(names.contains("verify") || FILES.stream().anyMatch(names::contains)));
    }

    private static String decode(String key, String text) {
        if (STRAY_PERCENT.matcher(text).find()) {
            throw Policy.invalid(key + " has a % that two hexadecimal digits do not follow; write it as %25");
        }
        ByteArrayOutputStream decoded = new ByteArrayOutputStream();
        String[] pieces = text.split("%", -1);
        decoded.writeBytes(pieces[0].getBytes(UTF_8));
        for (String piece : List.of(pieces).subList(1, pieces.length)) {
            decoded.write(HexFormat.fromHexDigits(piece, 0, 2));
            decoded.writeBytes(piece.substring(2).getBytes(UTF_8));
        }
        return decoded.toString(UTF_8);
    }

    /** Whether it means this broker, which a shovel reaches without a network connection. */
    public boolean isLocal() {
        return host.isEmpty();
    }

    /** Whether both lead to the same virtual host of the same node. */
    boolean hasAddressOf(ShovelUri other) {
        return host.equals(other.host) && port == other.port && vhost.equals(other.vhost);
    }

    /** Whether it makes the node read certificates or keys from its own disk. */
    public boolean namesFiles() {
        return FILES.stream().anyMatch(options::containsKey);
    }

    @Override
    public String toString() {
        return shown;
    }

    /** Sorts the parameters of a query into options, login mechanisms and ignored ones. */
    private static final class Query {
        private final String key;
        private final Map<String, String> known = new HashMap<>();
        private final Map<String, String> options = new HashMap<>();
        private final List<String> mechanisms = new ArrayList<>();
        private final List<String> ignored = new ArrayList<>();

        Query(String key, boolean hasHost, boolean isTls) {
            this.key = key;
            known.putAll(hasHost ? CONNECTION_OPTIONS : Map.of());
            known.putAll(isTls ? TLS_OPTIONS : Map.of());
        }

        /** Takes one {@code name=value}. Returns false if it has no effect. */
        boolean add(String parameter) {
            String[] pair = parameter.split("=", 2);
            String name = pair[0];
            String values = known.get(name);
            if (pair.length == 2 && REFUSED.contains(name)) {
                throw Policy.invalid(key + " cannot have the query parameter " + name
                        + "; use the form amqp[s]://user:password@host:port/vhost");
            } else if (values == null || pair.length == 1) {
                // Other text may be a part of a password that contains an &.
                if (values != null || (pair.length == 2 && name.matches("[a-z_]{1,40}"))) {
                    ignored.add(name);
                }
                return false;
            }
            String value = decode(key, pair[1]);
            if (!value.matches(values)) {
                throw Policy.invalid(key + " has an invalid value for the query parameter " + name);
            } else if (name.equals("auth_mechanism")) {
                mechanisms.add(value.replaceFirst(".*:", "").toLowerCase(Locale.ROOT));
            } else {
                options.put(name, value);
            }
            return true;
        }
    }
}
