package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.stored.LogListener;
import java.util.Optional;
import java.util.function.Consumer;

/** Gives access to the messages that wait behind a key's failing one, for the {@link Lookahead}. */
public interface LaterMessages {
    /** Finds a key's first message after a position, at once or after reading the log. */
    void find(long keyId, byte[] key, long after, Consumer<Optional<LogListener.Stored>> receiver);

    /** Whether the queue's gate may hold back the message at a position. */
    boolean isGated(long position);

    /** Delivers a message that has been taken out of the backlog. */
    void deliver(QueueConsumer consumer, QueueEntry entry, long nowMillis);
}
