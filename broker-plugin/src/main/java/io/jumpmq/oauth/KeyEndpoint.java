package io.jumpmq.oauth;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.jumpmq.text.TextFile;
import io.jumpmq.watch.InternalErrors;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;

/** The URL where a provider publishes its keys, or the OpenID Connect discovery document that names that URL. */
public final class KeyEndpoint {
    /**
     * The timeout for one document, including redirects. Discovery and the key fetch together stay within the default
     * handshake timeout.
     */
    private static final long TIMEOUT_SECONDS = 4;

    private static final int MAX_BYTES = 1 << 20;
    private static final int MAX_REDIRECTS = 5;
    private static final int OK = 200;
    private static final Set<Integer> REDIRECTS = Set.of(301, 302, 303, 307, 308);
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Pattern LOOPBACK = Pattern.compile("localhost|127(\\.\\d+){3}|\\[::1]");

    private final URI uri;
    private final boolean isDiscovery;
    private final HttpClient client;

    private KeyEndpoint(String url, boolean isDiscovery, SSLContext tls) {
        this.uri = secure(url);
        this.isDiscovery = isDiscovery;
        this.client = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .sslContext(tls)
                .build();
    }

    /**
     * Creates an endpoint that fetches the keys directly from this URL.
     *
     * @throws IllegalArgumentException if the URL is not secure
     */
    public static KeyEndpoint at(String url, SSLContext tls) {
        return new KeyEndpoint(url, false, tls);
    }

    /**
     * Creates an endpoint that looks up the keys' URL in the issuer's discovery document, which is at {@code path}.
     *
     * @throws IllegalArgumentException if the URL is not secure
     */
    public static KeyEndpoint discovered(String issuer, String path, Map<String, String> parameters, SSLContext tls) {
        String query = parameters.entrySet().stream()
                .map(entry -> entry.getKey() + "=" + URLEncoder.encode(entry.getValue(), UTF_8))
                .collect(Collectors.joining("&"));
        String url = Provider.base(issuer) + (path.startsWith("/") ? "" : "/") + path;
        return new KeyEndpoint(query.isEmpty() ? url : url + "?" + query, true, tls);
    }

    private static URI secure(String url) {
        URI uri = URI.create(url);
        boolean isSecure = uri.getHost() != null
                && ("https".equals(uri.getScheme())
                        || ("http".equals(uri.getScheme())
                                && LOOPBACK.matcher(uri.getHost()).matches()));
        if (!isSecure) {
            throw new IllegalArgumentException(url + " must be an https URL; http is allowed only on localhost");
        }
        return uri;
    }

    /** Fetches the provider's public keys. A failure's message begins with the URL that caused it. */
    CompletableFuture<KeySet> fetch() {
        CompletableFuture<URI> keys = isDiscovery ? get(uri, KeyEndpoint::keysUri) : completedFuture(uri);
        return keys.thenCompose(target -> get(target, KeyEndpoint::publicKeys));
    }

    private static URI keysUri(JsonNode document) {
        if (!document.path("jwks_uri").isTextual()) {
            throw new IllegalArgumentException("the response is not a discovery document with a jwks_uri");
        }
        return secure(document.path("jwks_uri").asText());
    }

    private static KeySet publicKeys(JsonNode document) {
        if (!document.path("keys").isArray()) {
            throw new IllegalArgumentException("the response is not a JWKS");
        }
        return KeySet.of(document.path("keys"));
    }

    private <T> CompletableFuture<T> get(URI target, Function<JsonNode, T> reader) {
        return follow(target, MAX_REDIRECTS, System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS))
                .thenApply(reader)
                .exceptionally(failure -> {
                    InternalErrors.logIfInternal("fetching signing keys", failure);
                    Throwable cause = failure.getCause();
                    Object reason = cause instanceof IllegalArgumentException ? cause.getMessage() : cause;
                    throw new CompletionException(TextFile.visible(target + ": " + reason), cause);
                });
    }

    @SuppressWarnings("FutureReturnValueIgnored") // Cancelling has no result.
    private CompletableFuture<JsonNode> follow(URI target, int redirectsLeft, long deadlineNanos) {
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        CompletableFuture<HttpResponse<Void>> request =
                client.sendAsync(HttpRequest.newBuilder(target).build(), BodyHandlers.ofByteArrayConsumer(chunk -> {
                    chunk.ifPresent(body::writeBytes);
                    if (body.size() > MAX_BYTES) {
                        throw new IllegalArgumentException("the response is larger than " + MAX_BYTES + " bytes");
                    }
                }));
        CompletableFuture<HttpResponse<Void>> timed =
                request.copy().orTimeout(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
        timed.whenComplete((result, failure) -> request.cancel(true)); // Closes the socket after a timeout.
        return timed.thenCompose(response -> response.statusCode() == OK
                ? completedFuture(json(body.toByteArray()))
                : follow(redirect(response, redirectsLeft), redirectsLeft - 1, deadlineNanos));
    }

    /**
     * Returns the target of a redirect. It must keep the scheme, host and port, because another origin could supply its
     * own keys.
     */
    private static URI redirect(HttpResponse<?> response, int redirectsLeft) {
        URI next = response.headers()
                .firstValue("Location")
                .filter(location -> REDIRECTS.contains(response.statusCode()))
                .map(response.uri()::resolve)
                .orElseThrow(() -> new IllegalArgumentException("HTTP status " + response.statusCode()));
        if (!origin(next).equalsIgnoreCase(origin(response.uri()))) {
            throw new IllegalArgumentException("it redirects to another origin, " + origin(next)
                    + "; if you trust that, set jwks_uri to the final URL of the keys");
        } else if (redirectsLeft == 0) {
            throw new IllegalArgumentException("it redirects more than " + MAX_REDIRECTS + " times");
        }
        return next;
    }

    private static String origin(URI uri) {
        int defaultPort = "https".equalsIgnoreCase(uri.getScheme()) ? 443 : 80;
        return uri.getScheme() + "://" + uri.getHost() + ":" + (uri.getPort() < 0 ? defaultPort : uri.getPort());
    }

    private static JsonNode json(byte[] body) {
        try {
            return JSON.readTree(body);
        } catch (IOException e) {
            return JSON.missingNode(); // The caller then reports which field it expected.
        }
    }

    @Override
    public String toString() {
        return uri.toString();
    }
}
