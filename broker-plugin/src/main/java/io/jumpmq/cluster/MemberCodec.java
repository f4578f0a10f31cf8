package io.jumpmq.cluster;

import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.CommandCodec;
import io.jumpmq.broker.cluster.Member;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/** A list of members in a question or an answer: each is written as the command that would admit it. */
final class MemberCodec {
    private MemberCodec() {}

    static void write(ByteBuf out, Collection<Member> members) {
        out.writeInt(members.size());
        for (Member member : members) {
            EngineCodec.write(out, CommandCodec.encode(new Command.AdmitMember(member, ClusterRecord.CATALOG_VERSION)));
        }
    }

    static List<Member> read(ByteBuf in) {
        List<Member> members = new ArrayList<>();
        for (int left = EngineCodec.readCount(in); left > 0; left--) {
            if (CommandCodec.decode(ByteBuffer.wrap(EngineCodec.readBytes(in))) instanceof Command.AdmitMember one) {
                members.add(one.member());
            }
        }
        return members;
    }
}
