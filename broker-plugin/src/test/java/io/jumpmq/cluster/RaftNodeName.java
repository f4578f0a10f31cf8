package io.jumpmq.cluster;

import io.microraft.RaftEndpoint;

/** A node's name as a MicroRaft endpoint. */
record RaftNodeName(String name) implements RaftEndpoint {
    @Override
    public Object getId() {
        return name;
    }

    @Override
    public String toString() {
        return name;
    }
}
