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
 * Stands between a node's engine and the network, for what the engine gets wrong by itself.
 *
 * <ul>
 *   <li>A follower acknowledges its commit index when a request starts below it, even beyond the request's last entry. A leader whose log was
 *       restored from an earlier copy would count entries that differ. So a response acknowledges no more than its request covered.
 *   <li>A former leader still serves a request for a snapshot chunk from an earlier term, and the requester would combine that chunk with
 *       those of the current leader. Such requests are dropped.
 *   <li>A snapshot can move the start of the log backwards: see {@link EngineLogHead}.
 *   <li>With an even number of voters it commits what half of them have. That may be lost when members change, for a later
 *       leader needs the majority of other members. So a follower's response shows no more than what a majority has.
 *   <li>A node that is behind in terms and ahead in its log is refused before it votes, and does not take the later term
 *       over; nobody ever leads. It is moved to that term.
 *   <li>A node that is no voter counts its own vote when it asks for others. It does not ask.
 *   <li>A node that has just voted knows no leader yet, and stands itself if its heartbeat falls into that moment: the one that was elected
 *       loses the lead again. It gives him the time of an election.
 *   <li>A follower that has lost entries which it had is sent them never again. It is: its directory may have been set back to an earlier copy.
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

    /** The last index that the append request being handled covers. */
    private long coveredIndex = Long.MAX_VALUE;

    EngineGuard(RaftNode engine) {
        this.engine = (RaftNodeImpl) engine;
        this.self = engine.getLocalEndpoint();
        this.logHead = new EngineLogHead(log());
    }

    private RaftLog log() {
        return engine.state().log();
    }

    /** What to hand to the engine, if anything. It has to be dealt with before the next is asked for. */
    @Nullable RaftMessage incoming(RaftMessage message) {
        coveredIndex = message instanceof AppendEntriesRequest request ? coveredBy(request) : Long.MAX_VALUE;
        if (message instanceof InstallSnapshotResponse chunkRequest && isStale(chunkRequest)) {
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

    /** What to send of what the engine sends, if anything. */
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

    /** To be called with each report of the engine. */
    void reported(RaftNodeReport report) {
        if (report.getReason() == RaftNodeReportReason.TAKE_SNAPSHOT
                || report.getReason() == RaftNodeReportReason.INSTALL_SNAPSHOT) {
            logHead.keep();
        }
    }

    private static long coveredBy(AppendEntriesRequest request) {
        return request.getPreviousLogIndex() + request.getLogEntries().size();
    }

    private long nowMillis() {
        return engine.getClock().millis();
    }

    /** Also when the clock was set back: then it has to vote again before that counts. */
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

    /** A refusal for any other reason comes with the term that was asked for, which is one more than this node's. */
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
                    "Node {} has lost log entries that it had acknowledged; resending them. If it was restored from a backup, see 'Backup and restore' in docs/operations.md",
                    Voter.node(response.getSender()));
            follower.matchIndex(0);
        }
    }

    /** Whether a leader has another entry than one that this node has applied. A majority had agreed on it, and has lost it since. */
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

    /** A majority that has forgotten a term uses its number again, so equal terms prove nothing. */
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

    /** As if the sender had no more than a majority has. What it is denied it will tell again. */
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
            new FlushTask(engine).run(); // This node is part of the majority: what it has counts when it is flushed.
        }
        return withLastIndex(response, Math.min(response.getLastLogIndex(), majority));
    }
}
