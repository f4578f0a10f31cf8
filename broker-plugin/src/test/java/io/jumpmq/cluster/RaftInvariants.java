package io.jumpmq.cluster;

import io.microraft.impl.log.RaftLog;
import io.microraft.model.groupop.UpdateRaftGroupMembersOp;
import io.microraft.model.log.LogEntry;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Watches every node, and records the first violation of Raft's safety properties. */
final class RaftInvariants {
    private record Position(long index, int term) {}

    private record Appended(Object operation, int previousTerm) {}

    /** An entry, and the term in which it was committed, which may be later than its own. */
    private record Applied(int term, int committedIn, Object operation) {}

    private final Map<Integer, RaftNodeName> leaders = new HashMap<>();
    private final Map<Position, Appended> appended = new HashMap<>();
    private final TreeMap<Long, Applied> applied = new TreeMap<>();
    private final Map<String, Integer> engineFailures = new TreeMap<>();
    private @Nullable String violation;
    private boolean isSuspended;

    /** Suspends the checks, for a test in which a majority forgets entries. */
    void suspend() {
        isSuspended = true;
    }

    void violated(String what) {
        if (violation == null && !isSuspended) {
            violation = what;
        }
    }

    void check() {
        if (violation != null) {
            throw new AssertionError(violation);
        }
    }

    int elections() {
        return leaders.size();
    }

    long applied() {
        return applied.isEmpty() ? 0 : applied.lastKey();
    }

    void engineFailed(Throwable failure) {
        engineFailures.merge(String.valueOf(failure.getMessage()), 1, Integer::sum);
    }

    Map<String, Integer> engineFailures() {
        return engineFailures;
    }

    /**
     * Checks election safety and leader completeness: a term has one leader, whose log has everything committed in
     * earlier terms.
     */
    void elected(RaftNodeName leader, int term, SimulatedRaftStore store) {
        RaftNodeName other = leaders.putIfAbsent(term, leader);
        if (other == null) {
            checkComplete(leader, term, store);
        } else if (!other.equals(leader)) {
            violated("two leaders in term " + term + ": " + other + " and " + leader);
        }
    }

    private void checkComplete(RaftNodeName leader, int term, SimulatedRaftStore store) {
        applied.tailMap(store.snapshotIndex(), false).forEach((index, entry) -> {
            if (entry.committedIn() < term && store.termOf(index) != entry.term()) {
                violated("leader " + leader + " of term " + term + " lacks entry " + index + " of term " + entry.term()
                        + ": it has one of term " + store.termOf(index));
            }
        });
    }

    /** Checks log matching: entries with the same index and term have the same operation and the same predecessor. */
    void appended(RaftNodeName node, LogEntry entry, int previousTerm) {
        Position position = new Position(entry.getIndex(), entry.getTerm());
        Appended first = appended.putIfAbsent(position, new Appended(entry.getOperation(), previousTerm));
        if (first == null) {
            return;
        }
        if (!areSame(first.operation(), entry.getOperation())) {
            violated(node + " appends another operation at " + position);
        }
        if (first.previousTerm() != previousTerm && first.previousTerm() >= 0 && previousTerm >= 0) {
            violated(node + " has another entry before " + position);
        }
    }

    /**
     * Whether two operations are the same. Serialized ones are compared by value, because they are distinct objects on
     * each node.
     */
    private static boolean areSame(Object one, Object other) {
        if (one instanceof UpdateRaftGroupMembersOp change && other instanceof UpdateRaftGroupMembersOp same) {
            return change.getEndpoint().equals(same.getEndpoint()) && change.getMode() == same.getMode();
        }
        return one == other || (one instanceof byte[] && Objects.deepEquals(one, other));
    }

    /** Checks that a snapshot has left no gap in the log. A leader cannot bring a follower up to date across one. */
    void tookSnapshot(RaftNodeName node, RaftLog log) {
        for (long index = log.snapshotIndex(); index > 0 && log.containsLogEntry(index); index--) {
            if (log.getLogEntry(index) == null) {
                violated(node + " claims entry " + index + ", which it has removed");
            }
        }
    }

    void truncated(RaftNodeName node, LogEntry entry) {
        Applied there = applied.get(entry.getIndex());
        if (there != null && there.term() == entry.getTerm()) {
            violated(node + " removes entry " + entry.getIndex() + " of term " + entry.getTerm()
                    + ", which is committed");
        }
    }

    /**
     * Checks state machine safety: no two nodes apply different operations at an index. The first node to apply an
     * entry has committed it.
     */
    void applied(RaftNodeName node, long index, SimulatedRaftStore store, Object operation) {
        Applied first = applied.putIfAbsent(index, new Applied(store.termOf(index), store.term(), operation));
        if (first != null && !areSame(first.operation(), operation)) {
            violated(node + " applies " + operation + " at " + index + ", another node " + first.operation());
        }
    }
}
