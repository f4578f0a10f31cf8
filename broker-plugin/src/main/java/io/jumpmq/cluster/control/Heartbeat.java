package io.jumpmq.cluster.control;

import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.link.Wire;
import io.netty.buffer.ByteBuf;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The heartbeat that each node sends to every other node four times a second.
 *
 * @param lost the nodes that the sender no longer hears
 * @param spareDiskBytes how much the sender can store before its disk alarm
 * @param followsLog false while the sender cannot apply the log or act on it, so that it must lead no queue
 * @param leader the catalog's leader; null if the sender knows none
 * @param extensionMillis how much the receiver should extend the sender's heartbeat timeout, because the sender has
 *     stalled lately
 */
public record Heartbeat(
        List<Incarnation> lost,
        long spareDiskBytes,
        boolean followsLog,
        @Nullable NodeId leader,
        long extensionMillis) {
    static final Heartbeat NONE = new Heartbeat(List.of(), 0, true, null, 0);

    public void write(ByteBuf out) {
        Wire.writeList(
                out, lost, (to, node) -> Wire.writeUuid(to, node.node().value()).writeLong(node.number()));
        out.writeLong(spareDiskBytes).writeBoolean(followsLog).writeBoolean(leader != null);
        if (leader != null) {
            Wire.writeUuid(out, leader.value());
        }
        out.writeLong(extensionMillis);
    }

    public static Heartbeat read(ByteBuf in) {
        List<Incarnation> lost = Wire.readList(in, from -> new Incarnation(readNode(from), from.readLong()));
        return new Heartbeat(
                lost, in.readLong(), in.readBoolean(), in.readBoolean() ? readNode(in) : null, in.readLong());
    }

    private static NodeId readNode(ByteBuf in) {
        return NodeId.of(in.readLong(), in.readLong());
    }
}
