package io.jumpmq.broker.queue.backlog;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.limit.BackOff;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.broker.queue.stored.Stamp;
import io.jumpmq.broker.queue.tenant.Tenant;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A queue's ready messages, in memory or paged out. Its {@code Feed} takes them out for delivery. */
public interface Backlog {
    /** The {@linkplain #setGate gate} position that holds back no message. */
    long NO_GATE = Long.MAX_VALUE;

    /** Holds back the messages at or above this position. Only the {@link Gate} calls this. */
    default void setGate(long position) {}

    /** Returns the messages that were set aside for a wait to their places. Only the {@link Gate} calls this. */
    default void release(KeyWait wait, long nowMillis) {}

    /** The numbers of parked keys, of their messages, and of the buckets that they block; see {@code StuckFigures}. */
    record Parked(int keys, int messages, int heldBuckets) {}

    /** The number of ready messages, including parked ones. */
    int count();

    /** Size of the bodies. */
    long bytes();

    /**
     * The memory of the ready messages by which the consumers are behind, for flow control. Messages that would stay
     * even if publishers paused, such as parked ones, do not count.
     */
    long lagBytes();

    /** Whether delivery has stopped at a message that cannot be read. Any thread may call it. */
    boolean isStopped();

    /** The first message; null if none is ready, or it is paged out. */
    @Nullable QueueEntry head();

    /** A lower bound for the positions of the ready messages; {@link Long#MAX_VALUE} if there are none. */
    long firstPosition();

    /**
     * Prepares for a published message before it gets its position, because the log may need a record of its tenant first.
     * Returns false if the tenant's length limit refuses the message. Otherwise a call of {@link #newEntry} must follow.
     *
     * @param isHandedOver whether the broker passes the message on from another queue. The tenant's limit then does not
     *     apply, because a refusal would lose the message, or make all other tenants' messages wait behind it
     */
    default boolean prepare(Message message, boolean isHandedOver) {
        return true;
    }

    /** A message's tenant; null unless the queue has tenants. */
    default @Nullable Tenant tenantOf(QueueEntry entry) {
        return null;
    }

    /** Gives a tenant a back-off, or takes it away. It has no effect unless the queue has tenants. */
    default void setBackOff(String tenant, @Nullable BackOff backOff) {}

    /** Whether the queue is known to have ready or unsettled messages of other tenants than this one. */
    default boolean hasMessagesBeside(Tenant tenant) {
        return false;
    }

    /**
     * Whether a message's tenant, or its queue without tenants, has ready messages of other keys that are not parked. An
     * elastic queue counts only those in other buckets.
     */
    default boolean hasOtherReadyKeys(QueueEntry entry) {
        return false;
    }

    /** Whether it has those or unsettled deliveries. */
    default boolean hasOtherKeys(QueueEntry entry) {
        return false;
    }

    /** The same for the other tenants, apart from the ready messages that a pause or a limit holds back. */
    default boolean hasOtherTenants(QueueEntry entry) {
        return false;
    }

    /** Whether the queue has a consumer, and no pause or limit holds back a tenant, or with null a queue without tenants. */
    default boolean mayDeliver(@Nullable Tenant tenant, long nowMillis) {
        return false;
    }

    /** The part of {@link #indexBytes} that {@link #pageOut} may be able to free. */
    default long cachedBytes() {
        return 0;
    }

    /** The memory of the structures that order the messages, where that can be large. Any thread may call it. */
    default long indexBytes() {
        return 0;
    }

    /** Creates the entry for a published message, without adding it to the backlog. */
    QueueEntry newEntry(Message message, long position, long expiresAtMillis, @Nullable Stamp stamp, long nowMillis);

    /** Adds a message that was published after all others. */
    void append(QueueEntry entry);

    /** Puts a delivered message back in its place. */
    void restore(QueueEntry entry);

    /**
     * As {@link #restore}, for a message that may fail again: an elastic queue delivers from its other buckets first.
     */
    default void restoreBehind(QueueEntry entry) {
        restore(entry);
    }

    /** As {@link #restore}, for a message whose key is parked. */
    default void restoreParked(QueueEntry entry) {
        restore(entry);
    }

