package io.jumpmq.cluster.control;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.NodeAvailability;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.ReplicaIndex;
import io.jumpmq.broker.catalog.ReplicaRequest;
import io.jumpmq.broker.catalog.ReplicaSet;
import io.jumpmq.broker.node.NodeId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Chooses the next steps towards the replicas that queues should have. It never drops a replica for being unreachable. */
final class Reconciliation {
    /** How many replicas may be catching up on a node before it gets another. */
    static final int CATCH_UPS_PER_NODE = 2;

    private Reconciliation() {}

    /** New replicas on these nodes for the queues that have too few, those with the fewest first. */
    static List<ReplicaRequest> grow(Catalog catalog, List<NodeId> targets) {
        ReplicaIndex index = catalog.replicas();
        NodeAvailability availability = catalog.cluster().availability();
        Map<NodeId, Long> free = new LinkedHashMap<>();
        for (NodeId node : targets) {
            long busy = index.outOfSyncOn(node).stream()
                    .filter(queue -> canCopy(replicas(queue), node, availability))
                    .limit(CATCH_UPS_PER_NODE)
                    .count();
            if (busy < CATCH_UPS_PER_NODE) {
                free.put(node, CATCH_UPS_PER_NODE - busy);
            }
        }
        int members = catalog.startedMembers().size();
        List<ReplicaRequest> requests = new ArrayList<>();
        for (QueueRecord queue : index.belowTarget()) {
            ReplicaSet set = replicas(queue);
            if (free.isEmpty() || set.replicas().size() >= members) {
                break;
            }
            free.keySet().stream()
                    .filter(node -> set.replicaOn(node) == null && canCopy(set, node, availability))
                    .min(Comparator.comparingLong(node -> index.replicasOn(node) - free.getOrDefault(node, 0L)))
                    .ifPresent(node -> {
                        requests.add(ReplicaRequest.of(queue, set, ReplicaRequest.Kind.GROW, node));
                        free.computeIfPresent(node, (unused, slots) -> slots == 1 ? null : slots - 1);
                    });
        }
        return requests;
    }

    private static boolean canCopy(ReplicaSet set, NodeId to, NodeAvailability availability) {
        return set.hasLeader() && availability.connects(set.leader().node(), to);
    }

    /** Cancels the moves to a node that is not coming back soon. */
    static List<ReplicaRequest> cancelMovesTo(Catalog catalog, NodeId node) {
        return catalog.replicas().handingOverTo(node).stream()
                .map(queue -> ReplicaRequest.of(queue, replicas(queue), ReplicaRequest.Kind.CANCEL_MOVE, node))
                .toList();
    }

    private static ReplicaSet replicas(QueueRecord queue) {
        return Objects.requireNonNull(queue.replicas());
    }
}
