package io.jumpmq.cluster.replication;

import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.log.MessageLog;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.log.ReplicaLog;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stored.DeathReason;
import io.jumpmq.broker.queue.stored.Inventory;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.broker.queue.stored.LogListener.Loaded;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.queue.stored.Priorities;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A leader's log. It passes each call to the local store and sends it to the followers, and reports a message as
 * durable when it is safe. For a classic queue with one replica it only passes the calls on.
 */
final class ReplicatingLog implements MessageLog {
    private final Leadership leadership;
    private final LocalReplica replica;
    private final ReplicaLog local;

    /**
     * The store reads in progress. Each entry maps the id that this class passed to the store to the id that the queue
     * gave the read.
     */
    private final Map<Integer, Integer> loads = new HashMap<>(0);

    private @Nullable LogListener queue;
    private boolean isReplicating;
    private long lastPersistent = -1;
    private long step;

    ReplicatingLog(Leadership leadership, LocalReplica replica) {
        this.leadership = leadership;
        this.replica = replica;
        this.local = replica.log();
    }

    /** Sets the queue that runs on this log. The results of reads by an earlier instance of the queue are dropped. */
    void serve(@Nullable LogListener newQueue) {
        queue = newQueue;
        loads.clear();
    }

    void replicate(boolean on) {
        if (on && !isReplicating && lastPersistent >= 0) {
            // Replication begins, so the local flush alone no longer makes the pending messages safe.
            leadership.safety().appendedUpTo(lastPersistent);
        }
        isReplicating = on;
    }

    /** Handles the local flush of the messages up to a position. Without replication, that makes them safe. */
    void flushed(long position) {
        if (!isReplicating) {
            assert leadership.sessions().length == 0
                    : leadership + " confirms position " + position + " without waiting for its followers";
            safe(position);
        }
    }

    void safe(long position) {
        if (queue != null) {
            queue.durable(position);
        }
    }

    @Override
    public boolean append(QueueEntry entry, boolean persistent) {
        if (!isReplicating) {
            assert !persistent || entry.position() > lastPersistent
                    : leadership + " appends position " + entry.position() + " after " + lastPersistent;
            lastPersistent = persistent ? entry.position() : lastPersistent;
            return local.append(entry, persistent);
        }
        Stored message = entry.stored(persistent);
        leadership.safety().appended(message);
        local.put(message);
        for (FollowerSession follower : leadership.sessions()) {
            follower.put(message);
        }
        return false;
    }

    /** Replaces a damaged message, unless the queue has deleted it meanwhile. */
    void restore(Stored message) {
        local.replace(message);
    }

    @Override
    public void delete(long position) {
        local.delete(position);
        deleted(position, position);
    }

    @Override
    public void deleteAll(long first, long last) {
        local.deleteAll(first, last);
        deleted(first, last);
    }

    private void deleted(long first, long last) {
        for (FollowerSession follower : leadership.sessions()) {
            follower.delete(first, last);
            leadership.safety().written();
        }
    }

    @Override
    public void returned(QueueEntry entry) {
        local.returned(entry);
        stateChanged(entry, null);
    }

    @Override
    public void died(QueueEntry entry, DeathReason reason) {
        local.died(entry, reason);
        stateChanged(entry, reason);
    }

    private void stateChanged(QueueEntry entry, @Nullable DeathReason death) {
        for (FollowerSession follower : leadership.sessions()) {
            follower.setState(entry.position(), Inventory.state(entry.deliveryCount(), death));
            leadership.safety().written();
        }
    }

    @Override
    public void annotated(QueueEntry entry, boolean persistent) {
        local.annotated(entry, persistent);
        for (FollowerSession follower : leadership.sessions()) {
            follower.replace(entry.stored(persistent));
            leadership.safety().written();
        }
    }

    /**
     * Stores a counter that rises with each batch of records, on every replica that has been sent all records so far.
     * An election among restarted replicas picks the one with the highest counter.
     */
    void saveProgress() {
        if (leadership.isQuorum() && leadership.sessions().length > 0) {
            local.saveProgress(leadership.epoch(), ++step);
            for (FollowerSession follower : leadership.sessions()) {
                follower.saveProgress(leadership.epoch(), step);
            }
        }
    }

    /**
     * Does nothing: each replica deletes itself when its node's catalog applies the deletion. See {@link
     * LocalReplica#drop}.
     */
    @Override
    public void deleteQueue() {}

    @Override
    public boolean loads() {
        return local.loads();
    }

    @Override
    public void load(long from, Priorities priorities, int maxMessages, int maxBytes, int ticket) {
        local.load(from, priorities, maxMessages, maxBytes, ownTicket(ticket));
    }

    @Override
    public void load(long[] positions, int maxBytes, int ticket) {
        local.load(positions, maxBytes, ownTicket(ticket));
    }

    @Override
    public void saveTable(byte[] table) {
        local.saveTable(table);
        for (FollowerSession follower : leadership.sessions()) {
            follower.saveTable(table);
        }
    }

    private int ownTicket(int ticket) {
        int own = replica.nextTicket();
        loads.put(own, ticket);
        return own;
    }

    /** Passes the result of a load to the queue, after fetching any unreadable messages from other replicas. */
    void loaded(Loaded loaded) {
        if (loaded.unreadable().isEmpty() || !loads.containsKey(loaded.ticket())) {
            answer(loaded);
        } else {
            leadership.healing().heal(loaded, this::answer);
        }
    }

    private void answer(Loaded loaded) {
        Integer ticket = loads.remove(loaded.ticket());
        if (ticket != null && queue != null) {
            queue.loaded(new Loaded(ticket, loaded.messages(), loaded.unreadable(), loaded.stops()));
        }
    }

    @Override
    public void read(long from, int maxMessages, int maxBytes, Receiver<Loaded> receiver) {
        local.read(from, maxMessages, maxBytes, loaded -> {
            if (loaded.unreadable().isEmpty()) {
                receiver.receive(loaded);
            } else {
                leadership.healing().heal(loaded, receiver);
            }
        });
    }

    @Override
    public void recover(QueueSettings settings, Receiver<LogListener.Recovered> receiver) {
        local.recover(settings, receiver);
    }

    @Override
    public void whenSafe(Runnable action) {
        if (isReplicating) {
            leadership.safety().whenSafe(action);
        } else {
            local.whenSafe(action);
        }
    }

    @Override
    public boolean hasLaggingFollower() {
        for (FollowerSession follower : leadership.sessions()) {
            if (follower.isAwaited() && follower.isBacklogged()) {
                return true;
            }
        }
        return false;
    }

    @Override
    public String alarm() {
        return leadership.alarm();
    }
}
