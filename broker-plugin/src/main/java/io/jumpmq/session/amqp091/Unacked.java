package io.jumpmq.session.amqp091;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.session.ConnectionContext;
import io.jumpmq.session.HeldDeliveries;
import org.jspecify.annotations.Nullable;

/** A delivery that waits for its acknowledgement. */
record Unacked(Source source, Delivery delivery, long deliveredMillis, HeldDeliveries.Hold hold) {
    /** Who was given it: a consumer, or somebody who fetched it. */
    interface Source {
        QueueRecord queueRecord();

        /** Where the queue was then, and waits for the answer. */
        QueuePort queue();

        /** How long it may take to acknowledge a delivery; 0: no limit. */
        default long timeoutMillis(ConnectionContext context) {
            return context.consumerTimeoutMillis(queueRecord());
        }
    }

    /** Somebody fetches. */
    record Fetching(QueueRecord queueRecord, QueuePort queue) implements Source {}

    QueueRecord queue() {
        return source.queueRecord();
    }

    QueuePort port() {
        return source.queue();
    }

    /** Null: it was fetched. */
    @Nullable ChannelConsumer consumer() {
        return source instanceof ChannelConsumer consumer ? consumer : null;
    }

    /** Whether it was given back for its consumer: what the client still says about it means nothing. */
    boolean isTakenBack() {
        return source instanceof ChannelConsumer consumer && consumer.isExpelled();
    }
}
