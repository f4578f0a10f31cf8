package io.jumpmq.oauth;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.nimbusds.jose.jwk.JWK;
import java.time.Clock;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A cache of a provider's JWKS. An unknown key id triggers a fetch, which all waiting logins share. A cache that is
 * five minutes old is fetched again, so that a withdrawn key stops working. A failed fetch keeps the cached keys. No
 * method blocks.
 *
 * <p>Nimbus has such a cache, but it blocks a thread for each waiting login. While a provider hangs, a few tokens with
 * unknown key ids would then delay all valid logins. Its rate limit also refuses a valid token after a key rotation.
 */
public final class PublishedKeys {
    /** The id that is assumed for a key without one. */
    private static final String DEFAULT_ID = "default";

    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.oauth");
    private static final long MAX_AGE_MILLIS = 300_000;

    /** The shortest time between two fetches, so that tokens with invented key ids cannot flood the provider. */
    private static final long FETCH_INTERVAL_MILLIS = 1_000;

    /** How long a login with a cached key waits for a slow provider. */
    private static final long REVALIDATION_MILLIS = 1_000;

    private final KeyEndpoint endpoint;
    private final Clock clock;

    private KeySet cache = KeySet.EMPTY;
    private @Nullable String lastFailure;
    private CompletableFuture<?> fetch = CompletableFuture.completedFuture(null);
    private long fetchedAtMillis;

    /** Creates an empty cache. */
    public PublishedKeys(KeyEndpoint endpoint, Clock clock) {
        this.endpoint = endpoint;
        this.clock = clock;
    }

    /** The keys with this id; none if the provider does not publish it. */
    synchronized CompletableFuture<List<JWK>> find(String id) {
        List<JWK> cached = cached(id);
        if (cached.isEmpty()) {
            return refresh().thenApply(done -> fetched(id));
        }
        return ageMillis() < MAX_AGE_MILLIS
                ? CompletableFuture.completedFuture(cached)
                : refresh().thenApply(done -> cached(id)).completeOnTimeout(cached, REVALIDATION_MILLIS, MILLISECONDS);
    }

    private synchronized List<JWK> cached(String id) {
        return cache.keys().stream()
                .filter(key -> id.equals(Objects.requireNonNullElse(key.getKeyID(), DEFAULT_ID)))
                .toList();
    }

    private synchronized List<JWK> fetched(String id) {
        if (lastFailure != null) {
            throw new InvalidTokenException("cannot fetch its signing key from " + lastFailure);
        }
        return cached(id);
    }

    /**
     * The time since the last fetch ended, even if that fetch failed. It is an absolute value, because the clock may
     * have been set back.
     */
    private long ageMillis() {
        return Math.abs(clock.millis() - fetchedAtMillis);
    }

    private CompletableFuture<?> refresh() {
        if (fetch.isDone()) {
            long delay = Math.max(0, FETCH_INTERVAL_MILLIS - ageMillis());
            fetch = CompletableFuture.completedFuture(endpoint)
                    .thenComposeAsync(KeyEndpoint::fetch, CompletableFuture.delayedExecutor(delay, MILLISECONDS))
                    .handle(this::store);
        }
        return fetch;
    }

    private synchronized KeySet store(@Nullable KeySet published, @Nullable Throwable failure) {
        fetchedAtMillis = clock.millis();
        if (published != null) {
            if (!cache.skipped().containsAll(published.skipped())) {
                LOG.warn("Skipping unusable OAuth 2 signing keys of {}: {}", endpoint, published.skipped());
            }
            cache = published;
            lastFailure = null;
            return cache;
        }
        String reason = String.valueOf(Objects.requireNonNull(failure).getMessage());
        if (!reason.equals(lastFailure)) {
            LOG.warn(
                    "Cannot fetch OAuth 2 signing keys from {}. The {} cached keys stay in use",
                    reason,
                    cache.keys().size());
        }
        lastFailure = reason;
        return cache;
    }
}
