package io.jumpmq.broker.queue.log;

import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.stored.DeathReason;
import io.jumpmq.broker.queue.stored.Inventory;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import org.jspecify.annotations.Nullable;

/**
 * A queue's log on this node, with the operations that a replica needs. Calls are made on the queue's loop and take
 * effect in order; answers come on that loop. Deleting an absent position is harmless, and a deleted position may be
 * put again.
 */
public interface ReplicaLog extends MessageLog {
    /**
     * Stores a message at any position. It replaces a message that is there, even one that was set aside as unreadable.
     * No {@code LogListener.durable} follows: use {@link #whenSafe}.
     */
    void put(Stored message);

    /** As {@link #put}, but only if the position holds a message, readable or not. */
    void replace(Stored message);

    /** Sets the delivery count and the death of a message, if the position holds one. */
    void setState(long position, int deliveryCount, @Nullable DeathReason death);

    /**
     * Records how far this replica has caught up with its leader; see {@code Progress}. The record reaches the disk
     * only after the writes of all earlier calls.
     */
    void saveProgress(long epoch, long step);

    /** Runs the action if messages of this log wait for disk space. */
    void ifDeferred(Runnable action);

    /** Drops the messages and the progress that wait for disk space, as a crash would. */
    void dropDeferred();

    void inventory(Receiver<Inventory> receiver);
}
