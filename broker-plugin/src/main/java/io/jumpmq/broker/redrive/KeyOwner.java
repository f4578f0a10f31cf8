package io.jumpmq.broker.redrive;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.Routing;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.KeySource;
import io.jumpmq.broker.exchange.RingHistory;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.broker.message.Message;
import io.jumpmq.plugin.Destination;
import io.jumpmq.ring.RingState;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Finds the queue to which a dead letter should return, given that a ring may have moved its key since it died. In this
 * class, the <i>origin</i> is the queue in which the message died, and the key's <i>owner</i> is the queue to which it
 * should return.
 *
 * <p>The owner is the origin itself if the message would still be routed there. Otherwise the histories of the rings on
 * the message's route show which of them last sent the key to the origin, and that ring's current destination for the
 * key is the owner. Other rings on the route serve other subscribers, and are ignored. Any thread may use it.
 */
final class KeyOwner {
    /**
     * The {@code untilMillis} of a {@link Past} if the ring has never sent the key to the origin, as far as is known.
     */
    private static final long NEVER = -1;

    /**
     * The {@code untilMillis} of a {@link Past} if the ring may have sent the key to the origin before its oldest
     * history entry.
     */
    private static final long BEFORE_HISTORY = 0;

    /**
     * The result of the search.
     *
     * @param queue the key's owner, or the origin if there is an obstacle
     * @param ring the ring that chooses the queue, if one does
     * @param obstacle why no owner can be determined; null if one was found
     */
    record Found(
            String queue,
            @Nullable ConsistentHashRouter ring,
            @Nullable String obstacle) {}

    /** The queues and rings that the message reaches from an exchange, by the current bindings. */
    private record Route(Set<String> queues, List<ConsistentHashRouter> rings) {}

    /**
     * A ring's former route to the origin: until {@code untilMillis}, the ring sent the key to {@code destination},
     * which is the origin or led to it.
     */
    private record Past(ConsistentHashRouter ring, @Nullable Destination destination, long untilMillis) {}

    private final VirtualHost vhost;
    private final Message message;
    private final String origin;
    private final Map<String, Route> routes = new HashMap<>();
    private final Map<ConsistentHashRouter, Past> pasts = new HashMap<>();

    /** @param message with the exchange and routing key by which it reached its origin */
    KeyOwner(VirtualHost vhost, Message message, String origin) {
        this.vhost = vhost;
        this.message = message;
        this.origin = origin;
    }

    Found find() {
        Route route = routeFrom(message.exchange());
        if (route.queues.contains(origin) || route.rings.isEmpty()) {
            return found(origin, route);
        }
        List<Past> all = route.rings.stream().map(this::past).toList();
        long last = Collections.max(all, Comparator.comparingLong(Past::untilMillis)).untilMillis;
        if (last == NEVER) {
            return unknown(route, "no ring on the route is known to have led to it");
        }
        Set<String> queues = new TreeSet<>();
        all.stream().filter(past -> past.untilMillis == last).forEach(past -> queues.addAll(successors(past)));
        return switch (queues.size()) {
            case 0 -> unknown(route, "its ring gives the key to no other queue");
            case 1 -> found(queues.iterator().next(), route);
            default -> unknown(route, "the key now goes to several queues: " + String.join(", ", queues));
        };
    }

    /** Builds the result for a queue, with the ring that chooses it. If rings are nested, that is the innermost one. */
    private Found found(String queue, Route route) {
        ConsistentHashRouter chooser = null;
        for (ConsistentHashRouter ring : route.rings) {
            chooser = routeFrom(choice(ring, ring.state())).queues.contains(queue) ? ring : chooser;
        }
        return new Found(queue, chooser, null);
    }

    private Found unknown(Route route, String why) {
        return new Found(origin, route.rings.get(0), "queue '" + origin + "' no longer has the key, and " + why);
    }

    /**
     * The queues to which a ring now routes the key. Queues that the ring's former destination also fed are left out,
     * because they got their own copy of the message when the origin did.
     */
    private Set<String> successors(Past past) {
        Set<String> queues = new TreeSet<>(routeFrom(choice(past.ring, past.ring.state())).queues);
        Set<String> former = routeFrom(past.destination).queues;
        if (former.contains(origin)) {
            queues.removeAll(former);
        }
        return queues;
    }

    private Past past(ConsistentHashRouter ring) {
        Past known = pasts.get(ring);
        if (known != null) {
            return known;
        }
        Past last = new Past(ring, null, NEVER);
        pasts.put(ring, last); // Stops the recursion if bindings form a cycle.
        for (RingHistory.Entry entry : ring.history()) {
            Destination former = choice(ring, entry.change().before());
            long until = Math.min(entry.atMillis(), ledToOriginUntil(former));
            last = until > last.untilMillis ? new Past(ring, former, until) : last;
        }
        if (last.untilMillis == NEVER && mayHaveForgotten(ring)) {
            last = new Past(ring, null, BEFORE_HISTORY);
        }
        pasts.put(ring, last);
        return last;
    }

    private long ledToOriginUntil(@Nullable Destination destination) {
        Route route = routeFrom(destination);
        long until = route.queues.contains(origin) ? Long.MAX_VALUE : NEVER;
        for (int i = 0; i < route.rings.size() && until != Long.MAX_VALUE; i++) {
            until = Math.max(until, past(route.rings.get(i)).untilMillis);
        }
        return until;
    }

    /**
     * Whether the ring may have sent the key to the origin before its oldest history entry. That is assumed if the
     * message was published to this ring, or one of the ring's destinations is the origin or led to it.
     */
    private boolean mayHaveForgotten(ConsistentHashRouter ring) {
        ExchangeRecord first = vhost.exchange(message.exchange());
        return (first != null && first.router() == ring)
                || ring.state().weights().keySet().stream()
                        .anyMatch(member -> ledToOriginUntil(member.destination()) != NEVER);
    }

    private @Nullable Destination choice(ConsistentHashRouter ring, RingState<RingMember> state) {
        RingMember member = state.destinationOf(
                KeySource.hash(state.algorithm(), ring.source().keyOf(message)));
        return member == null ? null : member.destination();
    }

    /**
     * The route from a destination. Destinations are looked up by name, because those in a history may have been
     * deleted.
     */
    private Route routeFrom(@Nullable Destination destination) {
        if (destination == null) {
            return new Route(Set.of(), List.of());
        }
        return destination.isQueue() ? new Route(Set.of(destination.name()), List.of()) : routeFrom(destination.name());
    }

    private Route routeFrom(String exchange) {
        return routes.computeIfAbsent(exchange, this::route);
    }

    private Route route(String name) {
        Route route = new Route(new TreeSet<>(), new ArrayList<>());
        ExchangeRecord exchange = vhost.exchange(name);
        Routing routing = Routing.uncounted();
        if (exchange != null) {
            vhost.routeDue(exchange, message, routing);
        }
        for (int i = 0; i < routing.visited().size(); i++) {
            Destination visited = routing.visited().get(i);
            if (visited.isQueue()) {
                route.queues.add(visited.name());
            } else if (visited instanceof ExchangeRecord passed
                    && passed.router() instanceof ConsistentHashRouter ring) {
                route.rings.add(ring);
            }
        }
        return route;
    }
}
