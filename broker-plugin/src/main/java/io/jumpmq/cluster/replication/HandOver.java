package io.jumpmq.cluster.replication;

import io.jumpmq.broker.catalog.ReplicaRequest.Kind;
import io.jumpmq.broker.catalog.replica.NodeAvailability;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.node.NodeId;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Transfers a queue's leadership to a follower that is in sync. A transfer begins when the catalog names a successor,
 * or the leader's disk is full. The leader then stops the queue, waits until all its records are safe, and proposes the
 * new leader epoch. A leader with a slow disk proposes the new epoch without stopping first.
 */
final class HandOver {
    /** If the records are not safe after this long, the queue resumes and the transfer is retried later. */
    private static final long TIMEOUT_MILLIS = 2_000;

    /**
     * The longest that a transfer waits for the confirms of dead letters and delayed messages that the queue has sent
     * to other queues; without them the successor would send those again. It is longer than the 30 s after which even a
     * publish to a queue that is down is answered.
     */
    private static final long DEAD_LETTER_MILLIS = 40_000;

    private static final long RETRY_MILLIS = 5_000;

    /**
     * The leader's disk counts as slow if a record is still not flushed there after this time, although a follower has
     * flushed it.
     */
    private static final long SLOW_MILLIS = 2_000;

    private static final class Attempt {
        final NodeId successor;
        final long seen;
        final long deadlineMillis;
        boolean isSafe;

        /**
         * The version of the replica set for which the transfer was proposed, and may still be accepted; -1 if it was
         * not proposed.
         */
        long proposedFor = -1;

        Attempt(NodeId successor, long seen, long deadlineMillis) {
            this.successor = successor;
            this.seen = seen;
            this.deadlineMillis = deadlineMillis;
        }
    }

    private final ReplicaLoop shared;
    private final Leadership leadership;
    private final Serving serving;
    private @Nullable Attempt attempt;
    private long retryAtMillis;

    /** When the next attempt began to wait for dead letters; 0 if it is not waiting. */
    private long waitsSinceMillis;

    /**
     * The number of the last {@link Safety.Mark} for which {@link #confirmOverdue} has checked that this node's flush
     * is really late.
     */
    private long overdueMark;

    private boolean isConfirmingOverdue;

    HandOver(ReplicaLoop shared, Leadership leadership, Serving serving) {
        this.shared = shared;
        this.leadership = leadership;
        this.serving = serving;
    }

    void review(ReplicaSet set) {
        NodeId successor = successor(set);
        if (attempt != null) {
            proceed(set, attempt);
        } else if (isReady(set, successor)) {
            begin(Objects.requireNonNull(successor));
        } else {
            waitsSinceMillis = 0;
        }
        if (attempt == null && leadership.isQuorum()) {
            leaveIfSlow(set);
        }
    }

    /**
     * The follower that should take over; null if there is none. A leader with a full disk blocks publishers, so it
     * chooses a successor itself if enough other replicas are in sync.
     */
    private @Nullable NodeId successor(ReplicaSet set) {
        if (set.successor() != null || !leadership.isQuorum() || !shared.isDiskFull()) {
            return set.successor();
        }
        NodeAvailability availability =
                shared.node.commands().catalog().cluster().availability();
        List<NodeId> ready = set.inSync().stream()
                .filter(node -> availability.isUp(node) && isReady(set, node))
                .toList();
        return ready.size() < set.minimum()
                ? null
                : ready.stream().filter(availability::isEligible).findFirst().orElse(null);
    }

    private boolean isReady(ReplicaSet set, @Nullable NodeId node) {
        FollowerSession follower = leadership.session(node);
        return follower != null
                && follower.isFollowing()
                && set.inSync().contains(node)
                && !follower.lane().isFull();
    }

    private void begin(NodeId successor) {
        leadership.reviewSoon();
        long now = shared.loop.nowMillis();
        // If the successor has just come back, wait until routers have reconnected to it. A new leader waits for the
        // resumptions of connected routers only, and would redeliver the messages that the other routers' consumers
        // hold.
        boolean isEarly =
                Objects.requireNonNull(leadership.session(successor)).lane().hasJustReturned();
        if (isEarly
                || now < retryAtMillis
                || !serving.mayResign()
                || shared.node.commands().isCutOff()
                || !shared.transfers.hasFree()) {
            return;
        }
        waitsSinceMillis = waitsSinceMillis == 0 ? now : waitsSinceMillis;
        if (!serving.pauseDeadLetters() && now - waitsSinceMillis < DEAD_LETTER_MILLIS) {
            return;
        }
        waitsSinceMillis = 0;
        shared.transfers.take(leadership);
        Attempt begun = new Attempt(successor, serving.resign(), shared.runningMillis() + TIMEOUT_MILLIS);
        attempt = begun;
        leadership.safety().whenSafe(() -> {
            begun.isSafe = true;
            shared.loop.send(shared.loop, Leadership::review, leadership);
        });
    }

    /**
     * Proposes the transfer once all records are safe, or aborts it. After the proposal the queue stays stopped until
     * the catalog has answered, because the successor may lead already.
     */
    private void proceed(ReplicaSet set, Attempt current) {
        leadership.reviewSoon();
        boolean isWanted = current.successor.equals(successor(set)) && isReady(set, current.successor);
        if (current.proposedFor == set.version() || (isWanted && current.isSafe)) {
            assert current.isSafe : leadership + " is handed to " + current.successor + " before its records are safe";
            current.proposedFor = set.version();
            leadership.proposals().propose(set, Kind.HAND_OVER, current.successor, current.seen, () -> abort(current));
        } else if (!isWanted || shared.runningMillis() >= current.deadlineMillis) {
            abort(current);
        }
    }

    private void abort(Attempt which) {
        if (attempt == which) {
            attempt = null;
            shared.transfers.release(leadership);
            retryAtMillis = shared.loop.nowMillis() + RETRY_MILLIS;
            serving.resume(which.seen);
        }
    }

    private void leaveIfSlow(ReplicaSet set) {
        Safety.Mark oldest = leadership.safety().oldestUnsafe();
        if (oldest == null
                || leadership.safety().flushedHere() >= oldest.number()
                || shared.runningMillis() - oldest.millis() < SLOW_MILLIS) {
            return;
        } else if (overdueMark != oldest.number()) {
            confirmOverdue(oldest);
            return;
        }
        for (FollowerSession follower : leadership.sessions()) {
            if (isReady(set, follower.node()) && follower.flushed() >= oldest.number()) {
                leadership.proposals().propose(set, Kind.HAND_OVER, follower.node());
                return;
            }
        }
    }

    /**
     * Checks again whether this node's flush is late, after the tasks that already wait on this loop have run. The
     * store's report of the flush may be among them.
     */
    private void confirmOverdue(Safety.Mark mark) {
        if (!isConfirmingOverdue) {
            isConfirmingOverdue = true;
            shared.loop.submit(
                    overdue -> {
                        isConfirmingOverdue = false;
                        overdueMark = overdue.number();
                        leadership.review();
                    },
                    mark);
        }
    }
}
