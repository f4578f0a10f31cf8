package io.jumpmq.broker.node;

import java.util.UUID;

/**
 * A node's permanent identity. It is created with the data directory and stored there, and does not depend on the
 * node's name or address.
 *
 * @param value a random UUID
 */
public record NodeId(UUID value) {
    private static final NodeId UNKNOWN = new NodeId(new UUID(0, 0));

    /** Creates a new identity. */
    public static NodeId random() {
        return new NodeId(UUID.randomUUID());
    }

    /** Restores an identity from its stored bits. */
    public static NodeId of(long high, long low) {
        return new NodeId(new UUID(high, low));
    }

    /** The node in records that were stored before nodes had identities, when there were no clusters. */
    static NodeId unknown() {
        return UNKNOWN;
    }

    @Override
    public String toString() {
        return value.toString();
    }
}
