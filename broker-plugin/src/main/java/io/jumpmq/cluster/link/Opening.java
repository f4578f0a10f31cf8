package io.jumpmq.cluster.link;

import io.jumpmq.cluster.link.Links.Service;
import io.netty.buffer.ByteBuf;
import java.util.List;

/**
 * What a caller says first, so that the rest can happen on the right loop, in the right version and through TLS. Its layout is that of all versions;
 * later ones may add to it.
 *
 * @param oldest version that the caller speaks
 * @param newest version that it speaks
 * @param loop of the node that is called, counted from 0, modulo how many it has
 */
record Opening(int oldest, int newest, Service service, int loop, boolean isTls) {
    /** The one version that there is. */
    static final int VERSION = 1;

    /** No other protocol's first bytes. */
    private static final int MAGIC = 0x4A4D504C;

    private static final List<Service> SERVICES =
            List.of(Service.CONSENSUS, Service.MEMBERS, Service.QUEUES, Service.REPLICATION, Service.ROUTERS);

    void write(ByteBuf out) {
        out.writeInt(MAGIC).writeByte(oldest).writeByte(newest);
        out.writeByte(SERVICES.indexOf(service)).writeShort(loop).writeBoolean(isTls);
    }

    static Opening read(ByteBuf in) throws LinkException {
        Fields.require(
                in.readableBytes() >= 10 && in.readInt() == MAGIC, "the peer does not speak JumpMQ's cluster protocol");
        int oldest = in.readUnsignedByte();
        int newest = in.readUnsignedByte();
        if (oldest > VERSION || newest < VERSION) {
            throw new LinkException(
                    Refusal.INCOMPATIBLE_VERSION,
                    "the connecting node speaks versions " + oldest + " to " + newest
                            + " of the link protocol, the accepting node speaks " + VERSION
                            + ": upgrade the older node, through an intermediate release if necessary");
        }
        int service = in.readUnsignedByte();
        if (service >= SERVICES.size()) {
            throw new LinkException(
                    Refusal.INCOMPATIBLE_VERSION,
                    "the accepting node does not support service " + service + ": upgrade it");
        }
        return new Opening(oldest, newest, SERVICES.get(service), in.readUnsignedShort(), in.readBoolean());
    }
}
