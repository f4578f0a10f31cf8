package io.jumpmq.broker.catalog.decision;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.CatalogFeature;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.broker.catalog.ShovelBuffer;
import io.jumpmq.broker.catalog.ShovelUri;
import io.jumpmq.broker.catalog.TextValues;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.security.Permission.Operation;
import io.jumpmq.security.User;
import io.jumpmq.value.AmqpException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Declares, binds and unbinds the {@linkplain ShovelBuffer buffers} of shovels in the same decision that sets a shovel,
 * declares its source exchange or changes its user. No publish can then fall between the two.
 *
 * <ul>
 * <li>A buffer is declared and bound if the catalog shows that the shovel's user may do that.
 * <li>It is unbound if that user may not read the exchange, or if a new definition has another binding.
 * <li>It stays as it is if the catalog cannot verify the login, as with a token or an outdated password.
 * </ul>
 *
 * <p>A declaration or bind that the catalog refuses does not fail the decision. The shovel repeats it, and reports the
 * reason.
 */
public final class ShovelBindings {
    private static final String DEAD_LETTERS = "x-dead-letter-exchange";

    /** A copy of the catalog, with the decision and the changes of this class applied. */
    private final Catalog after;

    private final ConnectionId operator;
    private final List<Change> added = new ArrayList<>();

    private ShovelBindings(Catalog after, Incarnation self) {
        this.after = after;
        // All nodes of a cluster must decide alike, so none of them may use its own identity.
        this.operator = after.startedMembers().stream()
                .min(after.cluster().availability().bestFirst().thenComparing(NodeId::value))
                .map(after::incarnation)
                .orElse(self)
                .operator();
    }

    /**
     * Returns the changes that must follow a decision's changes.
     *
     * @param before the catalog without the changes
     * @param rehearsal supplies a copy of the catalog with the changes applied. It is called only if they affect a buffer
     * @param self this node, which leads the queues if it is not in a cluster
     */
    public static List<Change> following(
            Catalog before, List<Change> changes, Supplier<Catalog> rehearsal, Incarnation self) {
        Touched touched = Touched.by(changes);
        if (touched.isEmpty()
                || !before.cluster().has(CatalogFeature.LASTING_BUFFERS)
                || Stream.concat(touched.shovels.stream(), before.shovels().stream())
                        .noneMatch(touched::affects)) {
            return List.of();
        }
        ShovelBindings bindings = new ShovelBindings(rehearsal.get(), self);
        bindings.after.shovels().stream()
                .filter(touched::affects)
                .forEach(shovel -> bindings.update(shovel, shovel.replaced(before)));
        return bindings.added;
    }

    /** The shovels that a decision sets, the names of the exchanges that it declares, and the users that it changes. */
    private record Touched(Set<Shovel> shovels, Set<String> exchanges, Set<String> users) {
        static Touched by(List<Change> changes) {
            Touched touched = new Touched(new HashSet<>(), new HashSet<>(), new HashSet<>());
            for (Change change : changes) {
                String user = userOf(change);
                if (user != null) {
                    touched.users.add(user);
                } else if (change instanceof Change.ExchangeDeclared declared) {
                    touched.exchanges.add(declared.name());
                } else if (change instanceof Change.ShovelSet set) {
                    touched.shovels.add(set.shovel());
                }
            }
            return touched;
        }

        boolean isEmpty() {
            return shovels.isEmpty() && exchanges.isEmpty() && users.isEmpty();
        }

        boolean affects(Shovel shovel) {
            String exchange = shovel.sourceExchange();
            boolean isNamed = exchanges.contains(exchange) || shovels.contains(shovel);
            return exchange != null
                    && (isNamed || !users.isEmpty())
                    && shovel.settings().source().end().uris().stream()
                            .anyMatch(uri -> uri.isLocal() && (isNamed || users.contains(shovel.userAt(uri))));
        }
    }

