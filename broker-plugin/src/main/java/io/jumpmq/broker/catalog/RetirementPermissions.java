package io.jumpmq.broker.catalog;

import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.plugin.Destination;
import io.jumpmq.security.Permission.Operation;
import io.jumpmq.security.User;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/**
 * Keeps {@code x-retire-after} from moving messages that no permitted user has asked to move. An automatic
 * retirement has no user whose permissions the broker could check then, so there are three other checks:
 *
 * <ol>
 *   <li>A user who binds a queue to a ring with the setting must be allowed to read it ({@code
 *       Authorization.requireJoining}).
 *   <li>A user who gives a ring the setting by a policy must be allowed to retire each of its queues ({@link
 *       #requirePolicies}).
 *   <li>A binding does not record who made it, and it may be older than an administrator's policy. So the broker does
 *       not retire a queue if a user who could have bound it would gain its messages ({@link #objection}).
 * </ol>
 */
public final class RetirementPermissions {
    private RetirementPermissions() {}

    /**
     * Checks each queue of the rings whose time for automatic retirement a change of policies would set or alter.
     *
     * @param policies all policies of the virtual host, as they would be after the change
     * @param check receives the names of a ring and a queue, and throws if the user may not retire that queue
     */
    public static void requirePolicies(VirtualHost vhost, List<Policy> policies, BiConsumer<String, String> check) {
        for (ExchangeRecord ring : vhost.exchanges()) {
            long millis = ring.retireAfterMillisUnder(policies);
            if (millis > 0 && millis != ring.retireAfterMillis()) {
                // A retiring queue may return by a deferred bind, and the setting also empties retired queues.
                Stream<String> retiring =
                        vhost.retirements().allOf(ring.name()).stream().map(Retirement::queue);
                Stream.concat(queues(ring), retiring).forEach(queue -> check.accept(ring.name(), queue));
            }
        }
    }

    /**
     * Why the broker must not retire a queue on its own: a user who may bind it to the ring, but not read it, may read
     * another queue of the ring. Users who log in with a token are unknown to the catalog, and are not considered.
     */
    public static Optional<String> objection(Catalog catalog, ExchangeRecord ring, String queue) {
        return catalog.users().stream()
                .filter(user -> user.allows(ring.vhost(), Operation.READ, ring.name())
                        && user.allows(ring.vhost(), Operation.WRITE, queue)
                        && !user.allows(ring.vhost(), Operation.READ, queue)
                        && queues(ring).anyMatch(other -> user.allows(ring.vhost(), Operation.READ, other)))
                .map(User::name)
                .sorted()
                .findFirst()
                .map(user -> "user '" + user + "' may bind it but not read it, and would receive its messages from"
                        + " another queue of the ring; grant that user read permission on it, withdraw the write"
                        + " permission, or run 'jumpmq ring drain --move'");
    }

    private static Stream<String> queues(ExchangeRecord ring) {
        return ((ConsistentHashRouter) ring.router())
                .state().weights().keySet().stream()
                        .map(RingMember::destination)
                        .filter(Destination::isQueue)
                        .map(Destination::name);
    }
}
