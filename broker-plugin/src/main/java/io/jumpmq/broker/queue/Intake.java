package io.jumpmq.broker.queue;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.backlog.Backlog;
import io.jumpmq.broker.queue.backlog.Gate;
import io.jumpmq.broker.queue.backlog.QueueLimits;
import io.jumpmq.broker.queue.backlog.QueueOutput;
import io.jumpmq.broker.queue.backlog.QueueStorage;
import io.jumpmq.broker.queue.backlog.RemainingTtl;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.dedup.Deduplication;
import io.jumpmq.broker.queue.dedup.MessageId;
import io.jumpmq.broker.queue.delivery.Deliveries;
import io.jumpmq.broker.queue.delivery.Feed;
import io.jumpmq.broker.queue.delivery.UnackedMessages;
import io.jumpmq.broker.queue.forward.DeadLettering;
import io.jumpmq.broker.queue.log.PublishTicket;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.PublishSource;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.settings.QueueSettings.Overflow;
import io.jumpmq.broker.queue.stats.QueueCounters;
import io.jumpmq.broker.queue.stored.DeathReason;
import io.jumpmq.broker.queue.stored.Stamp;
import org.jspecify.annotations.Nullable;

/** Gives published messages their positions, and passes each to a consumer or into the backlog, or refuses it. */
final class Intake {
    private final Backlog ready;
    private final UnackedMessages unacked;
    private final Gate gate;
    private final Feed feed;
    private final Deliveries deliveries;
    private final DeadLettering deadLetters;
    private final QueueStorage storage;
    private final QueueOutput output;
    private final QueueCounters counters;
    private final Deduplication window;

    Intake(QueueParts parts) {
        this.ready = parts.ready();
        this.unacked = parts.unacked();
        this.gate = parts.gate();
        this.feed = parts.feed();
        this.deliveries = parts.deliveries();
        this.deadLetters = parts.deadLetters();
        this.storage = parts.storage();
        this.output = parts.output();
        this.counters = parts.counters();
        this.window = parts.window();
    }

    /** See {@link MessageQueue#publish}. */
    boolean publish(
            QueueSettings settings,
            Message arriving,
            @Nullable Stamp stamp,
            boolean redelivered,
            @Nullable PublishTicket ticket,
            long nowMillis) {
        PublishSource source = ticket == null ? PublishSource.CLIENT : ticket.source();
        // Honour the remaining-TTL header only if the broker itself has sent the message; see RemainingTtl.
        long ttl = source == PublishSource.BROKER_RETRYING ? RemainingTtl.of(arriving) : QueueEntry.NEVER;
        boolean isMoved = ttl != QueueEntry.NEVER;
        Message message = isMoved ? RemainingTtl.detach(arriving) : arriving;
        MessageId id = window.idOf(message);
        if (id != null && window.knows(id, message, nowMillis)) {
            if (window.discard(message, ticket)) {
                return true;
            }
            id = null; // A duplicate that is exempt from deduplication. Its id is already recorded.
        }
        if (wouldOverflow(settings, message, isMoved) || !ready.prepare(message, source != PublishSource.CLIENT)) {
            refuse(settings, message, ticket, nowMillis);
            return false;
        }
        counters.countPublish();
        if (ready.count() == 0 && unacked.count() == 0) {
            gate.ttlExtension().caughtUp(nowMillis);
        }
        if (id != null) {
            window.prepare(message, nowMillis);
        }
        QueueEntry entry = newEntry(message, stamp, ttl, nowMillis);
        if (redelivered) {
            entry.markPossiblyAcquired();
            ready.markSeen(entry);
        }
        QueueConsumer consumer = deliveries.passThrough(entry, nowMillis);
        if (consumer != null) {
            assert !gate.holds(entry) : "a new message passes the gate at " + gate.position();
            if (consumer.noAck() && id == null) {
                PublishTicket.accept(ticket); // The message is consumed at once, so it need not be stored.
            } else {
                store(id, entry, ticket, nowMillis);
            }
            deliveries.deliver(consumer, entry, nowMillis);
        } else if (id == null
                && feed.limits().forbidWaiting()
                && !gate.holds(entry)
                && gate.ttlExtension().applyTo(nowMillis) == nowMillis
                && settings.deadLetterExchange() == null
                && !output.isReplicated()) {
            // With a TTL of 0 and no consumer ready, the message expires at once, so it need not be stored.
            PublishTicket.accept(ticket);
            deadLetters.die(entry, DeathReason.EXPIRED);
        } else {
            store(id, entry, ticket, nowMillis);
            storage.countHeaders(entry);
            gate.arriving(entry, isMoved, nowMillis);
            ready.append(entry);
            storage.noteMayPageOut();
            feed.dropOverflow();
            feed.dropExpired(nowMillis);
            feed.followUp(deliveries, nowMillis);
            deliveries.noteBacklog(nowMillis);
        }
        return true;
    }

    /**
     * Stores a message. One with a deduplication id is stored even if it is consumed at once, so that the id survives a
     * crash.
     */
    private void store(@Nullable MessageId id, QueueEntry entry, @Nullable PublishTicket ticket, long nowMillis) {
        if (id == null) {
            storage.store(entry, ticket);
        } else {
            window.store(id, entry, ticket, nowMillis);
        }
    }

    private QueueEntry newEntry(Message message, @Nullable Stamp stamp, long maxTtlMillis, long nowMillis) {
        long expiry = Math.min(feed.limits().expiry(message, nowMillis), QueueLimits.later(nowMillis, maxTtlMillis));
        return ready.newEntry(message, storage.newPosition(), expiry, stamp, nowMillis);
    }

    /**
     * Whether the queue's length limit requires refusing the message. Under {@code at-least-once}, dead messages count
     * towards the limit until their dead letters are safe, as in RabbitMQ.
     */
    private boolean wouldOverflow(QueueSettings settings, Message message, boolean isMoved) {
        long dead = settings.deadLettersAtLeastOnce() ? 1 : 0;
        return gate.requiresRefusal(
                message, dead * deadLetters.count() + 1, dead * deadLetters.bytes() + message.bodyBytes(), isMoved);
    }

    private void refuse(QueueSettings settings, Message message, @Nullable PublishTicket ticket, long nowMillis) {
        counters.countRefusal();
        if (settings.overflow() == Overflow.REJECT_PUBLISH_DLX
                && (ticket == null || ticket.source() != PublishSource.BROKER_RETRYING)) {
            // The dead letter gets no stamp. A later leader that found one in the log would conclude that the queue had
            // accepted this publish.
            deadLetters.refused(newEntry(message, null, QueueEntry.NEVER, nowMillis));
        } else if (ticket == null) {
            output.dropped(DeathReason.MAXLEN);
        }
        if (ticket != null) {
            ticket.refused();
        }
    }
}
