package io.jumpmq.cluster.queue;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.RouteVersion;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Refuses the publishes that a router has routed by outdated bindings. One serves each lane; on the lane of another node it
 * refuses nothing.
 *
 * <p>Two catalogs route a message alike unless it passes an exchange that differs between them. If it does, the message is
 * still in the right place when this node routes it to the same queue and no other.
 *
 * <p>After one refusal it refuses all publishes of that {@linkplain RouteVersion#round round}. Otherwise a later message
 * of the same key could pass, if the ring changed back.
 */
final class RouteCheck {
    /** A round has ended long before this many later ones are refused. */
    private static final int MAX_REFUSED_ROUNDS = 16_384;

    private final Broker broker;
    private final VirtualHost.Routing routing = VirtualHost.Routing.uncounted();
    private final Set<Long> refusedRounds = new LinkedHashSet<>();

    RouteCheck(Broker broker) {
        this.broker = broker;
    }

    /** @param id the id of the queue's site */
    boolean refuses(long id, QueuePort queue, Publication publication) {
        RouteVersion stamp = publication.route();
        if (stamp.round() == RouteVersion.NO_ROUND) {
            return false;
        }
        long routedAt = stamp.routedAt();
        boolean isRefused = routedAt == RouteVersion.STALE
                || (!refusedRounds.isEmpty() && refusedRounds.contains(stamp.round()))
                || (routedAt < broker.routers().routeIndex()
                        && isStale(id, queue.name(), publication.message(), routedAt));
        if (isRefused && refusedRounds.add(stamp.round()) && refusedRounds.size() > MAX_REFUSED_ROUNDS) {
            refusedRounds.remove(refusedRounds.iterator().next());
        }
        return isRefused;
    }

    /** A deleted queue gives its own answer. */
    private boolean isStale(long id, String name, Message message, long routedAt) {
        for (VirtualHost vhost : broker.catalog().vhosts()) {
            QueueRecord queue = vhost.queue(name);
            if (queue != null && queue.site().id() == id) {
                return isStale(vhost, queue, message, routedAt);
            }
        }
        return false;
    }

    private boolean isStale(VirtualHost vhost, QueueRecord queue, Message message, long routedAt) {
        ExchangeRecord exchange = vhost.exchange(message.exchange());
        if (exchange == null) {
            return true;
        }
        vhost.routeOrDrop(exchange, message, routing);
        // A router that does not know of a detour sends no epoch, so the queue could not refuse its publishes in the
        // end.
        if (routing.queues().size() == 1
                && routing.queues().get(0) == queue
                && vhost.retirements().of(queue) == null) {
            return false;
        }
        for (int i = 0; i < routing.visited().size(); i++) {
            if (routing.visited().get(i) instanceof ExchangeRecord passed
                    && routedAt < broker.routers().routeIndex(passed.name())) {
                return true;
            }
        }
        return false;
    }
}
