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
     * What was found of a queue when the store was opened; empty once the queue has been deleted. Reads the messages whose
     * priority the settings require and the index does not know: all of a priority queue.
     */
    LogListener.Recovered recovered(long queue, QueueSettings settings);

    /**
     * Runs an action on a loop once all that this loop did to any log before, and all that the catalog's journal holds now, is
     * flushed. Flushes at once even under {@code store.sync = interval}. On that loop; a loop's actions run in order.
     */
    void whenFlushed(Loop loop, Runnable action);

    /**
     * Runs an action on any thread once all that the catalog's journal holds now is flushed, under any setting. Does not wait for
     * messages that have no room on the disk. Any thread.
     */
    void whenCatalogFlushed(Runnable action);

    /** Whether a repair may have removed data, so that this node's replicas must not count as in sync. Any thread. */
    boolean mayHaveLostData();

    /** Removes that mark, once the catalog has durably recorded the loss. Any thread; takes effect a moment later. */
    void clearLostData();

    /** How far each replica had got when the store was opened, by its id. Any thread. */
    Map<Long, Progress> progressAtStart();

    /** Opens a backup of all that is flushed. Any thread but a loop's: it waits for the disk. */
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
     * Sets that limit until the next start. Any thread may call it.
     *
     * @throws IllegalArgumentException if the store has no disk
     */
    void limitDisk(long bytes);
}
