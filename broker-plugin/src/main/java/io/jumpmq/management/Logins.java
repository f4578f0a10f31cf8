package io.jumpmq.management;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.management.http.HttpError;
import io.jumpmq.metrics.NodeCounters;
import io.jumpmq.security.Authenticator;
import io.jumpmq.security.Mechanism;
import io.jumpmq.security.Peer;
import io.jumpmq.security.Principal;
import io.jumpmq.security.Token;
import io.jumpmq.security.User;
import io.undertow.server.HttpServerExchange;
import io.undertow.util.AttachmentKey;
import io.undertow.util.Headers;
import java.net.InetAddress;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Authenticates HTTP requests by their headers alone, before any other processing. */
final class Logins {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.management");
    private static final String BASIC = "Basic ";
    private static final String BEARER = "Bearer ";

    /** The headers with which proxies mark a request that they forward. */
    private static final List<String> FORWARDING =
            List.of("Forwarded", "Via", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto", "X-Real-IP");

    /** A user needs one of these tags to use the API. */
    private static final Set<String> TAGS = Set.of(User.ADMINISTRATOR, "management", "monitoring", "policymaker");

    /**
     * Attached to requests that arrive at the local login port: a loopback port at which JumpMQ's command line on this
     * machine authenticates with a secret instead of a user name. The value is that secret, the only bearer token that
     * the port accepts.
     */
    static final AttachmentKey<String> SECRET = AttachmentKey.create(String.class);

    /**
     * The administrator as whom requests at the local login port run. It is a {@link Token} and not a catalog user,
     * because other nodes must accept it in forwarded requests without finding it in the catalog.
     */
    private static final Principal LOCAL = new Token("(local)", Set.of(User.ADMINISTRATOR), List.of(), Long.MAX_VALUE);

    private final Authenticator authenticator;
    private final NodeCounters events;

    Logins(Authenticator authenticator, NodeCounters events) {
        this.authenticator = authenticator;
        this.events = events;
    }

    /**
     * Begins to check a request's credentials. The result is complete at once, unless a token has to be verified.
     *
     * @throws HttpError 401 if the request has no credentials, or arrives at the local login port without the right
     *     secret
     */
    CompletableFuture<Authenticator.Outcome> attempt(HttpServerExchange exchange) {
        String header = exchange.getRequestHeaders().getFirst(Headers.AUTHORIZATION);
        String secret = exchange.getAttachment(SECRET);
        if (secret != null) {
            if (header == null || !MessageDigest.isEqual(header.getBytes(UTF_8), (BEARER + secret).getBytes(UTF_8))) {
                throw refused();
            }
            return CompletableFuture.completedFuture(Authenticator.Outcome.of(LOCAL));
        }
        Peer peer = peer(exchange);
        if (header != null && header.regionMatches(true, 0, BASIC, 0, BASIC.length())) {
            return authenticator.authenticate(
                    Mechanism.PLAIN, plain(header.substring(BASIC.length()).strip()), peer);
        }
        if (header != null && header.regionMatches(true, 0, BEARER, 0, BEARER.length())) {
            return authenticator.byToken(
                    header.substring(BEARER.length()).strip().getBytes(UTF_8), peer);
        }
        throw refused();
    }

    /** Any client can send a forwarding header, so the address in it is not used. */
    private static Peer peer(HttpServerExchange exchange) {
        InetAddress address = exchange.getSourceAddress().getAddress();
        return FORWARDING.stream().anyMatch(exchange.getRequestHeaders()::contains)
                ? Peer.behind(address)
                : Peer.at(address);
    }

    /**
     * The user who has sent a request.
     *
     * @throws HttpError 401 if the login has failed or the user has no management tag, 429 after too many failures
     */
    Principal require(HttpServerExchange exchange, Authenticator.Outcome outcome) {
        InetAddress peer = exchange.getSourceAddress().getAddress();
        if (outcome.throttled()) {
            throw new HttpError(
                    429,
                    "too_many_requests",
                    "too many failed logins for this user from this address: retry in a minute");
        }
        events.count(NodeCounters.Event.HTTP_LOGIN);
        Principal user = outcome.user();
        if (user == null) {
            events.count(NodeCounters.Event.HTTP_LOGIN_REFUSED);
            LOG.warn("{} login refused: {}", peer.getHostAddress(), outcome.reason());
            throw refused();
        }
        if (Collections.disjoint(user.tags(), TAGS)) {
            throw HttpError.notAuthorised("User can only log in via AMQP: it has no management tag");
        }
        return user;
    }

    private static HttpError refused() {
        return new HttpError(401, "not_authorized", "Login failed");
    }

    /**
     * Converts {@code user:password} in Base64 to a SASL PLAIN response. Invalid Base64 gives an empty response, which
     * fails to log in.
     */
    private static byte[] plain(String base64) {
        String credentials;
        try {
            credentials = new String(Base64.getDecoder().decode(base64), UTF_8);
        } catch (IllegalArgumentException e) {
            return new byte[0];
        }
        return ('\0' + credentials.replaceFirst(":", "\0")).getBytes(UTF_8);
    }
}
