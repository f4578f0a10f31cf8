package io.jumpmq.cluster.control;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.ReplicaIndex;
import io.jumpmq.broker.catalog.ReplicaRequest;
import io.jumpmq.broker.catalog.decision.Zones;
import io.jumpmq.broker.catalog.replica.NodeAvailability;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.stats.QueueFigures;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;

/**
 * Chooses the replicas to add and the moves to cancel for the queues that this node leads. The leader does this because
 * only it knows a queue's size. A replica is never removed for being unreachable.
 */
final class Reconciliation {
    /** An estimate of what a message takes on disk beside its body. */
    private static final int OVERHEAD_BYTES = 200;

    private final Catalog catalog;
    private final NodeId self;

    Reconciliation(Catalog catalog, NodeId self) {
        this.catalog = catalog;
        this.self = self;
    }

    /**
     * Requests new replicas for the queues that have too few, those with the fewest first. Several replicas may catch
     * up on a node at once, so a target node needs disk space for that many queues of this queue's size. The replica is
     * placed in the least used zone that has such a node, even if it must wait for other catch-ups there.
     *
     * @param tooLarge receives the queues for which no target has enough disk space
     */
    List<ReplicaRequest> grow(List<NodeId> targets, ToLongFunction<NodeId> spareBytes, Consumer<QueueRecord> tooLarge) {
        ReplicaIndex index = catalog.replicas();
        NodeAvailability availability = catalog.cluster().availability();
        Map<NodeId, Integer> slots = new LinkedHashMap<>();
        targets.forEach(node -> slots.put(node, index.freeCatchUps(node, availability)));
        slots.values().removeIf(free -> free == 0);
        int members = catalog.startedMembers().size();
        List<ReplicaRequest> requests = new ArrayList<>();
        for (QueueRecord queue : index.belowTarget(self)) {
            ReplicaSet set = Objects.requireNonNull(queue.replicas());
            if (slots.isEmpty() || set.replicas().size() >= members) {
                break;
            }
            List<NodeId> free =
                    targets.stream().filter(node -> set.replicaOn(node) == null).toList();
            if (!set.hasLeader() || free.stream().noneMatch(slots::containsKey)) {
                continue;
            }
            long needed =
                    ReplicaIndex.CATCH_UPS_PER_NODE * diskBytes(queue.port().figures());
            List<NodeId> fitting = free.stream()
                    .filter(node -> spareBytes.applyAsLong(node) > needed)
                    .toList();
            if (fitting.isEmpty()) {
                tooLarge.accept(queue);
            }
            Zones.of(queue, catalog.cluster()).leastUsed(fitting, set.nodes()).stream()
                    .filter(slots::containsKey)
                    .min(Comparator.comparingInt(node -> index.replicasOn(node) - slots.getOrDefault(node, 0)))
                    .ifPresent(node -> {
                        requests.add(ReplicaRequest.of(queue, set, ReplicaRequest.Kind.GROW, node));
                        slots.computeIfPresent(node, (unused, left) -> left == 1 ? null : left - 1);
                    });
        }
        return requests;
    }

    private static long diskBytes(QueueFigures queue) {
        long messages = (long) queue.ready() + queue.unacknowledged() + queue.dead();
        return queue.readyBytes() + queue.unacknowledgedBytes() + queue.deadBytes() + messages * OVERHEAD_BYTES;
    }

    /** Cancels the moves to these nodes, which are not coming back soon. */
    List<ReplicaRequest> cancelMovesTo(List<NodeId> gone) {
        List<ReplicaRequest> requests = new ArrayList<>();
        for (NodeId node : gone) {
            for (QueueRecord queue : catalog.replicas().handingOver(self)) {
                ReplicaSet set = Objects.requireNonNull(queue.replicas());
                if (node.equals(set.successor())) {
                    requests.add(ReplicaRequest.of(queue, set, ReplicaRequest.Kind.CANCEL_MOVE, node));
                }
            }
        }
        return requests;
    }
}
