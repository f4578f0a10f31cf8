package io.jumpmq.session.amqp091;

import static io.jumpmq.session.DeliveryTimeouts.NEVER;

import io.jumpmq.metrics.NodeCounters;
import io.jumpmq.session.CurrentDelivery;
import io.jumpmq.session.DeliveryTimeoutException;
import io.jumpmq.session.DeliveryTimeouts;
import io.jumpmq.session.Departure;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Checks the {@link DeliveryTimeouts} of one channel, and acts on each delivery that has timed out. */
final class ChannelTimeouts {
    private static final long LOOK_MILLIS = 60_000;

    /** How long a client has to subscribe again after a timeout has cancelled its consumer. */
    private static final long RESUBSCRIBE_MILLIS = 10_000;

    private final ChannelMachine channel;
    private final OpenConnection connection;
    private final ChannelSettling settling;
    private final DeliveryTimeouts<Unacked> timeouts;

    private long nextLookMillis = NEVER;

    /** When the channel closes if it has no consumer, because its client has ignored a cancel. */
    private long resubscribeByMillis = NEVER;

    ChannelTimeouts(ChannelMachine channel, OpenConnection connection, ChannelSettling settling) {
        this.channel = channel;
        this.connection = connection;
        this.settling = settling;
        this.timeouts = new DeliveryTimeouts<>(connection.context(), Unacked::source, 0, this::lookBy);
    }

    DeliveryTimeouts<Unacked> timeouts() {
        return timeouts;
    }

    /** Starts the timeout of a new delivery. */
    void delivered(Unacked.Source source, long nowMillis) {
        lookBy(Math.min(nowMillis + LOOK_MILLIS, timeouts.dueMillis(source, nowMillis)));
    }

    private void lookBy(long millis) {
        nextLookMillis = Math.min(nextLookMillis, millis);
    }

    /** Notes that the client has subscribed, and so has not ignored an earlier cancel. */
    void subscribed() {
        resubscribeByMillis = NEVER;
    }

    Optional<CurrentDelivery> currentDelivery() {
        List<CurrentDelivery> first = new ArrayList<>(1);
        settling.forEach((tag, held) -> {
            if (first.isEmpty() && !held.isTakenBack()) {
                timeouts.asCurrent(tag, held).ifPresent(first::add);
            }
        });
        return first.stream().findFirst();
    }

    void onTick(long nowMillis) {
        if (nowMillis >= nextLookMillis) {
            look(nowMillis);
        }
        if (nowMillis >= resubscribeByMillis) {
            resubscribeByMillis = NEVER;
            closeIfIdle();
        }
    }

    /** Some clients ignore a cancel, and would stay idle for ever. They do recover from a closed channel. */
    private void closeIfIdle() {
        if (channel.isOpen() && !channel.consuming().hasConsumers()) {
            close(new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    "delivery acknowledgement on channel " + channel.number()
                            + " timed out, and the client did not subscribe again within " + RESUBSCRIBE_MILLIS
                            + " ms after its consumer was cancelled"));
        }
    }

    private void close(AmqpException failure) {
        connection.during(0);
        connection.fail(channel.number(), failure);
    }

    /**
     * Checks the deliveries when a timeout is due, and also once a minute, because a policy may have changed the
     * timeout.
     */
    private void look(long nowMillis) {
        nextLookMillis = settling.outstanding() == 0 ? NEVER : nowMillis + LOOK_MILLIS;
        Map<Long, Unacked> late = new LinkedHashMap<>();
        DeliveryTimeouts.Review<Unacked> review = timeouts.review();
        settling.forEach((tag, delivery) -> {
            if (delivery.isTakenBack()) {
                return;
            }
            long due = review.dueMillis(tag, delivery);
            if (due <= nowMillis) {
                late.put(tag, delivery);
            }
            lookBy(Math.max(due, nowMillis + 1));
        });
        late.forEach(this::timeOut);
    }

    /**
     * Handles a delivery that has timed out by closing its channel. As in RabbitMQ, only the consumer is cancelled if
     * its queue is a quorum queue, the client supports cancel notifications, and the channel is not transactional.
     * In the queue type elastic, a consumer that has settled later deliveries loses only this one.
     */
    private void timeOut(long tag, Unacked delivery) {
        if (!channel.isOpen() || delivery.isTakenBack()) {
            return;
        }
        ChannelConsumer consumer = delivery.consumer();
        long timeout = timeouts.allowedMillis(tag, delivery);
        connection.context().broker().counters().events().count(NodeCounters.Event.CONSUMER_TIMED_OUT);
        boolean isTransactional = channel.mode() instanceof TransactionMode;
        if (timeouts.isPassed(tag, delivery) && !isTransactional) {
            settling.takeBack(tag, delivery);
            return;
        }
        connection
                .context()
                .listener()
                .channelFailed(
                        channel.number(),
                        (consumer == null ? "basic.get delivery" : "consumer '" + consumer.tag() + "'") + " from "
                                + delivery.queue() + " has not been acknowledged within " + timeout
                                + " ms (delivery tag " + tag
                                + "); to allow more time, raise consumer_timeout or the queue's x-consumer-timeout");
        if (consumer != null && delivery.queue().settings().quorum() && connection.wantsCancels() && !isTransactional) {
            if (channel.consuming().expel(consumer, Departure.timedOut(connection.context(), delivery.delivery()))) {
                resubscribeByMillis = connection.nowMillis() + RESUBSCRIBE_MILLIS;
            }
            return;
        }
        close(new DeliveryTimeoutException(
                delivery.delivery(),
                "delivery acknowledgement on channel " + channel.number()
                        + " timed out. Timeout value used: " + timeout
                        + " ms. This timeout value can be configured, see consumers doc guide to learn"
                        + " more"));
    }
}
