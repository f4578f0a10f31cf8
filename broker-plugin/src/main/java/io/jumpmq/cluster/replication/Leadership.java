package io.jumpmq.cluster.replication;

import io.jumpmq.broker.catalog.replica.Replica;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.log.ReplicaLog;
import io.jumpmq.broker.runtime.ReplicationStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One period in which this node leads a queue, over one or more leader epochs. It owns a {@link FollowerSession} for
 * each follower, and the components that serve, replicate and transfer the queue. Rule numbers refer to {@code
 * docs/decisions/0012-replication.md}.
 *
 * <pre>
 * (new)        -> unreplicated   the queue has no replica set (epoch 0), and runs on this node
 * (new)        -> replicated     the catalog has flushed a replica set in which this node leads
 * unreplicated -> replicated     the queue gets its first replica set, for a move or after an upgrade
 * replicated   -> replicated     a later version of the set, perhaps with a later epoch, keeps this node as the leader
 * any          -> ended          this node no longer leads, or its replica is dropped
 * </pre>
 *
 * <p>The end is final: {@link LocalReplica} creates a new object if this node leads again. Leading does not imply
 * serving. {@link Serving} stops and restarts the queue within one leadership, for example while too few followers are
 * reachable. Most events only change a field and call {@link #review}, in which each component decides anew from the
 * current state. So the components need no handler for each order of events.
 *
 * <p><b>Threads.</b> This object belongs to the queue's loop. The catalog's loop only creates an unreplicated
 * leadership and calls {@link #serveUnreplicated}. Any thread may call {@link #sessions}, {@link #alarm}, {@link
 * #followers} and {@link #batches}.
 *
 * <p><b>Races.</b> The catalog decides on another loop, so the leader's replica set may be out of date:
 *
 * <ul>
 *   <li>A node stops leading as soon as its catalog has applied a replica set that says so. It begins to lead, or
 *       adopts a later set, only once that set is flushed. So a crash cannot undo a set on which it has acted (rule 6).
 *   <li>Each request to the catalog names the version of the set, and the catalog skips a request for another version.
 *       So a request that rests on an outdated set has no effect: see {@link Proposals}.
 *   <li>A new epoch replaces all sessions, and a follower's new generation replaces that follower's session. So a flush
 *       that a follower reported before does not count afterwards (rules 7 and 8).
 *   <li>The store's flushes and the timer of {@link #reviewSoon} may arrive after the end. They have no effect on the
 *       queue, because {@link #review} then returns at once, and {@link #mayConfirm} is false.
 * </ul>
 */
final class Leadership {
    private static final FollowerSession[] NO_SESSIONS = {};

    private final ReplicaLoop shared;
    private final LocalReplica replica;
    private final ReplicatingLog log;
    private final Serving serving;

    /**
     * The components for replication. They are null while the queue is not replicated (leader epoch 0), which saves
     * memory for the many classic queues that never move.
     */
    private @Nullable Parts parts;

    private record Parts(Safety safety, Healing healing, Proposals proposals, InSyncPolicy inSync, HandOver handOver) {}

    private @Nullable ReplicaSet set;

    @SuppressWarnings("VolatileArrayField") // The array is replaced, and never changed.
    private volatile FollowerSession[] sessions = NO_SESSIONS;

    /**
     * The last version of the replica set that may have removed a replica from those in sync, or from the {@linkplain
     * Candidacy candidates}.
     */
    private long removalVersion;

    private volatile String alarm = "";
    private boolean isReviewDue;
    private boolean hasEnded;

    Leadership(ReplicaLoop shared, LocalReplica replica) {
        this.shared = shared;
        this.replica = replica;
        this.log = new ReplicatingLog(this, replica);
        this.serving = new Serving(shared, this, replica);
    }

    /** Runs a queue that is not replicated (epoch 0). Call it on the catalog's loop. */
    void serveUnreplicated() {
        assert set == null && !hasEnded : this + " starts unreplicated after " + set;
        serving.startUnreplicated();
    }

    /** Applies the first or a later version of the replica set. */
    void adopt(ReplicaSet next) {
        ReplicaSet before = set;
        assert !hasEnded : this + " adopts " + next + " after this node has stopped leading it";
        assert next.hasLeader()
                        && next.leader().node().equals(shared.node.incarnation().node())
                : shared.node.incarnation() + " leads " + this + " without being the leader in sync of " + next;
        assert before == null || (next.epoch() >= before.epoch() && next.version() >= before.version())
                : this + " goes back from " + before + " to " + next;
        set = next;
        boolean isNewEpoch = before == null || before.epoch() != next.epoch();
        if (isNewEpoch || removesAny(Objects.requireNonNull(before), next)) {
            removalVersion = next.version();
        }
        log.replicate(next.replicas().size() > 1 || replica.queue().settings().quorum());
        serving.adopt(next, isNewEpoch);

        List<FollowerSession> obsolete = new ArrayList<>(List.of(sessions));
        List<FollowerSession> added = new ArrayList<>();
        List<FollowerSession> all = new ArrayList<>();
        for (Replica follower : next.replicas()) {
            if (!follower.node().equals(next.leader().node())) {
                FollowerSession session = session(follower.node());
                if (session != null && session.replica().equals(follower) && !isNewEpoch) {
                    obsolete.remove(session);
                } else {
                    session = new FollowerSession(shared, this, follower);
                    added.add(session);
                }
                all.add(session);
            }
        }
        sessions = all.toArray(NO_SESSIONS);
        if (before == null || before.version() != next.version()) {
            parts().inSync.adopt(before, next);
        }
        obsolete.forEach(FollowerSession::close);
        added.forEach(FollowerSession::open);
        review();
    }

    private static boolean removesAny(ReplicaSet before, ReplicaSet next) {
        return !next.inSync().containsAll(before.inSync()) || !next.candidates().containsAll(before.candidates());
    }

    /**
     * Stops leading, because another node leads or the replica is dropped. Actions that wait for records to become safe
     * never run.
     */
    void end() {
        assert !hasEnded : "this node stops leading " + this + " twice";
        hasEnded = true;
        shared.transfers.release(this);
        serving.stop();
        List<FollowerSession> all = List.of(sessions);
        sessions = NO_SESSIONS;
        all.forEach(FollowerSession::close);
    }

    /** Acts on the followers' states and on elapsed timeouts. Call it whenever one of them may have changed. */
    void review() {
        ReplicaSet current = set;
        if (current == null || hasEnded) {
            return;
        }
        Parts all = parts();
        all.handOver.review(current);
        all.inSync.review(current);
        serving.review(current);
        String before = alarm;
        alarm = all.inSync.alarm();
        if (!before.equals(alarm)) {
            shared.node.backpressure().alarmChanges().fire();
        }
        all.safety.advance();
        all.healing.advance();
        if (all.safety.isAwaited()) {
            reviewSoon();
        }
    }

    /**
     * Handles a message that no replica can read. If its confirm is still pending, the queue restarts, so that the
     * publisher gets no confirm for it.
     */
    void lost(long position) {
        if (set != null && position >= set.firstPosition() && position > safety().safePosition()) {
            serving.stop();
            reviewSoon();
        }
    }

    void reviewSoon() {
        if (!isReviewDue) {
            isReviewDue = true;
            shared.reviewSoon(() -> {
                isReviewDue = false;
                review();
            });
        }
    }

    private Parts parts() {
        if (parts == null) {
            parts = new Parts(
                    new Safety(shared, this),
                    new Healing(shared, this),
                    new Proposals(shared, this, replica.queue()),
                    new InSyncPolicy(shared, this),
                    new HandOver(shared, this, serving));
        }
        return parts;
    }

    Safety safety() {
        return parts().safety;
    }

    Healing healing() {
        return parts().healing;
    }

    Proposals proposals() {
        return parts().proposals;
    }

    ReplicatingLog log() {
        return log;
    }

    ReplicaLog localLog() {
        return replica.log();
    }

    /** The followers' sessions. Any thread may call it, and must not change the array. */
    FollowerSession[] sessions() {
        return sessions;
    }

    @Nullable FollowerSession session(@Nullable NodeId node) {
        for (FollowerSession session : sessions) {
            if (session.node().equals(node)) {
                return session;
            }
        }
        return null;
    }

    long queueId() {
        return replica.queue().id();
    }

    boolean isQuorum() {
        return replica.queue().settings().quorum();
    }

    long epoch() {
        return adopted().epoch();
    }

    /** The replica set on which this leader acts. */
    ReplicaSet adopted() {
        return Objects.requireNonNull(set);
    }

    /** The replica set in this node's catalog, which may be newer than the {@linkplain #adopted adopted} one. */
    @Nullable ReplicaSet decided() {
        return replica.queue().replicas();
    }

    /**
     * Whether records may become safe. That needs the minimum number of replicas in sync (rule 1), whose catalogs have
     * all flushed the last removal from the in-sync set (rule 4). Also, the replica set must list no {@linkplain
     * Candidacy candidates} (rule 10).
     */
    boolean mayConfirm() {
        ReplicaSet current = set;
        if (current == null || hasEnded || !current.candidates().isEmpty()) {
            return false;
        }
        int informed = current.hasLeader() ? 1 : 0;
        for (FollowerSession follower : sessions) {
            if (follower.hasAdopted(removalVersion) && current.inSync().contains(follower.node())) {
                informed++;
            }
        }
        return informed >= current.minimum();
    }

    /** Whether confirms wait until another follower has caught up. */
    boolean needsFollowers() {
        return set != null && parts().inSync.healthy(set) < set.minimum();
    }

    /** See {@link InSyncPolicy#needsFullFollowers}. */
    boolean needsFullFollowers() {
        return set != null && parts().inSync.needsFullFollowers(set);
    }

    /** The disk alarm of a follower that confirms wait for, or empty. Any thread may call it. */
    String alarm() {
        return alarm;
    }

    /** The status of each follower. Any thread may call it. */
    List<ReplicationStatus.Follower> followers() {
        return List.of(sessions).stream().map(FollowerSession::status).toList();
    }

    /** How many batches of the queue's records are safe, and how many are not yet. Any thread may call it. */
    ReplicationStatus.Batches batches() {
        Parts started = parts;
        return started == null ? ReplicationStatus.Batches.NONE : started.safety.batches();
    }

    @Override
    public String toString() {
        return replica.toString();
    }
}
