package io.jumpmq.cluster;

import io.microraft.RaftEndpoint;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.persistence.RaftEndpointPersistentState;
import io.microraft.model.persistence.RaftTermPersistentState;
import io.microraft.persistence.RaftStoreSerializer;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Stores numbers in place of objects, so that reading returns the same instances. The records vary in size, so that a
 * power loss tears some.
 */
final class ObjectNumbers implements RaftStoreSerializer {
    private static final int LARGEST = 1500;

    private final List<Object> known = new ArrayList<>();

    private <T> Serializer<T> numbers() {
        return new Serializer<>() {
            @Override
            public byte[] serialize(T element) {
                known.add(element);
                int size = Integer.BYTES + known.size() * 31 % (known.size() % 8 == 0 ? LARGEST : LARGEST / 20);
                return ByteBuffer.allocate(size).putInt(known.size() - 1).array();
            }

            @Override
            @SuppressWarnings("unchecked") // The object was written under this number with this type.
            public T deserialize(byte[] element) {
                return (T) known.get(ByteBuffer.wrap(element).getInt());
            }
        };
    }

    @Override
    public Serializer<RaftGroupMembersView> raftGroupMembersViewSerializer() {
        return numbers();
    }

    @Override
    public Serializer<RaftEndpoint> raftEndpointSerializer() {
        return numbers();
    }

    @Override
    public Serializer<LogEntry> logEntrySerializer() {
        return numbers();
    }

    @Override
    public Serializer<SnapshotChunk> snapshotChunkSerializer() {
        return numbers();
    }

    @Override
    public Serializer<RaftEndpointPersistentState> raftEndpointPersistentStateSerializer() {
        return numbers();
    }

    @Override
    public Serializer<RaftTermPersistentState> raftTermPersistentState() {
        return numbers();
    }
}
