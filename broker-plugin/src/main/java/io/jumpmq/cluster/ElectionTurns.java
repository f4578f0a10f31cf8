package io.jumpmq.cluster;

import io.jumpmq.broker.node.NodeId;
import io.microraft.model.message.PreVoteRequest;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides when this node stands for election after its connection to the leader is lost. The voters notice the loss at
 * almost the same moment, so they take turns in the order of their ids, which avoids a split vote. The first stands at
 * once. This only times the engine's own steps, and decides no vote.
 */
final class ElectionTurns {
    /** The time for one election. */
    private static final long TURN_MILLIS = 250;

    /** The voters whose turns come before this node's. */
    private final Set<NodeId> ahead = new HashSet<>();

    private @Nullable PreVoteRequest early;
    private long earlyMillis;

    void begin(NodeId self, Collection<NodeId> voters, @Nullable NodeId lostLeader) {
        ahead.clear();
        for (NodeId voter : voters) {
            if (!voter.equals(lostLeader) && voter.value().compareTo(self.value()) < 0) {
                ahead.add(voter);
            }
        }
    }

    /** Ends the turn of a candidate whose log is behind this node's, and returns whether this node was waiting for it. */
    boolean skip(NodeId candidate) {
        return ahead.remove(candidate);
    }

    long waitMillis() {
        return ahead.size() * TURN_MILLIS;
    }

    /** Keeps a request that the engine refuses, because this node has not noticed the loss of the leader yet. */
    void keepEarly(PreVoteRequest request, long nowMillis) {
        early = request;
        earlyMillis = nowMillis;
    }

    /** Returns the request that came too early, so that the engine answers it again; null if its turn is over. */
    @Nullable PreVoteRequest takeEarly(long nowMillis) {
        PreVoteRequest request = early;
        early = null;
        return nowMillis - earlyMillis < TURN_MILLIS ? request : null;
    }
}
