package io.jumpmq.cluster;

import io.microraft.RaftEndpoint;
import io.microraft.RaftNode;
import io.microraft.impl.RaftNodeImpl;
import io.microraft.impl.log.RaftLog;
import io.microraft.impl.state.FollowerState;
import io.microraft.impl.state.LeaderState;
import io.microraft.impl.task.FlushTask;
import io.microraft.model.impl.message.DefaultAppendEntriesSuccessResponseOrBuilder;
import io.microraft.model.log.LogEntry;
import io.microraft.model.message.AppendEntriesFailureResponse;
import io.microraft.model.message.AppendEntriesRequest;
import io.microraft.model.message.AppendEntriesSuccessResponse;
import io.microraft.model.message.InstallSnapshotRequest;
import io.microraft.model.message.InstallSnapshotResponse;
import io.microraft.model.message.PreVoteRequest;
import io.microraft.model.message.PreVoteResponse;
import io.microraft.model.message.RaftMessage;
import io.microraft.model.message.VoteRequest;
import io.microraft.model.message.VoteResponse;
import io.microraft.report.RaftNodeReport;
import io.microraft.report.RaftNodeReport.RaftNodeReportReason;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Filters the messages between MicroRaft (the Raft engine) and the network, to work around these faults of MicroRaft:
 *
 * <ul>
 * <li>If an append request starts below a follower's commit index, the follower acknowledges that whole index, even
 *     beyond the request's last entry. A leader whose log was restored from an earlier copy would then count entries
 *     that differ from its own. The guard lowers the acknowledgement to the request's last entry.
 * <li>A former leader still serves a request for a snapshot chunk from an earlier term, and the requester would combine
 *     that chunk with those of the current leader. The guard drops such requests.
 * <li>A node that knows no leader fails with an exception when a former leader sends it a snapshot chunk. The guard drops
 *     that chunk, and the next leader sends its own snapshot.
 * <li>A snapshot can move the start of the log backwards: see {@link EngineLogHead}.
 * <li>With an even number of voters above two, the engine commits an entry that only half of them have. After a
 *     membership change, a leader could be elected without any of those voters, and the entry would be lost. The guard
 *     lowers each follower's acknowledgement to the index that a majority has.
 * <li>A node with a lower term but a longer log is refused in the pre-vote, and does not adopt the higher term, so no
 *     leader is ever elected. The guard moves the node to the higher term.
 * <li>A node that is not a voter counts its own vote. The guard drops its requests for votes.
 * <li>A node that has just voted knows no leader yet. If its heartbeat check runs at that moment, it becomes a
 *     candidate and deposes the new leader. The guard drops its pre-vote requests for one election timeout.
 * <li>The leader never resends entries that a follower has lost, as after a restore from a backup. The guard makes it
 *     resend them.
 * </ul>
 */
class EngineGuard {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.cluster");

    private final RaftEndpoint self;
    private final RaftNodeImpl engine;
    private final EngineLogHead logHead;
    private final Map<RaftEndpoint, Long> acked = new HashMap<>();
    private int ackedTerm;
    private long votedMillis;

    /** The index of the last entry in the append request that the engine is handling. */
    private long coveredIndex = Long.MAX_VALUE;

    EngineGuard(RaftNode engine) {
        this.engine = (RaftNodeImpl) engine;
        this.self = engine.getLocalEndpoint();
        this.logHead = new EngineLogHead(log());
    }

    private RaftLog log() {
        return engine.state().log();
    }

    /** Returns the message to pass to the engine, or null. The engine must process it before the next call. */
    @Nullable RaftMessage incoming(RaftMessage message) {
        coveredIndex = message instanceof AppendEntriesRequest request ? coveredBy(request) : Long.MAX_VALUE;
        if (message instanceof InstallSnapshotResponse chunkRequest && isStale(chunkRequest)) {
            return null;
        }
        if (message instanceof InstallSnapshotRequest chunk && hasNoLeader(chunk)) {
            return null;
        }
        if (message instanceof PreVoteResponse response) {
            learnTerm(response);
        }
        if (message instanceof AppendEntriesFailureResponse response && response.getTerm() == term()) {
            beginAnewWith(response);
        }
        if (message instanceof AppendEntriesSuccessResponse response
                && response.getTerm() == term()
                && hasEvenVoters()) {
            return withMajorityIndex(response);
        }
        return message;
    }

    /** Returns the message to send in place of the engine's, or null. */
    @Nullable RaftMessage outgoing(RaftMessage message) {
        if (message instanceof VoteResponse response && response.isGranted()) {
            votedMillis = nowMillis();
        }
        if ((asksForVote(message) && !isVoter()) || (message instanceof PreVoteRequest && hasJustVoted())) {
            return null;
        }
        if (message instanceof AppendEntriesSuccessResponse response && response.getLastLogIndex() > coveredIndex) {
            return withLastIndex(response, coveredIndex);
        }
        return message;
    }

    /**
     * Undoes a backward move of the log's start after a snapshot: see {@link EngineLogHead}. Call it with each status
     * report that the engine publishes.
     */
    void reported(RaftNodeReport report) {
        if (report.getReason() == RaftNodeReportReason.TAKE_SNAPSHOT
                || report.getReason() == RaftNodeReportReason.INSTALL_SNAPSHOT) {
            logHead.keep();
        }
    }

