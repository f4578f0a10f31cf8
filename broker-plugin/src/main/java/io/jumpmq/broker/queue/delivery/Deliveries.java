package io.jumpmq.broker.queue.delivery;

import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.backlog.Backlog;
import io.jumpmq.broker.queue.backlog.QueueStorage;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.forward.DeadLettering;
import io.jumpmq.broker.queue.limit.Recipient;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.DeliveryHolder;
import io.jumpmq.broker.queue.port.Resumed;
import io.jumpmq.broker.queue.port.Resumption;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.retry.ChosenTimes;
import io.jumpmq.broker.queue.retry.PostponedCount;
import io.jumpmq.broker.queue.retry.Requeue;
import io.jumpmq.broker.queue.retry.Retries;
import io.jumpmq.broker.queue.stats.ConsumerCapacity;
import io.jumpmq.broker.queue.stats.QueueCounters;
import io.jumpmq.broker.queue.stored.DeathReason;
import io.jumpmq.broker.queue.stored.LogListener;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Hands a queue's ready messages to consumers and gets, and keeps them until they are settled. */
public final class Deliveries implements Claimable {
    private final Backlog ready;
    private final Feed feed;
    private final UnackedMessages unacked;
    private final DeliveryMemory memory;
    private final Consumers consumers;
    private final DeadLettering deadLetters;
    private final Retries retries;
    private final Relays relays;
    private final QueueStorage storage;
    private final SkippedDeliveries skipped;
    private final QueueCounters counters;
    private final ConsumerCapacity capacity;

    /** The number of requeues that have begun and not ended. Nothing is delivered meanwhile. */
    private int requeues;

    public Deliveries(
            Backlog ready,
            Feed feed,
            UnackedMessages unacked,
            DeliveryMemory memory,
            Consumers consumers,
            DeadLettering deadLetters,
            Retries retries,
            Relays relays,
            QueueStorage storage,
            QueueCounters counters,
            ConsumerCapacity capacity) {
        this.ready = ready;
        this.feed = feed;
        this.unacked = unacked;
        this.memory = memory;
        this.consumers = consumers;
        this.deadLetters = deadLetters;
        this.retries = retries;
        this.relays = relays;
        this.storage = storage;
        this.skipped = new SkippedDeliveries(storage.states());
        this.counters = counters;
        this.capacity = capacity;
    }

    // Delivering.

    public void deliverReady(long nowMillis) {
        if (requeues > 0) {
            return;
        }
        consumers.prepareDeliveries(nowMillis);
        relays.deliver(this, nowMillis);
        feed.deliver(this, nowMillis);
        retries.reportMemory();
        noteBacklog(nowMillis);
    }

    /** Notes whether messages wait for a consumer. Call it after the backlog has changed without {@link #deliverReady}. */
    public void noteBacklog(long nowMillis) {
        capacity.note(ready.count() > ready.parkedCount(), nowMillis);
    }

    /** See {@link ConsumerCapacity}; 0 without consumers. Any thread may call it. */
    public double consumerCapacity(long nowMillis) {
        return consumers.count() == 0 ? 0 : Math.round(1_000 * capacity.share(nowMillis)) / 1_000.0;
    }

    /** The consumer to which a new message passes straight through; null if it has to wait. */
    public @Nullable QueueConsumer passThrough(QueueEntry entry, long nowMillis) {
        return consumers.control().mayPassThrough(nowMillis)
                        && !retries.suspects().suspectsTenantOf(entry)
                ? feed.passThrough(entry)
                : null;
    }

    /**
     * Whether a consumer may get this ready message now. If so, the caller must deliver it. If not, the message is
     * suspected of making consumers go away or hang, and either it is parked or the consumer is held back.
     */
    public boolean admit(QueueConsumer consumer, QueueEntry entry, long nowMillis) {
        return retries.admit(consumer, entry, nowMillis);
    }

    /** Delivers a message that is not in the backlog. */
    public void deliver(QueueConsumer consumer, QueueEntry entry, long nowMillis) {
        consumer.countDelivery();
        consumers.control().delivered(nowMillis);
        counters.countDelivery(consumer.noAck());
        Delivery delivery = handOut(entry, consumer, consumer.noAck(), nowMillis);
        consumer.sent(delivery.message().footprint());
        memory.delivered(consumer);
        consumers.served(consumer, nowMillis);
        retries.delivered(consumer, entry, nowMillis);
        consumer.endpoint().deliver(consumer, delivery);
    }

