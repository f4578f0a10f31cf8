package io.jumpmq.broker.queue.log;

import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stored.DeathReason;
import io.jumpmq.broker.queue.stored.LogListener.Loaded;
import io.jumpmq.broker.queue.stored.LogListener.Recovered;
import io.jumpmq.broker.queue.stored.Priorities;

/**
 * Stores one queue's messages: persistent ones always, and others when memory is short. Entries are identified by their
 * positions. It is called on the queue's loop, never blocks on the disk, and answers later through a {@code
 * LogListener}.
 */
public interface MessageLog {
    /**
     * Appends an entry. Persistent entries must come in the order of their positions.
     *
     * @param persistent whether it must survive a restart
     * @return true if there is nothing to wait for; otherwise {@code LogListener.durable} reports when it is durable
     */
    boolean append(QueueEntry entry, boolean persistent);

    /**
     * Makes the log drop its references to the appended {@link QueueEntry} objects, by writing any whose write it has
     * delayed. Call it before an entry's body is dropped from memory.
     */
    default void detachEntries() {}

    /** Whether the log has delayed a write, which {@link #detachEntries} would have to make. */
    default boolean hasDelayedWrites() {
        return false;
    }

    /** Deletes an entry that was acknowledged, purged, dropped or safely dead-lettered. */
    void delete(long position);

    /** As {@link #delete}, for all from {@code first} to {@code last}. */
    void deleteAll(long first, long last);

    /**
     * Records an entry's delivery count after a requeue. It is called only if the queue needs that count after a load
     * or a restart.
     */
    void returned(QueueEntry entry);

    /** Records that an entry's header has changed since it was appended. */
    void annotated(QueueEntry entry, boolean persistent);

    /** Records that an entry has died. It is kept, across restarts too, until its dead letter is safe. */
    void died(QueueEntry entry, DeathReason reason);

    /** The queue was deleted, and everything that it had appended is deleted with it. */
    void deleteQueue();

    /** Whether entries can be read back, so that the queue may page them out. */
    boolean loads();

    /**
     * Loads undeleted entries in order, starting at a position, and at least one if there is any. They arrive through
     * {@code LogListener.loaded}.
     *
     * @param priorities the priorities to load; others are skipped
     * @param ticket an id for this request, which is returned with the entries
     */
    void load(long from, Priorities priorities, int maxMessages, int maxBytes, int ticket);

    /**
     * Loads the entries at these positions, in the given order until {@code maxBytes} is reached, but at least one.
     * Positions without an entry are skipped. {@code LogListener.loaded} receives the entries in ascending order; an
     * unreadable entry does not prevent the others from loading.
     *
     * @param positions distinct, the most urgent first. The caller must not change the array afterwards
     * @param ticket an id for this request, which is returned with the entries
     */
    void load(long[] positions, int maxBytes, int ticket);

    /**
     * Stores an elastic queue's table of bucket owners in place of the previous one. Recovery returns it as {@code
     * LogListener.Recovered.table}. Nothing waits for the write, so after a crash there may be an earlier table or
     * none.
     *
     * @param table the log does not interpret it. The caller must not change the array afterwards
     */
    void saveTable(byte[] table);

    /**
     * Reads entries in order, including dead messages and {@link StateRecords}, as they are at this call; at least one
     * if there is any. An unreadable entry is reported, but the store does not set it aside as damaged. The receiver is
     * called on the queue's loop.
     */
    void read(long from, int maxMessages, int maxBytes, Receiver<Loaded> receiver);

    /**
     * Describes what the log holds at this call, for a queue that starts to run on it or changes its key. The receiver is
     * called on the queue's loop.
     */
    void recover(QueueSettings settings, Receiver<Recovered> receiver);

    /**
     * Runs an action on the queue's loop once all earlier writes are safe. The action never runs if this leader is
     * replaced first.
     */
    void whenSafe(Runnable action);

    /** Whether an in-sync follower has a large amount left to flush, which delays confirms. */
    default boolean hasLaggingFollower() {
        return false;
    }

    /** The resource alarm of an in-sync follower; empty if there is none. Any thread may call it. */
    default String alarm() {
        return "";
    }
}
