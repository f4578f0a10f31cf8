package io.jumpmq.cluster.router;

import io.jumpmq.broker.node.NodeId;
import io.jumpmq.gossip.Member;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A router's id, version and name, which it publishes in the metadata of its gossip record. A node's metadata is empty.
 */
record RouterIdentity(NodeId id, String version, String name) {
    /** Parses a member's metadata; null for a node, and for metadata that this version cannot read. */
    static @Nullable RouterIdentity of(Member member) {
        String[] fields = member.metadata().split("\n", 3);
        try {
            return fields.length < 3
                    ? null
                    : new RouterIdentity(new NodeId(UUID.fromString(fields[0])), fields[1], fields[2]);
        } catch (IllegalArgumentException e) {
            return null;
        }
    }

    String metadata() {
        return id + "\n" + version + "\n" + name;
    }
}
