package io.jumpmq.cluster;

import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.microraft.model.message.AppendEntriesRequest;
import io.microraft.model.message.AppendEntriesSuccessResponse;
import io.microraft.model.message.InstallSnapshotRequest;
import io.microraft.model.message.PreVoteRequest;
import io.microraft.model.message.RaftMessage;
import io.microraft.model.message.TriggerLeaderElectionRequest;
import io.microraft.model.message.VoteRequest;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a node that was restored from a backup from counting towards a majority too early, because it has lost log
 * entries and its record of votes. The guard only drops Raft messages, which Raft tolerates.
 *
 * <ul>
 * <li>Until all voters have reported their logs, the node neither votes nor becomes a candidate, and acknowledges only
 *     committed entries.
 * <li>Together, those reports cover everything that the node has lost. From then on it votes as if it had the newest of
 *     the reported logs, and had already voted in the highest of the reported terms.
 * </ul>
 *
 * <p>The guard ends when the node has applied the log entry that records its own start, because that entry follows all
 * that were committed before. It runs on the catalog's loop.
 */
final class RestoreGuard {
    private record Report(Incarnation node, LogState log) {}

    /**
     * The first report from each node's current incarnation, including this node's. Later reports are ignored, because
     * each new election would raise the term that this node has to exceed before it votes.
     */
    private final Map<NodeId, Report> reports = new LinkedHashMap<>();

    private final Set<NodeId> abandoned = new HashSet<>();
    private @Nullable Runnable clearMark;
    private long committedIndex;

    /** Activates the guard until {@link #end} is called, which then runs the given action. */
    void begin(Runnable newClearMark) {
        clearMark = newClearMark;
    }

    boolean isActive() {
        return clearMark != null;
    }

    void end() {
        Runnable action = clearMark;
        if (action != null) {
            clearMark = null;
            action.run();
        }
    }

    /** Records a node's report of its log, which is null if that node does not take part in Raft. */
    void heard(Incarnation node, @Nullable LogState log) {
        Report first = reports.get(node.node());
        if (log == null) {
            reports.remove(node.node());
        } else if (first == null || !first.node.equals(node)) {
            reports.put(node.node(), new Report(node, log));
        }
    }

    /** Stops waiting for a node's report, because an operator has declared the node and its data lost. */
    void abandon(NodeId node) {
        abandoned.add(node);
    }

    /** The voters whose reports this node waits for. */
    List<NodeId> awaited() {
        return newest().filter(unused -> isActive()).map(LogState::voters).orElse(List.of()).stream()
                .filter(voter -> !reports.containsKey(voter) && !abandoned.contains(voter))
                .toList();
    }

    /** The newest log that a voter has reported. Learners are ignored, because they cannot be elected. */
    private Optional<LogState> newest() {
        return reports.values().stream()
                .filter(report -> report.log.voters().contains(report.node.node()))
                .filter(report -> !abandoned.contains(report.node.node()))
                .map(Report::log)
                .max(Comparator.comparing(LogState::end));
    }

    private boolean knowsAll() {
        return newest().isPresent() && awaited().isEmpty();
    }

    private int highestTerm() {
        return reports.values().stream()
                .mapToInt(report -> report.log.term())
                .max()
                .orElse(0);
    }

    /** Whether this node may receive or send a Raft message. */
    boolean admits(RaftMessage message, boolean isIncoming) {
        if (!isActive()) {
            return true;
        } else if (message instanceof PreVoteRequest request) {
            return mayLead(request.getLastLogTerm(), request.getLastLogIndex());
        } else if (message instanceof VoteRequest request) {
            return mayLead(request.getLastLogTerm(), request.getLastLogIndex()) && request.getTerm() > highestTerm();
        } else if (message instanceof TriggerLeaderElectionRequest) {
            return knowsAll();
        } else if (message instanceof AppendEntriesSuccessResponse response && !isIncoming) {
            return response.getLastLogIndex() <= committedIndex || (knowsAll() && response.getTerm() >= highestTerm());
        } else if (message instanceof AppendEntriesRequest request) {
            committedIndex = Math.max(committedIndex, request.getCommitIndex());
        } else if (message instanceof InstallSnapshotRequest request) {
            committedIndex = Math.max(committedIndex, request.getSnapshotIndex());
        }
        return true;
    }

    private boolean mayLead(int lastTerm, long lastIndex) {
        return knowsAll()
                && new LogState.End(lastTerm, lastIndex)
                                .compareTo(newest().orElseThrow().end())
                        >= 0;
    }
}
