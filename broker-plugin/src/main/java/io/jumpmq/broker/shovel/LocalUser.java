package io.jumpmq.broker.shovel;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.jumpmq.broker.Authorization;
import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.broker.catalog.ShovelUri;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.security.Authenticator;
import io.jumpmq.security.Mechanism;
import io.jumpmq.security.Peer;
import io.jumpmq.security.Principal;
import io.jumpmq.security.Token;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The user as whom a shovel acts at an end in this cluster.
 *
 * @param principal null if the URI needs no login. The shovel then acts as its declarer, or as the user that the URI
 *     names
 */
record LocalUser(
        Catalog catalog,
        Shovel shovel,
        ShovelUri uri,
        @Nullable Principal principal) {
    /**
     * Logs in with a URI's password, if it has one. Refused logins count for the shovel, so they lock out no client.
     *
     * @return the user, or null if the login was refused. It never fails
     */
    static CompletableFuture<@Nullable LocalUser> logIn(
            Authenticator authenticator, Catalog catalog, Shovel shovel, ShovelUri uri) {
        if (uri.password() == null) {
            return completedFuture(new LocalUser(catalog, shovel, uri, null));
        }
        byte[] response = ("\0" + shovel.userAt(uri) + "\0" + uri.password()).getBytes(UTF_8);
        return authenticator
                .authenticate(Mechanism.PLAIN, response, Peer.internal(List.of(shovel.vhost(), shovel.name())))
                .<@Nullable LocalUser>handle((outcome, failure) -> failure != null || outcome.user() == null
                        ? null
                        : new LocalUser(catalog, shovel, uri, outcome.user()));
    }

    /** Whether permissions restrict the shovel now. */
    boolean isRestricted() {
        return !shovel.isUnrestrictedAt(uri, catalog);
    }

    /** The name for logs and traces; empty for a shovel that has no user. */
    String name() {
        return principal == null ? shovel.userAt(uri) : principal.name();
    }

    /** When the user's token expires, in milliseconds since 1970; {@link Long#MAX_VALUE} if never. */
    long expiresAtMillis() {
        return principal instanceof Token token ? token.expiresAtMillis() : Long.MAX_VALUE;
    }

    /** Runs a check of the user's current permissions, unless the shovel is unrestricted. */
    void authorize(VirtualHost vhost, Consumer<Authorization> check) {
        if (!isRestricted()) {
            return;
        }
        Principal current = principal instanceof Token ? principal : catalog.user(name());
        if (current == null) {
            throw new AmqpException(ReplyCode.ACCESS_REFUSED, "user '" + name() + "' does not exist");
        }
        check.accept(new Authorization(vhost, name(), current));
    }
}
