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

/** Decides who a client is, by SASL. */
public final class Authenticator {
    private final Function<String, @Nullable User> users;
    private final Set<String> loopbackUsers;
    private final Mechanisms mechanisms;
    private final LoginGuard guard;
    private final List<Backend> backends;

    /**
     * An authenticator of the users that {@code users} finds by name.
     *
     * @param loopbackUsers who may log in from this machine only, whatever address it is reached by
     * @param guard told of what fails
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

    /** The same with other backends, which are tried in order until one admits the client. */
    public Authenticator using(List<Backend> others) {
        return new Authenticator(users, loopbackUsers, mechanisms, guard, others);
    }

    /** How a client may log in. */
    public List<Mechanism> offeredTo(Peer peer) {
        return mechanisms.offeredTo(peer);
    }

    /** Whether a password may be an OAuth 2 token. */
    public boolean acceptsTokens() {
        return backends.stream().anyMatch(Backend.Tokens.class::isInstance);
    }

    /**
     * What came of a login: a user, or why not.
     *
     * @param reason in words for the log that hold no secret
     * @param throttled whether the password was not even looked at, because too many were wrong
     */
    public record Outcome(@Nullable Principal user, String reason, boolean throttled) {
        public static Outcome of(Principal user) {
            return new Outcome(user, "", false);
        }

        public static Outcome refused(String reason) {
            return new Outcome(null, reason, false);
        }

        /** After this refusal, the outcome of the next backend. */
        private Outcome then(Outcome next) {
            return next.user != null || reason.isEmpty()
                    ? next
                    : new Outcome(null, reason + "; " + next.reason, throttled || next.throttled);
        }
    }

    /** Checks a response, by any mechanism that there is. The result is complete at once, unless a token has to be verified. */
    public CompletableFuture<Outcome> authenticate(Mechanism mechanism, byte[] response, Peer peer) {
        return switch (mechanism) {
            case PLAIN -> byPassword(plain(response), peer);
            case AMQPLAIN -> byPassword(amqplain(response), peer);
            case EXTERNAL -> completedFuture(byCertificate(peer));
            case ANONYMOUS -> byPassword(mechanisms.anonymous(), peer);
        };
    }

    /** Checks a token alone. Tokens cannot be guessed, so their failures are not throttled. */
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
            return Outcome.refused("user '" + user.name() + "' can only connect via localhost, not from "
                    + peer.address().getHostAddress() + " (see loopback_users)");
        }
        return Outcome.of(user);
    }

    /** Looks at a login only if not too many have failed. */
    private Outcome guarded(String name, Peer peer, Supplier<Outcome> login) {
        InetAddress address = peer.address();
        if (!guard.admits(address, name)) {
            return new Outcome(
                    null,
                    "too many failed logins as user '" + name + "' from " + address.getHostAddress()
                            + ": try again in a minute",
                    true);
        }
        return login.get();
    }

    /** A login has failed only when all backends have refused it. */
    private Outcome counted(String name, Peer peer, Outcome outcome) {
        if (outcome.user == null && !outcome.throttled) {
            guard.failed(peer.address(), name);
        }
        return outcome;
    }

    /** [authorisation id] NUL name NUL password. */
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

    /** A field table without its length, with LOGIN and PASSWORD. */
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
