package io.jumpmq.cluster.link;

import io.jumpmq.cluster.link.Links.Service;
import io.netty.buffer.ByteBuf;
import java.util.List;

/**
 * The connecting node's first frame. It selects the accepting node's loop, the protocol version, and whether the rest
 * of the connection uses TLS. Its layout is the same in all versions, and later ones may append to it.
 *
 * @param oldest the oldest protocol version that the connecting node speaks
 * @param newest the newest version that it speaks
 * @param loop the index of the accepting node's loop, modulo its number of loops
 * @param isTls whether the connecting node has a certificate for mutual TLS
 * @param canEncrypt whether it can use {@link Encryption#ANONYMOUS}. A node of 1.1.0 omits this field
 */
record Opening(int oldest, int newest, Service service, int loop, boolean isTls, boolean canEncrypt) {
    /** The only version of the link protocol so far. */
    static final int VERSION = 1;

    /** The first bytes of the frame, which distinguish this protocol from others. */
    private static final int MAGIC = 0x4A4D504C;

    private static final List<Service> SERVICES =
            List.of(Service.CONSENSUS, Service.MEMBERS, Service.QUEUES, Service.REPLICATION, Service.ROUTERS);

    void write(ByteBuf out) {
        out.writeInt(MAGIC).writeByte(oldest).writeByte(newest);
        out.writeByte(SERVICES.indexOf(service))
                .writeShort(loop)
                .writeBoolean(isTls)
                .writeBoolean(canEncrypt);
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
        return new Opening(
                oldest,
                newest,
                SERVICES.get(service),
                in.readUnsignedShort(),
                in.readBoolean(),
                in.isReadable() && in.readBoolean());
    }
}
