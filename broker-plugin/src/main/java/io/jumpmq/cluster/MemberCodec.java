package io.jumpmq.cluster;

import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.codec.CommandCodec;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.cluster.link.Wire;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.List;

/**
 * Encodes cluster members for messages between nodes. Each member is encoded as the catalog command that would admit
 * it.
 */
final class MemberCodec {
    private MemberCodec() {}

    static byte[] encode(Member member) {
        return CommandCodec.encode(new Command.AdmitMember(member, ClusterRecord.CATALOG_VERSION));
    }

    static Command.AdmitMember decode(byte[] bytes) {
        if (CommandCodec.decode(ByteBuffer.wrap(bytes)) instanceof Command.AdmitMember command) {
            return command;
        }
        throw new IllegalArgumentException("expected a member");
    }

    static void write(ByteBuf out, Collection<Member> members) {
        Wire.writeList(out, members, (to, member) -> Wire.writeBytes(to, encode(member)));
    }

    static List<Member> read(ByteBuf in) {
        return Wire.readList(in, from -> decode(Wire.readBytes(from)).member());
    }
}
