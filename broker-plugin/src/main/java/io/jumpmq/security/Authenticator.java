package io.jumpmq.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.jumpmq.value.FieldTable;
import io.jumpmq.value.LongString;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.net.InetAddress;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Authenticates clients with SASL mechanisms. */
public final class Authenticator {
    private final Function<String, @Nullable User> users;
    private final Set<String> loopbackUsers;
    private final Mechanisms mechanisms;
    private final LoginGuard guard;
    private final List<Backend> backends;

    /**
     * Creates an authenticator for the internal users, which {@code users} looks up by name.
     *
     * @param loopbackUsers the users who may log in only from a loopback address
     * @param guard counts failed logins and throttles further attempts
     */
    public Authenticator(
            Function<String, @Nullable User> users,
            Set<String> loopbackUsers,
            Mechanisms mechanisms,
            LoginGuard guard) {
        this(users, loopbackUsers, mechanisms, guard, List.of(Backend.INTERNAL));
    }

    private Authenticator(
            Function<String, @Nullable User> users,
            Set<String> loopbackUsers,
            Mechanisms mechanisms,
            LoginGuard guard,
            List<Backend> backends) {
        this.backends = List.copyOf(backends);
        this.users = users;
        this.loopbackUsers = Set.copyOf(loopbackUsers);
        this.mechanisms = mechanisms;
        this.guard = guard;
    }

    /** Returns a copy with other backends, which are tried in order until one admits the client. */
    public Authenticator using(List<Backend> others) {
        return new Authenticator(users, loopbackUsers, mechanisms, guard, others);
    }

    /** The mechanisms that are offered to this client. */
    public List<Mechanism> offeredTo(Peer peer) {
        return mechanisms.offeredTo(peer);
    }

    /** Whether a password may be an OAuth 2 token. */
    public boolean acceptsTokens() {
        return backends.stream().anyMatch(Backend.Tokens.class::isInstance);
    }

    /**
     * The result of a login: a user, or the reason for the refusal.
     *
     * @param reason a text for the log, which contains no secret
     * @param throttled whether the password was not checked because too many logins had failed
     */
    public record Outcome(@Nullable Principal user, String reason, boolean throttled) {
        public static Outcome of(Principal user) {
            return new Outcome(user, "", false);
        }

        public static Outcome refused(String reason) {
            return new Outcome(null, reason, false);
        }

        /** Combines this refusal with the outcome of the next backend. */
        private Outcome then(Outcome next) {
            return next.user != null || reason.isEmpty()
                    ? next
                    : new Outcome(null, reason + "; " + next.reason, throttled || next.throttled);
        }
    }

    /**
     * Checks a SASL response, whether or not its mechanism is offered to clients. The result completes at once, unless
     * a token has to be verified.
     */
    public CompletableFuture<Outcome> authenticate(Mechanism mechanism, byte[] response, Peer peer) {
        return switch (mechanism) {
            case PLAIN -> byPassword(plain(response), peer);
            case AMQPLAIN -> byPassword(amqplain(response), peer);
            case EXTERNAL -> completedFuture(byCertificate(peer));
            case ANONYMOUS -> byPassword(mechanisms.anonymous(), peer);
        };
    }

    /** Checks a token without a user name. Tokens cannot be guessed, so their failures are not throttled. */
    public CompletableFuture<Outcome> byToken(byte[] token, Peer peer) {
        for (Backend backend : backends) {
            if (backend instanceof Backend.Tokens tokens) {
                return tokens.verify(new String(token, UTF_8))
                        .thenApply(outcome -> outcome.user == null ? outcome : admitted(outcome.user, peer));
            }
        }
        return completedFuture(Outcome.refused("auth_backends does not list oauth2"));
    }

    private CompletableFuture<Outcome> byPassword(@Nullable Credentials credentials, Peer peer) {
        if (credentials == null) {
            return completedFuture(
                    counted("", peer, guarded("", peer, () -> Outcome.refused("malformed SASL response"))));
        }
        CompletableFuture<Outcome> outcome = completedFuture(Outcome.refused(""));
        for (Backend backend : backends) {
            outcome = outcome.thenCompose(before -> before.user != null
                    ? completedFuture(before)
                    : ask(backend, credentials, peer).thenApply(before::then));
        }
        return outcome.thenApply(last -> counted(credentials.name(), peer, last));
    }

