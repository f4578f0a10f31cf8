package io.jumpmq.broker.queue;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.backlog.PriorityBacklog;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.delivery.UnackedMessages;
import io.jumpmq.broker.queue.elastic.BucketBacklog;
import io.jumpmq.broker.queue.log.QueueEntry;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Tells a ring wait what has become of a queue's ready and unsettled messages. A message is <i>put off</i> if it is parked,
 * if it keeps failing, or if its consumer has passed it by acknowledging a later delivery, as one does that holds a countdown.
 * The others are <i>due</i>.
 */
public final class UnfinishedMessages {
    /** A message keeps failing once it has returned this often. A single return may be a worker's restart. */
    private static final int REPEATED_RETURNS = 2;

    private final QueueParts parts;

    UnfinishedMessages(QueueParts parts) {
        this.parts = parts;
    }

    /** A lower bound for the positions of the ready messages that are not parked; {@link Long#MAX_VALUE} if there are none. */
    public long firstReadyPosition() {
        if (parts.ready() instanceof PriorityBacklog plain) {
            return plain.firstUnparkedPosition();
        }
        return parts.ready() instanceof BucketBacklog elastic
                ? elastic.firstUnparkedPosition()
                : parts.ready().firstPosition();
    }

    /** The same for the due messages, ready or unsettled. */
    public long firstDuePosition() {
        return dueDeliveries().mapToLong(QueueEntry::position).reduce(firstReadyPosition(), Math::min);
    }

    boolean hasDue() {
        return parts.ready().count() > parts.ready().parkedCount()
                || dueDeliveries().findAny().isPresent();
    }

    /**
     * Whether a message from before a position is next in some line: it is ready and not parked, or its consumer has not passed it.
     * It may have returned any number of times, because each restart of a worker returns its whole buffer.
     */
    public boolean hasInLineBefore(long position) {
        return firstReadyPosition() < position
                || parts.unacked().entries().anyMatch(entry -> entry.position() < position && !isPassed(entry));
    }

    /** Whether the ready messages wait for a worker that is busy with those of other queues. */
    public boolean awaitsBusyWorker(long nowMillis) {
        return parts.consumers().anyServed(consumer -> consumer.isBusyWithOtherQueues(nowMillis));
    }

    /** Whether a consumer holds a due message from before a position, and so presumably works on it or on an earlier one. */
    public boolean hasJobBefore(long position) {
        return dueDeliveries().anyMatch(entry -> entry.consumer() != null && entry.position() < position);
    }

    /**
     * Whether a message from before a position passes a test, among the unsettled ones and a plain queue's delayed retries. A
     * paged-out one is presumed to.
     */
    public boolean hasHeldBefore(long position, Predicate<Message> test) {
        return parts.unacked().entries().anyMatch(entry -> entry.position() < position && test.test(entry.message()))
                || (parts.ready() instanceof PriorityBacklog plain && plain.hasDelayedBefore(position, test));
    }

    private Stream<QueueEntry> dueDeliveries() {
        return parts.unacked().entries().filter(entry -> entry.acquiredCount() < REPEATED_RETURNS && !isPassed(entry));
    }

    /** A worker that has asked for more time is known to work on the message. */
    private boolean isPassed(QueueEntry entry) {
        QueueConsumer consumer = entry.consumer();
        UnackedMessages unacked = parts.unacked();
        return consumer != null
                && consumer.acknowledgedAttempt() != 0
                && UnackedMessages.isEarlier(unacked.attemptAt(entry.position()), consumer.acknowledgedAttempt())
                && !unacked.isExtended(entry);
    }
}
