package io.jumpmq.cluster;

import static io.jumpmq.cluster.EngineCodec.readIndex;
import static io.jumpmq.cluster.EngineCodec.write;
import static io.jumpmq.cluster.link.Wire.readCount;

import io.jumpmq.cluster.link.Wire;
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
import io.microraft.model.message.AppendEntriesFailureResponse;
import io.microraft.model.message.AppendEntriesRequest;
import io.microraft.model.message.AppendEntriesSuccessResponse;
import io.microraft.model.message.InstallSnapshotRequest;
import io.microraft.model.message.InstallSnapshotResponse;
import io.microraft.model.message.PreVoteRequest;
import io.microraft.model.message.PreVoteResponse;
import io.microraft.model.message.RaftMessage;
import io.microraft.model.message.TriggerLeaderElectionRequest;
import io.microraft.model.message.VoteRequest;
import io.microraft.model.message.VoteResponse;
import io.netty.buffer.ByteBuf;

/** The engine's messages as bytes: a kind, the term, then the parts in their order. The sender is whoever is at the other end of the lane. */
final class MessageCodec {
    /** There is one log. */
    static final String GROUP = "catalog";

    private static final int VOTE_REQUEST = 1;
    private static final int VOTE_RESPONSE = 2;
    private static final int PRE_VOTE_REQUEST = 3;
    private static final int PRE_VOTE_RESPONSE = 4;
    private static final int TRIGGER_ELECTION = 5;
    private static final int APPEND = 6;
    private static final int APPENDED = 7;
    private static final int NOT_APPENDED = 8;
    private static final int INSTALL = 9;
    private static final int INSTALLING = 10;

    private MessageCodec() {}

    static void encode(ByteBuf out, RaftMessage message) {
        if (message instanceof AppendEntriesRequest request) {
            begin(out, APPEND, message)
                    .writeInt(request.getPreviousLogTerm())
                    .writeLong(request.getPreviousLogIndex())
                    .writeLong(request.getCommitIndex())
                    .writeLong(request.getQuerySequenceNumber())
                    .writeLong(request.getFlowControlSequenceNumber());
            Wire.writeList(out, request.getLogEntries(), EngineCodec::write);
        } else if (message instanceof AppendEntriesSuccessResponse response) {
            begin(out, APPENDED, message)
                    .writeLong(response.getLastLogIndex())
                    .writeLong(response.getQuerySequenceNumber())
                    .writeLong(response.getFlowControlSequenceNumber());
        } else if (message instanceof AppendEntriesFailureResponse response) {
            begin(out, NOT_APPENDED, message)
                    .writeLong(response.getExpectedNextIndex())
                    .writeLong(response.getQuerySequenceNumber())
                    .writeLong(response.getFlowControlSequenceNumber());
        } else if (message instanceof InstallSnapshotRequest request) {
            begin(out, INSTALL, message)
                    .writeBoolean(request.isSenderLeader())
                    .writeInt(request.getSnapshotTerm())
                    .writeLong(request.getSnapshotIndex())
                    .writeInt(request.getTotalSnapshotChunkCount())
                    .writeLong(request.getQuerySequenceNumber())
                    .writeLong(request.getFlowControlSequenceNumber());
            write(out, request.getSnapshottedMembers());
            write(out, request.getGroupMembersView());
            EngineCodec.writeIfAny(out, request.getSnapshotChunk());
        } else if (message instanceof InstallSnapshotResponse response) {
            begin(out, INSTALLING, message)
                    .writeLong(response.getSnapshotIndex())
                    .writeInt(response.getRequestedSnapshotChunkIndex())
                    .writeLong(response.getQuerySequenceNumber())
                    .writeLong(response.getFlowControlSequenceNumber());
        } else {
            encodeElection(out, message);
        }
    }

    private static void encodeElection(ByteBuf out, RaftMessage message) {
        if (message instanceof VoteRequest request) {
            begin(out, VOTE_REQUEST, message)
                    .writeInt(request.getLastLogTerm())
                    .writeLong(request.getLastLogIndex())
                    .writeBoolean(request.isSticky());
        } else if (message instanceof VoteResponse response) {
            begin(out, VOTE_RESPONSE, message).writeBoolean(response.isGranted());
        } else if (message instanceof PreVoteRequest request) {
            begin(out, PRE_VOTE_REQUEST, message)
                    .writeInt(request.getLastLogTerm())
                    .writeLong(request.getLastLogIndex());
        } else if (message instanceof PreVoteResponse response) {
            begin(out, PRE_VOTE_RESPONSE, message).writeBoolean(response.isGranted());
        } else if (message instanceof TriggerLeaderElectionRequest request) {
            begin(out, TRIGGER_ELECTION, message)
                    .writeInt(request.getLastLogTerm())
                    .writeLong(request.getLastLogIndex());
        } else {
            throw new IllegalArgumentException("unknown: " + message);
        }
    }

