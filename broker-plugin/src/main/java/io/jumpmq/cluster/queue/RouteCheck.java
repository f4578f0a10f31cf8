package io.jumpmq.cluster.queue;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.Routing;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.RefusedRounds;
import io.jumpmq.broker.queue.port.RouteVersion;

/**
 * Refuses the publishes that a router has routed by outdated bindings. Each lane has one instance. The routes of
 * a node's publishes are always current.
 *
 * <p>A router whose catalog is behind still routes a message correctly, unless the message passes an exchange whose
 * routes have changed since. Even then the publish is accepted if this node would route it to the same queue and no
 * other.
 *
 * <p>A router labels publishes that must stay in order with the same {@linkplain RouteVersion#round round number},
 * which has nothing to do with an event loop's rounds. After one refusal, all later publishes with that number are
 * refused. Otherwise a later message of the same key could overtake the refused one, if the ring changed back.
 */
final class RouteCheck {
    private final Broker broker;
    private final Routing routing = Routing.uncounted();
    private final RefusedRounds refusedRounds = new RefusedRounds();

    RouteCheck(Broker broker) {
        this.broker = broker;
    }

    /**
     * Whether a publish must be refused because its route is outdated.
     *
     * @param id the id under which this node's store keeps the queue
     */
    boolean refuses(long id, QueuePort queue, Publication publication) {
        RouteVersion stamp = publication.route();
        if (stamp.round() == RouteVersion.NO_ROUND) {
            return false;
        }
        long routedAt = stamp.routedAt();
        boolean isRefused = routedAt == RouteVersion.STALE
                || refusedRounds.contains(stamp.round())
                || (routedAt < broker.routers().routeIndex()
                        && isStale(id, queue.name(), publication.message(), routedAt));
        if (isRefused) {
            refusedRounds.add(stamp.round());
        }
        return isRefused;
    }

    /**
     * Whether a message's route to this queue is outdated. It is false for a deleted queue, which refuses the message
     * itself.
     */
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
        // A route to the same queue is still outdated if that queue is being retired from its ring. A router that does
        // not know of the retirement sends no ring epoch with its publishes, so the queue could not refuse them when
        // the retirement ends.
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
