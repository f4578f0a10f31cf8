package io.jumpmq.cluster.replication;

import io.jumpmq.broker.catalog.ReplicaRequest.Kind;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.stored.LogListener.Recovered;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Starts and stops the {@link QueueLeader}, the object that serves clients, on a leading replica. It starts the queue
 * from the store, and stops it while this leader must not serve.
 */
final class Serving {
    /**
     * Each leader epoch has its own range of positions. A leader asks for a new epoch when this many are left, and
     * stops the queue when a sixteenth of that is left, so that no position is used twice.
     */
    private static final long RESERVE_POSITIONS = 1L << 35;

    private final ReplicaLoop shared;
    private final Leadership leadership;
    private final LocalReplica replica;
    private @Nullable QueueLeader queue;
    private @Nullable ReplicaSet set;
    private boolean hasStarted;
    private boolean hasResigned;

    /** The messages up to this position may have been delivered; null if the store's own record of that applies. */
    private @Nullable Long seen;

    /** A position above all that the queue assigned before it was last stopped; 0 if it has not run yet. */
    private long nextPosition;

    /**
     * The leader epoch in which the queue proposed its own deletion; -1 if it has not. The queue restarts only in a
     * later epoch, because until then that proposal could still succeed and discard new messages.
     */
    private long fencedEpoch = -1;

    private boolean awaitsOrigins;
    private boolean haveOriginsResumed;

    Serving(ReplicaLoop shared, Leadership leadership, LocalReplica replica) {
        this.shared = shared;
        this.leadership = leadership;
        this.replica = replica;
    }

    /** Starts a queue without replicas. Call it on the catalog's loop. */
    void startUnreplicated() {
        QueueLeader created = create();
        hasStarted = true;
        Recovered recovered =
                shared.node.store().recovered(replica.storeId(), replica.queue().settings());
        shared.loop.submit(found -> created.start(found, 0), recovered);
    }

    private QueueLeader create() {
        assert queue == null && !hasStarted && !hasResigned : leadership + " starts again without having stopped";
        QueueLeader created = shared.node.queues().lead(replica.queue(), replica.storeId(), leadership.log());
        queue = created;
        leadership.log().serve(created);
        return created;
    }

    void adopt(ReplicaSet next, boolean isNewEpoch) {
        if (set == null) {
            boolean restartedAlone =
                    next.epoch() == next.restartEpoch() || !next.leader().equals(shared.node.incarnation());
            seen = restartedAlone && next.minimum() == 1 ? null : next.seen();
        }
        set = next;
        if (queue != null && isRunning()) {
            if (isNewEpoch) {
                queue.continueFrom(next.firstPosition());
            }
            queue.logEverything(isMoving(next));
        }
    }

    private boolean isMoving(ReplicaSet current) {
        return current.replicas().size() > 1 && !leadership.isQuorum();
    }

    void review(ReplicaSet current) {
        if (hasResigned) {
            return;
        }
        assert queue == null || !hasStarted || queue.nextPosition() >= current.firstPosition()
                : leadership + " would assign position " + queue.nextPosition() + ", which is below the range of epoch "
                        + current.epoch();
        long positionsLeft =
                current.lastPosition() - (queue != null && hasStarted ? queue.nextPosition() : nextPosition);
        boolean isFenced = current.epoch() <= fencedEpoch;
        if (positionsLeft < RESERVE_POSITIONS || isFenced) {
            leadership
                    .proposals()
                    .propose(current, Kind.NEW_EPOCH, current.leader().node());
        }
        if (positionsLeft < RESERVE_POSITIONS / 16) {
            stop();
        } else if (isCutOff(current)) {
            stopWhenForwarded();
        } else if (queue == null && !isFenced && mayStart()) {
            start();
        }
    }

    /**
     * Whether the queue may start. The internal queue of a delayed exchange publishes all overdue messages as soon as
     * it starts, so it waits until enough replicas are in sync to make their deletion safe.
     */
    private boolean mayStart() {
        return !replica.queue().isHolding() || leadership.mayConfirm();
    }

