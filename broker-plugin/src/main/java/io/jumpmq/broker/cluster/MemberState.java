package io.jumpmq.broker.cluster;

import io.jumpmq.broker.node.Incarnation;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state of a cluster node, as far as this node knows it.
 *
 * @param incarnation null if this node has not heard from that node since its own start
 * @param appliedIndex the last log index that the other node has applied; -1 if that is unknown
 * @param alarms descriptions of its alarms, such as a ring that differs from that of the other nodes
 */
public record MemberState(
        Member member,
        Role role,
        boolean isReachable,
        @Nullable Incarnation incarnation,
        long appliedIndex,
        List<String> alarms) {
    /** A member's role in the catalog's consensus. */
    public enum Role {
        LEADER,
        FOLLOWER,
        /** It has no vote, because it is new or the cluster has enough voters. */
        LEARNER
    }
}
