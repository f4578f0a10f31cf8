package io.jumpmq.cluster.replication;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.queue.log.ReplicaLog;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.broker.queue.stored.LogListener.Loaded;
import io.jumpmq.broker.runtime.ReplicationStatus;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * This node's replica of one queue: its log in the store, and its role. It runs on the queue's loop, unless a comment
 * says otherwise.
 */
final class LocalReplica implements LogListener {
    private final ReplicaLoop shared;
    private final QueueRecord queue;
    private final long storeId;
    private final ReplicaLog log;

    /** The newest replica set that this node's catalog has flushed. */
    private @Nullable ReplicaSet set;

    private long newestEpoch;
    private boolean hasNodeStarted;
    private boolean isDropped;
    private int lastTicket;
    private volatile @Nullable Leadership leadership;
    private FollowerLane.@Nullable Session following;
    private @Nullable Candidacy candidacy;

    /**
     * Opens the log. Call it on the catalog's loop.
     *
     * @param isUnreplicated whether the queue is in epoch 0, and so runs here at once
     */
    LocalReplica(ReplicaLoop shared, QueueRecord queue, long storeId, boolean isUnreplicated) {
        this.shared = shared;
        this.queue = queue;
        this.storeId = storeId;
        this.log = shared.node.store().open(storeId, shared.loop, this);
        if (isUnreplicated) {
            Leadership alone = new Leadership(shared, this);
            leadership = alone;
            alone.serveUnreplicated();
        }
    }

    Loop loop() {
        return shared.loop;
    }

    QueueRecord queue() {
        return queue;
    }

    long storeId() {
        return storeId;
    }

    ReplicaLog log() {
        return log;
    }

    /** The log, for a record that has arrived in a leader's session. */
    ReplicaLog logFor(FollowerLane.Session session) {
        assert session.epoch() == newestEpoch
                : queue + " takes a record of epoch " + session.epoch() + " in epoch " + newestEpoch;
        assert session.equals(following) && leadership == null && !isDropped
                : queue + " takes a record of a leader that it does not follow, in " + set;
        return log;
    }

    /** A new id for a read of messages from the store. It is unique across this replica's periods as leader. */
    int nextTicket() {
        lastTicket = (lastTicket + 1) & Integer.MAX_VALUE;
        return lastTicket;
    }

    /**
     * Stops leading or following if a new replica set requires it. It does not begin a new role, because the catalog
     * may not have flushed the set yet: see {@link #adopt}.
     */
    void learn(ReplicaSet applied) {
        newestEpoch = Math.max(newestEpoch, applied.epoch());
        if (!mayLead(applied)) {
            stopLeading();
        }
        if (following != null && !following.matches(applied)) {
            stopFollowing();
        }
    }

    /** Becomes the leader or a follower, according to a replica set that this node's catalog has flushed. */
    void adopt(ReplicaSet flushed, boolean hasStarted) {
        if (isDropped || flushed.epoch() < newestEpoch) {
            return;
        }
        assert set == null || (flushed.epoch() >= set.epoch() && flushed.version() >= set.version())
                : queue + " goes back from " + set + " to " + flushed;
        set = flushed;
        hasNodeStarted = hasStarted;
        shared.add(this);
        learn(flushed);
        setCandidate(hasStarted
                && flushed.isIntactCandidate(shared.node.incarnation().node()));
        if (!mayLead(flushed)) {
            if (following != null) {
                following.report(flushed);
            }
            List.copyOf(shared.incoming).forEach(lane -> lane.offer(this));
            return;
        }
        assert following == null : queue + " still follows a leader, although it leads in " + flushed;
        Leadership current = leadership;
        if (current == null) {
            current = new Leadership(shared, this);
            leadership = current;
            shared.counters.leaderChanges.increment();
        }
        current.adopt(flushed);
    }

    /**
     * Whether a replica set lets this node lead. After a restart, a former leader may lead again only in a new leader
     * epoch, unless it is the only replica. Such a sole replica also keeps leading if a second one is added before the
     * new epoch, because the new replica accepts no records until then.
     */
    private boolean mayLead(ReplicaSet known) {
        Incarnation self = shared.node.incarnation();
        boolean isAlone = known.replicas().size() == 1
                || (leadership != null && known.inSync().size() == 1);
        boolean restartsAlone =
                isAlone && queue.isRecoverable() && known.leader().node().equals(self.node());
        return known.hasLeader() && (known.leader().equals(self) || restartsAlone);
    }

    /** Follows a leader if its session matches the flushed replica set, and returns whether it does. */
    boolean follow(FollowerLane.Session session) {
        if (set == null || !hasNodeStarted || set.epoch() < newestEpoch || !session.matches(set)) {
            return false;
        }
        stopFollowing();
        following = session;
        session.report(set);
        return true;
    }

    private void setCandidate(boolean isCandidate) {
        if (isCandidate && candidacy == null) {
            candidacy = new Candidacy(shared, queue);
        } else if (!isCandidate && candidacy != null) {
            candidacy.end();
            candidacy = null;
        }
    }

    private void stopFollowing() {
        if (following != null) {
            following.end();
            following = null;
        }
    }

    /**
     * Ends a catch-up whose messages do not fit on the disk, because the flushes of all other queues wait behind them. The
     * leader learns of the end before it learns of any later flush, and compares the replicas again.
     */
    void endStalledCatchUp() {
        FollowerLane.Session session = following;
        if (session != null
                && set != null
                && !set.inSync().contains(shared.node.incarnation().node())) {
            log.ifDeferred(() -> {
                if (session.equals(following)) {
                    stopFollowing();
                    log.dropDeferred();
                }
            });
        }
    }

    private void stopLeading() {
        Leadership current = leadership;
        if (current != null) {
            leadership = null;
            current.end();
        }
    }

    void review() {
        Leadership current = leadership;
        if (current != null) {
            current.review();
        }
    }

    /** Deletes the replica with its messages. */
    void drop() {
        isDropped = true;
        shared.replicas.remove(queue.id(), this);
        stopLeading();
        stopFollowing();
        setCandidate(false);
        log.deleteQueue();
    }

    /** The status of each follower; empty unless this replica leads. Any thread may call it. */
    List<ReplicationStatus.Follower> followers() {
        Leadership current = leadership;
        return current == null ? List.of() : current.followers();
    }

    /**
     * How many batches of the queue's records are safe, and how many are not yet, if this replica leads. Any thread may
     * call it.
     */
    ReplicationStatus.Batches batches() {
        Leadership current = leadership;
        return current == null ? ReplicationStatus.Batches.NONE : current.batches();
    }

    @Override
    public void durable(long position) {
        Leadership current = leadership;
        if (current != null) {
            current.log().flushed(position);
        }
    }

    @Override
    public void loaded(Loaded loaded) {
        shared.loop.submit(this::onLoaded, loaded);
    }

    private void onLoaded(Loaded loaded) {
        Leadership current = leadership;
        if (current != null) {
            current.log().loaded(loaded);
        }
    }

    /**
     * Repairs a damaged message. A leader fetches it from a follower. A follower ends its session, so that the leader
     * compares the replicas again and sends the message.
     */
    @Override
    public void damaged(long position) {
        Leadership current = leadership;
        if (current != null) {
            current.healing().check(position);
        } else {
            stopFollowing();
        }
    }

    @Override
    public String toString() {
        return queue.toString();
    }
}
