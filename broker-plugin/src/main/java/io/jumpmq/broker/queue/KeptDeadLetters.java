package io.jumpmq.broker.queue;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.backlog.Backlog;
import io.jumpmq.broker.queue.delay.DelayBacklog;
import io.jumpmq.broker.queue.forward.DeadLetter;
import io.jumpmq.broker.queue.log.MessageLog;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stored.LogListener;

/**
 * Tells whether a queue without consumers serves as a dead-letter queue: its oldest message has died in another queue. One
 * that has failed here was redriven, and one that will expire into a dead-letter exchange only waits for a retry. In an
 * elastic queue, a message that has only expired elsewhere was delayed, and awaits a consumer.
 */
final class KeptDeadLetters {
    private static final long NONE = -1;

    /** The search for the oldest message ends after this many state records and dead messages. */
    private static final int MAX_SKIPPED = 1_000;

    private final String queue;

    /** The position of the message that {@link #arePresent} describes. */
    private long examined = NONE;

    private volatile boolean arePresent;

    KeptDeadLetters(String queue) {
        this.queue = queue;
    }

    /** To be called every few seconds. An oldest message that is paged out is read, and stays paged out. */
    void review(QueueParts parts, QueueSettings settings) {
        Backlog ready = parts.ready();
        if (ready instanceof DelayBacklog || parts.consumers().count() > 0 || ready.count() == 0) {
            examined = NONE;
            arePresent = false;
        } else if (ready.firstPosition() != examined) {
            examined = ready.firstPosition();
            QueueEntry head = ready.head();
            if (head == null) {
                read(parts.storage().log(), settings, examined, MAX_SKIPPED);
            } else {
                arePresent = isKept(head.message(), head.expiresAtMillis(), settings);
            }
        }
    }

    private void read(MessageLog log, QueueSettings settings, long from, int triesLeft) {
        long wanted = examined;
        log.read(from, 1, 1, loaded -> {
            if (wanted == examined && !loaded.messages().isEmpty()) {
                LogListener.Stored found = loaded.messages().get(0);
                if (!found.isState() && found.death() == null) {
                    arePresent = isKept(found.message(), found.expiresAtMillis(), settings);
                } else if (triesLeft > 0) {
                    read(log, settings, found.position() + 1, triesLeft - 1);
                }
            }
        });
    }

    private boolean isKept(Message message, long expiresAtMillis, QueueSettings settings) {
        boolean isElastic = settings.elastic() != null;
        boolean leavesByItself = expiresAtMillis != QueueEntry.NEVER && settings.deadLetterExchange() != null;
        return DeadLetter.deaths(message).stream()
                .limit(1)
                .anyMatch(death -> !death.queue().equals(queue) && (isElastic ? death.isFailure() : !leavesByItself));
    }

    /** Any thread may call it. */
    boolean arePresent() {
        return arePresent;
    }
}
