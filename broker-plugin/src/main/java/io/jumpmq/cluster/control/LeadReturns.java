package io.jumpmq.cluster.control;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.ReplicaRequest;
import io.jumpmq.broker.catalog.replica.NodeAvailability;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides when this node returns the queues that it has taken over to their preferred leaders. The preferred node must
 * first stay available for a waiting period. That period doubles each time that the node fails soon after it got queues
 * back, so that leadership does not flap.
 */
final class LeadReturns {

    private static final long MIN_DELAY_MILLIS = 30_000;
    private static final long MAX_DELAY_MILLIS = 960_000;

    /** A node's waiting period is reset to the minimum if it stays up for this long after it got queues back. */
    private static final long FORGET_MILLIS = 600_000;

    /**
     * The most leader transfers in progress from this node to one other. They are limited because each queue is paused
     * until the whole batch of transfers is done.
     */
    private static final int MAX_HAND_OVERS = 100;

    private static final long NEVER = Long.MIN_VALUE;

    /** The recent availability of another node. */
    private static final class History {
        @Nullable Incarnation incarnation;

        long availableSinceMillis;
        long delayMillis = MIN_DELAY_MILLIS;

        /** When queues were last returned to the node; {@code NEVER} if it has failed since. */
        long returnedMillis = NEVER;

        void interrupt(long nowMillis) {
            availableSinceMillis = nowMillis;
            if (returnedMillis != NEVER) {
                boolean isRepeat = nowMillis - returnedMillis < FORGET_MILLIS;
                delayMillis = isRepeat ? Math.min(2 * delayMillis, MAX_DELAY_MILLIS) : MIN_DELAY_MILLIS;
                returnedMillis = NEVER;
            }
        }
    }

    private final NodeId self;
    private final Map<NodeId, History> histories = new HashMap<>();

    LeadReturns(NodeId self) {
        this.self = self;
    }

    /** Records which nodes are available now, and returns those that have stayed available for their waiting period. */
    List<NodeId> stableNodes(Catalog catalog, Predicate<NodeId> isAvailable, long nowMillis) {
        List<NodeId> members = catalog.startedMembers();
        histories.keySet().retainAll(members);
        List<NodeId> stable = new ArrayList<>();
        for (NodeId node : members) {
            History history = histories.computeIfAbsent(node, unused -> new History());
            Incarnation current = catalog.incarnation(node);
            if (!isAvailable.test(node) || !Objects.equals(current, history.incarnation)) {
                history.incarnation = current;
                history.interrupt(nowMillis);
            } else if (nowMillis - history.availableSinceMillis >= history.delayMillis) {
                stable.add(node);
            }
        }
        return stable;
    }

    /**
     * Returns the requests for the next batch of leader transfers to a node, which must be one of the {@link
     * #stableNodes}.
     */
    List<ReplicaRequest> requests(Catalog catalog, NodeId node, long nowMillis) {
        NodeAvailability availability = catalog.cluster().availability();
        long inProgress = catalog.replicas().handingOver(self).stream()
                .map(LeadReturns::setOf)
                .filter(set -> node.equals(set.successor()) && !set.isMove())
                .count();
        List<ReplicaRequest> requests = catalog.replicas().preferring(node).stream()
                .filter(queue -> mayReturn(setOf(queue), node, availability))
                .limit(Math.max(0, MAX_HAND_OVERS - inProgress))
                .map(queue -> ReplicaRequest.of(queue, setOf(queue), ReplicaRequest.Kind.RETURN_LEAD, node))
                .toList();
        if (!requests.isEmpty()) {
            Objects.requireNonNull(histories.get(node)).returnedMillis = nowMillis;
        }
        return requests;
    }

    private boolean mayReturn(ReplicaSet set, NodeId node, NodeAvailability availability) {
        return set.leader().node().equals(self)
                && set.successor() == null
                && set.inSync().contains(node)
                && availability.reached(node, set.replicas()) >= set.minimum();
    }

    private static ReplicaSet setOf(QueueRecord queue) {
        return Objects.requireNonNull(queue.replicas());
    }
}
