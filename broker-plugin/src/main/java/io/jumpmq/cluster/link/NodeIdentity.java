package io.jumpmq.cluster.link;

import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.netty.buffer.ByteBuf;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The identity that a node claims.
 *
 * @param cluster null if it belongs to none yet
 * @param process chosen at random when the process starts, so that two processes on copies of one data directory differ
 * @param name its name
 * @param version the version of its software
 */
record NodeIdentity(@Nullable UUID cluster, Incarnation incarnation, long process, String name, String version) {
    void write(ByteBuf out) {
        Fields.writeUuid(out, cluster);
        Fields.writeUuid(out, incarnation.node().value());
        out.writeLong(incarnation.number());
        out.writeLong(process);
        Fields.writeText(out, name);
        Fields.writeText(out, version);
    }

    static NodeIdentity read(ByteBuf in) throws LinkException {
        UUID cluster = Fields.readUuidOrNull(in);
        NodeId node = new NodeId(Fields.readUuid(in));
        Fields.require(in.readableBytes() >= 16, "truncated node identity");
        return new NodeIdentity(
                cluster, new Incarnation(node, in.readLong()), in.readLong(), Fields.readText(in), Fields.readText(in));
    }

    NodeId node() {
        return incarnation.node();
    }

    @Override
    public String toString() {
        return "'" + name + "' (" + node() + ")";
    }
}
