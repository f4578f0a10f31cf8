package io.jumpmq.app;

import static io.jumpmq.app.TestIssuer.KEY;
import static io.jumpmq.app.TestIssuer.sign;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.Payload;
import com.nimbusds.jose.PlainObject;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.KeyOperation;
import com.nimbusds.jose.jwk.OctetSequenceKey;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import io.jumpmq.security.Authenticator.Outcome;
import io.jumpmq.security.Backend;
import io.jumpmq.security.Token;
import io.jumpmq.transport.Openssl;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The OAuth 2 backend as the settings build it, with a clock that the test sets. */
@Tag("slow")
class TokenVerificationTest {
    private volatile long nowSeconds = 1_000_000;
    private final Clock clock = ((InstantSource) () -> Instant.ofEpochSecond(nowSeconds)).withZone(ZoneOffset.UTC);

    @TempDir
    private Path directory;

    private TestIssuer issuer;
    private Backend.Tokens backend;

    @BeforeEach
    void start() throws Exception {
        issuer = new TestIssuer(directory);
        configure();
    }

    @AfterEach
    void stop() {
        issuer.close();
    }

    private synchronized void advance(long seconds) {
        nowSeconds += seconds;
    }

    private void configure(String... lines) {
        configureOnly(issuer.settings(
                Stream.of(lines).map(line -> "auth_oauth2." + line).toArray(String[]::new)));
    }

    private void configureOnly(String... lines) {
        backend = OAuthSettings.backend(ConfiguredBroker.settings(lines), clock);
    }

    private Token granted(String token) {
        Outcome outcome = backend.verify(token).join();
        assertThat(outcome.user()).as(outcome.reason()).isNotNull();
        return (Token) outcome.user();
    }

    private List<String> scopes(Object... claims) throws Exception {
        return granted(issuer.token(claims)).scopes().stream()
                .map(Object::toString)
                .toList();
    }

    private void assertRefused(String token, String reason) {
        Outcome outcome = backend.verify(token).join();
        assertThat(outcome.user()).isNull();
        assertThat(outcome.reason()).contains(reason).doesNotContain(token).doesNotContain("\n");
    }

    @Test
    void refusesWrongClaims() throws Exception {
        assertThat(granted(issuer.token("exp", nowSeconds + 1, "aud", List.of("other", "mq")))
                        .expiresAtMillis())
                .isEqualTo((nowSeconds + 1) * 1000);

        assertRefused(issuer.token("iss", "other\nissuer"), "its issuer is 'other");
        assertRefused(issuer.token("iss", null), "its issuer is");
        assertRefused(issuer.token("aud", "other"), "its audience");
        assertRefused(issuer.token("aud", null), "its audience");
        assertRefused(issuer.token("exp", nowSeconds), "it expired at");
        assertRefused(issuer.token("exp", "never"), "its claim 'exp' is not a number");
        assertRefused(issuer.token("exp", -10_000_000_000_000_000L), "it expired at");
        assertRefused(issuer.token("nbf", 10_000_000_000_000_000L), "not valid before");
        assertRefused(issuer.token("aud", List.of("staging mq")), "its audience");
        assertRefused(issuer.token("iss", "public"), "set jwks_uri");
        assertRefused(issuer.token("nbf", nowSeconds + 61), "not valid before");
        assertRefused(issuer.token("sub", "a\nb"), "control characters");
        assertRefused(issuer.token("padding", "x".repeat(Token.MAX_BYTES)), "not a JWT of at most");
        assertRefused(issuer.token("exp", null), "no expiry");
        configure("require_exp = false");
        granted(issuer.token("exp", null));
    }