    /** Whether this leader reaches too few replicas. It then stops serving, since another replica may lead by now. */
    private boolean isCutOff(ReplicaSet current) {
        int reached = 1;
        for (FollowerSession follower : leadership.sessions()) {
            reached += follower.lane().isInReach() ? 1 : 0;
        }
        return reached < current.minimum();
    }

    /**
     * Stops the queue. The internal queue of a delayed exchange first waits for the confirms of the due messages that
     * it has published, or it would publish them again at its next start. The wait delays no failover, because that
     * queue has no consumers.
     */
    private void stopWhenForwarded() {
        if (replica.queue().isHolding() && isRunning() && !pauseDeadLetters()) {
            leadership.reviewSoon();
        } else {
            stop();
        }
    }

    /**
     * Starts the queue from the store. Messages that are known to be damaged are repaired first, so that they keep
     * their order.
     */
    private void start() {
        QueueLeader created = create();
        if (nextPosition > 0) {
            created.ignoreNamedLoops();
        }
        if (shared.node.store().damaged(replica.storeId()) == 0) {
            recover(created);
            return;
        }
        replica.log().inventory(inventory -> {
            List<Long> damaged = new ArrayList<>();
            inventory.damaged().forEach(damaged::add);
            leadership.healing().heal(damaged, healed -> recover(created));
        });
    }

    private void recover(QueueLeader created) {
        replica.log().recover(replica.queue().settings(), found -> {
            ReplicaSet current = set;
            if (queue != created || current == null) {
                return;
            }
            long delivered = seen == null ? found.seen() : Math.min(seen, found.last());
            hasStarted = true;
            created.logEverything(isMoving(current));
            created.start(found.withSeen(delivered), Math.max(nextPosition, current.firstPosition()));
            leadership.review();
        });
    }

    private boolean isRunning() {
        return queue != null && hasStarted && !hasResigned;
    }

    /**
     * Whether the queue may stop for a leader transfer. All origins must have sent this leader their resumptions first,
     * so that they keep the publishes and settlements that they may have to resend.
     */
    boolean mayResign() {
        QueueLeader running = queue;
        if (running == null || !isRunning() || running.mayBeDeleted()) {
            return false;
        } else if (!awaitsOrigins) {
            awaitsOrigins = true;
            running.whenResumed(() -> haveOriginsResumed = true);
        }
        return haveOriginsResumed;
    }

    /** Stops sending dead letters, and returns whether none is in flight: see {@link QueueLeader#pauseDeadLetters}. */
    boolean pauseDeadLetters() {
        return Objects.requireNonNull(queue).pauseDeadLetters();
    }

    /**
     * Stops the queue for a leader transfer, and returns the position up to which it may have delivered. Pending
     * confirms are still sent.
     */
    long resign() {
        assert isRunning() : leadership + " resigns although it does not run";
        hasResigned = true;
        return Objects.requireNonNull(queue).resign();
    }

    /** Allows the queue to start again, because the leader transfer has failed. */
    void resume(long delivered) {
        stop();
        seen = delivered;
        leadership.reviewSoon();
    }

    /** Stops the queue and fails its pending operations. The log keeps the messages. */
    void stop() {
        QueueLeader running = queue;
        if (running == null) {
            return;
        }
        if (running.mayBeDeleted() && set != null) {
            fencedEpoch = set.epoch();
        }
        running.abandon();
        if (hasStarted) {
            assert running.nextPosition() >= nextPosition
                    : leadership + " has gone back from position " + nextPosition + " to " + running.nextPosition();
            nextPosition = running.nextPosition();
            seen = Long.MAX_VALUE;
        }
        shared.node.queues().remove(replica.storeId());
        leadership.log().serve(null);
        queue = null;
        awaitsOrigins = false;
        haveOriginsResumed = false;
        hasStarted = false;
        hasResigned = false;
    }
}
