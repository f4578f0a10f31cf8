package io.jumpmq.cluster.replication;

import io.jumpmq.broker.catalog.ReplicaRequest.Kind;
import io.jumpmq.broker.catalog.replica.NodeAvailability;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.node.NodeId;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Passes the lead to a follower that is in sync. When the catalog names a successor or the leader's disk is full, the
 * queue stops, all its records become safe, and then the leader proposes the new epoch. A leader with a slow disk
 * proposes one without stopping first.
 */
final class HandOver {
    /** If the records are not safe after this long, the queue runs again and tries later. */
    private static final long TIMEOUT_MILLIS = 2_000;

    /**
     * A hand-over waits this long for dead letters and delayed messages in flight, which the successor would send again.
     * Even a target that is down answers after 30 s.
     */
    private static final long DEAD_LETTER_MILLIS = 40_000;

    private static final long RETRY_MILLIS = 5_000;

    /** A leader is slow when a record that a follower has flushed is this old. */
    private static final long SLOW_MILLIS = 2_000;

    private static final class Attempt {
        final NodeId successor;
        final long seen;
        final long deadlineMillis;
        boolean isSafe;

        /** The version for which the catalog may still accept a request; -1: none. */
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

    /** The last mark that may have taken the store itself too long to flush. */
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

    /** A leader with a full disk blocks publishers, so it chooses a successor if the minimum can do without it. */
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
        // A new leader waits only for connected routers, and would deliver again what the others' consumers hold.
        boolean isEarly =
                Objects.requireNonNull(leadership.session(successor)).lane().hasJustReturned();
        if (isEarly
                || now < retryAtMillis
                || !serving.mayResign()
                || shared.node.commands().isCutOff()) {
            return;
        }
        waitsSinceMillis = waitsSinceMillis == 0 ? now : waitsSinceMillis;
        if (!serving.pauseDeadLetters() && now - waitsSinceMillis < DEAD_LETTER_MILLIS) {
            return;
        }
        waitsSinceMillis = 0;
        Attempt begun = new Attempt(successor, serving.resign(), shared.runningMillis() + TIMEOUT_MILLIS);
        attempt = begun;
        leadership.safety().whenSafe(() -> {
            begun.isSafe = true;
            shared.loop.send(shared.loop, Leadership::review, leadership);
        });
    }

    /**
     * Once the request is sent, the queue stays stopped until the catalog has decided, because the successor may lead
     * already.
     */
    private void proceed(ReplicaSet set, Attempt current) {
        leadership.reviewSoon();
        boolean isWanted = current.successor.equals(successor(set)) && isReady(set, current.successor);
        if (current.proposedFor == set.version() || (isWanted && current.isSafe)) {
            current.proposedFor = set.version();
            leadership.proposals().propose(set, Kind.HAND_OVER, current.successor, current.seen, () -> abort(current));
        } else if (!isWanted || shared.runningMillis() >= current.deadlineMillis) {
            abort(current);
        }
    }

    private void abort(Attempt which) {
        if (attempt == which) {
            attempt = null;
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

    /** On a busy loop, the store's report of the flush may be waiting in the mailbox. This check queues behind it. */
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
