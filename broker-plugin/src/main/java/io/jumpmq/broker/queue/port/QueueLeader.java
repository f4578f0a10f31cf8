package io.jumpmq.broker.queue.port;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.stats.RetirementProgress;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.broker.queue.stored.Remainder;
import org.jspecify.annotations.Nullable;

/**
 * A queue as it runs on the node that leads it. Call these methods on the queue's loop, and pass the callbacks of its log on to it.
 *
 * <pre>
 * STARTING -> LEADING    start
 * any      -> RESIGNED   resign: a hand-over has begun
 * any      -> ABANDONED  abandon: another node leads, or may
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

    /** A new epoch with the same leader has begun: new messages get no lower position than this. */
    void continueFrom(long firstPosition);

    /** A position above all that this leader has given or recovered, also after it has resigned. */
    long nextPosition();

    /** Answers with what is left in the queue, once the removal of all other messages is safe. From any loop. */
    void remainder(Loop from, Receiver<QueueReply<Remainder>> answer);

    /** Any thread may call it. */
    KeyOperations keys();

    /**
     * An upper bound for the unsettled messages before the barrier of a ring wait's epoch. Any thread may call it, and
     * the result may be slightly stale.
     */
    long messagesBefore(long epoch);

    /** Whether it blocks publishers, because an ordered ring's wait holds more than its length limit. Any thread. */
    boolean isGateFull();

    /** Null unless it is retiring from a ring. Any thread; a moment old. */
    @Nullable RetirementProgress retirementProgress();

    /** Runs an action once all loops of all live nodes have {@linkplain #resume resumed}; not after {@link #resign}. */
    void whenResumed(Runnable action);

    /**
     * An origin's lane has closed. A leader that still waits for resumptions cannot answer that origin's, so it waits
     * for another one. From any loop.
     */
    void laneLost(Loop from, long origin);

    /**
     * Whether the catalog may still apply a deletion that this leader has proposed. Until the epoch ends, no other leader may then run
     * on this log: it would confirm messages that the deletion discards.
     */
    boolean mayBeDeleted();

    /**
     * Sends no more dead letters or {@linkplain #redrive redriven messages} for a moment, and returns whether all earlier ones are answered. The next leader would send an
     * unanswered one again.
     */
    boolean pauseDeadLetters();

    /** Reads a page of messages from a position on, and changes nothing. From any loop. */
    void browse(Loop from, long position, Receiver<QueueReply<Browsed>> answer);

    /**
     * Moves browsed messages straight to another queue, and drops each after that queue's confirm: a crash can duplicate one, but
     * not lose it. It ends at the first failure, after a second, or when it is {@linkplain #pauseDeadLetters paused}. From any loop.
     */
    void redrive(Loop from, Redrive redrive, Receiver<QueueReply<Redrive.Result>> answer);

    /** Sets whether transient messages are appended to the log too, for a move: those in memory at once, and each later one. */
    void logEverything(boolean on);

    /**
     * Stops changing the log, and refuses all further work as {@link LeaderPort} describes. Confirms that wait still follow
     * {@link #durable}.
     *
     * @return the position up to which messages may have been delivered
     */
    long resign();

    /** Resigns, answers what still waits as unreachable, and frees its memory. The log keeps the messages. Harmless in any state. */
    void abandon();
}
