package io.jumpmq.session.amqp091;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.window.ChannelWindow;
import io.jumpmq.session.ChannelLine;
import io.jumpmq.session.DeliveryTimeouts;
import io.jumpmq.session.HeldDeliveries;
import org.jspecify.annotations.Nullable;

/** A delivery that waits for its acknowledgement. */
record Unacked(
        Source source,
        Delivery delivery,
        long deliveredMillis,
        HeldDeliveries.Hold hold,
        ChannelWindow.@Nullable Sent inWindow)
        implements ChannelLine.Held {
    /** The recipient of a delivery: a consumer, or a basic.get. */
    interface Source extends DeliveryTimeouts.Recipient {
        /**
         * The handle through which the queue was reached when it made the delivery. The settlement must use the same
         * one.
         */
        QueuePort queue();
    }

    /** The source of a basic.get delivery. */
    record Fetching(QueueRecord queueRecord, QueuePort queue) implements Source {}

    /** Replaces the source of a delivery that the broker has requeued while its consumer continues. */
    private record TakenBack(QueueRecord queueRecord, QueuePort queue) implements Source {}

    Unacked takenBack() {
        return new Unacked(new TakenBack(queue(), port()), delivery, deliveredMillis, hold, null);
    }

    QueueRecord queue() {
        return source.queueRecord();
    }

    QueuePort port() {
        return source.queue();
    }

    /** The consumer, or null for a basic.get delivery. */
    @Override
    public @Nullable ChannelConsumer consumer() {
        return source instanceof ChannelConsumer consumer ? consumer : null;
    }

    /**
     * Whether the broker has already requeued the delivery because it, or its consumer, has timed out. A later settlement is
     * ignored.
     */
    @Override
    public boolean isTakenBack() {
        return source instanceof TakenBack || (source instanceof ChannelConsumer consumer && consumer.isExpelled());
    }
}
