package io.jumpmq.broker.catalog.decision;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.EffectivePolicy;
import io.jumpmq.broker.catalog.GroupSize;
import io.jumpmq.broker.catalog.LocatorArgument;
import io.jumpmq.broker.catalog.PlacementTag;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.catalog.QueueArguments;
import io.jumpmq.broker.catalog.replica.NodeAvailability;
import io.jumpmq.broker.catalog.replica.Replica;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;

/**
 * Chooses a new queue's leader and followers. The leader is the declaring node, or the node that leads the fewest
 * queues if arguments, a policy or settings ask for that. A quorum queue also goes to that node if the declaring node
 * is drained or counts as down. An exclusive queue stays on its connection's node.
 */
final class QueueLocator {
    private final Catalog catalog;

    QueueLocator(Catalog catalog) {
        this.catalog = catalog;
    }

    /** The changes that declare a queue on its leader, with its replicas if it gets any. */
    List<Change> place(Change.QueueDeclared queue, Iterable<Policy> policies, Command.DeclareQueue command) {
        boolean isQuorum = QueueArguments.isQuorum(queue.arguments());
        if (isQuorum) {
            GroupSize.requireValid(queue, catalog.cluster());
            PlacementTag.requireValid(queue, catalog.cluster());
        }
        boolean avoidsNode = isQuorum
                && !catalog.cluster().availability().isEligible(queue.home().node());
        EffectivePolicy policy = EffectivePolicy.of(policies, queue);
        boolean isBalanced = avoidsNode || LocatorArgument.isBalanced(queue, policy, command.isSpread());
        Change.QueueDeclared placed =
                queue.owner() == null && isBalanced ? queue.at(leastOccupied(queue.home())) : queue;
        if (!isQuorum || !catalog.cluster().replicates()) {
            return List.of(placed);
        }
        ReplicaSet replicas = replicas(placed, policy, GroupSize.initial(queue.arguments(), command.groupSize()));
        return List.of(placed, new Change.ReplicasChanged(queue.vhost(), queue.name(), replicas));
    }

    /**
     * Chooses the nodes for a new queue's replicas, and returns the leader first and nodes that are down last. Until a
     * majority is chosen, available nodes are preferred, so that the queue works at once. For the remaining replicas an
     * even spread over zones matters more, since the placement outlasts an outage.
     */
    private List<NodeId> nodes(NodeId leader, Zones zones, int size) {
        Comparator<NodeId> byAvailability = catalog.cluster().availability().bestFirst();
        List<NodeId> free = new ArrayList<>(catalog.startedMembers());
        free.remove(leader);
        int count = Math.min(size, 1 + free.size());
        List<NodeId> chosen = new ArrayList<>(List.of(leader));
        while (chosen.size() < count) {
            Comparator<NodeId> byZone = zones.leastUsedFirst(chosen);
            Comparator<NodeId> order = chosen.size() < ReplicaDraft.majority(count)
                    ? byAvailability.thenComparing(byZone)
                    : byZone.thenComparing(byAvailability);
            NodeId next = Collections.min(free, order.thenComparingInt(catalog.replicas()::replicasOn));
            free.remove(next);
            chosen.add(next);
        }
        chosen.subList(1, count).sort(byAvailability);
        return chosen;
    }

    /** Creates a new queue's replica set. All replicas are empty, so any of them may count as in sync. */
    private ReplicaSet replicas(Change.QueueDeclared queue, EffectivePolicy policy, int size) {
        NodeAvailability availability = catalog.cluster().availability();
        NodeId leader = queue.home().node();
        List<NodeId> nodes = nodes(leader, new Zones(catalog.cluster(), queue.arguments(), policy, leader), size);
        int minimum = ReplicaDraft.majority(nodes.size());
        int up = 1 + (int) nodes.stream().skip(1).filter(availability::isUp).count();
        return new ReplicaSet(
                nodes.stream().map(node -> new Replica(node, queue.id(), 1)).toList(),
                queue.home(),
                1,
                nodes.subList(0, Math.max(minimum, up)),
                minimum,
                size,
                1,
                Long.MAX_VALUE,
                0,
                null,
                null,
                false,
                List.of(),
                null);
    }

    /**
     * The node that leads the fewest queues. A node that is drained or down is chosen only if there is no other. Ties
     * go to the declaring node, and then to the lowest id, so that every node chooses the same.
     */
    private Incarnation leastOccupied(Incarnation here) {
        return catalog.cluster().members().stream()
                .map(Member::id)
                .map(catalog::incarnation)
                .filter(Objects::nonNull)
                .min(Comparator.comparing(
                                Incarnation::node,
                                catalog.cluster().availability().bestFirst())
                        .thenComparingInt(node -> catalog.queuesAt(node.node()))
                        .thenComparing(node -> !node.node().equals(here.node()))
                        .thenComparing(node -> node.node().value()))
                .orElse(here);
    }
}
