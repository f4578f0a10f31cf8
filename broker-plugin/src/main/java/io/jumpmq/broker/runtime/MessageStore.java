package io.jumpmq.broker.runtime;

import io.jumpmq.broker.flow.Congestion;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.log.ReplicaLog;
import io.jumpmq.broker.queue.log.VolatileLog;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.broker.queue.stored.Progress;
import io.jumpmq.metrics.StoreFigures;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/** The node's message store. */
public interface MessageStore {
    /** A store that keeps nothing. */
    MessageStore VOLATILE = new MessageStore() {
        @Override
        public ReplicaLog open(long queue, Loop ownerLoop, LogListener listener) {
            return VolatileLog.INSTANCE;
        }

        @Override
        public LogListener.Recovered recovered(long queue, QueueSettings settings) {
            return LogListener.Recovered.NOTHING;
        }

        @Override
        public void whenFlushed(Loop loop, Runnable action) {
            loop.submit(Runnable::run, action);
        }

        @Override
        public void whenCatalogFlushed(Runnable action) {
            action.run();
        }

        @Override
        public boolean mayHaveLostData() {
            return false;
        }

        @Override
        public void clearLostData() {
            // This store never marks data as lost.
        }

        @Override
        public Map<Long, Progress> progressAtStart() {
            return Map.of();
        }

        @Override
        public Backup backup() throws IOException {
            throw new IOException("this node has no data directory");
        }

        @Override
        public Congestion congestion() {
            return Congestion.NONE;
        }

        @Override
        public void watchDiskAlarm(Runnable watcher) {
            // There is no disk.
        }

        @Override
        public StoreFigures figures() {
            return StoreFigures.NONE;
        }

        @Override
        public List<DamagedMessage> damaged() {
            return List.of();
        }

        @Override
        public int damaged(long queue) {
            return 0;
        }

        @Override
        public long diskLimitBytes() {
            return 0;
        }

        @Override
        public void limitDisk(long bytes) {
            throw new IllegalArgumentException("nothing is kept on a disk: there is no data directory");
        }
    };

    /**
     * Opens the log of one queue. Call it on the queue's loop, or before the loops run.
     *
     * @param queue its id
     * @param ownerLoop its loop
     */
    ReplicaLog open(long queue, Loop ownerLoop, LogListener listener);

    /**
     * Returns the state of a queue that the store recovered at startup; empty once the queue has been deleted. If the
     * queue's settings need the messages' priorities and the store's index does not have them, this reads the messages
     * from disk, which for a priority queue means all of them.
     */
    LogListener.Recovered recovered(long queue, QueueSettings settings);

    /**
     * Runs an action on a loop once that loop's earlier writes to any log, and the catalog's journal up to now, are
     * flushed. It flushes at once even under {@code store.sync=interval}. Call it on that loop; a loop's actions run in
     * order.
     */
    void whenFlushed(Loop loop, Runnable action);

    /**
     * Runs an action on an arbitrary thread once the catalog's journal up to now is flushed, under any setting. It does
     * not wait for messages that are stuck because the disk is full. Any thread may call it.
     */
    void whenCatalogFlushed(Runnable action);

    /** Whether a repair may have removed data, so that this node's replicas must not count as in sync. Any thread. */
    boolean mayHaveLostData();

    /**
     * Resets {@link #mayHaveLostData}, once the catalog has durably recorded the loss. Any thread may call it, and it
     * takes effect a moment later.
     */
    void clearLostData();

    /**
     * How far each replica had replicated when the store was opened, by the id under which the store keeps it. Any
     * thread may call it.
     */
    Map<Long, Progress> progressAtStart();

    /**
     * Opens a backup of everything that is flushed. It waits for the disk, so it must not be called on an event loop.
     */
    Backup backup() throws IOException;

    /** Why the store cannot accept more messages for now, if it cannot. Any thread may call it. */
    Congestion congestion();

    /** Sets what runs, on any thread, after {@link Congestion#DISK} has begun or ended. */
    void watchDiskAlarm(Runnable watcher);

    /** The store's statistics. Any thread may call it. */
    StoreFigures figures();

    /** The first thousand unreadable messages. Any thread may call it. */
    List<DamagedMessage> damaged();

    /** The number of unreadable messages of a queue, by its id. Any thread may call it. */
    int damaged(long queue);

    /** The free disk space below which publishers are blocked. Any thread may call it. */
    long diskLimitBytes();

    /**
     * Sets {@link #diskLimitBytes} until the next start. Any thread may call it.
     *
     * @throws IllegalArgumentException if the store has no disk
     */
    void limitDisk(long bytes);
}
