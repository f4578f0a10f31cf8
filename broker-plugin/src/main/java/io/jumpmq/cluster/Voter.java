package io.jumpmq.cluster;

import io.jumpmq.broker.node.NodeId;
import io.microraft.RaftEndpoint;

/** A node's identity in the engine. Its vote belongs to this identity, whatever its address is. */
record Voter(NodeId id) implements RaftEndpoint {
    @Override
    public Object getId() {
        return id;
    }

    static NodeId node(RaftEndpoint endpoint) {
        return ((Voter) endpoint).id;
    }

    @Override
    public String toString() {
        return id.toString();
    }
}
