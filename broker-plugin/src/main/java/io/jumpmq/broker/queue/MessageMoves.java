package io.jumpmq.broker.queue;

import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.Browsed;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.stored.LogListener;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Gives redrives, retirements and operators access to single messages, apart from the queue's order of delivery. It
 * runs on the queue's loop.
 */
public final class MessageMoves {
    private final QueueParts parts;

    MessageMoves(QueueParts parts) {
        this.parts = parts;
    }

    /** Reads a page of messages from a position on, without delivering them. */
    public void browse(long position, Receiver<Browsed> receiver) {
        long end = parts.storage().nextPosition();
        Browsing browsing = new Browsing(position, end);
        if (position < end) {
            parts.unacked().entries().forEach(browsing::offer);
            parts.ready().forEachHeld(browsing::offer);
        }
        browsing.finish(parts.storage(), receiver);
    }

    /**
     * Takes a message that {@link #browse} has returned out of the backlog, wherever it is, and makes it an unsettled
     * delivery. Returns null if the message is no longer ready.
     */
    public @Nullable Delivery take(LogListener.Stored stored, long nowMillis) {
        Delivery delivery = parts.deliveries().take(stored, null);
        parts.feed().followUp(parts.deliveries(), nowMillis);
        return delivery;
    }

    /** Passes another queue's delivery to a consumer; see {@code QueuePort.relay}. */
    public void relay(Delivery delivery, boolean isSuspect, Receiver<Optional<Settlement>> answer, long nowMillis) {
        if (!parts.relays().accepts()) {
            answer.receive(Optional.empty());
            return;
        }
        QueueEntry entry = parts.ready()
                .newEntry(delivery.message(), parts.storage().newPosition(), QueueEntry.NEVER, null, nowMillis);
        entry.raiseCounts(delivery.acquiredCount(), delivery.deliveryCount());
        if (delivery.redelivered()) {
            entry.markPossiblyAcquired();
        }
        parts.relays().add(entry, isSuspect, answer, nowMillis);
        parts.deliveries().deliverReady(nowMillis);
    }

    boolean isUnsettled(Delivery delivery) {
        return parts.unacked().get(delivery.position(), delivery.attempt()) != null;
    }

    /** Whether an outstanding delivery's message is suspected of making consumers go away. */
    public boolean isSuspect(Delivery delivery) {
        return parts.retries().suspects().isSuspect(delivery.position());
    }

    /** When an outstanding delivery's message expires; {@link QueueEntry#NEVER} if it does not. */
    public long expiryOf(Delivery delivery) {
        QueueEntry entry = parts.unacked().get(delivery.position(), delivery.attempt());
        return entry == null ? QueueEntry.NEVER : parts.gate().ttlExtension().applyTo(entry.expiresAtMillis());
    }
}
