package io.jumpmq.cluster.control;

import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.link.Wire;
import io.netty.buffer.ByteBuf;
import java.util.List;

/**
 * What each node sends to each other one four times a second.
 *
 * @param lost the nodes that the sender no longer hears
 * @param spareDiskBytes how much the sender can store before its disk alarm
 */
public record Heartbeat(List<Incarnation> lost, long spareDiskBytes) {
    static final Heartbeat NONE = new Heartbeat(List.of(), 0);

    public void write(ByteBuf out) {
        Wire.writeList(
                out, lost, (to, node) -> Wire.writeUuid(to, node.node().value()).writeLong(node.number()));
        out.writeLong(spareDiskBytes);
    }

    public static Heartbeat read(ByteBuf in) {
        return new Heartbeat(
                Wire.readList(
                        in, from -> new Incarnation(NodeId.of(from.readLong(), from.readLong()), from.readLong())),
                in.readLong());
    }
}