    @Test
    void refusesWrongSignaturesAndAlgorithms() throws Exception {
        String[] valid = issuer.token().split("\\.", -1);
        assertRefused(valid[0] + "." + issuer.claims("sub", "eve").toBase64URL() + "." + valid[2], "does not match");
        assertRefused(new PlainObject(issuer.claims()).serialize(), "not a signed JWT");
        assertRefused(issuer.token() + "!!", "not a signed JWT");
        assertRefused("no.token.here", "not a signed JWT");
        MACSigner publicKeyAsSecret = new MACSigner(KEY.toPublicKey().getEncoded());
        assertRefused(sign(JWSAlgorithm.HS256, "first", publicKeyAsSecret, issuer.claims()), "does not match");

        String pss = sign(JWSAlgorithm.PS256, "first", new RSASSASigner(KEY), issuer.claims());
        granted(pss);
        configure("algorithms.1 = RS256");
        assertRefused(pss, "its algorithm 'PS256'");
    }

    @Test
    void followsAKeyRotationAndDropsAWithdrawnKey() throws Exception {
        String old = issuer.token();
        granted(old);
        ECKey next = new ECKeyGenerator(Curve.P_256).keyID("next").generate();
        String fresh = sign(JWSAlgorithm.ES256, "next", new ECDSASigner(next), issuer.claims());
        advance(1);
        assertRefused(fresh, "unknown signing key 'next'");

        issuer.publish(next);
        advance(1);
        granted(fresh);

        issuer.publish(KEY);
        granted(fresh);
        advance(300);
        await().until(() -> backend.verify(fresh).join().user() == null);
    }

    @Test
    void aKeyThatListsItsOperationsMustListVerify() throws Exception {
        issuer.publish(new RSAKey.Builder(KEY)
                .keyOperations(Set.of(KeyOperation.ENCRYPT))
                .build());
        assertRefused(issuer.token(), "does not match");

        issuer.publish(new RSAKey.Builder(KEY)
                .keyOperations(Set.of(KeyOperation.VERIFY))
                .build());
        configure();
        granted(issuer.token());
    }

    @Test
    void acceptsUnusualClaimsThatAreNotAmbiguous() throws Exception {
        assertThat(granted(issuer.token("iat", "today", "jti", 7, "sub", 42, "aud", "other mq", "exp", 1e30))
                        .name())
                .isEqualTo("42");
        granted(withSecondSubject("ada"));
        assertRefused(withSecondSubject("eve"), "its claim 'sub' has two different values");
    }

    private String withSecondSubject(String name) throws Exception {
        Payload claims = new Payload(issuer.claims().toString().replace("}", ",\"sub\":\"" + name + "\"}"));
        return sign(JWSAlgorithm.RS256, KEY.getKeyID(), new RSASSASigner(KEY), claims);
    }

    @Test
    void malformedKeysInAKeySetAreSkippedAndAWithdrawnKeyIsStillDropped() throws Exception {
        String unusable = """
            {"keys": [null, 7, {}, {"kty": "RSA", "kty": "RSA"}, {"kty": "EC", "crv": "BP-256", "x": "AA", "y": "AA"},
             {"kty": "RSA", "n": "AQ", "e": "AQAB", "key_ops": ["ssa"]},
             {"kty": "RSA", "n": "AQ", "e": "AQAB", "kid": "first"}""";
        String token = issuer.token();
        issuer.keys = unusable + "," + KEY.toPublicJWK() + "]}";
        granted(token);

        issuer.keys = unusable + "]}";
        advance(300);
        await().until(() -> backend.verify(token).join().user() == null);
    }

    @Test
    void followsAFewRedirectsWithinTheOrigin() throws Exception {
        configure("jwks_uri = " + issuer.redirect("absolute", issuer.redirect("relative", "keys")));
        granted(issuer.token());
        configure("jwks_uri = " + issuer.redirect("loop", "loop"));
        assertRefused(issuer.token(), "/realm/loop: it redirects more than 5 times");

        try (TestIssuer other = new TestIssuer(Files.createDirectory(directory.resolve("other")))) {
            for (String url : List.of(
                    issuer.redirect("port", other.url()),
                    issuer.redirect("host", issuer.url().replace("localhost", "127.0.0.1")),
                    issuer.redirect("scheme", issuer.url().replace("https", "http")))) {
                configure("jwks_uri = " + url);
                assertRefused(issuer.token(), url + ": it redirects to another origin");
            }
        }
    }

