package io.jumpmq.broker.leader;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.Routing;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.fence.Route;
import io.jumpmq.broker.fence.RouteFence;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishSource;
import io.jumpmq.broker.queue.port.QueuePort;
import java.util.Arrays;
import java.util.IdentityHashMap;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Sends the dead letters or delayed messages for which an ordered ring has chosen a queue. Like a client's publishes, they pass
 * a {@link RouteFence}, so that they keep their order while the ring changes. It runs on the loop of the queue that they leave.
 */
final class RingForwards {
    /** The choice of a queue by an ordered ring, for a message that was published to an exchange. */
    record Choice(String exchange, String ring, QueuePort queue) {
        /** Null unless an ordered ring has chosen the queue. A message with several routing keys has no order to keep. */
        static @Nullable Choice of(Message message, Routing routing, QueueRecord queue) {
            String ring = routing.orderedRingOf(queue);
            return ring == null || !Routing.copies(message).isEmpty()
                    ? null
                    : new Choice(routing.visited().get(0).name(), ring, queue.port());
        }

        /** Whether a target of a later route takes the place of the chosen queue. */
        private boolean covers(Route.Target target) {
            return new Route.Target(queue, ring, 0).covers(target);
        }
    }

    private final LeaderContext leader;
    private final Catalog catalog;
    private final RouteFence fence;
    private final Routing routing = Routing.uncounted();

    /** The choices of the unanswered messages. */
    private final IdentityHashMap<Message, Choice> choices = new IdentityHashMap<>();

    RingForwards(LeaderContext leader) {
        this.leader = leader;
        this.catalog = leader.node().commands().catalog();
        // The forwarder counts the memory of a message until it is answered.
        this.fence = new RouteFence(leader.loop(), leader.node().queues().routes(), this::route, heldBytes -> {});
    }

    /** Sends a message to the chosen queue, or to the one that has gained its key by then. */
    void send(Message shared, Choice choice, PublishSource source, Publication.Settlement settlement) {
        // Several rings may have chosen a queue for one message, so each needs its own object.
        Message message = shared.with(shared.header());
        choices.put(message, choice);
        Publication publication = new Publication(message, 0, 0, source, 1, leader.loop(), (sent, outcome) -> {
            choices.remove(message);
            settlement.settled(sent, outcome);
        });
        fence.send(publication, route(message));
    }

    /** The part of a message's current route that replaces its choice. Its other queues have their own publications. */
    private Route route(Message message) {
        Choice choice = Objects.requireNonNull(choices.get(message));
        long version = catalog.routingVersion();
        VirtualHost vhost = catalog.vhost(leader.queue().vhost());
        ExchangeRecord exchange = vhost == null ? null : vhost.exchange(choice.exchange);
        if (vhost == null || exchange == null) {
            return Route.none(version);
        } else if (leader.queue().isHolding()) {
            vhost.routeDue(exchange, message, routing);
        } else {
            vhost.routeOrDrop(exchange, message, routing);
        }
        leader.loop().countWork(routing.steps());
        Route.Target[] targets = Route.of(version, routing).targets();
        return new Route(
                version, true, Arrays.stream(targets).filter(choice::covers).toArray(Route.Target[]::new));
    }
}