    /** Takes the next message for a client's get or an operator's move. Null if none may leave. */
    public @Nullable Delivery get(Recipient asking, boolean noAck, long nowMillis) {
        Recipient recipient = consumers.control().recipientOf(asking);
        QueueEntry entry = feed.fetch(recipient, nowMillis);
        while (entry != null && retries.keepsWaiting(entry, recipient, nowMillis)) {
            ready.restoreParked(entry);
            entry = feed.fetch(recipient, nowMillis);
        }
        if (entry == null) {
            counters.countEmptyGet();
            return null;
        }
        counters.countGet(noAck);
        consumers.control().delivered(nowMillis);
        return handOut(entry, null, noAck, nowMillis);
    }

    private Delivery handOut(QueueEntry entry, @Nullable QueueConsumer consumer, boolean noAck, long nowMillis) {
        retries.correctHeader(entry, nowMillis);
        if (entry.redelivered()) {
            counters.countRedelivery();
            retries.recall(entry);
        }
        if (!entry.relayed()) {
            ready.markSeen(entry);
        }
        feed.handedOut(entry, consumer);
        Delivery delivery;
        if (noAck) {
            feed.sent(entry, consumer);
            consumed(entry);
            delivery = entry.delivery(0);
        } else {
            delivery = entry.delivery(hold(entry, consumer));
            memory.handedOut(entry);
        }
        return feed.labelled(delivery, consumer);
    }

    private void consumed(QueueEntry entry) {
        storage.consumed(entry);
        if (entry.relayed()) {
            relays.settled(entry, Settlement.ACK);
        }
        if (entry.redelivered()) {
            retries.forget(entry);
        }
    }

    /** Leaves a rejected or requeued message to its own queue, if it is relayed. Returns whether it is. */
    private boolean passesBack(QueueEntry entry, Settlement how) {
        if (entry.relayed()) {
            storage.discard(entry);
            retries.forget(entry);
            relays.settled(entry, how);
        }
        return entry.relayed();
    }

    /**
     * Keeps an entry until it is settled, and returns the delivery's attempt number. The consumer is null if the
     * delivery counts against no prefetch limit.
     */
    private int hold(QueueEntry entry, @Nullable QueueConsumer consumer) {
        entry.attach(consumer);
        storage.countHeaders(entry);
        feed.held(entry, consumer);
        if (consumer == null) {
            retries.suspects().released(entry);
        }
        return unacked.add(entry, consumer == null ? null : consumer.endpoint().holder());
    }

    /** Frees the entry's prefetch slot. */
    private void detach(QueueEntry entry) {
        slotFreed(entry.detach());
    }

    private void slotFreed(@Nullable QueueConsumer consumer) {
        if (consumer != null) {
            retries.suspects().settled(consumer);
            memory.settled(consumer);
        }
        consumers.resume(consumer);
    }

    // Claims, by which consumers keep their deliveries across a resumption.

    @Override
    public int claim(LogListener.Stored stored, @Nullable QueueConsumer consumer) {
        Delivery delivery = take(stored, consumer);
        consumers.claimed(consumer);
        return delivery == null ? Resumed.REFUSED : delivery.attempt();
    }

    /** Makes a stored message an unsettled delivery, wherever it is in the backlog. Returns null if it is not ready. */
    public @Nullable Delivery take(LogListener.Stored stored, @Nullable QueueConsumer consumer) {
        QueueEntry entry = ready.remove(stored);
        if (entry == null) {
            return null;
        }
        ready.markSeen(entry);
        retries.recall(entry);
        Delivery delivery = entry.delivery(hold(entry, consumer)).with(stored.message());
        memory.handedOut(entry);
        return delivery;
    }

    @Override
    public int keep(Delivery delivery, @Nullable QueueConsumer consumer) {
        QueueEntry entry = unacked.take(delivery.position(), delivery.attempt());
        if (entry == null) {
            QueueConsumer before = consumers.predecessors().releaseMissing(delivery);
            return before == null
                    ? feed.keepBucket(delivery)
                    : consumers.predecessors().holdMissing(delivery.position(), consumer == null ? before : consumer);
        } else if (entry.consumer() != consumer) {
            detach(entry);
            entry.attach(consumer);
            consumers.claimed(consumer);
        }
        return unacked.add(entry);
    }

