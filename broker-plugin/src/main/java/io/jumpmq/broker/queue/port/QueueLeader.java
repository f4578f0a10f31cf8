package io.jumpmq.broker.queue.port;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.stats.ActiveWorker;
import io.jumpmq.broker.queue.stats.GiveUps;
import io.jumpmq.broker.queue.stats.PausePeriod;
import io.jumpmq.broker.queue.stats.RetirementProgress;
import io.jumpmq.broker.queue.stats.RingQueueStatus;
import io.jumpmq.broker.queue.stats.SuccessorWait;
import io.jumpmq.broker.queue.stats.TenantListing;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.broker.queue.stored.Remainder;
import java.util.Collection;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * A queue as it runs on the node that leads it. Call these methods on the queue's loop, and pass the callbacks of its
 * log on to it.
 *
 * <pre>
 * STARTING -> LEADING     start
 * any      -> RESIGNED    resign: a leader transfer has begun
 * any      -> ABANDONED   abandon: another node leads, or may lead
 * </pre>
 */
public interface QueueLeader extends LeaderPort, LogListener {
    /**
     * Begins to serve. Work that arrives earlier waits.
     *
     * @param recovered what the log has
     * @param firstPosition new messages get no lower position
     */
    void start(Recovered recovered, long firstPosition);

    /**
     * Called when a new leader epoch has begun with the same leader. New messages get this position or a higher one.
     */
    void continueFrom(long firstPosition);

    /**
     * A position above all those that this leader has assigned or recovered. It stays valid after the leader has
     * resigned.
     */
    long nextPosition();

    /**
     * Answers with the number and the range of positions of the messages that are left in the queue, once the removal
     * of all others is safe. Any loop may call it.
     */
    void remainder(Loop from, Receiver<QueueReply<Remainder>> answer);

    /** Any thread may call it. */
    KeyOperations keys();

    /**
     * Stops all deliveries for an operator, and answers once the pause is safe. A queue that
     * is already paused gets the new end. Any loop may call it.
     *
     * @param durationMillis the time after which the queue resumes by itself; {@link Long#MAX_VALUE} for never
     */
    void pauseDeliveries(Loop from, long durationMillis, Receiver<QueueReply<QueueReply.Done>> answer);

    /** Ends an operator's pause and all back-offs, and answers once that is safe. Any loop may call it. */
    void resumeDeliveries(Loop from, Receiver<QueueReply<QueueReply.Done>> answer);

    /** Ends a tenant's back-off, and answers once that is safe. Any loop may call it. */
    void endBackOff(Loop from, String tenant, Receiver<QueueReply<QueueReply.Done>> answer);

    /** See {@code DeliveryControl.backOffMillis}. Any thread may call it. */
    OptionalLong backOffMillis(long nowMillis);

    /** See {@code Deliveries.consumerCapacity}. Any thread may call it. */
    double consumerCapacity(long nowMillis);

    /** The worker of the single active consumer. Any thread may call it. */
    ActiveWorker activeWorker();

    /** See {@code OldestMessage.isKeptDeadLetter}. Any thread may call it. */
    boolean keepsDeadLetters();

    /** See {@code OldestMessage.exchange}. Any thread may call it. */
    @Nullable String oldestExchange();

    /** How long the user allows a message to wait or to stay unacknowledged; 0 if that is unknown. Any thread may call it. */
    long expectedWaitMillis();

    /**
     * Whether its ready messages wait on purpose: they are within the expected wait, or the queue only keeps a bounded copy of what
     * another queue processes. Any thread may call it.
     */
    boolean waitsAsExpected();

    /** Null unless this is a plain queue with a ring's messages, and something troubles it. Any thread may call it. */
    @Nullable RingQueueStatus ringStatus();

    /** Null unless messages wait for a cancelled single active consumer that has settled nothing for too long. Any thread may call it. */
    @Nullable SuccessorWait overdueSuccessorWait(long nowMillis);

    /** See {@code StoredTimes.corrected}. Any thread may call it. */
    long correctedExpiry(LogListener.Stored stored);

    /** Null unless an operator has paused the queue. Any thread may call it. */
    @Nullable PausePeriod pausePeriod();

    /**
     * Since when this leader has had no consumer, no {@code basic.get} and no operator's pause; {@link Long#MAX_VALUE}
     * while it has a consumer or is paused. Any thread may call it.
     */
    long unusedSinceMillis();

