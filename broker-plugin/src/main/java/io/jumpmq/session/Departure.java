package io.jumpmq.session;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.queue.port.ConsumerExit;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.QueueUnreachableException;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.value.AmqpException;
import org.jspecify.annotations.Nullable;

/** Why a consumer, link, channel, session or connection ends. Both protocols use it. */
public final class Departure {
    private final ConsumerExit exit;
    private final boolean isInterrupted;

    /** The delivery that has timed out; null if the departure has another cause. */
    private final @Nullable Delivery overdue;

    private Departure(ConnectionContext context, boolean isInterrupted, @Nullable Delivery overdue) {
        this.exit = context.broker().queues().consumerExit();
        this.isInterrupted = isInterrupted || exit == ConsumerExit.INTERRUPTED;
        this.overdue = overdue;
    }

    /** Creates the departure of a client that closes, disconnects or causes a protocol error. */
    public static Departure ofClient(ConnectionContext context) {
        return new Departure(context, false, null);
    }

    /**
     * Creates the departure for a channel or connection that the broker or an operator closes, through no fault of the
     * client.
     */
    public static Departure interrupted(ConnectionContext context) {
        return new Departure(context, true, null);
    }

    public static Departure timedOut(ConnectionContext context, Delivery overdue) {
        return new Departure(context, false, overdue);
    }

    /** Creates the departure for a channel, link or connection that the broker closes with this error. */
    public static Departure after(ConnectionContext context, AmqpException failure) {
        if (failure instanceof DeliveryTimeoutException timeout) {
            return timedOut(context, timeout.delivery);
        }
        return failure instanceof QueueUnreachableException ? interrupted(context) : ofClient(context);
    }

    public ConsumerExit exit() {
        return exit;
    }

    /**
     * The settlement with which an unsettled delivery returns to its queue.
     *
     * @param kind see {@link DeliveryMix#departure}
     */
    @SuppressWarnings("ReferenceEquality") // Two queues' deliveries can be equal, so compare identity.
    public Settlement reason(QueueRecord queue, Delivery delivery, Settlement kind) {
        if (isInterrupted) {
            return Settlement.RELEASE;
        } else if (!queue.settings().isolatesFailures()) {
            return Settlement.REQUEUE;
        } else if (overdue == null) {
            return kind;
        }
        return delivery == overdue ? Settlement.TIMEOUT : Settlement.RELEASE;
    }
}
