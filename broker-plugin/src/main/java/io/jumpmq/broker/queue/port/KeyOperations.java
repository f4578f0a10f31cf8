package io.jumpmq.broker.queue.port;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.stats.StuckFigures;
import io.jumpmq.broker.queue.stats.StuckKeys;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The operations by which operators inspect and control a queue's keys while consumers run. Any loop of the leader's
 * node may call them.
 *
 * <p>In a plain queue the key is the routing key. Except for {@link #browse} and {@link #purge}, the operations then
 * find only failing messages and the oldest unacknowledged message.
 */
public interface KeyOperations {
    /** The value of {@code ifPosition} in {@link #act} that matches the key's first message at any position. */
    long ANY_POSITION = -1;

    /** A key counts as stuck once a delivery has been unacknowledged for this long. */
    int OVERDUE_MILLIS = 30_000;

    /** The most paged-out messages that are read to find a key's first one. */
    int MAX_SEARCHED = 10_000;

    /** How long a skip waits for its dead letter's targets: well below the time that a forwarding node waits for the response. */
    int DEAD_LETTER_WAIT_MILLIS = 2_000;

    /** What an operator does to a key. */
    enum Action {
        /** Ends the key's retry delay, or its pause at the delivery limit. */
        RETRY,
        /** Stops deliveries of the key, even if it has no messages yet. Repeating it is harmless. */
        PAUSE,
        /** Ends any pause. A time that a worker has chosen for the key's message stays. */
        RESUME,
        /**
         * Dead-letters the first message, even if a consumer has it. The key continues, unless an operator paused it. It
         * is {@link Outcome#DONE} only once the targets have confirmed the dead letter.
         */
        SKIP
    }

    /** The result of a request. Only the first three have changed anything. */
    enum Outcome {
        DONE,
        /** The message was skipped, but no queue has taken its dead letter, which is lost. */
        DEAD_LETTER_DROPPED,
        /** The message was skipped, but its dead letter is not confirmed after {@link #DEAD_LETTER_WAIT_MILLIS}. */
        DEAD_LETTER_UNCONFIRMED,
        /** For {@link Action#SKIP}: the message belongs to a retiring queue, which alone can dead-letter it. */
        RELAYED,
        /** The key has no message. */
        NO_MESSAGE,
        /** The key is not among the first {@link #MAX_SEARCHED} paged-out messages of its bucket. */
        SEARCH_LIMIT,
        /** A message that may be the key's first cannot be read. */
        UNREADABLE,
        /** For {@link Action#SKIP}: the key's first message is no longer at the expected position. */
        OTHER_POSITION,
        /**
         * For {@link Action#RETRY}: the key is not waiting for a retry. For {@link Action#RESUME}: it is not paused.
         */
        NOT_PARKED,
        /** For {@link Action#RETRY}: an operator has paused the key. */
        PAUSED,
        /** For {@link Action#PAUSE}: the node has no memory for another parked key. */
        TOO_MANY_KEYS,
        /** For {@link Action#PAUSE} and {@link Action#RESUME}: the queue is not elastic. */
        NOT_ELASTIC
    }

    /**
     * The result of {@link #peek}: a key's first message, which is null unless the outcome is {@link Outcome#DONE}. It
     * needs no settlement.
     */
    record Peeked(Outcome outcome, @Nullable Delivery first) {}

    /**
     * These operations, with {@link #stuck}, {@link #affected} and {@link #actOnAll} narrowed to some keys.
     *
     * @param selection tests each key as it is listed, on the queue's loop
     */
    KeyOperations matching(Predicate<byte[]> selection);

    /** Lists all failing and paused keys, and those with a delivery that is unsettled for {@code minAgeMillis}. */
    void stuck(Loop from, long minAgeMillis, int limit, Receiver<QueueReply<StuckKeys>> answer);

    /** Lists the keys that an operator or the delivery limit has paused. */
    void paused(Loop from, Receiver<QueueReply<List<byte[]>>> answer);

    /**
     * Lists the stuck keys to which an action on all of them applies, in the order in which they got stuck: {@link
     * Action#RETRY} to those that wait for a retry and are not paused, {@link Action#RESUME} to the paused ones, and
     * {@link Action#SKIP} to those with a failing or overdue message, unless that may be healthy.
     *
     * @param offset how many keys to leave out at the start
     */
    void affected(Loop from, Action action, int offset, int limit, Receiver<QueueReply<StuckKeys>> answer);

    /** Retries or resumes all {@linkplain #affected affected} keys, and answers with their number once that is safe. */
    void actOnAll(Loop from, Action action, Receiver<QueueReply<Integer>> answer);

    /**
     * Finds the oldest ready or unsettled message of a key.
     *
     * @param ifPosition the position that the message must have, or {@link #ANY_POSITION}
     */
    void peek(Loop from, byte[] key, long ifPosition, Receiver<QueueReply<Peeked>> answer);

    /** Reads the first page of a range of a key's ready and unsettled messages, and changes nothing. For a tenant, the page may have only the counts. */
    void browse(Loop from, KeyRange range, Receiver<QueueReply<KeyPage>> answer);

    /** Drops the ready messages of the page that {@link #browse} would return, and answers once that is safe. */
    void purge(Loop from, KeyRange range, Receiver<QueueReply<KeyPage>> answer);

    /**
     * Acts on a key, and answers once the effect is safe.
     *
     * @param ifPosition for a skip: the position that the first message must have, or {@link #ANY_POSITION}
     */
    void act(Loop from, Action action, byte[] key, long ifPosition, Receiver<QueueReply<Outcome>> answer);

    /** As {@link Action#PAUSE}, but the key resumes by itself after the duration. The latest pause sets the end. */
    void pauseFor(Loop from, byte[] key, long durationMillis, Receiver<QueueReply<Outcome>> answer);

    /** Returns the statistics of stuck keys. Any thread may call it, and the values may be slightly stale. */
    StuckFigures figures();

    /** How many deliveries to consumers have failed at this leader, and were requeued. Any thread may call it. */
    long failedAttempts();
}
