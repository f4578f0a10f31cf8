package io.jumpmq.cluster.queue;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.QueuePort;
import io.netty.buffer.ByteBuf;

/**
 * Refuses the publishes that a router has routed by outdated bindings. One serves each lane; on the lane of another node it
 * refuses nothing.
 *
 * <p>Two catalogs route a message alike unless it passes an exchange that differs between them. If it does, the message is
 * still in the right place when this node routes it to the same queue and no other.
 *
 * <p>After one refusal it refuses all until the router begins a new {@linkplain RouteVersion#round round}. Otherwise a later
 * message of the same key could pass, if the ring changed back, or count the refused one as consumed.
 */
final class RouteCheck {
    private final Broker broker;
    private final VirtualHost.Routing routing = VirtualHost.Routing.uncounted();
    private long routedAt = RouteVersion.CURRENT;
    private long round;
    private boolean isRefusing;

    RouteCheck(Broker broker) {
        this.broker = broker;
    }

    /** Reads the extension {@link Numbers#ROUTED_AT}. */
    void read(ByteBuf in) {
        routedAt = in.readLong();
        long newRound = in.readLong();
        isRefusing = routedAt == RouteVersion.STALE || (isRefusing && newRound == round);
        round = newRound;
    }

    /** @param id of the queue's site */
    boolean refuses(long id, QueuePort queue, Message message) {
        isRefusing = isRefusing || (routedAt < broker.routers().routeIndex() && isStale(id, queue.name(), message));
        return isRefusing;
    }

    /** A queue that is gone gives its own answer. */
    private boolean isStale(long id, String name, Message message) {
        for (VirtualHost vhost : broker.catalog().vhosts()) {
            QueueRecord queue = vhost.queue(name);
            if (queue != null && queue.site().id() == id) {
                return isStale(vhost, queue, message);
            }
        }
        return false;
    }

    private boolean isStale(VirtualHost vhost, QueueRecord queue, Message message) {
        ExchangeRecord exchange = vhost.exchange(message.exchange());
        if (exchange == null) {
            return true;
        }
        vhost.routeOrDrop(exchange, message, routing);
        if (routing.queues().size() == 1 && routing.queues().get(0) == queue) {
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
