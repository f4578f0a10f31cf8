package io.jumpmq.management.api.cluster;

import io.jumpmq.broker.cluster.Cluster;
import io.jumpmq.broker.cluster.MemberState;
import java.util.List;

/** Tells operators why some cluster nodes have no vote on catalog changes, and what an even number of voters means. */
final class VotingNote {
    private VotingNote() {}

    /** The note for these members; empty if there is nothing to explain. */
    static String of(List<MemberState> members) {
        List<String> learners = members.stream()
                .filter(state -> state.role() == MemberState.Role.LEARNER)
                .map(state -> state.member().name())
                .toList();
        return of(members.size() - learners.size(), learners);
    }

    static String of(int voters, List<String> learners) {
        if (voters == 0) { // This node does not have the catalog's log, so it does not know who votes.
            return "";
        } else if (voters % 2 == 0) {
            return even(voters, learners);
        }
        return learners.isEmpty()
                ? ""
                : "Not voting: " + String.join(", ", learners) + ". " + reason(voters, learners.size());
    }

    private static String even(int voters, List<String> learners) {
        String remedy = learners.isEmpty()
                ? "Add a node or remove one."
                : "This ends when " + String.join(" or ", learners) + " is running, has caught up and becomes a voter.";
        return voters + " nodes are voters, and a quorum needs " + (voters / 2 + 1) + " of them: "
                + (voters == 2 ? "neither" : "only one") + " may fail. " + remedy;
    }

    private static String reason(int voters, int learners) {
        if (voters == Cluster.MAX_VOTERS) {
            return "A cluster has at most " + voters
                    + " voters. A learner is promoted when a voter leaves or is removed.";
        }
        return (voters + 1) + " voters would tolerate no more failures than " + voters + ". "
                + (learners == 1
                        ? "Add another node, and both become voters."
                        : "Two become voters as soon as both are running and have caught up.");
    }
}
