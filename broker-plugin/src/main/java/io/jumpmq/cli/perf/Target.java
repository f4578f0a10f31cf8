package io.jumpmq.cli.perf;

import io.jumpmq.cli.common.HandshakeTimeout;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A broker's address and credentials, from a URI such as {@code amqp://user:password@host:5672/vhost}. */
record Target(String host, int port, String user, String password, String vhost, int handshakeMillis) {
    private static final int DEFAULT_PORT = 5672;
    private static final String INVALID =
            "--uri must be an AMQP URI without TLS, such as amqp://guest:guest@localhost:5672";
    private static final String GUEST = "guest";
    private static final Pattern TIMEOUT = Pattern.compile("(?:^|&)connection_timeout=([^&]*)");

    /**
     * Parses a URI.
     *
     * @throws IllegalArgumentException if it is malformed, or its scheme is not plain AMQP
     */
    static Target parse(String text) {
        URI uri;
        try {
            uri = URI.create(text);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(INVALID, e);
        }
        if (!"amqp".equals(uri.getScheme()) || uri.getHost() == null) {
            throw new IllegalArgumentException(INVALID);
        }
        String[] login = uri.getRawUserInfo() == null
                ? new String[] {GUEST, GUEST}
                : uri.getRawUserInfo().split(":", 2);
        String path = uri.getRawPath();
        return new Target(
                uri.getHost(),
                uri.getPort() < 0 ? DEFAULT_PORT : uri.getPort(),
                decoded(login[0]),
                login.length < 2 ? "" : decoded(login[1]),
                path == null || path.isEmpty() || path.equals("/") ? "/" : decoded(path.substring(1)),
                handshakeMillis(uri.getRawQuery()));
    }

    /** Reads {@code connection_timeout} from a URI's query. As in the other commands, 0 stands for the default. */
    private static int handshakeMillis(@Nullable String query) {
        Matcher timeout = TIMEOUT.matcher(query == null ? "" : query);
        if (!timeout.find()) {
            return HandshakeTimeout.DEFAULT_MILLIS;
        } else if (!timeout.group(1).matches("\\d{1,9}")) {
            throw new IllegalArgumentException("connection_timeout in --uri must be a number of milliseconds");
        }
        int millis = Integer.parseInt(timeout.group(1));
        return millis > 0 ? millis : HandshakeTimeout.DEFAULT_MILLIS;
    }

    private static String decoded(String text) {
        return URLDecoder.decode(text.replace("+", "%2B"), StandardCharsets.UTF_8);
    }

    /** The host and port, without the credentials. */
    @Override
    public String toString() {
        return host + ":" + port;
    }
}
