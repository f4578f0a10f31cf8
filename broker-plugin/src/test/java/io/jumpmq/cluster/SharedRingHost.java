package io.jumpmq.cluster;

import io.jumpmq.simulation.SimulatedNode;
import java.util.List;

/** What a {@link SharedRing} needs to know about the story in which it runs, and about that story's faults. */
interface SharedRingHost {
    long nowMillis();

    void trace(String step);

    int nextConnectionId();

    /** The nodes that accept clients. The clients of any other node lose their connections. */
    List<SimulatedNode> accepting();

    /** Whether no fault has lasted recently. A node that is down is no fault, unless a classic queue may be on it. */
    boolean isCalm();

    /** Whether the cluster has declared a node down, at this time or later. */
    boolean wasLostSince(SimulatedNode node, long millis);

    /** Notes a delivery to a worker on a node, and returns whether a replaced leader may have sent it. */
    boolean isFromReplacedLeader(SimulatedNode node, String queue);

    /** The time within which the simulated network and clients show what the broker does at once. */
    long reactionMillis();
}