    private static ByteBuf begin(ByteBuf out, int kind, RaftMessage message) {
        return out.writeByte(kind).writeInt(message.getTerm());
    }

    /** Throws whatever {@link EngineCodec} does when the bytes are none of a message. */
    static RaftMessage decode(ByteBuf in, RaftEndpoint sender) {
        return EngineCodec.whole(in, bytes -> read(bytes, sender));
    }

    private static RaftMessage read(ByteBuf in, RaftEndpoint sender) {
        int kind = in.readByte();
        int term = readCount(in);
        return switch (kind) {
            case VOTE_REQUEST ->
                new DefaultVoteRequestOrBuilder()
                        .setGroupId(GROUP)
                        .setSender(sender)
                        .setTerm(term)
                        .setLastLogTerm(readCount(in))
                        .setLastLogIndex(readIndex(in))
                        .setSticky(in.readBoolean())
                        .build();
            case VOTE_RESPONSE ->
                new DefaultVoteResponseOrBuilder()
                        .setGroupId(GROUP)
                        .setSender(sender)
                        .setTerm(term)
                        .setGranted(in.readBoolean())
                        .build();
            case PRE_VOTE_REQUEST ->
                new DefaultPreVoteRequestOrBuilder()
                        .setGroupId(GROUP)
                        .setSender(sender)
                        .setTerm(term)
                        .setLastLogTerm(readCount(in))
                        .setLastLogIndex(readIndex(in))
                        .build();
            case PRE_VOTE_RESPONSE ->
                new DefaultPreVoteResponseOrBuilder()
                        .setGroupId(GROUP)
                        .setSender(sender)
                        .setTerm(term)
                        .setGranted(in.readBoolean())
                        .build();
            case TRIGGER_ELECTION ->
                new DefaultTriggerLeaderElectionRequestOrBuilder()
                        .setGroupId(GROUP)
                        .setSender(sender)
                        .setTerm(term)
                        .setLastLogTerm(readCount(in))
                        .setLastLogIndex(readIndex(in))
                        .build();
            case APPEND ->
                new DefaultAppendEntriesRequestOrBuilder()
                        .setGroupId(GROUP)
                        .setSender(sender)
                        .setTerm(term)
                        .setPreviousLogTerm(readCount(in))
                        .setPreviousLogIndex(readIndex(in))
                        .setCommitIndex(readIndex(in))
                        .setQuerySequenceNumber(readIndex(in))
                        .setFlowControlSequenceNumber(readIndex(in))
                        .setLogEntries(Wire.readList(in, EngineCodec::readEntry))
                        .build();
            case APPENDED ->
                new DefaultAppendEntriesSuccessResponseOrBuilder()
                        .setGroupId(GROUP)
                        .setSender(sender)
                        .setTerm(term)
                        .setLastLogIndex(readIndex(in))
                        .setQuerySequenceNumber(readIndex(in))
                        .setFlowControlSequenceNumber(readIndex(in))
                        .build();
            case NOT_APPENDED ->
                new DefaultAppendEntriesFailureResponseOrBuilder()
                        .setGroupId(GROUP)
                        .setSender(sender)
                        .setTerm(term)
                        .setExpectedNextIndex(readIndex(in))
                        .setQuerySequenceNumber(readIndex(in))
                        .setFlowControlSequenceNumber(readIndex(in))
                        .build();
            case INSTALL ->
                new DefaultInstallSnapshotRequestOrBuilder()
                        .setGroupId(GROUP)
                        .setSender(sender)
                        .setTerm(term)
                        .setSenderLeader(in.readBoolean())
                        .setSnapshotTerm(readCount(in))
                        .setSnapshotIndex(readIndex(in))
                        .setTotalSnapshotChunkCount(readCount(in))
                        .setQuerySequenceNumber(readIndex(in))
                        .setFlowControlSequenceNumber(readIndex(in))
                        .setSnapshottedMembers(EngineCodec.readEndpoints(in))
                        .setGroupMembersView(EngineCodec.readMembersView(in))
                        .setSnapshotChunk(in.readBoolean() ? EngineCodec.readChunk(in) : null)
                        .build();
            case INSTALLING ->
                new DefaultInstallSnapshotResponseOrBuilder()
                        .setGroupId(GROUP)
                        .setSender(sender)
                        .setTerm(term)
                        .setSnapshotIndex(readIndex(in))
                        .setRequestedSnapshotChunkIndex(readCount(in))
                        .setQuerySequenceNumber(readIndex(in))
                        .setFlowControlSequenceNumber(readIndex(in))
                        .build();
            default -> throw new IllegalArgumentException("unknown message type");
        };
    }
}
