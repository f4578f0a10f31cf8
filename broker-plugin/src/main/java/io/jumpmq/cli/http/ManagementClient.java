package io.jumpmq.cli.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.jumpmq.text.TextFile;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.HttpURLConnection;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.UnknownHostException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.time.Duration;
import java.util.Base64;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/** A client for the management API of JumpMQ or RabbitMQ. It checks the {@link BrokerRelease} before its first request. */
public final class ManagementClient {
    private static final ObjectMapper MAPPER = new ObjectMapper();
    private static final int CONNECT_MILLIS = 10_000;
    private static final int READ_MILLIS = 120_000;
    private static final String WHOAMI = "/api/whoami";
    private static final String PRODUCT_IN_OVERVIEW = "/api/overview?columns=product_name,product_version";

    /** No answer, a refused login, and too many of those. Any other request would fail in the same way. */
    private static final Set<Integer> NO_ACCESS = Set.of(ManagementException.NO_ANSWER, 401, 429);

    /** The delay before a retry doubles, so all delays together stay below twice the last one. */
    private static final long FIRST_RETRY_MILLIS = 50;

    private static final long LAST_RETRY_MILLIS = 3_200;

    /** The statuses with which a web server answers a path outside the API. */
    private static final Set<Integer> WRONG_PATH = Set.of(400, 404, 405);

    private static final String LOST_PASSWORD = ". If no administrator's password is known, restart the node with a"
            + " load_definitions file that sets a new one: see \"A lost password\" in docs/operate/security.md";

    private static final Pattern PADDED = Pattern.compile("^[\\h\"']|[\\h\"']$");

    private final URI base;
    private final String user;
    private final String authorization;
    private final String passwordHint;
    private final @Nullable SSLSocketFactory tls;
    private final Supplier<Optional<LocalLogin>> local;
    private boolean isReleaseChecked;
    private boolean isCatchUpDue;
    private int readMillis = READ_MILLIS;

    /**
     * Creates a client.
     *
     * @param base the server's URL, such as {@code http://localhost:15672}
     * @param tls the socket factory for https; null for Java's default
     * @param local a login to prefer; looked up for each request, because a node may start while a command waits
     */
    ManagementClient(
            URI base,
            String user,
            String password,
            @Nullable SSLSocketFactory tls,
            Supplier<Optional<LocalLogin>> local) {
        this.local = local;
        this.base = base;
        this.user = user;
        this.tls = tls;
        this.passwordHint = PADDED.matcher(password).find()
                ? "; the password begins or ends with white space or a quote, which counts as part of it"
                : "";
        this.authorization = "Basic " + Base64.getEncoder().encodeToString((user + ":" + password).getBytes(UTF_8));
    }

    /** Returns a copy that logs in as another user. */
    public ManagementClient as(String otherUser, String password) {
        return new ManagementClient(base, otherUser, password, tls, Optional::empty);
    }

    /** The server's URL. */
    public URI base() {
        return base;
    }

    /** Names the node that requests go to, for use in error messages. */
    public String target() {
        return local.get()
                .map(login -> "the local node with PID " + login.pid())
                .orElseGet(base::toString);
    }

    /** Builds a path below {@code /api}. The segments may contain any character. */
    public static String path(String... segments) {
        StringBuilder path = new StringBuilder("/api");
        for (String segment : segments) {
            path.append('/').append(encoded(segment));
        }
        return path.toString();
    }

    /** Percent-encodes a path segment or a query value. */
    public static String encoded(String text) {
        return URLEncoder.encode(text, UTF_8).replace("+", "%20");
    }

