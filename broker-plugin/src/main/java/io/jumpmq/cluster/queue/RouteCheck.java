package io.jumpmq.cluster.queue;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.QueuePort;
import io.netty.buffer.ByteBuf;
import java.util.stream.IntStream;

/**
 * Refuses the publishes that a router has routed by an outdated ring. One serves each lane; on the lane of another node it
 * refuses nothing.
 *
 * <p>After one refusal it refuses all until the router begins a new {@linkplain Forwarder#round round}. Otherwise a later
 * message of the same key could pass, if the ring changed back, or count the refused one as consumed.
 */
final class RouteCheck {
    private final Broker broker;
    private final VirtualHost.Routing routing = new VirtualHost.Routing();
    private long routedAt = Long.MAX_VALUE;
    private long round;
    private boolean isRefusing;

    RouteCheck(Broker broker) {
        this.broker = broker;
    }

    /** Reads the extension {@link Numbers#ROUTED_AT}. */
    void read(ByteBuf in) {
        routedAt = in.readLong();
        long newRound = in.readLong();
        isRefusing &= newRound == round;
        round = newRound;
    }

    /** @param id of the queue's site */
    boolean refuses(long id, QueuePort queue, Message message) {
        isRefusing =
                isRefusing || (routedAt < broker.routers().ringIndex() && goesElsewhere(id, queue.name(), message));
        return isRefusing;
    }

    /** A queue that is gone gives its own answer. */
    private boolean goesElsewhere(long id, String name, Message message) {
        for (VirtualHost vhost : broker.catalog().vhosts()) {
            QueueRecord queue = vhost.queue(name);
            ExchangeRecord exchange = vhost.exchange(message.exchange());
            if (queue != null && queue.site().id() == id && exchange != null) {
                vhost.routeOrDrop(exchange, message, routing);
                return IntStream.range(0, routing.queues().size())
                        .noneMatch(i -> routing.queues().get(i) == queue);
            }
        }
        return false;
    }
}
