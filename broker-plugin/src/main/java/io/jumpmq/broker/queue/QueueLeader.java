package io.jumpmq.broker.queue;

/**
 * A queue as it runs on the node that leads it. Call these methods on the queue's loop, and pass the callbacks of its log on to it.
 *
 * <pre>
 * STARTING -> LEADING    start
 * any      -> RESIGNED   resign: a hand-over has begun
 * any      -> ABANDONED  abandon: another node leads, or may
 * </pre>
 */
public interface QueueLeader extends QueuePort, LogListener {
    /**
     * Begins to serve. Work that arrives earlier waits.
     *
     * @param recovered what the log has
     * @param firstPosition new messages get no lower position
     */
    void start(Recovered recovered, long firstPosition);

    /** A new epoch with the same leader has begun: new messages get no lower position than this. */
    void continueFrom(long firstPosition);

    /** Sets whether transient messages are appended to the log too, for a move: those in memory at once, and each later one. */
    void logEverything(boolean on);

    /**
     * Stops changing the log, answers all further work as unreachable, and cancels consumers as moved. Confirms that wait still follow
     * {@link #durable}.
     *
     * @return the position up to which messages may have been delivered
     */
    long resign();

    /** Resigns, answers what still waits as unreachable, and frees its memory. The log keeps the messages. */
    void abandon();
}