    private CompletableFuture<Outcome> ask(Backend backend, Credentials credentials, Peer peer) {
        if (backend instanceof Backend.Tokens) {
            return byToken(credentials.password(), peer);
        }
        return completedFuture(guarded(credentials.name(), peer, () -> {
            User user = users.apply(credentials.name());
            return user != null && !user.password().matches(credentials.password())
                    ? Outcome.refused("wrong password for user '" + user.name() + "'")
                    : known(user, credentials.name(), peer);
        }));
    }

    private Outcome byCertificate(Peer peer) {
        if (!backends.contains(Backend.INTERNAL)) {
            return Outcome.refused("certificate logins need the internal backend, which auth_backends does not list");
        }
        X509Certificate certificate = peer.certificate();
        String name = certificate == null ? null : mechanisms.certificateName().of(certificate);
        if (name == null) {
            return Outcome.refused(
                    certificate == null
                            ? "the client presented no certificate; set ssl_options.verify = verify_peer to request one"
                            : "the client certificate lacks the field that ssl_cert_login_from selects: "
                                    + DistinguishedName.of(certificate.getSubjectX500Principal()));
        }
        return counted(name, peer, guarded(name, peer, () -> known(users.apply(name), name, peer)));
    }

    private Outcome known(@Nullable User user, String name, Peer peer) {
        return user == null ? Outcome.refused("unknown user '" + name + "'") : admitted(user, peer);
    }

    private Outcome admitted(Principal user, Peer peer) {
        if (loopbackUsers.contains(user.name()) && !peer.isLocal()) {
            String way = peer.address().isLoopbackAddress()
                    ? "through a proxy"
                    : "from " + peer.address().getHostAddress();
            return Outcome.refused(
                    "user '" + user.name() + "' can only connect via localhost, not " + way + " (see loopback_users)");
        }
        return Outcome.of(user);
    }

    /** Attempts the login unless this user and address are throttled. */
    private Outcome guarded(String name, Peer peer, Supplier<Outcome> login) {
        InetAddress address = peer.address();
        if (!guard.admits(peer.origin(), name)) {
            return new Outcome(
                    null,
                    "too many failed logins as user '" + name + "' from " + address.getHostAddress()
                            + ": try again in a minute",
                    true);
        }
        return login.get();
    }

    /** Counts a failed login. A login has failed only when all backends have refused it. */
    private Outcome counted(String name, Peer peer, Outcome outcome) {
        if (outcome.user == null && !outcome.throttled) {
            guard.failed(peer.origin(), name);
        }
        return outcome;
    }

    /** Parses a PLAIN response: [authorisation id] NUL name NUL password. */
    private static @Nullable Credentials plain(byte[] response) {
        int first = indexOfNul(response, 0);
        int second = first < 0 ? -1 : indexOfNul(response, first + 1);
        if (second < 0 || indexOfNul(response, second + 1) >= 0) {
            return null;
        }
        return new Credentials(
                new String(response, first + 1, second - first - 1, UTF_8),
                Arrays.copyOfRange(response, second + 1, response.length));
    }

    private static int indexOfNul(byte[] bytes, int from) {
        for (int i = from; i < bytes.length; i++) {
            if (bytes[i] == 0) {
                return i;
            }
        }
        return -1;
    }

    /** Parses an AMQPLAIN response: a field table with LOGIN and PASSWORD, without a length prefix. */
    private static @Nullable Credentials amqplain(byte[] response) {
        ByteBuf table = Unpooled.buffer(response.length + Integer.BYTES)
                .writeInt(response.length)
                .writeBytes(response);
        Map<String, @Nullable Object> fields;
        try {
            fields = FieldTable.read(table).toMap();
        } catch (RuntimeException e) {
            return null;
        }
        return fields.get("LOGIN") instanceof LongString name && fields.get("PASSWORD") instanceof LongString password
                ? new Credentials(name.toString(), password.bytes())
                : null;
    }
}