    @Test
    void aScopeMapOrAClaimWithDotsInItsNameGrantsScopesOnlyIfConfigured() throws Exception {
        Object[] claims = {
            "scope",
            Map.of("mq", "read:*/a"),
            "realm.roles",
            "mq.read:*/b",
            "authorization.permissions.scopes",
            "mq.read:*/c"
        };
        configure("additional_scopes_key = realm.roles");
        assertThat(scopes(claims)).isEmpty();
        configure("additional_scopes_key = scope realm\\.roles");
        assertThat(scopes(claims)).containsExactly("read:*/a", "read:*/b");
    }

    @Test
    void whileTheIssuerHangsCachedKeysWorkAndUnknownOnesShareOneRequest() throws Exception {
        granted(issuer.token());
        issuer.gate = new CompletableFuture<>();
        advance(1);
        String unknown = sign(JWSAlgorithm.RS256, "invented", new RSASSASigner(KEY), issuer.claims());
        List<CompletableFuture<Outcome>> waiting =
                IntStream.range(0, 50).mapToObj(i -> backend.verify(unknown)).toList();

        granted(issuer.token());

        assertThat(waiting)
                .allSatisfy(login -> assertThat(login.join().reason()).contains("TimeoutException"));
        assertThat(issuer.keyRequests).hasValueLessThanOrEqualTo(2);
    }

    @Test
    void aFailedFetchKeepsTheCachedKeys() throws Exception {
        String token = issuer.token();
        for (String response : List.of("<html>", " ".repeat(2 << 20))) {
            issuer.keys = response;
            advance(1);
            assertRefused(token, response.isBlank() ? "larger than" : "/realm/keys: the response is not a JWKS");
        }
        issuer.publish(KEY);
        advance(1);
        granted(token);

        issuer.close();
        advance(300);
        granted(token);
    }

    @Test
    void theIssuersCertificateIsVerifiedUnlessThatIsTurnedOff() throws Exception {
        new Openssl(directory).selfSigned("stranger");
        String wrongAuthority = "https.cacertfile = " + directory.resolve("stranger.crt");
        configure(wrongAuthority);
        assertRefused(issuer.token(), "SSLHandshakeException");
        configure("jwks_uri = " + issuer.url().replace("localhost", "127.0.0.1") + "/keys");
        assertRefused(issuer.token(), "SSLHandshakeException");

        configure(wrongAuthority, "https.peer_verification = verify_none");
        granted(issuer.token());
    }

    @Test
    void staticKeysArePemOrJwkFiles() throws Exception {
        new Openssl(directory).run("pkey -in issuer.key -pubout -out public.pem");
        ECDSASigner signer =
                new ECDSASigner(JWK.parseFromPEMEncodedObjects(Files.readString(directory.resolve("public.pem"))
                                + Files.readString(directory.resolve("issuer.key")))
                        .toECKey());
        OctetSequenceKey secret = new OctetSequenceKey.Builder(new byte[32]).build();
        configureOnly(
                "auth_oauth2.resource_server_id = mq",
                "auth_oauth2.default_key = pem",
                "auth_oauth2.signing_keys.pem = " + directory.resolve("public.pem"),
                "auth_oauth2.signing_keys.crt = " + directory.resolve("issuer.crt"),
                "auth_oauth2.signing_keys.jwk = " + Files.writeString(directory.resolve("jwk"), secret.toJSONString()));

        granted(sign(JWSAlgorithm.ES256, null, signer, issuer.claims()));
        granted(sign(JWSAlgorithm.ES256, "crt", signer, issuer.claims()));
        granted(sign(JWSAlgorithm.HS256, "jwk", new MACSigner(secret), issuer.claims()));
        assertRefused(issuer.token(), "unknown signing key 'first'");
    }

