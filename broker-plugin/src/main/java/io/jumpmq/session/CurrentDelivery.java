package io.jumpmq.session;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.settings.QueueSettings;

/**
 * The delivery that a client is working on, if it handles one at a time: the oldest that it has neither settled nor
 * {@linkplain ConsumerProgress#hasPassed passed}.
 *
 * @param startMillis the time from which its timeout runs
 * @param timeoutMillis its consumer timeout; 0 for none
 */
public record CurrentDelivery(
        QueueRecord queue, Delivery delivery, long deliveredMillis, long startMillis, long timeoutMillis) {
    /**
     * Whether the client's missed heartbeats count as this delivery's timeout, because its handler may be blocking the
     * thread that sends them. A network failure looks the same, so one timeout must not be enough to give the message up.
     */
    boolean explainsSilence(Heartbeat heartbeat) {
        QueueSettings settings = queue.settings();
        return timeoutMillis > 0
                && settings.retry().incidents().timesOutMessages()
                && settings.deliveryLimit().orElse(Integer.MAX_VALUE) > 0
                && heartbeat.stoppedAt(startMillis);
    }
}