    /** See {@link EngineLogHead#limit}. */
    void limitKeptEntries(long bytes) {
        logHead.limit(bytes);
    }

    private static long coveredBy(AppendEntriesRequest request) {
        return request.getPreviousLogIndex() + request.getLogEntries().size();
    }

    private long nowMillis() {
        return engine.getClock().millis();
    }

    /** Whether this node has granted a vote within the last election timeout. */
    boolean hasJustVoted() {
        long passed = nowMillis() - votedMillis;
        return passed >= 0 && passed < engine.getConfig().getLeaderElectionTimeoutMillis();
    }

    private int term() {
        return engine.getTerm().getTerm();
    }

    boolean isStale(InstallSnapshotResponse chunkRequest) {
        return chunkRequest.getTerm() < term();
    }

    /** Whether neither the chunk's sender nor any other node that this one knows of is the leader. */
    private boolean hasNoLeader(InstallSnapshotRequest chunk) {
        return !chunk.isSenderLeader() && engine.getTerm().getLeaderEndpoint() == null;
    }

    /**
     * Adopts the higher term of a node that has refused a pre-vote. A response with this node's term plus one is
     * ignored: that is the term that this node asked for, which a refusal for any other reason merely repeats.
     */
    void learnTerm(PreVoteResponse response) {
        if (response.getTerm() > term() + 1
                && !response.isGranted()
                && engine.getTerm().getLeaderEndpoint() == null) {
            engine.toFollower(response.getTerm());
        }
    }

    private void beginAnewWith(AppendEntriesFailureResponse response) {
        LeaderState leader = engine.state().leaderState();
        FollowerState follower = leader == null ? null : leader.getFollowerStateOrNull(response.getSender());
        if (follower != null
                && follower.matchIndex() > 0
                && response.getExpectedNextIndex() == follower.nextIndex()
                && follower.nextIndex() <= follower.matchIndex() + 1) {
            LOG.warn(
                    "Node {} has lost log entries that it had acknowledged; resending them. If it was restored from a backup, see 'Backup and restore' in docs/operate/backup.md",
                    Voter.node(response.getSender()));
            follower.matchIndex(0);
        }
    }

    /**
     * Whether the leader's request has a different entry at an index that this node has already applied. That means
     * that a majority has lost a committed entry.
     */
    boolean contradicts(AppendEntriesRequest request, long applied) {
        if (request.getTerm() < term()) {
            return false;
        }
        LogEntry previous = appliedEntry(request.getPreviousLogIndex(), applied);
        return (previous != null && previous.getTerm() != request.getPreviousLogTerm())
                || request.getLogEntries().stream()
                        .anyMatch(entry -> differ(appliedEntry(entry.getIndex(), applied), entry));
    }

    private @Nullable LogEntry appliedEntry(long index, long applied) {
        return index > 0 && index <= applied && log().containsLogEntry(index) ? log().getLogEntry(index) : null;
    }

    /**
     * Whether two entries differ in term or content. Equal terms prove nothing, because nodes that were restored from a
     * backup may use a term number a second time.
     */
    private static boolean differ(@Nullable LogEntry own, LogEntry other) {
        return own != null
                && (own.getTerm() != other.getTerm()
                        || (own.getOperation() instanceof byte[] bytes
                                && !Objects.deepEquals(bytes, other.getOperation())));
    }

    private static boolean asksForVote(RaftMessage message) {
        return message instanceof VoteRequest || message instanceof PreVoteRequest;
    }

    boolean isVoter() {
        return engine.getEffectiveMembers().getVotingMembers().contains(self);
    }

    private static AppendEntriesSuccessResponse withLastIndex(AppendEntriesSuccessResponse response, long index) {
        return new DefaultAppendEntriesSuccessResponseOrBuilder()
                .setGroupId(response.getGroupId())
                .setSender(response.getSender())
                .setTerm(response.getTerm())
                .setLastLogIndex(index)
                .setQuerySequenceNumber(response.getQuerySequenceNumber())
                .setFlowControlSequenceNumber(response.getFlowControlSequenceNumber())
                .build();
    }

    boolean hasEvenVoters() {
        int voters = engine.getEffectiveMembers().getVotingMembers().size();
        return voters > 2 && voters % 2 == 0;
    }

    /**
     * Lowers the index in a follower's response to the one that a majority has stored. The follower acknowledges the
     * rest again later.
     */
    private AppendEntriesSuccessResponse withMajorityIndex(AppendEntriesSuccessResponse response) {
        if (response.getTerm() > ackedTerm) {
            ackedTerm = response.getTerm();
            acked.clear();
        }
        acked.merge(response.getSender(), response.getLastLogIndex(), Math::max);
        List<RaftEndpoint> others = engine.getEffectiveMembers().getVotingMembers().stream()
                .filter(voter -> !voter.equals(self))
                .toList();
        long[] indices = others.stream()
                .mapToLong(voter -> acked.getOrDefault(voter, 0L))
                .sorted()
                .toArray();
        long majority = indices[others.size() - (others.size() + 1) / 2];
        LeaderState leader = engine.state().leaderState();
        if (leader != null && majority > leader.flushedLogIndex()) {
            // The majority includes this node, whose entries count only once they are flushed. So flush them now.
            new FlushTask(engine).run();
        }
        return withLastIndex(response, Math.min(response.getLastLogIndex(), majority));
    }
}
