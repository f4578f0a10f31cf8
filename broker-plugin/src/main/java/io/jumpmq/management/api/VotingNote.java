package io.jumpmq.management.api;

import io.jumpmq.broker.cluster.Cluster;
import io.jumpmq.broker.cluster.MemberState;
import java.util.List;

/** Tells operators why members have no vote, and what an even number of voters means. */
final class VotingNote {
    private VotingNote() {}

    /** Empty when there is nothing to explain. */
    static String of(List<MemberState> members) {
        List<String> learners = members.stream()
                .filter(state -> state.role() == MemberState.Role.LEARNER)
                .map(state -> state.member().name())
                .toList();
        return of(members.size() - learners.size(), learners);
    }

    static String of(int voters, List<String> learners) {
        if (voters == 0) { // This node follows no log, and does not know.
            return "";
        } else if (voters % 2 == 0) {
            return even(voters, learners);
        }
        return learners.isEmpty()
                ? ""
                : "No vote for " + String.join(", ", learners) + ": " + reason(voters, learners.size());
    }

    private static String even(int voters, List<String> learners) {
        String remedy = learners.isEmpty()
                ? "Let another node join, or have one more leave."
                : "That ends when " + String.join(" or ", learners) + " is up, has caught up and so gets a vote.";
        return voters + " nodes have a vote, and changes need " + (voters / 2 + 1) + " of them: "
                + (voters == 2 ? "neither" : "only one") + " may fail. " + remedy;
    }

    private static String reason(int voters, int learners) {
        if (voters == Cluster.MAX_VOTERS) {
            return "at most " + voters + " nodes have one. A learner gets it when a voter leaves or is forgotten.";
        }
        return (voters + 1) + " voters would survive no more failures than " + voters + ". "
                + (learners == 1
                        ? "Let another node join, and both get one."
                        : "Two get one as soon as both are up and have caught up.");
    }
}
