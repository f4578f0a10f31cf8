package io.jumpmq.cluster;

import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.link.Wire;
import io.microraft.MembershipChangeMode;
import io.microraft.RaftEndpoint;
import io.microraft.model.groupop.UpdateRaftGroupMembersOp;
import io.microraft.model.impl.groupop.DefaultUpdateRaftGroupMembersOpOrBuilder;
import io.microraft.model.impl.log.DefaultLogEntryOrBuilder;
import io.microraft.model.impl.log.DefaultRaftGroupMembersViewOrBuilder;
import io.microraft.model.impl.log.DefaultSnapshotChunkOrBuilder;
import io.microraft.model.impl.persistence.DefaultRaftEndpointPersistentStateOrBuilder;
import io.microraft.model.impl.persistence.DefaultRaftTermPersistentStateOrBuilder;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.persistence.RaftEndpointPersistentState;
import io.microraft.model.persistence.RaftTermPersistentState;
import io.microraft.persistence.RaftStoreSerializer;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What the engine has to keep and to send, as bytes. Whoever reads anything else than what was written here throws an {@link
 * IllegalArgumentException} or an {@link IndexOutOfBoundsException}, and has taken no more memory than the bytes did.
 */
public final class EngineCodec implements RaftStoreSerializer {
    private static final int CHANGE_OF_MEMBERS = 1;
    private static final int ENTRY_OF_CATALOG = 2;

    /** By their numbers. */
    private static final List<MembershipChangeMode> MODES = List.of(
            MembershipChangeMode.ADD_LEARNER,
            MembershipChangeMode.ADD_OR_PROMOTE_TO_FOLLOWER,
            MembershipChangeMode.REMOVE_MEMBER);

    /** All there may ever be: five with a vote, two that learn, and those on their way in and out. */
    private static final int MAX_MEMBERS = 100;

    private static <T> Serializer<T> serializer(BiConsumer<ByteBuf, T> write, Function<ByteBuf, T> read) {
        return new Serializer<>() {
            @Override
            public byte[] serialize(T element) {
                ByteBuf out = Unpooled.buffer();
                write.accept(out, element);
                return ByteBufUtil.getBytes(out);
            }

            @Override
            public T deserialize(byte[] element) {
                return whole(Unpooled.wrappedBuffer(element), read);
            }
        };
    }

    static <T> T whole(ByteBuf in, Function<ByteBuf, T> read) {
        T value = read.apply(in);
        Wire.require(!in.isReadable(), "unexpected trailing bytes");
        return value;
    }

    @Override
    public Serializer<RaftGroupMembersView> raftGroupMembersViewSerializer() {
        return serializer(EngineCodec::write, EngineCodec::readMembersView);
    }

    @Override
    public Serializer<RaftEndpoint> raftEndpointSerializer() {
        return serializer(EngineCodec::write, EngineCodec::readEndpoint);
    }

    @Override
    public Serializer<LogEntry> logEntrySerializer() {
        return serializer(EngineCodec::write, EngineCodec::readEntry);
    }

    @Override
    public Serializer<SnapshotChunk> snapshotChunkSerializer() {
        return serializer(EngineCodec::write, EngineCodec::readChunk);
    }

    @Override
    public Serializer<RaftEndpointPersistentState> raftEndpointPersistentStateSerializer() {
        return serializer(
                (out, state) -> write(out.writeBoolean(state.isVoting()), state.getLocalEndpoint()),
                in -> new DefaultRaftEndpointPersistentStateOrBuilder()
                        .setVoting(in.readBoolean())
                        .setLocalEndpoint(readEndpoint(in))
                        .build());
    }

    @Override
    public Serializer<RaftTermPersistentState> raftTermPersistentState() {
        return serializer(
                (out, state) -> {
                    RaftEndpoint votedFor = state.getVotedFor();
                    out.writeInt(state.getTerm()).writeBoolean(votedFor != null);
                    if (votedFor != null) {
                        write(out, votedFor);
                    }
                },
                in -> new DefaultRaftTermPersistentStateOrBuilder()
                        .setTerm(Wire.readCount(in))
                        .setVotedFor(in.readBoolean() ? readEndpoint(in) : null)
                        .build());
    }

