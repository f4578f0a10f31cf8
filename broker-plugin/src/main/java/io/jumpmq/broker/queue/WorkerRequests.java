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
        boolean backsOff = request.verb() == DeliveryRequest.Verb.BACK_OFF;
        if (held != null && backsOff) {
            parts.backOffs()
                    .add(parts.ready().tenantOf(held), nowMillis + Math.min(millis, retry.maxMillis()), nowMillis);
        }
        // A back-off holds its message with all others, so that an operator can release them together.
        parts.deliveries().postpone(delivery, backsOff ? nowMillis : nowMillis + millis, nowMillis);
        if (held == null) {
            return Outcome.NOT_HELD;
        }
        return held.relayed() && !backsOff ? Outcome.RETURNED : Outcome.DONE;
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
