package io.jumpmq.broker.runtime;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.node.NodeId;
import java.util.List;

/** The state of replication on one node, for operators. Any thread; the values may be a moment old. */
public interface ReplicationStatus {
    /** The status of a node without a cluster. */
    ReplicationStatus NONE = new ReplicationStatus() {
        @Override
        public List<Follower> followers(QueueRecord queue) {
            return List.of();
        }

        @Override
        public Batches batches(QueueRecord queue) {
            return Batches.NONE;
        }

        @Override
        public Totals totals() {
            return new Totals(0, 0, 0, 0, 0);
        }
    };

    /**
     * What a leader is doing with a follower. Whether the follower is in sync is recorded separately, in the catalog.
     */
    enum State {
        /** The leader cannot reach it, or it has not answered yet. */
        DISCONNECTED,
        /** The leader compares the follower's log with its own, and sends what the follower lacks. */
        CATCHING_UP,
        /** It receives each new record at once. */
        FOLLOWING
    }

    /**
     * One follower of a queue, as its leader sees it.
     *
     * @param lagBytes how much the leader has sent that the follower has not flushed
     * @param lagMillis the age of the oldest such record
     * @param catchUpBytes an estimate of what the leader has yet to send from its disk
     */
    record Follower(NodeId node, State state, long lagBytes, long lagMillis, long catchUpBytes) {}

    /**
     * Counters since the node's start.
     *
     * @param leaderChanges how often this node began to lead a replicated queue that it did not lead before
     * @param removals how often a leader on this node had a follower removed from the in-sync set
     * @param healedRecords damaged messages that this node fetched from another replica
     * @param commits batches of records that became safe
     * @param commitMicros the total time from the leader's write of each batch until it was safe
     */
    record Totals(long leaderChanges, long removals, long healedRecords, long commits, long commitMicros) {}

    /** The batches of records that a leader has written: those that are safe, and those that wait for a flush. */
    record Batches(long committed, long uncommitted) {
        public static final Batches NONE = new Batches(0, 0);
    }

    /** A queue's batches since this node began to lead it. */
    Batches batches(QueueRecord queue);

    /** The followers of a queue; empty unless this node leads it. */
    List<Follower> followers(QueueRecord queue);

    /** The node's counters. */
    Totals totals();
}
