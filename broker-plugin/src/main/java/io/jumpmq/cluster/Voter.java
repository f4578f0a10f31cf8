package io.jumpmq.cluster;

import io.jumpmq.broker.node.NodeId;
import io.microraft.RaftEndpoint;

/** A node's id as a MicroRaft endpoint. The node's vote belongs to this id, whatever its address is. */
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
