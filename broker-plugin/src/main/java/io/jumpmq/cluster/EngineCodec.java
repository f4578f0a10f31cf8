package io.jumpmq.cluster;

import io.jumpmq.broker.catalog.codec.Codec;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.link.Wire;
import io.jumpmq.cluster.link.WireCodecs;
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
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;

/** The formats of the values that Raft stores and sends. Malformed input fails as described in {@link Wire}. */
public final class EngineCodec implements RaftStoreSerializer {
    private static final int CHANGE_OF_MEMBERS = 1;
    private static final int ENTRY_OF_CATALOG = 2;

    /** The kinds of membership change; the index is the code on the wire. */
    private static final List<MembershipChangeMode> MODES = List.of(
            MembershipChangeMode.ADD_LEARNER,
            MembershipChangeMode.ADD_OR_PROMOTE_TO_FOLLOWER,
            MembershipChangeMode.REMOVE_MEMBER);

    /** Far above the size of any cluster, including members that are joining or leaving. */
    private static final int MAX_MEMBERS = 100;

    private static final Codec<RaftEndpoint> ENDPOINT =
            WireCodecs.record(NodeId.class).map(Voter::new, Voter::node);

    /**
     * The codec for each property type of MicroRaft's message and state classes. The order of insertion matters,
     * because the codec of such a class is built from those added before it.
     */
    private static final Map<Class<?>, Codec<?>> FORMATS = new HashMap<>();

    private static final Codec<RaftGroupMembersView> VIEW;
    private static final Codec<UpdateRaftGroupMembersOp> CHANGE;
    private static final Codec<LogEntry> ENTRY;
    private static final Codec<SnapshotChunk> CHUNK;

    static {
        FORMATS.put(boolean.class, WireCodecs.BOOLEAN);
        FORMATS.put(int.class, new Codec<Integer>(ByteBuf::writeInt, Wire::readCount));
        FORMATS.put(long.class, WireCodecs.LONG.requiring(index -> index >= 0, "negative index"));
        FORMATS.put(RaftEndpoint.class, ENDPOINT);
        FORMATS.put(Collection.class, new Codec<>(EngineCodec::writeEndpoints, EngineCodec::readEndpoints));
        FORMATS.put(
                MembershipChangeMode.class,
                new Codec<Integer>(ByteBuf::writeByte, in -> (int) in.readUnsignedByte())
                        .requiring(code -> code < MODES.size(), "unknown membership change")
                        .map(MODES::get, MODES::indexOf));
        VIEW = model(DefaultRaftGroupMembersViewOrBuilder::new, "LogIndex Members VotingMembers", Map.of());
        FORMATS.put(RaftGroupMembersView.class, VIEW);
        CHANGE = model(DefaultUpdateRaftGroupMembersOpOrBuilder::new, "Mode Endpoint Members VotingMembers", Map.of());
        ENTRY = model(
                DefaultLogEntryOrBuilder::new,
                "Index Term Operation",
                Map.of(Object.class, new Codec<>(EngineCodec::writeOperation, EngineCodec::readOperation)));
        FORMATS.put(List.class, WireCodecs.listOf(ENTRY));
        Codec<SnapshotChunk> anyChunk = model(
                DefaultSnapshotChunkOrBuilder::new,
                "Index Term SnapshotChunkIndex SnapshotChunkCount GroupMembersView Operation",
                Map.of(Object.class, WireCodecs.BYTES));
        CHUNK = anyChunk.requiring(
                chunk -> chunk.getSnapshotChunkIndex() < chunk.getSnapshotChunkCount(),
                "snapshot chunk number out of range");
        FORMATS.put(SnapshotChunk.class, CHUNK.nullable());
    }

    static Codec<?> format(Class<?> type) {
        return Objects.requireNonNull(FORMATS.get(type), () -> "no wire format for " + type);
    }

    private static <T> Codec<T> model(Supplier<T> builders, String properties, Map<Class<?>, Codec<?>> overrides) {
        ModelCodec<T> model = new ModelCodec<>(
                builders, properties, type -> overrides.containsKey(type) ? overrides.get(type) : format(type));
        return new Codec<>(model::write, in -> model.read(in, Map.of()));
    }

    private static <T> Serializer<T> serializer(Codec<T> codec) {
        return new Serializer<>() {
            @Override
            public byte[] serialize(T element) {
                ByteBuf out = Unpooled.buffer();
                codec.write(out, element);
                return ByteBufUtil.getBytes(out);
            }

            @Override
            public T deserialize(byte[] element) {
                return whole(Unpooled.wrappedBuffer(element), codec::read);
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
        return serializer(VIEW);
    }

    @Override
    public Serializer<RaftEndpoint> raftEndpointSerializer() {
        return serializer(ENDPOINT);
    }

    @Override
    public Serializer<LogEntry> logEntrySerializer() {
        return serializer(ENTRY);
    }

    @Override
    public Serializer<SnapshotChunk> snapshotChunkSerializer() {
        return serializer(CHUNK);
    }

    @Override
    public Serializer<RaftEndpointPersistentState> raftEndpointPersistentStateSerializer() {
        return serializer(model(DefaultRaftEndpointPersistentStateOrBuilder::new, "Voting LocalEndpoint", Map.of()));
    }

    @Override
    public Serializer<RaftTermPersistentState> raftTermPersistentState() {
        return serializer(model(
                DefaultRaftTermPersistentStateOrBuilder::new,
                "Term VotedFor",
                Map.of(RaftEndpoint.class, ENDPOINT.nullable())));
    }

    private static void writeEndpoints(ByteBuf out, Collection<RaftEndpoint> endpoints) {
        out.writeByte(endpoints.size());
        endpoints.forEach(endpoint -> ENDPOINT.write(out, endpoint));
    }

    private static Collection<RaftEndpoint> readEndpoints(ByteBuf in) {
        int count = in.readUnsignedByte();
        Wire.require(count <= MAX_MEMBERS, "too many members");
        Set<RaftEndpoint> endpoints = new LinkedHashSet<>();
        for (int i = 0; i < count; i++) {
            endpoints.add(ENDPOINT.read(in));
        }
        return endpoints;
    }

    private static void writeOperation(ByteBuf out, Object operation) {
        if (operation instanceof UpdateRaftGroupMembersOp change) {
            CHANGE.write(out.writeByte(CHANGE_OF_MEMBERS), change);
        } else {
            Wire.writeBytes(out.writeByte(ENTRY_OF_CATALOG), (byte[]) operation);
        }
    }

    private static Object readOperation(ByteBuf in) {
        return switch (in.readByte()) {
            case CHANGE_OF_MEMBERS -> CHANGE.read(in);
            case ENTRY_OF_CATALOG -> Wire.readBytes(in);
            default -> throw new IllegalArgumentException("unknown entry type");
        };
    }
}
