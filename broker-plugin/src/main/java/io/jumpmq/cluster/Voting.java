package io.jumpmq.cluster;

import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.cluster.Cluster;
import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.broker.node.NodeId;
import io.microraft.MembershipChangeMode;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Who takes part in agreeing, and who has a vote: 1, 3 or 5 nodes, for an even number survives no more failures than the odd one below it.
 * The others learn. The leader brings that about one step at a time, by what the catalog says of members.
 */
final class Voting {
    static final int MAX_VOTERS = Cluster.MAX_VOTERS;

    /** The engine takes no more. */
    static final int MAX_LEARNERS = ClusterRecord.MAX_MEMBERS - MAX_VOTERS;

    /** What is to be changed next. */
    record Step(NodeId node, MembershipChangeMode mode) {}

    private Voting() {}

    /**
     * The next step; null when all is as it should be, or has to wait.
     *
     * @param self the leader, who is never removed: it hands over first
     * @param members of the cluster
     * @param taking who takes part
     * @param voters who of them has a vote
     * @param isReady whether a node has caught up and can be reached
     */
    static @Nullable Step next(
            NodeId self,
            Collection<NodeId> members,
            Collection<NodeId> taking,
            Collection<NodeId> voters,
            Predicate<NodeId> isReady) {
        for (NodeId node : inOrder(taking)) {
            if (!members.contains(node) && !node.equals(self)) {
                return new Step(node, MembershipChangeMode.REMOVE_MEMBER);
            }
        }
        List<NodeId> ready = inOrder(taking).stream()
                .filter(node -> !voters.contains(node) && isReady.test(node))
                .toList();
        int wanted = voters.size() % 2 == 0 ? 1 : 2; // Even numbers are passed through, not stayed at.
        if (ready.size() >= wanted && voters.size() + wanted <= MAX_VOTERS) {
            return new Step(ready.get(0), MembershipChangeMode.ADD_OR_PROMOTE_TO_FOLLOWER);
        }
        for (NodeId node : inOrder(members)) {
            if (!taking.contains(node) && taking.size() - voters.size() < MAX_LEARNERS) {
                return new Step(node, MembershipChangeMode.ADD_LEARNER);
            }
        }
        return null;
    }

    /** Why the others would have no majority without this node; null: they would have one. */
    static @Nullable String whyNeeded(NodeId node, List<MemberState> members) {
        if (members.size() == 1) {
            return "it is the last one of its cluster. Just stop it";
        }
        List<MemberState> voters = members.stream()
                .filter(state -> state.role() != MemberState.Role.LEARNER)
                .filter(state -> !state.member().id().equals(node))
                .toList();
        if (voters.isEmpty()) {
            return "no other node has a vote. Have the others leave instead, or let nodes join until three have one";
        }
        List<String> down = voters.stream()
                .filter(state -> !state.isReachable())
                .map(state -> state.member().name())
                .toList();
        return 2 * down.size() < voters.size()
                ? null
                : "the others would have no majority. First start or forget " + String.join(", ", down);
    }

    private static List<NodeId> inOrder(Collection<NodeId> nodes) {
        return nodes.stream().sorted(Comparator.comparing(NodeId::value)).toList();
    }
}
