package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.node.NodeId;
import io.jumpmq.testing.WireSamples;
import io.microraft.MembershipChangeMode;
import io.microraft.RaftEndpoint;
import io.microraft.model.impl.groupop.DefaultUpdateRaftGroupMembersOpOrBuilder;
import io.microraft.model.impl.log.DefaultLogEntryOrBuilder;
import io.microraft.model.impl.log.DefaultRaftGroupMembersViewOrBuilder;
import io.microraft.model.impl.log.DefaultSnapshotChunkOrBuilder;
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
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.message.RaftMessage;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class MessageCodecTest {
    private static final RaftEndpoint ONE = new Voter(NodeId.of(1, 1));
    private static final RaftEndpoint TWO = new Voter(NodeId.of(2, -2));
    private static final RaftGroupMembersView MEMBERS = new DefaultRaftGroupMembersViewOrBuilder()
            .setLogIndex(3)
            .setMembers(new LinkedHashSet<>(List.of(ONE, TWO)))
            .setVotingMembers(Set.of(ONE))
            .build();

    private static LogEntry entry(long index, Object operation) {
        return new DefaultLogEntryOrBuilder()
                .setIndex(index)
                .setTerm(2)
                .setOperation(operation)
                .build();
    }

    private static List<RaftMessage> messages() {
        LogEntry change = entry(
                8,
                new DefaultUpdateRaftGroupMembersOpOrBuilder()
                        .setMode(MembershipChangeMode.ADD_LEARNER)
                        .setEndpoint(TWO)
                        .setMembers(new LinkedHashSet<>(List.of(ONE, TWO)))
                        .setVotingMembers(Set.of(ONE))
                        .build());
        return List.of(
                new DefaultVoteRequestOrBuilder()
                        .setSender(ONE)
                        .setTerm(7)
                        .setLastLogTerm(6)
                        .setLastLogIndex(5)
                        .setSticky(true)
                        .build(),
                new DefaultVoteResponseOrBuilder()
                        .setSender(ONE)
                        .setTerm(7)
                        .setGranted(true)
                        .build(),
                new DefaultPreVoteRequestOrBuilder()
                        .setSender(ONE)
                        .setTerm(7)
                        .setLastLogTerm(6)
                        .setLastLogIndex(5)
                        .build(),
                new DefaultPreVoteResponseOrBuilder()
                        .setSender(ONE)
                        .setTerm(7)
                        .setGranted(false)
                        .build(),
                new DefaultTriggerLeaderElectionRequestOrBuilder()
                        .setSender(ONE)
                        .setTerm(7)
                        .setLastLogTerm(6)
                        .setLastLogIndex(5)
                        .build(),
                new DefaultAppendEntriesRequestOrBuilder()
                        .setSender(ONE)
                        .setTerm(7)
                        .setPreviousLogTerm(6)
                        .setPreviousLogIndex(5)
                        .setCommitIndex(4)
                        .setLogEntries(List.of(entry(7, new byte[] {1, 2, 3}), change))
                        .setQuerySequenceNumber(3)
                        .setFlowControlSequenceNumber(2)
                        .build(),
                new DefaultAppendEntriesSuccessResponseOrBuilder()
                        .setSender(ONE)
                        .setTerm(7)
                        .setLastLogIndex(6)
                        .setQuerySequenceNumber(5)
                        .setFlowControlSequenceNumber(4)
                        .build(),
                new DefaultAppendEntriesFailureResponseOrBuilder()
                        .setSender(ONE)
                        .setTerm(7)
                        .setExpectedNextIndex(6)
                        .setQuerySequenceNumber(5)
                        .setFlowControlSequenceNumber(4)
                        .build(),
                new DefaultInstallSnapshotRequestOrBuilder()
                        .setSender(ONE)
                        .setTerm(7)
                        .setSenderLeader(true)
                        .setSnapshotTerm(6)
                        .setSnapshotIndex(5)
                        .setTotalSnapshotChunkCount(4)
                        .setSnapshotChunk(new DefaultSnapshotChunkOrBuilder()
                                .setIndex(5)
                                .setTerm(6)
                                .setSnapshotChunkIndex(1)
                                .setSnapshotChunkCount(4)
                                .setOperation(new byte[100])
                                .setGroupMembersView(MEMBERS)
                                .build())
                        .setSnapshottedMembers(Set.of(ONE))
                        .setGroupMembersView(MEMBERS)
                        .setQuerySequenceNumber(3)
                        .setFlowControlSequenceNumber(2)
                        .build(),
                new DefaultInstallSnapshotResponseOrBuilder()
                        .setSender(ONE)
                        .setTerm(7)
                        .setSnapshotIndex(6)
                        .setRequestedSnapshotChunkIndex(5)
                        .setQuerySequenceNumber(4)
                        .setFlowControlSequenceNumber(3)
                        .build());
    }

    private static byte[] encoded(RaftMessage message) {
        ByteBuf out = Unpooled.buffer();
        MessageCodec.encode(out, message);
        return ByteBufUtil.getBytes(out);
    }

    @Test
    void everyMessageHasTheReleasedEncodingAndDecodingErrors() throws IOException {
        WireSamples samples = new WireSamples();
        for (RaftMessage message : messages()) {
            String name = message.getClass().getSimpleName().replaceAll("Default|OrBuilder", "");
            samples.add(name, message, MessageCodec::encode, in -> MessageCodec.decode(in, ONE));
        }
        samples.assertAsReleased("raft.txt");
    }

    @Test
    void everyMessageSurvivesARoundTrip() {
        for (RaftMessage message : messages()) {
            RaftMessage read = MessageCodec.decode(Unpooled.wrappedBuffer(encoded(message)), ONE);
            assertThat(read)
                    .usingRecursiveComparison()
                    .ignoringFields("groupId")
                    .ignoringCollectionOrder()
                    .isEqualTo(message);
        }
    }

    @Test
    void malformedInputIsRefused() {
        SplittableRandom random = new SplittableRandom(1);
        for (RaftMessage message : messages()) {
            byte[] bytes = encoded(message);
            for (int i = 0; i < 2_000; i++) {
                byte[] hostile = Arrays.copyOf(bytes, random.nextInt(bytes.length + 3));
                if (hostile.length > 0) {
                    hostile[random.nextInt(hostile.length)] = (byte) random.nextInt();
                }
                try {
                    MessageCodec.decode(Unpooled.wrappedBuffer(hostile), ONE);
                } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
                    assertThat(e).hasMessageNotContaining("null");
                }
            }
        }
    }
}