    /**
     * Whether this leader started with messages, and has had no consumer, no {@code basic.get} and no operator's pause
     * since. The queue may then have been unused since before {@link #unusedSinceMillis}. Any thread may call it.
     */
    boolean hasUnusedBacklogSinceStart();

    /**
     * Since when dead letters have waited for a target that takes none, because it is missing, full or down; {@link
     * Long#MAX_VALUE} if none waits for that reason. Any thread may call it.
     */
    long deadLettersFailSinceMillis();

    /** Null unless this leader has recently given up a large share of the messages. Any thread may call it. */
    @Nullable GiveUps giveUps(long nowMillis);

    /**
     * An upper bound for the number of ready and unsettled messages that a ring wait still waits for: those that were
     * enqueued before the ring changed. The wait is identified by the queue's epoch, which rises with each such change.
     * Any thread may call it, and the result may be slightly stale.
     */
    long messagesBefore(long epoch);

    /**
     * Whether the messages that wait for their keys' old queues on a ring exceed the queue's length limit. Any thread may
     * call it.
     */
    boolean isGateFull();

    /**
     * The progress of draining the queue from a ring (its <i>retirement</i>); null unless it is being drained. Any
     * thread may call it, and the result may be slightly stale.
     */
    @Nullable RetirementProgress retirementProgress();

    /**
     * Makes this leader wait for all loops of each node, whichever {@linkplain Resumption#loops ones it names}. Call it
     * before the start if the queue restarts on this node: a resumption that was delayed since before the restart would
     * not name the loops that have got deliveries meanwhile.
     */
    void ignoreNamedLoops();

    /** Runs an action once all live nodes have {@linkplain #resume resumed}; not after {@link #resign}. */
    void whenResumed(Runnable action);

    /**
     * Reports that an origin's lane has closed. A leader that is still collecting resumptions can no longer answer that
     * origin's resumption, so it discards it and waits for a new one. Any loop may call it.
     */
    void laneLost(Loop from, long origin);

    /**
     * Whether the catalog may still apply a deletion of the queue that this leader has proposed. If so, no other leader
     * may run on this log until the leader epoch ends, because it would confirm messages that the deletion discards.
     */
    boolean mayBeDeleted();

    /**
     * Briefly stops sending dead letters and {@linkplain #redrive redriven messages}, and returns whether their targets
     * have answered all earlier ones. A leader transfer waits for that, because the next leader would send an
     * unanswered one again.
     */
    boolean pauseDeadLetters();

    /** Reads a page of the unsettled deliveries. The first page begins at slot 0. Any loop may call it. */
    void running(Loop from, int firstSlot, Receiver<QueueReply<RunningPage>> answer);

    /** Reads a page of messages from a position on, and changes nothing. From any loop. */
    void browse(Loop from, long position, Receiver<QueueReply<Browsed>> answer);

    /**
     * Moves messages that {@link #browse} has returned straight to another queue, and drops each after that queue's
     * confirm. So a crash can duplicate a message, but not lose it. The redrive ends at the first failure, when it has
     * run for one second, or when it is {@linkplain #pauseDeadLetters paused}. Any loop may call it.
     *
     * <p>The answer is {@code NotLeader} if an earlier leader read the messages, even on the same node. A leader knows
     * the messages that it has recovered only as a range of positions, so it cannot tell whether one was consumed
     * before it started.
     */
    void redrive(Loop from, Redrive redrive, Receiver<QueueReply<Redrive.Result>> answer);

    /**
     * Admits an operator's move of messages. The result is null while another one runs, because the new move would
     * overtake the messages that it holds. A leader transfer waits for the move's end, as for a redrive.
     */
    @Nullable MovePermit permitMove();

    /**
     * Sets whether transient messages are appended to the log too, so that the queue can move to another node with
     * them. Those in memory are appended at once, and later ones as they arrive.
     */
    void logEverything(boolean on);

    /**
     * Stops changing the log, and refuses all further work as {@link LeaderPort} describes. Pending confirms are still
     * sent when {@link #durable} is called.
     *
     * @return the position up to which messages may have been delivered
     */
    long resign();

    /**
     * Resigns, answers all pending requests as unreachable, and frees the queue's memory. The log keeps the messages.
     * It may be called in any state.
     */
    void abandon();

    /** Lists the {@code count} largest backlogs of a queue with tenants, and the tenants that are named. */
    void tenants(Loop from, int count, Collection<String> named, Receiver<QueueReply<TenantListing>> answer);
}
