package io.jumpmq.broker.queue.delivery;

import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.backlog.Gate;
import io.jumpmq.broker.queue.backlog.KeyWait;
import io.jumpmq.broker.queue.backlog.PagedSequence;
import io.jumpmq.broker.queue.backlog.Pager;
import io.jumpmq.broker.queue.backlog.PriorityBacklog;
import io.jumpmq.broker.queue.backlog.QueueLimits;
import io.jumpmq.broker.queue.backlog.QueueOutput;
import io.jumpmq.broker.queue.backlog.QueueStorage;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.forward.DeadLettering;
import io.jumpmq.broker.queue.limit.Recipient;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.retry.Retries;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stored.DeathReason;
import org.jspecify.annotations.Nullable;

/**
 * Feeds all consumers from the head of a {@link PriorityBacklog}. Their {@link Dispatcher} chooses one for each
 * message.
 */
public final class HeadFeed implements Feed {
    /**
     * A queue from which no messages leave keeps this much of its head in memory, so that a new consumer gets messages
     * while the next ones are loaded.
     */
    private static final long HEAD_BYTES = 2L * Pager.MAX_LOAD_BYTES;

    private final PriorityBacklog ready;
    private final Gate gate;
    private final Consumers consumers;
    private final UnackedMessages unacked;
    private final DeadLettering deadLetters;
    private final QueueStorage storage;
    private final QueueOutput output;
    private QueueLimits limits;

    /** Null until a single active consumer asks for assignment headers. */
    private @Nullable QueueAssignment assignment;

    public HeadFeed(
            QueueSettings settings,
            PriorityBacklog ready,
            Gate gate,
            Consumers consumers,
            UnackedMessages unacked,
            DeadLettering deadLetters,
            QueueStorage storage,
            QueueOutput output) {
        this.limits = new QueueLimits(settings);
        this.ready = ready;
        this.gate = gate;
        this.consumers = consumers;
        this.unacked = unacked;
        this.deadLetters = deadLetters;
        this.storage = storage;
        this.output = output;
    }

    @Override
    public void adopt(QueueSettings settings, long nowMillis) {
        limits = new QueueLimits(settings);
    }

    @Override
    public QueueLimits limits() {
        return limits;
    }

    @Override
    public void dropOverflow() {
        while (gate.requiresDrop()) {
            ready.unparkHead();
            if (!ready.hasDeliverable()) {
                return;
            } else if (ready.head() == null) {
                load(ready.next(), deadLetters.isBehind());
                return;
            } else if (!setsAside(ready.next())) {
                deadLetters.die(ready.take(), DeathReason.MAXLEN);
            }
        }
    }

    @Override
    public void dropExpired(long nowMillis) {
        while (ready.count() > 0) {
            if (gate.isClosed() && setsAside(ready.next())) {
                continue;
            }
            PagedSequence first = ready.nextToExpire(nowMillis, !deadLetters.isBehind());
            if (first == null || expiryOf(first) > nowMillis) {
                return;
            } else if (first.head() == null) {
                load(first, true);
            } else if (!setsAside(first)) {
                deadLetters.die(first.take(), DeathReason.EXPIRED);
            }
        }
    }

    /** Lets other messages pass a sequence's head, if that is in memory and must wait for its key's old queue on a ring. */
    private boolean setsAside(PagedSequence sequence) {
        QueueEntry head = sequence.head();
        KeyWait wait = head == null || gate.holds(head.position()) ? null : gate.waitOf(head);
        if (wait != null) {
            ready.setAside(sequence, wait);
        }
        return wait != null;
    }

    @Override
    public long nextDeadline() {
        PagedSequence first = ready.nextToExpire(Long.MIN_VALUE, !deadLetters.isBehind());
        return first == null ? QueueEntry.NEVER : expiryOf(first);
    }

    private long expiryOf(PagedSequence sequence) {
        return gate.ttlExtension().applyTo(sequence.headExpiresAtMillis());
    }

    @Override
    public @Nullable QueueConsumer passThrough(QueueEntry entry) {
        QueueConsumer consumer = ready.count() == ready.parkedCount() && !gate.holds(entry) ? receiverOf(entry) : null;
        if (consumer != null) {
            ready.passed(entry);
        }
        return consumer;
    }

    @Override
    public @Nullable QueueConsumer receiverOfRelayed(QueueEntry entry, long nowMillis) {
        return receiverOf(entry);
    }

