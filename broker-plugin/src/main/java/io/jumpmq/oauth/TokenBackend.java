package io.jumpmq.oauth;

import static io.jumpmq.oauth.InvalidTokenException.quoted;

import com.nimbusds.jose.JWSObject;
import io.jumpmq.security.Authenticator.Outcome;
import io.jumpmq.security.Backend;
import io.jumpmq.security.Token;
import io.jumpmq.watch.DaemonThreads;
import io.jumpmq.watch.InternalErrors;
import java.text.ParseException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * The OAuth 2 backend. The audience selects a resource server, whose provider checks the signature; the claims then
 * grant access.
 */
public final class TokenBackend implements Backend.Tokens {
    private static final int THREADS = 2;
    private static final int IDLE_SECONDS = 30;

    /** How far the issuer's clock may be ahead of this node's without a new token being refused. */
    private static final Duration CLOCK_SKEW = Duration.ofMinutes(1);

    private final List<ResourceServer> servers;
    private final Clock clock;

    /**
     * The threads that verify tokens. Their queue needs no limit, because each connection has at most one login in
     * flight.
     */
    private final ThreadPoolExecutor threads = new ThreadPoolExecutor(
            THREADS,
            THREADS,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            DaemonThreads.named("jumpmq-oauth"));

    /** Creates the backend. It starts no thread and sends no request before the first token arrives. */
    public TokenBackend(List<ResourceServer> servers, Clock clock) {
        this.servers = List.copyOf(servers);
        this.clock = clock;
        threads.allowCoreThreadTimeOut(true);
    }

    @Override
    public CompletableFuture<Outcome> verify(String token) {
        if (token.length() > Token.MAX_BYTES || token.indexOf('.') < 0) {
            return CompletableFuture.completedFuture(
                    Outcome.refused("the password is not a JWT of at most " + Token.MAX_BYTES + " bytes"));
        }
        return CompletableFuture.completedFuture(token)
                .thenComposeAsync(this::check, threads)
                .thenApply(Outcome::of)
                .exceptionally(TokenBackend::refusal);
    }

    private static Outcome refusal(Throwable failure) {
        InternalErrors.logIfInternal("verifying a token", failure);
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        return Outcome.refused("invalid token: "
                + (cause instanceof InvalidTokenException invalid ? invalid.getMessage() : quoted(cause)));
    }

    private CompletableFuture<Token> check(String token) {
        JWSObject jwt = parse(token);
        Claims claims = Claims.parse(jwt.getPayload().toString());
        ResourceServer server = server(claims.audience());
        return server.provider()
                .verify(jwt, claims.issuer(), threads)
                .thenApply(signed -> server.grant(claims.values(), expiry(claims, server)));
    }

    private static JWSObject parse(String token) {
        try {
            // Nimbus would skip characters that are not Base64url.
            Stream.of(token.split("\\.", -1)).forEach(Base64.getUrlDecoder()::decode);
            return JWSObject.parse(token); // Refuses the algorithm "none".
        } catch (ParseException | RuntimeException e) { // Nimbus reports some bad headers with unchecked exceptions.
            throw new InvalidTokenException("it is not a signed JWT: " + quoted(e.getMessage()));
        }
    }

    private ResourceServer server(List<String> audience) {
        List<ResourceServer> named = servers.stream()
                .filter(server -> audience.contains(server.id()))
                .toList();
        List<ResourceServer> candidates = named.isEmpty()
                ? servers.stream().filter(server -> !server.verifiesAudience()).toList()
                : named;
        if (candidates.size() != 1) {
            throw new InvalidTokenException("its audience " + quoted(audience) + " must name exactly one of "
                    + servers.stream().map(ResourceServer::id).toList() + " (auth_oauth2.resource_server_id)");
        }
        return candidates.get(0);
    }

    /** Checks that the token is valid now, and returns its expiry time. */
    private long expiry(Claims claims, ResourceServer server) {
        Instant now = clock.instant();
        Instant start = claims.time("nbf");
        if (start != null && start.isAfter(now.plus(CLOCK_SKEW))) {
            throw new InvalidTokenException("it is not valid before " + start);
        }
        Instant end = claims.time("exp");
        if (end == null) {
            if (server.requiresExpiry()) {
                throw new InvalidTokenException("it has no expiry (auth_oauth2.require_exp)");
            }
            return Long.MAX_VALUE;
        }
        if (!end.isAfter(now)) {
            throw new InvalidTokenException("it expired at " + end);
        }
        return end.toEpochMilli();
    }
}