    /** The user whose login or permissions a change alters; null for other changes. */
    private static @Nullable String userOf(Change change) {
        if (change instanceof Change.UserPut put) {
            return put.name();
        } else if (change instanceof Change.UserDeleted deleted) {
            return deleted.name();
        } else if (change instanceof Change.PermissionSet set) {
            return set.user();
        } else if (change instanceof Change.PermissionCleared cleared) {
            return cleared.user();
        } else if (change instanceof Change.TopicPermissionSet set) {
            return set.user();
        }
        return change instanceof Change.TopicPermissionCleared cleared ? cleared.user() : null;
    }

    private void update(Shovel shovel, @Nullable Shovel replaced) {
        List<ShovelBuffer> buffers = ShovelBuffer.of(shovel, after);
        buffers.forEach(buffer -> update(buffer, !shovel.equals(replaced)));
        if (replaced != null) {
            // The old binding goes last, so that an auto-delete exchange stays in use.
            ShovelBuffer.of(replaced, after).stream()
                    .filter(old -> buffers.stream().noneMatch(old::hasBindingOf))
                    .forEach(old -> attempt(old.unbind(operator)));
        }
    }

    private void update(ShovelBuffer buffer, boolean isNew) {
        if (buffer.uris().stream().allMatch(uri -> isForbidden(buffer, uri))) {
            attempt(buffer.unbind(operator));
        } else if (buffer.isRequired()
                && !buffer.exchange().equals(VirtualHost.DEFAULT_EXCHANGE)
                && buffer.uris().stream().anyMatch(uri -> isPermitted(buffer, uri))) {
            if (buffer.queue() == null) {
                attempt(TextValues.typed(buffer.declaration(after.cluster(), operator), after)
                        .spread());
            }
            if (buffer.isUnbound() || isNew) {
                attempt(buffer.bind(operator));
            }
        }
    }

    private boolean isPermitted(ShovelBuffer buffer, ShovelUri uri) {
        if (buffer.shovel().isUnrestrictedAt(uri, after)) {
            return true;
        }
        User user = verified(buffer, uri);
        if (user == null || !mayRead(user, buffer)) {
            return false;
        }
        String vhost = buffer.vhost().name();
        String queue = buffer.nameFor(user);
        String deadLetters = buffer.source().queueArguments().text(DEAD_LETTERS);
        boolean mayDeclare = user.allows(vhost, Operation.CONFIGURE, queue)
                && (deadLetters == null
                        || user.allows(vhost, Operation.WRITE, deadLetters.isEmpty() ? "amq.default" : deadLetters));
        return user.allows(vhost, Operation.READ, queue)
                && user.allows(vhost, Operation.WRITE, queue)
                && (mayDeclare || buffer.queue() != null);
    }

    private boolean isForbidden(ShovelBuffer buffer, ShovelUri uri) {
        User user = verified(buffer, uri);
        return !buffer.shovel().isUnrestrictedAt(uri, after)
                && (user == null ? uri.password() == null : !mayRead(user, buffer));
    }

    /** The user as whom the shovel acts; null if the catalog has no such user, or another password. */
    private @Nullable User verified(ShovelBuffer buffer, ShovelUri uri) {
        User user = after.user(buffer.shovel().userAt(uri));
        String password = uri.password();
        return user != null && (password == null || user.password().matches(password.getBytes(UTF_8))) ? user : null;
    }

    private static boolean mayRead(User user, ShovelBuffer buffer) {
        String vhost = buffer.vhost().name();
        ExchangeRecord exchange = buffer.vhost().exchange(buffer.exchange());
        return user.allows(vhost, Operation.READ, buffer.exchange())
                && (exchange == null
                        || !exchange.isTopic()
                        || user.allowsTopic(vhost, exchange.name(), Operation.READ, buffer.key()));
    }

    private void attempt(Command command) {
        List<Change> changes;
        try {
            changes = Decisions.decideForShovel(after, command);
        } catch (AmqpException e) {
            return;
        }
        after.applyAll(changes);
        added.addAll(changes);
    }
}