    @Override
    public void assign(List<Delivery> deliveries, DeliveryHolder holder) {
        deliveries.forEach(delivery -> unacked.assign(delivery, holder));
    }

    @Override
    public List<Delivery> heldBy(@Nullable DeliveryHolder holder) {
        return holder == null ? List.of() : unacked.heldBy(holder);
    }

    @Override
    public int holdBucket(Resumption.Claim claim, @Nullable QueueConsumer consumer) {
        if (skipped.has(claim.position())) {
            return Resumed.GONE;
        }
        return consumers.hasSingleActive() && consumer != null && claim.bucket() != Delivery.NO_BUCKET
                ? consumers.predecessors().holdMissing(claim.position(), consumer)
                : feed.holdBucket(claim, consumer);
    }

    @Override
    public @Nullable QueueConsumer departed() {
        return consumers.hasSingleActive() ? consumers.predecessors().departed() : null;
    }

    // Settling. A delivery that is not outstanding is ignored.

    public void acknowledge(Delivery delivery, long nowMillis) {
        QueueEntry entry = unacked.take(delivery.position(), delivery.attempt());
        boolean isProcessed = entry != null && provesProcessing(entry);
        if (entry != null) {
            feed.acknowledged(entry, nowMillis);
            noteFinished(entry.consumer(), delivery);
        }
        release(delivery, entry);
        if (entry != null) {
            counters.countAcknowledgement();
            retries.acknowledged(entry, isProcessed, nowMillis);
            consumed(entry);
        }
        deliverAfter(delivery, entry, nowMillis);
    }

    private static void noteFinished(@Nullable QueueConsumer consumer, Delivery delivery) {
        if (consumer != null && (consumer.acknowledgedAttempt() == 0 || followsFinishedWork(consumer, delivery))) {
            consumer.setAcknowledgedAttempt(delivery.attempt());
        }
    }

    /** Whether a consumer has acknowledged an earlier delivery than this one, and no later one. */
    private static boolean followsFinishedWork(QueueConsumer consumer, Delivery delivery) {
        int latest = consumer.acknowledgedAttempt();
        return latest != 0 && UnackedMessages.isEarlier(latest, delivery.attempt());
    }

    /** Whether a delivery's acknowledgement shows that the consumers' service works. A get or a shovel may only move it. */
    private boolean provesProcessing(QueueEntry held) {
        QueueConsumer consumer = held.consumer();
        if (consumer != null) {
            return !Consumers.isShovel(consumer);
        }
        return !held.fetched() || recipientOf(held) == Recipient.RELAY;
    }

    /** Delivers more messages if the settlement has freed a prefetch slot or a bucket. */
    private void deliverAfter(Delivery settled, @Nullable QueueEntry entry, long nowMillis) {
        if (entry != null || Resumed.holdsBucketOnly(settled.attempt())) {
            deliverReady(nowMillis);
        }
    }

    public void defer(Delivery delivery, long nowMillis) {
        QueueEntry entry = unacked.get(delivery.position(), delivery.attempt());
        if (entry != null) {
            feed.finished(entry, nowMillis);
            detach(entry);
            deliverReady(nowMillis);
        }
    }

    public void reject(Delivery delivery, long nowMillis) {
        QueueEntry entry = take(delivery);
        if (entry != null) {
            retries.rejected(entry, nowMillis);
            if (!passesBack(entry, Settlement.REJECT)) {
                deadLetters.die(entry, DeathReason.REJECTED);
            }
        }
        deliverAfter(delivery, entry, nowMillis);
    }

    /** Dead-letters one of this queue's own messages that is ready or unsettled. Returns false if it is neither. */
    public boolean skip(LogListener.Stored stored, long nowMillis) {
        int attempt = unacked.attemptAt(stored.position());
        QueueEntry held = unacked.get(stored.position(), attempt);
        QueueConsumer holder = held == null ? null : held.consumer();
        QueueEntry entry = attempt == 0
                ? ready.remove(stored)
                : take(new Delivery(stored.message(), stored.position(), attempt, 0, 0));
        if (holder != null) {
            holder.notePossibleSkip();
        }
        if (held != null) {
            skipped.add(stored.position());
        }
        if (entry != null) {
            counters.countSkip();
            deadLetters.die(entry, DeathReason.REJECTED);
            deliverReady(nowMillis);
        }
        return entry != null;
    }

