package io.jumpmq.oauth;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.util.JSONObjectUtils;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.text.ParseException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;

/** The URL where a provider publishes its keys, or the OpenID Connect discovery document that names that URL. */
public final class KeyEndpoint {
    /** Of one request, with its body. Discovery and keys together stay within the default handshake timeout. */
    private static final long TIMEOUT_SECONDS = 4;

    private static final int MAX_BYTES = 1 << 20;
    private static final int OK = 200;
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

    /** Throws {@link IllegalArgumentException} for a URL that is not secure. */
    public static KeyEndpoint at(String url, SSLContext tls) {
        return new KeyEndpoint(url, false, tls);
    }

    /** Throws {@link IllegalArgumentException} for a URL that is not secure. */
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

    /** The public keys. */
    CompletableFuture<List<JWK>> fetch() {
        CompletableFuture<URI> keys =
                isDiscovery ? get(uri).thenApply(KeyEndpoint::keysUri) : CompletableFuture.completedFuture(uri);
        return keys.thenCompose(this::get).thenApply(KeyEndpoint::publicKeys);
    }

    private static URI keysUri(String document) {
        try {
            if (JSONObjectUtils.parse(document).get("jwks_uri") instanceof String url) {
                return secure(url);
            }
            throw failure("the discovery document has no jwks_uri");
        } catch (ParseException e) {
            throw failure("the discovery document is not a JSON object");
        }
    }

    private static List<JWK> publicKeys(String document) {
        try {
            return JWKSet.parse(document).toPublicJWKSet().getKeys();
        } catch (ParseException e) {
            throw failure("the response is not a JWKS");
        }
    }

    @SuppressWarnings("FutureReturnValueIgnored") // Cancelling has no result.
    private CompletableFuture<String> get(URI target) {
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        CompletableFuture<HttpResponse<Void>> request =
                client.sendAsync(HttpRequest.newBuilder(target).build(), BodyHandlers.ofByteArrayConsumer(chunk -> {
                    chunk.ifPresent(body::writeBytes);
                    if (body.size() > MAX_BYTES) {
                        throw failure("the response is larger than " + MAX_BYTES + " bytes");
                    }
                }));
        CompletableFuture<String> text = request.thenApply(response -> {
                    if (response.statusCode() != OK) {
                        throw failure("HTTP status " + response.statusCode());
                    }
                    return body.toString(UTF_8);
                })
                .orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        text.whenComplete((result, failure) -> request.cancel(true)); // Closes the socket after a timeout.
        return text;
    }

    private static CompletionException failure(String reason) {
        return new CompletionException(new IOException(reason));
    }

    @Override
    public String toString() {
        return uri.toString();
    }
}
