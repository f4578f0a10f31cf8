package io.jumpmq.session;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.queue.port.ConsumerExit;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.QueueUnreachableException;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.value.AmqpException;
import org.jspecify.annotations.Nullable;

/**
 * Describes why a consumer, link, channel, session or connection ends, and decides from that which of its unsettled
 * deliveries count as failed attempts. Both protocols use it. To guess which message crashed a client, it compares the
 * deliveries of all consumers that end together. The caller must therefore {@link #include} every delivery before it
 * asks for the first {@link #reason}.
 */
public final class Departure {
    private enum Cause {
        CLOSED,
        FAILED,
        TIMED_OUT,
        INTERRUPTED
    }

    private final Cause cause;
    private final ConsumerExit exit;

    /** The number of unsettled deliveries that the client may have been processing when it failed. */
    private int suspects;

    /** The delivery that has timed out, or else the one most likely to have crashed the client (the prime suspect). */
    private @Nullable Delivery blamed;

    private long blamedSinceMillis;

    private Departure(ConnectionContext context, Cause cause) {
        this.exit = context.broker().queues().consumerExit();
        this.cause = exit == ConsumerExit.INTERRUPTED ? Cause.INTERRUPTED : cause;
    }

    /** Creates the departure of a client that closes normally and reports no error. */
    public static Departure closed(ConnectionContext context) {
        return new Departure(context, Cause.CLOSED);
    }

    /** Creates the departure of a client that has disconnected, has caused a protocol error, or reports an error. */
    public static Departure failed(ConnectionContext context) {
        return new Departure(context, Cause.FAILED);
    }

    /**
     * Creates the departure for a channel or connection that the broker or an operator closes, through no fault of the
     * client.
     */
    public static Departure interrupted(ConnectionContext context) {
        return new Departure(context, Cause.INTERRUPTED);
    }

    public static Departure timedOut(ConnectionContext context, Delivery overdue) {
        Departure departure = new Departure(context, Cause.TIMED_OUT);
        departure.blamed = overdue;
        return departure;
    }

    /** Creates the departure for a channel, link or connection that the broker closes with this error. */
    public static Departure after(ConnectionContext context, AmqpException failure) {
        if (failure instanceof DeliveryTimeoutException timeout) {
            return timedOut(context, timeout.delivery);
        }
        return failure instanceof QueueUnreachableException ? interrupted(context) : failed(context);
    }

    /** Whether the client has neither failed nor timed out. */
    public boolean isOrderly() {
        return cause == Cause.CLOSED || cause == Cause.INTERRUPTED;
    }

    public ConsumerExit exit() {
        return exit;
    }

    /**
     * Records an unsettled delivery, and updates the prime suspect: the delivery most likely to have crashed the
     * client. That is the one that has been requeued most often, and among equals the oldest, because most clients
     * process their deliveries in order. A message that was never requeued is never the prime suspect.
     *
     * @param isCancelled whether the delivery's consumer has been cancelled. Ending an AMQP 1.0 link counts as a cancel
     */
    public void include(QueueRecord queue, Delivery delivery, boolean isCancelled, long deliveredMillis) {
        if (!isSuspect(isCancelled)) {
            return;
        }
        suspects++;
        boolean isLikelier = blamed == null
                || delivery.returns() > blamed.returns()
                || (delivery.returns() == blamed.returns() && deliveredMillis < blamedSinceMillis);
        if (isLikelier && delivery.returns() > 0 && queue.settings().isolatesFailures()) {
            blamed = delivery;
            blamedSinceMillis = deliveredMillis;
        }
    }

    private boolean isSuspect(boolean isCancelled) {
        return cause == Cause.FAILED || (cause == Cause.CLOSED && !isCancelled);
    }

    /** The settlement with which a delivery returns to its queue. It tells the queue whether to count a failure. */
    @SuppressWarnings("ReferenceEquality") // Two queues' deliveries can be equal, so compare identity.
    public Settlement reason(QueueRecord queue, Delivery delivery, boolean isCancelled) {
        if (cause == Cause.INTERRUPTED) {
            return Settlement.RELEASE;
        } else if (!queue.settings().isolatesFailures()) {
            return Settlement.REQUEUE;
        } else if (!isSuspect(isCancelled)) {
            return cause == Cause.TIMED_OUT && delivery == blamed ? Settlement.NACK : Settlement.RELEASE;
        } else if (suspects == 1) {
            return Settlement.ABANDON;
        }
        return delivery == blamed ? Settlement.PRIME_SUSPECT : Settlement.SUSPECT;
    }
}