    /** Stops deliveries until {@link #endRequeue}, so that no message overtakes one that is not back yet. */
    public void beginRequeue() {
        requeues++;
    }

    /**
     * Puts messages back in their places: those from index {@code from} up to, but not including, {@code to}.
     *
     * @param said the client's settlement. A reject counts as one with requeue, but a relayed message's own queue gets
     *     it unchanged, and applies its own settings
     */
    public void requeue(
            List<Delivery> deliveries, int from, int to, Settlement said, long deliveryLimit, long nowMillis) {
        Settlement how = said == Settlement.REJECT ? Settlement.REQUEUE : said;
        for (int older = from; older < to; older++) {
            Delivery delivery = deliveries.get(older);
            QueueEntry held = unacked.get(delivery.position(), delivery.attempt());
            if (held != null && (how == Settlement.NACK || how == Settlement.REQUEUE || how == Settlement.TIMEOUT)) {
                feed.failed(held, nowMillis);
            }
            Recipient recipient = recipientOf(held);
            QueueConsumer consumer = held == null ? null : held.consumer();
            boolean followsFinishedWork = consumer != null && followsFinishedWork(consumer, delivery);
            QueueEntry entry = take(delivery);
            Requeue requeue =
                    new Requeue(how, recipient, consumer, followsFinishedWork, older, deliveries.size(), deliveryLimit);
            if (entry != null && !passesBack(entry, said) && !retries.restore(entry, requeue, nowMillis)) {
                deadLetters.die(entry, DeathReason.DELIVERY_LIMIT);
            }
        }
    }

    public void endRequeue(long nowMillis) {
        requeues--;
        feed.dropOverflow();
        deliverReady(nowMillis);
    }

    private Recipient recipientOf(@Nullable QueueEntry held) {
        if (held == null || held.consumer() != null) {
            return Recipient.CONSUMER;
        }
        return consumers.control().recipientOf(Recipient.GET);
    }

    /** Puts a message back without a failure. Its key waits until the given time. */
    public void postpone(Delivery delivery, long dueMillis, long nowMillis) {
        QueueEntry held = unacked.get(delivery.position(), delivery.attempt());
        if (held != null) {
            feed.finished(held, nowMillis);
            MessageHeader counted = PostponedCount.raised(held.message().header());
            annotate(
                    held,
                    dueMillis > nowMillis
                            ? ChosenTimes.withEndOfWait(counted, dueMillis, storage.states())
                            : ChosenTimes.without(counted));
        }
        QueueEntry entry = take(delivery);
        if (entry != null && !passesBack(entry, Settlement.RETURN)) {
            retries.postpone(entry, nowMillis);
        }
        feed.dropOverflow();
        deliverReady(nowMillis);
    }

    public void annotate(Delivery delivery, MessageHeader header, long nowMillis) {
        QueueEntry entry = unacked.get(delivery.position(), delivery.attempt());
        if (entry != null) {
            annotate(entry, retries.withChosenTime(entry, feed.unlabelled(header), nowMillis));
        }
    }

    private void annotate(QueueEntry held, MessageHeader header) {
        if (!held.relayed()) {
            unacked.update(held, entry -> storage.annotate(entry, header));
        }
    }

    private @Nullable QueueEntry take(Delivery delivery) {
        return release(delivery, unacked.take(delivery.position(), delivery.attempt()));
    }

    /**
     * Frees the prefetch slot and the bucket of a settled delivery. The entry is null if the delivery was not
     * outstanding.
     */
    private @Nullable QueueEntry release(Delivery delivery, @Nullable QueueEntry entry) {
        if (entry == null) {
            QueueConsumer claimant = consumers.predecessors().releaseMissing(delivery);
            if (claimant == null) {
                feed.releaseBucket(delivery);
            } else {
                slotFreed(claimant);
            }
        } else {
            detach(entry);
            feed.settled(entry);
        }
        return entry;
    }
}