    static void write(ByteBuf out, RaftEndpoint endpoint) {
        Wire.writeUuid(out, Voter.node(endpoint).value());
    }

    static RaftEndpoint readEndpoint(ByteBuf in) {
        return new Voter(NodeId.of(in.readLong(), in.readLong()));
    }

    /** An index or a sequence number. */
    static long readIndex(ByteBuf in) {
        long index = in.readLong();
        Wire.require(index >= 0, "negative index");
        return index;
    }

    static void write(ByteBuf out, Collection<RaftEndpoint> endpoints) {
        out.writeByte(endpoints.size());
        endpoints.forEach(endpoint -> write(out, endpoint));
    }

    static Set<RaftEndpoint> readEndpoints(ByteBuf in) {
        int count = in.readUnsignedByte();
        Wire.require(count <= MAX_MEMBERS, "too many members");
        Set<RaftEndpoint> endpoints = new LinkedHashSet<>();
        for (int i = 0; i < count; i++) {
            endpoints.add(readEndpoint(in));
        }
        return endpoints;
    }

    static void write(ByteBuf out, RaftGroupMembersView view) {
        out.writeLong(view.getLogIndex());
        write(out, view.getMembers());
        write(out, view.getVotingMembers());
    }

    static RaftGroupMembersView readMembersView(ByteBuf in) {
        return new DefaultRaftGroupMembersViewOrBuilder()
                .setLogIndex(readIndex(in))
                .setMembers(readEndpoints(in))
                .setVotingMembers(readEndpoints(in))
                .build();
    }

    static void write(ByteBuf out, LogEntry entry) {
        out.writeLong(entry.getIndex()).writeInt(entry.getTerm());
        if (entry.getOperation() instanceof UpdateRaftGroupMembersOp change) {
            out.writeByte(CHANGE_OF_MEMBERS).writeByte(MODES.indexOf(change.getMode()));
            write(out, change.getEndpoint());
            write(out, change.getMembers());
            write(out, change.getVotingMembers());
        } else {
            Wire.writeBytes(out.writeByte(ENTRY_OF_CATALOG), (byte[]) entry.getOperation());
        }
    }

    static LogEntry readEntry(ByteBuf in) {
        return new DefaultLogEntryOrBuilder()
                .setIndex(readIndex(in))
                .setTerm(Wire.readCount(in))
                .setOperation(
                        switch (in.readByte()) {
                            case CHANGE_OF_MEMBERS -> readChangeOfMembers(in);
                            case ENTRY_OF_CATALOG -> Wire.readBytes(in);
                            default -> throw new IllegalArgumentException("unknown entry type");
                        })
                .build();
    }

    private static UpdateRaftGroupMembersOp readChangeOfMembers(ByteBuf in) {
        int mode = in.readUnsignedByte();
        Wire.require(mode < MODES.size(), "unknown membership change");
        return new DefaultUpdateRaftGroupMembersOpOrBuilder()
                .setMode(MODES.get(mode))
                .setEndpoint(readEndpoint(in))
                .setMembers(readEndpoints(in))
                .setVotingMembers(readEndpoints(in))
                .build();
    }

    static void write(ByteBuf out, SnapshotChunk chunk) {
        out.writeLong(chunk.getIndex())
                .writeInt(chunk.getTerm())
                .writeInt(chunk.getSnapshotChunkIndex())
                .writeInt(chunk.getSnapshotChunkCount());
        write(out, chunk.getGroupMembersView());
        Wire.writeBytes(out, (byte[]) chunk.getOperation());
    }

    static SnapshotChunk readChunk(ByteBuf in) {
        long index = readIndex(in);
        int term = Wire.readCount(in);
        int number = Wire.readCount(in);
        int count = Wire.readCount(in);
        Wire.require(number < count, "snapshot chunk number out of range");
        return new DefaultSnapshotChunkOrBuilder()
                .setIndex(index)
                .setTerm(term)
                .setSnapshotChunkIndex(number)
                .setSnapshotChunkCount(count)
                .setGroupMembersView(readMembersView(in))
                .setOperation(Wire.readBytes(in))
                .build();
    }

    static void writeIfAny(ByteBuf out, @Nullable SnapshotChunk chunk) {
        out.writeBoolean(chunk != null);
        if (chunk != null) {
            write(out, chunk);
        }
    }
}
