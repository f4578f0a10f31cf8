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

/** This node's replica of one queue: its log in the store, and its role. On the queue's loop, unless stated. */
final class LocalReplica implements LogListener {
    private final ReplicaLoop shared;
    private final QueueRecord queue;
    private final long storeId;
    private final ReplicaLog log;

    /** The newest set that is flushed. */
    private @Nullable ReplicaSet set;

    private long newestEpoch;
    private boolean hasNodeStarted;
    private boolean isDropped;
    private int lastTicket;
    private volatile @Nullable Leadership leadership;
    private FollowerLane.@Nullable Session following;
    private @Nullable Candidacy candidacy;

    /**
     * Opens the log. On the catalog's loop.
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

    /** A ticket for a load that no earlier leadership has used. */
    int nextTicket() {
        lastTicket = (lastTicket + 1) & Integer.MAX_VALUE;
        return lastTicket;
    }

    /** The catalog has applied a set and may not have flushed it. That is enough to end a role, though not to begin one. */
    void learn(ReplicaSet applied) {
        newestEpoch = Math.max(newestEpoch, applied.epoch());
        if (!mayLead(applied)) {
            stopLeading();
        }
        if (following != null && !following.matches(applied)) {
            stopFollowing();
        }
    }

    /** Takes the role that a flushed set gives this replica. */
    void adopt(ReplicaSet flushed, boolean hasStarted) {
        if (isDropped || flushed.epoch() < newestEpoch) {
            return;
        }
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
        Leadership current = leadership;
        if (current == null) {
            current = new Leadership(shared, this);
            leadership = current;
            shared.counters.leaderChanges.increment();
        }
        current.adopt(flushed);
    }

    /**
     * Rule 3: after a restart a leader needs a new epoch, unless it is the only replica. One that began alone continues if a replica
     * is added first, since that accepts no session before the new epoch.
     */
    private boolean mayLead(ReplicaSet known) {
        Incarnation self = shared.node.incarnation();
        boolean isAlone = known.replicas().size() == 1
                || (leadership != null && known.inSync().size() == 1);
        boolean restartsAlone =
                isAlone && queue.isRecoverable() && known.leader().node().equals(self.node());
        return known.hasLeader() && (known.leader().equals(self) || restartsAlone);
    }

    /** Follows a leader if the session is for the flushed set, and returns whether it is. */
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

    /** Any thread may call it. */
    List<ReplicationStatus.Follower> followers() {
        Leadership current = leadership;
        return current == null ? List.of() : current.followers();
    }

    /** Any thread may call it. */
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

    /** A follower ends its session: the leader then compares again, and sends the message. */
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
