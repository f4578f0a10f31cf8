package io.jumpmq.cluster;

import io.microraft.RaftEndpoint;
import io.microraft.model.impl.message.DefaultAppendEntriesFailureResponseOrBuilder;
import io.microraft.model.impl.message.DefaultAppendEntriesRequestOrBuilder;
import io.microraft.model.impl.message.DefaultAppendEntriesSuccessResponseOrBuilder;
import io.microraft.model.impl.message.DefaultInstallSnapshotRequestOrBuilder;
import io.microraft.model.impl.message.DefaultInstallSnapshotResponseOrBuilder;
import io.microraft.model.impl.message.DefaultPreVoteRequestOrBuilder;
import io.microraft.model.impl.message.DefaultPreVoteResponseOrBuilder;
import io.microraft.model.impl.message.DefaultTriggerLeaderElectionRequestOrBuilder;
import io.microraft.model.impl.message.DefaultVoteRequestOrBuilder;
import io.microraft.model.impl.message.DefaultVoteResponseOrBuilder;
import io.microraft.model.message.RaftMessage;
import io.netty.buffer.ByteBuf;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;

/**
 * The wire format of Raft's messages: a type tag, the term, then the properties that this class lists for the type. The
 * sender is not encoded, because the receiver knows it from the lane.
 */
final class MessageCodec {
    /** The id of the cluster's only Raft group. */
    static final String GROUP = "catalog";

    private static final String LOG_END = "LastLogTerm LastLogIndex";
    private static final String SEQUENCES = "QuerySequenceNumber FlowControlSequenceNumber";
    private static final Map<Class<?>, Integer> TAGS = new HashMap<>();
    private static final Map<Integer, ModelCodec<RaftMessage>> CODECS = new HashMap<>();

    static {
        add(1, DefaultVoteRequestOrBuilder::new, LOG_END, "Sticky");
        add(2, DefaultVoteResponseOrBuilder::new, "Granted");
        add(3, DefaultPreVoteRequestOrBuilder::new, LOG_END);
        add(4, DefaultPreVoteResponseOrBuilder::new, "Granted");
        add(5, DefaultTriggerLeaderElectionRequestOrBuilder::new, LOG_END);
        add(
                6,
                DefaultAppendEntriesRequestOrBuilder::new,
                "PreviousLogTerm PreviousLogIndex CommitIndex",
                SEQUENCES,
                "LogEntries");
        add(7, DefaultAppendEntriesSuccessResponseOrBuilder::new, "LastLogIndex", SEQUENCES);
        add(8, DefaultAppendEntriesFailureResponseOrBuilder::new, "ExpectedNextIndex", SEQUENCES);
        add(
                9,
                DefaultInstallSnapshotRequestOrBuilder::new,
                "SenderLeader SnapshotTerm SnapshotIndex TotalSnapshotChunkCount",
                SEQUENCES,
                "SnapshottedMembers GroupMembersView SnapshotChunk");
        add(10, DefaultInstallSnapshotResponseOrBuilder::new, "SnapshotIndex RequestedSnapshotChunkIndex", SEQUENCES);
    }

    private MessageCodec() {}

    private static void add(int tag, Supplier<RaftMessage> builders, String... properties) {
        TAGS.put(builders.get().getClass(), tag);
        CODECS.put(tag, new ModelCodec<>(builders, "Term " + String.join(" ", properties), EngineCodec::format));
    }

    static void encode(ByteBuf out, RaftMessage message) {
        int tag = TAGS.getOrDefault(message.getClass(), 0);
        codec(tag).write(out.writeByte(tag), message);
    }

    /** Decodes a message. Malformed input fails as described in {@link EngineCodec}. */
    static RaftMessage decode(ByteBuf in, RaftEndpoint sender) {
        return EngineCodec.whole(
                in, bytes -> codec(bytes.readByte()).read(bytes, Map.of("GroupId", GROUP, "Sender", sender)));
    }

    private static ModelCodec<RaftMessage> codec(int tag) {
        ModelCodec<RaftMessage> codec = CODECS.get(tag);
        if (codec == null) {
            throw new IllegalArgumentException("unknown message type");
        }
        return codec;
    }
}