    /**
     * Returns an id that is shared by messages which must be processed in order: the key's hash in an elastic queue. In
     * other queues it is the position, so no two messages share an id.
     */
    default long keyId(Message message, long position) {
        return position;
    }

    /** A message's key, as it is shown to operators. */
    default byte[] keyOf(Message message) {
        return message.routingKey();
    }

    /**
     * Delivers no message of a key until {@link #unpark}. The two calls must alternate.
     *
     * @param isByOperator false if the key waits because of a message that the queue is about to restore, or has just offered
     */
    default void park(long keyId, boolean isByOperator) {}

    default void unpark(long keyId) {}

    /** Notes that a key was parked for a wait that only its message has recorded, when that message was about to leave. */
    default void waitRestored(QueueEntry entry) {}

    /**
     * Notes that a key's delay has ended at this time, so that its first message has waited only since then.
     *
     * @param wasPostponed whether a worker has chosen the delay. The key's other messages then have not waited either
     */
    default void delayEnded(long keyId, long dueMillis, boolean wasPostponed) {}

    /** The part of {@link #indexBytes} that single keys and the tenants' lines take. */
    default long keyBytes() {
        return 0;
    }

    /**
     * Lets a key that has been unparked go before all others, as soon as its consumer and the limits allow. Returns false,
     * and does nothing, unless the key's next ready message has this position. Only elastic queues implement it.
     */
    default boolean putFirst(long keyId, long position) {
        return false;
    }

    /**
     * Whether the key's bucket has a message at this position after {@link #recover}. It is used to check that the
     * message for which a key was paused still exists. Only elastic queues implement it, because only their keys can be
     * paused.
     */
    default boolean hasRecovered(long keyId, byte[] key, long position) {
        return false;
    }

    /** Any thread may call it. */
    default Parked parked() {
        return new Parked(0, 0, 0);
    }

    /** The number of messages that are parked, or set aside for a {@link KeyWait}. */
    default int parkedCount() {
        return 0;
    }

    /** Whether a parked key may stop other keys, because there was no memory to let them pass. That begins only in {@link #park}. */
    default boolean isBlocking(long keyId) {
        return false;
    }

    /**
     * Removes a message, wherever it is in the backlog. Returns null if it is not ready. The message must have been
     * read since this backlog was recovered, because a recovered range of positions may have gaps.
     */
    @Nullable QueueEntry remove(LogListener.Stored stored);

    /** As {@link #remove}, for many messages in the order of their positions. Returns those that were ready. */
    default List<QueueEntry> removeAll(List<LogListener.Stored> messages) {
        return messages.stream()
                .flatMap(stored -> Stream.ofNullable(remove(stored)))
                .toList();
    }

    /** Visits the messages in memory. */
    void forEachHeld(Consumer<QueueEntry> visitor);

    /**
     * Removes all messages; {@code held} receives those that were in memory. The caller deletes the others from the
     * log.
     */
    void clear(Consumer<QueueEntry> held);

    /** Releases the memory of the loads in flight, whose results this backlog will not get, because another replaces it. */
    default void abandonLoads() {}

    /** If the footprint in memory exceeds {@code keepBytes}, pages out the messages that will leave last. */
    void pageOut(long keepBytes);

    /**
     * Called at each tick. It allows another attempt to load paged-out messages, because memory may have been released,
     * and lets work that runs in slices continue.
     */
    void resume();

    /** Reads a record of tenants that the log had when the queue started. */
    default void stateRecovered(LogListener.Stored record) {}

    /**
     * Applies those records, before {@link #recover}.
     *
     * @param keyChangePosition the messages before this position were stored under an earlier key or tenant
     */
    default void restoreState(long keyChangePosition) {}

    /** Restores the messages that were in the log when the queue started. */
    void recover(LogListener.Recovered found);

    /** Receives the result of loading paged-out messages from the log. */
    void loaded(LogListener.Loaded loaded);

    /** Notes that a message has been delivered, so that it is marked as redelivered if it comes from the log again. */
    void markSeen(QueueEntry entry);

    /**
     * Returns the highest position that may have been delivered, so that the next leader can mark messages as
     * redelivered; see {@code MessageQueue.noteSeen}.
     */
    long noteSeen(boolean hasUnacknowledged, long nextPosition);
}
