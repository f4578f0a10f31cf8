package io.jumpmq.oauth;

import static io.jumpmq.oauth.InvalidTokenException.quoted;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSObject;
import com.nimbusds.jose.crypto.factories.DefaultJWSVerifierFactory;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.KeyConverter;
import com.nimbusds.jose.jwk.KeyOperation;
import com.nimbusds.jose.jwk.KeyType;
import com.nimbusds.jose.jwk.KeyUse;
import io.jumpmq.text.TextFile;
import java.io.IOException;
import java.nio.file.Path;
import java.security.Key;
import java.text.ParseException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** An identity provider: its issuer name, and the keys and algorithms that it signs tokens with. */
public final class Provider {
    private final @Nullable String issuer;
    private final Set<JWSAlgorithm> algorithms;
    private final String defaultKey;
    private final Map<String, JWK> staticKeys = new HashMap<>();
    private final @Nullable PublishedKeys published;

    /**
     * Creates a provider, and reads its static keys.
     *
     * @param issuer the required value of the claim {@code iss}; null if it is not checked
     * @param algorithms the accepted signature algorithms; empty for all supported ones
     * @param defaultKey the key id for tokens that name none
     * @param keyFiles the files of the static keys, by key id
     * @throws IllegalArgumentException when an algorithm or a file cannot be used
     */
    public Provider(
            @Nullable String issuer,
            List<String> algorithms,
            String defaultKey,
            Map<String, String> keyFiles,
            @Nullable PublishedKeys published) {
        this.issuer = issuer;
        this.algorithms = algorithms.isEmpty()
                ? DefaultJWSVerifierFactory.SUPPORTED_ALGORITHMS
                : algorithms.stream().map(Provider::algorithm).collect(Collectors.toSet());
        this.defaultKey = defaultKey;
        this.published = published;
        keyFiles.forEach((id, file) -> staticKeys.put(id, read(id, Path.of(file))));
    }

    private static JWSAlgorithm algorithm(String name) {
        JWSAlgorithm algorithm = JWSAlgorithm.parse(name);
        if (!DefaultJWSVerifierFactory.SUPPORTED_ALGORITHMS.contains(algorithm)) {
            throw new IllegalArgumentException(
                    "algorithms: " + name + " is not one of " + DefaultJWSVerifierFactory.SUPPORTED_ALGORITHMS);
        }
        return algorithm;
    }

    private static JWK read(String id, Path file) {
        String setting = "signing_keys." + id + " = " + file;
        try {
            String text = TextFile.read(file).text().strip();
            return text.startsWith("{") ? JWK.parse(text) : JWK.parseFromPEMEncodedObjects(text);
        } catch (IOException e) {
            throw new IllegalArgumentException(setting + ": " + TextFile.reason(e), e);
        } catch (JOSEException | ParseException e) {
            throw new IllegalArgumentException(setting + ": expected an RSA or EC key in PEM format, or a JWK", e);
        }
    }

    /**
     * Completes normally if this provider has signed the token; the signature is checked on {@code threads}. A wrong
     * issuer or algorithm throws {@link InvalidTokenException} at once; an unknown key or a wrong signature fails the
     * future.
     */
    CompletableFuture<Void> verify(JWSObject jwt, @Nullable String claimedIssuer, Executor threads) {
        if (issuer != null && (claimedIssuer == null || !base(issuer).equals(base(claimedIssuer)))) {
            throw new InvalidTokenException("its issuer is " + quoted(claimedIssuer) + ", not " + issuer
                    + ". If both are the same provider, set jwks_uri to the URL of its keys, and issuer to the"
                    + " tokens' iss");
        }
        JWSAlgorithm algorithm = jwt.getHeader().getAlgorithm();
        if (!algorithms.contains(algorithm)) {
            throw new InvalidTokenException("its algorithm " + quoted(algorithm) + " is not one of " + algorithms);
        }
        String id = Objects.requireNonNullElse(jwt.getHeader().getKeyID(), defaultKey);
        return keys(id).thenAcceptAsync(
                        keys -> {
                            if (keys.isEmpty()) {
                                throw new InvalidTokenException("unknown signing key " + quoted(id));
                            }
                            if (keys.stream().noneMatch(key -> fits(key, algorithm) && hasSigned(key, jwt))) {
                                throw new InvalidTokenException(
                                        "its " + algorithm + " signature does not match the key " + quoted(id));
                            }
                        },
                        threads);
    }

    /** Removes a URL's trailing slash. */
    static String base(String url) {
        return url.endsWith("/") ? url.substring(0, url.length() - 1) : url;
    }

    private CompletableFuture<List<JWK>> keys(String id) {
        JWK key = staticKeys.get(id);
        return key != null || published == null
                ? CompletableFuture.completedFuture(key == null ? List.of() : List.of(key))
                : published.find(id);
    }

    /**
     * Whether a key may verify signatures of this algorithm. The key's type must match, or a forged token could use a
     * public key as its HMAC secret.
     */
    private static boolean fits(JWK key, JWSAlgorithm algorithm) {
        return key.getKeyType().equals(KeyType.forAlgorithm(algorithm))
                && (key.getAlgorithm() == null || key.getAlgorithm().equals(algorithm))
                && (key.getKeyUse() == null || key.getKeyUse().equals(KeyUse.SIGNATURE))
                && (key.getKeyOperations() == null || key.getKeyOperations().contains(KeyOperation.VERIFY));
    }

    private static boolean hasSigned(JWK key, JWSObject jwt) {
        try {
            List<Key> converted = KeyConverter.toJavaKeys(List.of(key)); // Empty if Java cannot use the key.
            return !converted.isEmpty()
                    && jwt.verify(new DefaultJWSVerifierFactory().createJWSVerifier(jwt.getHeader(), converted.get(0)));
        } catch (JOSEException e) {
            return false; // The key's curve or length does not suit the algorithm.
        }
    }
}
