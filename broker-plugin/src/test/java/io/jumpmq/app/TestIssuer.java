package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSObject;
import com.nimbusds.jose.JWSSigner;
import com.nimbusds.jose.Payload;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsParameters;
import com.sun.net.httpserver.HttpsServer;
import io.jumpmq.transport.Openssl;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/** An OpenID Connect issuer with HTTPS on the loopback address. */
final class TestIssuer implements AutoCloseable {
    static final RSAKey KEY = generateKey();

    final AtomicInteger keyRequests = new AtomicInteger();

    /** Responses with keys wait until this future completes. */
    volatile CompletableFuture<Void> gate = CompletableFuture.completedFuture(null);

    volatile String keys = new JWKSet(KEY).toString();

    private final Openssl openssl;
    private final HttpsServer server;

    TestIssuer(Path directory) throws Exception {
        openssl = new Openssl(directory);
        openssl.selfSigned("issuer");
        server = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.setHttpsConfigurator(
                new HttpsConfigurator(openssl.tls("issuer", "issuer").context()) {
                    @Override
                    public void configure(HttpsParameters parameters) {}
                });
        server.createContext(
                "/realm/.well-known/openid-configuration",
                exchange -> answer(exchange, "{\"jwks_uri\":\"" + url() + "/keys\"}"));
        server.createContext("/realm/keys", exchange -> {
            keyRequests.incrementAndGet();
            gate.join();
            answer(exchange, keys);
        });
        server.start();
    }

    private static RSAKey generateKey() {
        try {
            return new RSAKeyGenerator(2048).keyID("first").generate();
        } catch (JOSEException e) {
            throw new AssertionError(e);
        }
    }

    private static void answer(HttpExchange exchange, String body) throws IOException {
        try (exchange) {
            exchange.sendResponseHeaders(200, 0);
            exchange.getResponseBody().write(body.getBytes(UTF_8));
        }
    }

    String url() {
        return "https://localhost:" + server.getAddress().getPort() + "/realm";
    }

    /**
     * Configuration lines for a broker that accepts only this issuer's tokens, followed by the lines in {@code more}.
     */
    String[] settings(String... more) {
        List<String> lines = new ArrayList<>(List.of(
                "auth_backends.1 = rabbit_auth_backend_oauth2",
                "auth_oauth2.resource_server_id = mq",
                "auth_oauth2.issuer = " + url(),
                "auth_oauth2.https.cacertfile = " + openssl.file("issuer.crt")));
        lines.addAll(List.of(more));
        return lines.toArray(String[]::new);
    }

    /** The URL of a new page that redirects. */
    String redirect(String name, String location) {
        server.createContext("/realm/" + name, exchange -> {
            try (exchange) {
                exchange.getResponseHeaders().set("Location", location);
                exchange.sendResponseHeaders(302, -1);
            }
        });
        return url() + "/" + name;
    }

    /** Publishes only this key. */
    void publish(JWK key) {
        keys = new JWKSet(key).toString();
    }

    /** Valid claims for the user Ada, overridden by pairs of name and value. */
    Payload claims(Object... pairs) {
        Map<String, Object> claims = new HashMap<>(Map.of(
                "iss",
                url(),
                "aud",
                "mq",
                "sub",
                "ada",
                "exp",
                Instant.parse("2200-01-01T00:00:00Z").getEpochSecond()));
        for (int i = 0; i < pairs.length; i += 2) {
            claims.put((String) pairs[i], pairs[i + 1]);
        }
        return new Payload(claims);
    }

    String token(Object... pairs) throws JOSEException {
        return sign(JWSAlgorithm.RS256, KEY.getKeyID(), new RSASSASigner(KEY), claims(pairs));
    }

    static String sign(JWSAlgorithm algorithm, String keyId, JWSSigner signer, Payload claims) throws JOSEException {
        JWSObject token =
                new JWSObject(new JWSHeader.Builder(algorithm).keyID(keyId).build(), claims);
        token.sign(signer);
        return token.serialize();
    }

    @Override
    public void close() {
        gate.complete(null);
        server.stop(0);
    }
}