    @Test
    void collectsScopesFromAllConfiguredClaims() throws Exception {
        configure(
                "additional_scopes_key = realm.roles https://example.com/roles",
                "scope_aliases.reader = mq.read:*/alias mq.tag:monitoring",
                "scope_aliases.1.alias = api://mq.writer",
                "scope_aliases.1.scope = mq.write:*/numbered",
                "resource_server_type = broker");

        assertThat(scopes("scope", "openid mq.read:*/a other.read:*/b read:*/c"))
                .containsExactly("read:*/a");
        assertThat(scopes("realm", Map.of("roles", List.of("reader", "api://mq.writer"))))
                .containsExactly("read:*/alias", "write:*/numbered");
        assertThat(granted(issuer.token("scope", List.of("reader"))).tags()).containsExactly("monitoring");
        assertThat(scopes("https://example.com/roles", Map.of("mq", "read:*/a", "other", "read:*/b")))
                .containsExactly("read:*/a");
        assertThat(scopes("authorization", Map.of("permissions", List.of(Map.of("scopes", List.of("mq.read:*/a"))))))
                .containsExactly("read:*/a");
        assertThat(scopes("scope", "mq.read:*/{sub}-* mq.read:*/{missing}*", "sub", "*/a"))
                .as("a claim is literal text")
                .containsExactly("read:*/%2A%2Fa-*");
        List<String> locations = List.of("cluster:m*/vhost:shop/queue:q", "cluster:other", "vhost:any");
        assertThat(scopes(
                        "authorization_details",
                        List.of(
                                Map.of("type", "broker", "actions", "read", "locations", locations),
                                Map.of("type", "other", "actions", "write", "locations", locations))))
                .containsExactly("read:shop/q/*");
    }

    @Test
    void theAudienceSelectsAResourceServerWithItsOwnSettingsAndProvider() throws Exception {
        configure(
                "preferred_username_claims.1 = email",
                "resource_servers.1.id = bare",
                "resource_servers.1.scope_prefix = ",
                "resource_servers.partner.oauth_provider_id = second",
                "oauth_providers.second.signing_keys.first = " + directory.resolve("issuer.crt"));

        assertThat(scopes("aud", "bare", "scope", "read:*/a")).containsExactly("read:*/a");
        assertThat(granted(issuer.token("aud", "bare", "email", "ada@example.com"))
                        .name())
                .isEqualTo("ada@example.com");
        assertThat(granted(issuer.token("sub", null, "client_id", "shop")).name())
                .isEqualTo("shop");
        assertRefused(issuer.token("aud", "partner"), "does not match");
        assertRefused(issuer.token("aud", List.of("mq", "bare")), "exactly one");

        configure("verify_aud = false");
        granted(issuer.token("aud", "other"));
    }

    @Test
    void theErrorForAnUnusableSettingNamesIt() {
        Map.of(
                        "jwks_uri = http://keys.invalid",
                        "must be an https URL",
                        "algorithms.1 = none",
                        "algorithms: none is not one of",
                        "signing_keys.a = " + directory.resolve("missing"),
                        "signing_keys.a = ",
                        "scope_aliases.1.alias = a",
                        "scope_aliases.1 needs both",
                        "default_oauth_provider = missing",
                        "oauth_providers.missing is used",
                        "resource_servers.a.scope_prefx = a",
                        "auth_oauth2.resource_servers.a.scope_prefx")
                .forEach((line, error) ->
                        assertThatThrownBy(() -> configure(line)).hasMessageContaining(error));
        assertThatThrownBy(() -> configureOnly("auth_oauth2.resource_server_id = mq"))
                .hasMessageContaining("set issuer, jwks_uri or signing_keys");
    }
}