    /**
     * Fetches a document. While other requests take the node's memory, it repeats the request for a few seconds. In a
     * cluster, those can be the other nodes' parts of a list that this client was just refused.
     *
     * @throws ManagementException if it does not exist, or the broker refuses the request or does not answer
     */
    public JsonNode get(String path) {
        String[] header = isCatchUpDue ? new String[] {"X-Catch-Up", "true"} : new String[0];
        isCatchUpDue = false;
        long longestDelayMillis = Math.min(LAST_RETRY_MILLIS, readMillis / 2);
        for (long delayMillis = FIRST_RETRY_MILLIS; ; delayMillis *= 2) {
            try {
                return ask("GET", path, null, header);
            } catch (ManagementException e) {
                if (!e.isShortOfMemory() || delayMillis > longestDelayMillis) {
                    throw e;
                }
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(delayMillis));
        }
    }

    /**
     * Makes the node catch up with its cluster before it answers the next {@link #get}, which fails without a quorum.
     * A command calls this if it decides from its reads what to change, or that there is nothing to change.
     */
    public ManagementClient beforeChange() {
        isCatchUpDue = true;
        return this;
    }

    /** Sets how long the server may stay silent after a request. The default suits the slowest changes. */
    public ManagementClient withReadTimeout(Duration timeout) {
        readMillis = Math.toIntExact(timeout.toMillis());
        return this;
    }

    public JsonNode put(String path, Object document) {
        return ask("PUT", path, document);
    }

    /** Posts a document. A byte array is JSON already, and is sent unchanged. */
    public JsonNode post(String path, Object document) {
        return ask("POST", path, document);
    }

    public void delete(String path) {
        ask("DELETE", path, null);
    }

    /** Sends a DELETE request with a body, and returns the answer. */
    public JsonNode delete(String path, Object document) {
        return ask("DELETE", path, document);
    }

    /** Closes one or more connections, and sends the reason to their clients. */
    public void close(String path, String reason) {
        ask("DELETE", path, null, "X-Reason", reason);
    }

    private JsonNode ask(String method, String path, @Nullable Object body, String... header) {
        LocalLogin login = local.get().orElse(null);
        if (login != null) {
            try {
                return sendIfSupported(login.base(), "Bearer " + login.secret(), method, path, body, header);
            } catch (ManagementException e) {
                boolean mayBeStale = e.status() == ManagementException.NO_ANSWER || e.status() == 401;
                if (!mayBeStale) {
                    throw e;
                }
            }
        }
        try {
            return sendIfSupported(root(), authorization, method, path, body, header);
        } catch (ManagementException e) {
            if (WRONG_PATH.contains(e.status()) && lacksApi()) {
                throw ManagementException.misdirected("there is no HTTP API at " + base
                        + " (status 404); set --uri to its address, including any management.path_prefix");
            }
            throw e;
        }
    }

    private boolean lacksApi() {
        try {
            send(root(), authorization, "GET", WHOAMI, null);
            return false;
        } catch (ManagementException e) {
            return e.isNotFound();
        }
    }

    private JsonNode sendIfSupported(
            String root, String credentials, String method, String path, @Nullable Object body, String... header) {
        if (!isReleaseChecked) {
            release(root, credentials).ifPresent(release -> {
                release.requireSupported(root);
                isReleaseChecked = true;
            });
        }
        return send(root, credentials, method, path, body, header);
    }

    /**
     * Asks the broker for its release. RabbitMQ, and JumpMQ up to 1.1.0, name it only in the overview, which waits for
     * all nodes.
     *
     * @return empty if the broker cannot tell now, for example because it is stopped and the request will start it
     */
    private Optional<BrokerRelease> release(String root, String credentials) {
        try {
            return BrokerRelease.in(send(root, credentials, "GET", WHOAMI, null))
                    .or(() -> BrokerRelease.in(send(root, credentials, "GET", PRODUCT_IN_OVERVIEW, null)));
        } catch (ManagementException e) {
            if (NO_ACCESS.contains(e.status())) {
                throw e;
            }
            return Optional.empty();
        }
    }