    /** As {@link Consumers#next}, but a consumer that asks for assignment headers waits until its number is safe. */
    private @Nullable QueueConsumer receiverOf(QueueEntry entry) {
        QueueConsumer consumer = consumers.next(entry);
        return consumer == null || !wantsAssignment(consumer) || assignment().isReadyFor(consumer) ? consumer : null;
    }

    private boolean wantsAssignment(QueueConsumer consumer) {
        return consumer.options().assignmentHeaders() && consumers.hasSingleActive();
    }

    private QueueAssignment assignment() {
        if (assignment == null) {
            assignment = new QueueAssignment(storage, output);
        }
        return assignment;
    }

    private void reviewAssignment(long nowMillis) {
        QueueConsumer active = consumers.active();
        if (active != null && wantsAssignment(active)) {
            assignment().reserveFor(active, nowMillis);
        } else if (assignment != null) {
            assignment.expire();
        }
    }

    @Override
    public Delivery labelled(Delivery delivery, @Nullable QueueConsumer consumer) {
        return assignment == null ? delivery : assignment.addTo(delivery, consumer);
    }

    @Override
    public MessageHeader unlabelled(MessageHeader header) {
        return assignment == null ? header : header.without(AssignmentNumbers.HEADER);
    }

    @Override
    public void deliver(Deliveries deliveries, long nowMillis) {
        boolean hasDelivered = false;
        for (QueueEntry next = next(nowMillis); next != null; next = next(nowMillis)) {
            QueueConsumer consumer = consumers.control().mayDeliver(nowMillis) ? receiverOf(next) : null;
            if (consumer == null) {
                break;
            } else if (deliveries.admit(consumer, next, nowMillis)) {
                deliveries.deliver(consumer, ready.take(), nowMillis);
                hasDelivered = true;
            }
        }
        reviewAssignment(nowMillis);
        readAhead(hasDelivered);
        consumers.endWaits(this);
    }

    @Override
    public void followUp(Deliveries deliveries, long nowMillis) {
        readAhead(false);
        if (ready.lagBytes() > HEAD_BYTES && isOnlyGrowing() && isAllStored()) {
            ready.pageOutTail(HEAD_BYTES); // More in memory would only lengthen GC pauses for all queues.
        }
    }

    /** Whether no consumer, length limit or expiry will remove the head. */
    private boolean isOnlyGrowing() {
        return consumers.count() == 0
                && !limits.requireDrop(Long.MAX_VALUE, Long.MAX_VALUE)
                && nextDeadline() == QueueEntry.NEVER;
    }

    private boolean isAllStored() {
        return storage.log().loads() && storage.persistent.count() >= ready.count();
    }

    @Override
    public @Nullable QueueEntry fetch(Recipient recipient, long nowMillis) {
        return consumers.control().allows(recipient, nowMillis) && next(nowMillis) != null ? ready.take() : null;
    }

    @Override
    public boolean isLoading() {
        return ready.next().isHeadComing();
    }

    @Override
    public boolean isLoadingFor(QueueConsumer consumer) {
        return isLoading() || (assignment != null && assignment.delays(consumer));
    }

    /** The next message that has neither expired nor to wait; null if none is ready, or it is paged out. */
    private @Nullable QueueEntry next(long nowMillis) {
        dropExpired(nowMillis);
        QueueEntry head = ready.head();
        return head == null || ready.isGated(head.position()) ? null : head;
    }

    @Override
    public boolean awaitsLoad(boolean accumulates, long nowMillis) {
        if (next(nowMillis) != null || !ready.hasDeliverable()) {
            return false;
        }
        load(ready.next(), accumulates);
        return !ready.next().isStopped();
    }

    /**
     * Loads the head if the queue has consumers. It reads further ahead only while they take messages; otherwise the
     * same messages could be loaded and paged out again forever.
     */
    private void readAhead(boolean hasDelivered) {
        if (consumers.count() > 0
                && storage.pagedOut.count() > 0
                && ready.next().isRunningLow()
                && (hasDelivered || ready.head() == null)) {
            load(ready.next(), true);
        }
    }

    private void load(PagedSequence sequence, boolean accumulates) {
        long outstanding = unacked.footprint()
                + deadLetters.indexBytes()
                + (long) ready.delayedCount() * Retries.KEY_BYTES
                + sequence.nextBytes();
        sequence.load(Pager.MAX_LOAD_MESSAGES, ready.share(output.keepBytes()), accumulates ? outstanding : 0);
    }
}
