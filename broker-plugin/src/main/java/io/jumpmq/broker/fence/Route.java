package io.jumpmq.broker.fence;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.Routing;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.RouteVersion;
import org.jspecify.annotations.Nullable;

/**
 * The queues to which one message is routed.
 *
 * @param version the {@link Catalog#routingVersion} before the message was routed
 * @param isOrdered whether the message passed an ordered ring
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
public record Route(long version, boolean isOrdered, Target[] targets) {
    /**
     * One queue of a route.
     *
     * @param ring the name of the ordered ring that chose the queue, if one did
     * @param epoch the queue's {@linkplain QueueRecord#epoch epoch} when an ordered ring chose it; {@link
     *     RouteVersion#CURRENT} if none did
     */
    public record Target(QueuePort queue, @Nullable String ring, long epoch) {
        /**
         * Whether sending a message to the other target as well would duplicate it. That is so if both are the same
         * queue, or the same ordered ring chose both.
         */
        public boolean covers(Target other) {
            return queue == other.queue || (ring != null && ring.equals(other.ring));
        }
    }

    static final Target[] NO_TARGETS = {};

    /** The queues of these targets. */
    public static QueuePort[] queuesOf(Target[] targets) {
        QueuePort[] queues = new QueuePort[targets.length];
        for (int i = 0; i < queues.length; i++) {
            queues[i] = targets[i].queue();
        }
        return queues;
    }

    /** The route of a message whose exchange was deleted. */
    public static Route none(long version) {
        return new Route(version, false, NO_TARGETS);
    }

    /** Creates the route to the queues that a virtual host's exchanges have chosen. */
    public static Route of(long version, Routing routing) {
        Target[] targets = new Target[routing.queues().size()];
        for (int i = 0; i < targets.length; i++) {
            QueueRecord queue = routing.queues().get(i);
            String ring = routing.orderedRingOf(queue);
            targets[i] = new Target(queue.port(), ring, ring == null ? RouteVersion.CURRENT : routing.epochOf(queue));
        }
        return new Route(version, routing.isOrdered(), targets);
    }
}
