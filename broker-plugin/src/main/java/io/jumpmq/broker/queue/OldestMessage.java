package io.jumpmq.broker.queue;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.backlog.Backlog;
import io.jumpmq.broker.queue.delay.DelayBacklog;
import io.jumpmq.broker.queue.forward.DeadLetter;
import io.jumpmq.broker.queue.log.MessageLog;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stored.LogListener;
import org.jspecify.annotations.Nullable;

/** Examines the oldest ready message of a queue without consumers, which tells where its backlog came from. */
final class OldestMessage {
    private static final long NONE = -1;

    /** The search for the oldest message ends after this many state records and dead messages. */
    private static final int MAX_SKIPPED = 1_000;

    private final String queue;

    /** The position of the message that the fields below describe. */
    private long examined = NONE;

    private volatile @Nullable String exchange;
    private volatile boolean isKeptDeadLetter;

    OldestMessage(String queue) {
        this.queue = queue;
    }

    /** To be called every few seconds. An oldest message that is paged out is read, and stays paged out. */
    void review(QueueParts parts, QueueSettings settings) {
        Backlog ready = parts.ready();
        if (ready instanceof DelayBacklog || parts.consumers().count() > 0 || ready.count() == 0) {
            examined = NONE;
            exchange = null;
            isKeptDeadLetter = false;
        } else if (ready.firstPosition() != examined) {
            examined = ready.firstPosition();
            QueueEntry head = ready.head();
            if (head == null) {
                read(parts.storage().log(), settings, examined, MAX_SKIPPED);
            } else {
                examine(head.message(), head.expiresAtMillis(), settings);
            }
        }
    }

    private void read(MessageLog log, QueueSettings settings, long from, int triesLeft) {
        long wanted = examined;
        log.read(from, 1, 1, loaded -> {
            if (wanted == examined && !loaded.messages().isEmpty()) {
                LogListener.Stored found = loaded.messages().get(0);
                if (!found.isState() && found.death() == null) {
                    examine(found.message(), found.expiresAtMillis(), settings);
                } else if (triesLeft > 0) {
                    read(log, settings, found.position() + 1, triesLeft - 1);
                }
            }
        });
    }

    private void examine(Message message, long expiresAtMillis, QueueSettings settings) {
        exchange = message.exchange();
        boolean isElastic = settings.elastic() != null;
        boolean leavesByItself = expiresAtMillis != QueueEntry.NEVER && settings.deadLetterExchange() != null;
        isKeptDeadLetter = DeadLetter.deaths(message).stream()
                .limit(1)
                .anyMatch(death -> !death.queue().equals(queue) && (isElastic ? death.isFailure() : !leavesByItself));
    }

    /** The exchange to which it was published; null if the last review examined no message. Any thread may call it. */
    @Nullable String exchange() {
        return exchange;
    }

    /**
     * Whether it has died in another queue, so that this one serves as a dead-letter queue. One that has failed here was
     * redriven, and one that will expire into a dead-letter exchange only waits for a retry. In an elastic queue, a message that
     * has only expired elsewhere was delayed, and awaits a consumer. Any thread may call it.
     */
    boolean isKeptDeadLetter() {
        return isKeptDeadLetter;
    }
}