    private JsonNode send(
            String root, String credentials, String method, String path, @Nullable Object body, String... header) {
        boolean mayHaveChanged = false;
        try {
            HttpURLConnection connection =
                    (HttpURLConnection) URI.create(root + path).toURL().openConnection();
            if (tls != null && connection instanceof HttpsURLConnection secured) {
                secured.setSSLSocketFactory(tls);
            }
            connection.setRequestMethod(method);
            connection.setConnectTimeout(CONNECT_MILLIS);
            connection.setReadTimeout(readMillis);
            connection.setRequestProperty("Authorization", credentials);
            connection.setRequestProperty("Accept", "application/json");
            if (header.length > 0) {
                connection.setRequestProperty(header[0], header[1]);
            }
            if (body != null) {
                connection.setDoOutput(true);
                connection.setRequestProperty("Content-Type", "application/json");
            }
            connection.connect();
            mayHaveChanged = !method.equals("GET");
            if (body != null) {
                try (OutputStream out = connection.getOutputStream()) {
                    out.write(body instanceof byte[] json ? json : MAPPER.writeValueAsBytes(body));
                }
            }
            int status = connection.getResponseCode();
            InputStream in = status < 400 ? connection.getInputStream() : connection.getErrorStream();
            byte[] answer = in == null ? new byte[0] : in.readAllBytes();
            if (status >= 400) {
                JsonNode document = parsed(answer);
                throw new ManagementException(status, refusal(status, path, document), document);
            }
            return answer.length == 0 ? MissingNode.getInstance() : MAPPER.readTree(answer);
        } catch (ConnectException e) {
            throw ManagementException.withoutAnswer("cannot connect to " + base
                    + ": connection refused; start the broker, or set --uri to the address of its HTTP API");
        } catch (UnknownHostException e) {
            throw ManagementException.withoutAnswer("unknown host '" + base.getHost() + "'; check --uri");
        } catch (SocketTimeoutException e) {
            throw ManagementException.withoutAnswer(
                    "the request to " + base + " timed out; check the node and the network", mayHaveChanged);
        } catch (SSLException e) {
            throw ManagementException.withoutAnswer(distrust(e));
        } catch (JsonProcessingException e) {
            throw ManagementException.withoutAnswer(
                    base + " did not respond with JSON; set --uri to the address of the HTTP API");
        } catch (IOException e) {
            boolean isPlain = base.getScheme().equals("http");
            throw ManagementException.withoutAnswer(
                    base + ": " + e.getMessage() + (isPlain ? " (if the port uses TLS, use https://)" : ""),
                    mayHaveChanged);
        }
    }

    private String distrust(SSLException failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof CertPathBuilderException || cause instanceof CertPathValidatorException) {
                return base + " presented a certificate that is not trusted: " + cause.getMessage()
                        + " (pass its CA certificate with --cacert)";
            }
        }
        return base + ": " + failure.getMessage()
                + " (check that the port uses TLS and that the host name matches the certificate)";
    }

    private String root() {
        String text = base.toString();
        return text.endsWith("/") ? text.substring(0, text.length() - 1) : text;
    }

    private static JsonNode parsed(byte[] answer) {
        try {
            return answer.length == 0 ? MissingNode.getInstance() : MAPPER.readTree(answer);
        } catch (IOException e) {
            return MissingNode.getInstance(); // The body is not JSON, so only the status describes the result.
        }
    }

    private String refusal(int status, String path, JsonNode document) {
        String reason = document.path("reason").isTextual()
                ? document.path("reason").textValue()
                : document.path("reason").toString();
        return switch (status) {
            case 401 ->
                reason.isEmpty() || reason.equals("Login failed")
                        ? "login refused for user '" + TextFile.visible(user)
                                + "': check --username and the password (--password-file, or JUMPMQ_PASSWORD)"
                                + passwordHint + LOST_PASSWORD
                        : "user '" + user + "' is not authorized: " + reason;
            case 404 ->
                reason.isEmpty() || reason.equals("Not Found")
                        ? "not found: " + path.replaceFirst("^/api", "")
                        : reason;
            case ManagementException.OUTCOME_UNKNOWN ->
                reason.isEmpty() ? ManagementException.inDoubt("HTTP status 504 for " + path) : reason;
            default -> reason.isEmpty() ? "HTTP status " + status + " for " + path : reason;
        };
    }
}
