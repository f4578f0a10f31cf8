package io.jumpmq.management.api.rings;

import static java.util.stream.Collectors.toSet;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.node.ReplicaHealth;
import io.jumpmq.plugin.Destination;
import io.jumpmq.ring.RingChange;
import io.jumpmq.ring.RingState;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tells which ring destinations this node could reach when the object was created. It asks no other node, so that
 * lists, previews and metrics are not slowed down by the outage that they report. Not thread-safe.
 */
public final class RingReachability {
    static final String DOWN = "down";
    private static final String RUNNING = "running";

    /** The state of an exchange that routes to queues of which some are down. */
    private static final String DEGRADED = "degraded";

    private final Node node;
    private final ReplicaHealth health;

    private final RingQueues queues;
    private final Map<ExchangeRecord, String> exchanges = new HashMap<>();
    private @Nullable Boolean anyQueueDown;

    public RingReachability(Node node) {
        this(node, new RingQueues(node));
    }

    RingReachability(Node node, RingQueues queues) {
        this.node = node;
        this.queues = queues;
        this.health = new ReplicaHealth(node);
    }

    /** The node that leads a queue; null for an exchange. */
    @Nullable String node(Destination destination) {
        return destination instanceof QueueRecord queue
                ? health.name(queue.leaderNode().node())
                : null;
    }

    /** The share of all keys whose destination is down. */
    public double downShare(RingState<RingMember> ring) {
        int buckets = ring.weights().entrySet().stream()
                .filter(weight -> isDown(weight.getKey()))
                .mapToInt(Map.Entry::getValue)
                .sum();
        return RingDocuments.share(buckets, ring);
    }

    /** The share of all keys that a change moves to destinations that are down. */
    double movedToDown(RingChange<RingMember> change) {
        if (change.movement().flowCount() > RingDocuments.MAX_FLOWS) {
            return change.movement().shareTo(this::isDown);
        }
        // The sum of the listed flows can differ from that share in its last digit.
        return change.movement().flows().stream()
                .filter(flow -> isDown(flow.to()))
                .mapToDouble(flow -> flow.share())
                .sum();
    }

    private boolean isDown(@Nullable RingMember member) {
        return member != null && state(member.destination()).equals(DOWN);
    }

    String state(Destination destination) {
        if (destination instanceof QueueRecord queue) {
            return health.isDown(queue) ? DOWN : RUNNING;
        }
        return destination instanceof ExchangeRecord exchange && isAnyQueueDown()
                ? exchanges.computeIfAbsent(exchange, this::stateBehind)
                : RUNNING;
    }

    /** Whether any queue is down. If none is, the bindings need not be followed. */
    private boolean isAnyQueueDown() {
        if (anyQueueDown == null) {
            anyQueueDown = node.broker().catalog().vhosts().stream()
                    .flatMap(vhost -> vhost.queues().stream())
                    .anyMatch(health::isDown);
        }
        return anyQueueDown;
    }

    private String stateBehind(ExchangeRecord exchange) {
        Set<String> states = queues.behind(exchange).stream().map(this::state).collect(toSet());
        if (!states.contains(DOWN)) {
            return RUNNING;
        }
        return states.contains(RUNNING) ? DEGRADED : DOWN;
    }
}
