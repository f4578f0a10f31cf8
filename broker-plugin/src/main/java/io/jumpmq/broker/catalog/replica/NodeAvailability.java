package io.jumpmq.broker.catalog.replica;

import io.jumpmq.broker.node.NodeId;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * The cluster's agreed view of which nodes can take leaders and replicas. It is part of the catalog, so all nodes make
 * the same choices from it. It only guides those choices: no message is lost if it is wrong.
 *
 * @param version rises with each change, so that a late report from a former catalog leader can be told from a current
 *     one
 * @param down the nodes that the catalog leader cannot reach
 * @param cuts the pairs of other nodes that cannot reach each other
 * @param drained the nodes that are in maintenance or about to stop
 */
public record NodeAvailability(long version, List<NodeId> down, List<Cut> cuts, List<NodeId> drained) {
    /** Orders nodes in the same way on every node. */
    public static final Comparator<NodeId> BY_ID = Comparator.comparing(NodeId::value);

    public static final NodeAvailability ALL = new NodeAvailability(0, List.of(), List.of(), List.of());

    /** A broken link: two nodes of which at least one receives no heartbeats from the other. */
    public record Cut(NodeId one, NodeId other) {
        /** Returns an equal cut for either order of the nodes. */
        public static Cut between(NodeId a, NodeId b) {
            return BY_ID.compare(a, b) <= 0 ? new Cut(a, b) : new Cut(b, a);
        }

        public boolean touches(NodeId node) {
            return one.equals(node) || other.equals(node);
        }
    }

    public NodeAvailability {
        down = down.stream().distinct().sorted(BY_ID).toList();
        cuts = cuts.stream()
                .distinct()
                .sorted(Comparator.comparing(Cut::one, BY_ID).thenComparing(Cut::other, BY_ID))
                .toList();
        drained = drained.stream().distinct().sorted(BY_ID).toList();
    }

    public boolean isUp(NodeId node) {
        return !down.contains(node);
    }

    /** Whether a node receives the catalog's log: it is up, or is down only as one end of a cut that does not touch the catalog's leader. */
    public boolean followsLog(NodeId node) {
        return isUp(node) || cuts.stream().anyMatch(cut -> cut.touches(node));
    }

    public boolean isDrained(NodeId node) {
        return drained.contains(node);
    }

    /** Whether a node is up and not drained. */
    public boolean isEligible(NodeId node) {
        return isUp(node) && !isDrained(node);
    }

    /** Whether both nodes are up and can reach each other. */
    public boolean connects(NodeId a, NodeId b) {
        return isUp(a) && isUp(b) && !cuts.contains(Cut.between(a, b));
    }

    /** How many of these replicas a node is connected to, its own included. */
    public long reached(NodeId from, List<Replica> replicas) {
        return replicas.stream()
                .filter(replica -> connects(from, replica.node()))
                .count();
    }

    /** Eligible nodes first, then drained ones, then those that are down. */
    public Comparator<NodeId> bestFirst() {
        return Comparator.<NodeId, Boolean>comparing(down::contains).thenComparing(this::isDrained);
    }

    public NodeAvailability withReach(List<NodeId> newDown, List<Cut> newCuts) {
        return next(newDown, newCuts, drained);
    }

    /** Returns a copy in which a node is up, although its link to another node is cut. */
    public NodeAvailability withUpBehindCut(NodeId node, NodeId otherEnd) {
        return withReach(
                without(down, node),
                Stream.concat(cuts.stream(), Stream.of(Cut.between(node, otherEnd)))
                        .toList());
    }

    public NodeAvailability withDrained(NodeId node, boolean isDrained) {
        return next(
                down,
                cuts,
                isDrained ? Stream.concat(drained.stream(), Stream.of(node)).toList() : without(drained, node));
    }

    /** Returns a copy in which a node that has restarted or left the cluster is neither down, cut off nor drained. */
    public NodeAvailability cleared(NodeId node) {
        return next(
                without(down, node),
                cuts.stream().filter(cut -> !cut.touches(node)).toList(),
                without(drained, node));
    }

    private NodeAvailability next(List<NodeId> newDown, List<Cut> newCuts, List<NodeId> newDrained) {
        return new NodeAvailability(version + 1, newDown, newCuts, newDrained);
    }

    private static List<NodeId> without(List<NodeId> nodes, NodeId node) {
        return nodes.stream().filter(other -> !other.equals(node)).toList();
    }
}
