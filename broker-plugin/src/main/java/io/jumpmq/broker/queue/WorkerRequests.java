package io.jumpmq.broker.queue;

import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.DeliveryRequest;
import io.jumpmq.broker.queue.port.DeliveryRequest.Outcome;
import io.jumpmq.broker.queue.settings.RetrySettings;
import java.util.OptionalLong;

/** Carries out {@linkplain DeliveryRequest workers' requests} on the queue's loop. It has no state of its own. */
public final class WorkerRequests {
    private final QueueParts parts;
    private final RetrySettings retry;

    WorkerRequests(QueueParts parts, RetrySettings retry) {
        this.parts = parts;
        this.retry = retry;
    }

    public Outcome apply(Delivery delivery, DeliveryRequest request, long nowMillis) {
        QueueEntry held = parts.unacked().get(delivery.position(), delivery.attempt());
        if (!request.endsDelivery()) {
            return parts.unacked().extend(delivery) ? Outcome.DONE : Outcome.NOT_HELD;
        }
        long millis = Math.max(request.millis(), retry.floorMillis());
        if (held == null) {
            parts.deliveries().postpone(delivery, nowMillis, nowMillis); // It may still hold its bucket.
            return Outcome.NOT_HELD;
        } else if (request.verb() == DeliveryRequest.Verb.BACK_OFF) {
            backOff(delivery, held, Math.min(millis, retry.maxMillis()), nowMillis);
            return Outcome.DONE;
        }
        parts.deliveries().postpone(delivery, nowMillis + millis, nowMillis);
        return held.relayed() ? Outcome.RETURNED : Outcome.DONE;
    }

    private void backOff(Delivery delivery, QueueEntry held, long millis, long nowMillis) {
        OptionalLong ownMillis = parts.retries().backedOff(held, nowMillis);
        if (ownMillis.isPresent()) {
            parts.deliveries().postpone(delivery, nowMillis + Math.max(millis, ownMillis.getAsLong()), nowMillis);
        } else {
            parts.backOffs().add(parts.ready().tenantOf(held), nowMillis + millis, nowMillis);
            // A back-off holds its message with all others, so that an operator can release them together.
            parts.deliveries().postpone(delivery, nowMillis, nowMillis);
        }
    }

    /** Runs an action once the log has been given the effects of all requests so far. */
    public void whenWritten(Runnable action) {
        parts.storage().annotations().whenWritten(action);
    }

    /** Ends a tenant's back-off for an operator. */
    public void endBackOff(String tenant, long nowMillis) {
        parts.backOffs().end(tenant, nowMillis);
        parts.deliveries().deliverReady(nowMillis);
    }

    /** Whether a back-off stops all deliveries of the queue or of a tenant. */
    public boolean hasBackOff(long nowMillis) {
        return parts.backOffs().isAnyWaiting(nowMillis);
    }

    /** See {@link DeliveryControl#backOffMillis}. Any thread may call it. */
    public OptionalLong backOffMillis(long nowMillis) {
        return parts.control().backOffMillis(nowMillis);
    }
}
