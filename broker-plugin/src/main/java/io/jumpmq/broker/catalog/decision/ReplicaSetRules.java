package io.jumpmq.broker.catalog.decision;

import io.jumpmq.broker.catalog.replica.Replica;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.catalog.replica.ReplicaSet.Candidate;
import io.jumpmq.broker.node.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * What holds for every change of a replica set, whichever command causes it. {@link ReplicaDraft} asserts it. Rule
 * numbers refer to {@code docs/decisions/0012-replication.md}.
 */
final class ReplicaSetRules {
    private ReplicaSetRules() {}

    /**
     * Describes each invariant that a change breaks. The earlier set may come from a disk or from an older release, so
     * a change is not blamed for a set that was malformed already.
     *
     * @param isForced whether the new leader was chosen although it may lack safe records
     */
    static List<String> violations(ReplicaSet before, ReplicaSet after, boolean isForced) {
        List<String> found = new ArrayList<>();
        if (malformations(before).isEmpty()) {
            found.addAll(malformations(after));
        }
        NodeId leader = after.leader().node();
        boolean beginsToLead = !after.leader().equals(before.leader()) || (after.hasLeader() && !before.hasLeader());
        if (after.epoch() < before.epoch()) {
            found.add("the epoch falls");
        }
        if (beginsToLead && after.epoch() == before.epoch()) {
            found.add("a leader begins without a new epoch (rule 3)");
        }
        if (after.hasLeader() && !isForced && !before.inSync().contains(leader) && !before.isCandidate(leader)) {
            found.add("the leader was neither in sync nor a candidate (rules 3 and 10)");
        }
        for (Replica replica : after.replicas()) {
            Replica earlier = before.replicaOn(replica.node());
            if (earlier != null && replica.generation() < earlier.generation()) {
                found.add("the generation on " + replica.node() + " falls (rule 8)");
            }
        }
        return found;
    }

    private static List<String> malformations(ReplicaSet set) {
        List<String> found = new ArrayList<>();
        List<NodeId> electable = new ArrayList<>(set.inSync());
        set.candidates().stream().map(Candidate::node).forEach(electable::add);
        if (hasDuplicates(set.nodes())) {
            found.add("a node has two replicas");
        }
        if (hasDuplicates(electable)) {
            found.add("a replica is listed twice as in sync or as a candidate");
        }
        if (!set.nodes().containsAll(electable)
                || !set.nodes().contains(set.leader().node())) {
            found.add("the leader, a node in sync or a candidate has no replica");
        }
        if (!set.hasLeader() && !set.inSync().isEmpty()) {
            found.add("the leader is not in sync, although another replica is");
        }
        if (set.minimum() < 1
                || set.minimum() > ReplicaDraft.majority(set.replicas().size())) {
            found.add("the minimum is not between 1 and a majority");
        }
        return found;
    }

    private static boolean hasDuplicates(List<NodeId> nodes) {
        return Set.copyOf(nodes).size() < nodes.size();
    }
}
