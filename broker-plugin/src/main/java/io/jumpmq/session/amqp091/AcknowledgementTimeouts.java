package io.jumpmq.session.amqp091;

import io.jumpmq.metrics.NodeCounters;
import io.jumpmq.session.CurrentDelivery;
import io.jumpmq.session.DeliveryTimeoutException;
import io.jumpmq.session.Departure;
import io.jumpmq.session.Extensions;
import io.jumpmq.session.Handlers;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/** Enforces the consumer timeout for the unacknowledged deliveries of one channel. */
final class AcknowledgementTimeouts {
    private static final long LOOK_MILLIS = 60_000;
    private static final long NEVER = Long.MAX_VALUE;

    /** How long a client has to subscribe again after a timeout has cancelled its consumer. */
    private static final long RESUBSCRIBE_MILLIS = 10_000;

    private final ChannelMachine channel;
    private final OpenConnection connection;
    private final ChannelSettling settling;

    private final Extensions extensions = new Extensions();
    private final Handlers sharedHandler = new Handlers(1);

    private long nextLookMillis = NEVER;

    /** When the channel closes if it has no consumer, because its client has ignored a cancel. */
    private long resubscribeByMillis = NEVER;

    AcknowledgementTimeouts(ChannelMachine channel, OpenConnection connection, ChannelSettling settling) {
        this.channel = channel;
        this.connection = connection;
        this.settling = settling;
    }

    /** Starts the timeout of a new delivery. */
    void delivered(Unacked.Source source, long nowMillis) {
        nextLookMillis = Math.min(nextLookMillis, Math.min(nowMillis + LOOK_MILLIS, due(nowMillis, source)));
    }

    /** Notes that the client has settled or extended a delivery, and so has not stopped at an earlier one. */
    void reached(long tag, Unacked held) {
        ChannelConsumer consumer = held.consumer();
        if (consumer != null && held.queue().settings().retry().incidents().timesOutMessages()) {
            long timeoutMillis = consumer.timeoutMillis(connection.context());
            consumer.progress.settled(tag, connection.nowMillis(), timeoutMillis);
            consumer.progressInTime.settled(held.deliveredMillis(), connection.nowMillis(), timeoutMillis);
        }
    }

    /** See {@link Extensions#extend}. */
    void extend(long tag, Unacked held, long millis) {
        long dueMillis = extensions.extend(tag, held.queue(), millis, connection.nowMillis(), () -> reached(tag, held));
        nextLookMillis = Math.min(nextLookMillis, dueMillis);
    }

    boolean isExtended(long tag) {
        return extensions.has(tag);
    }

    /** Notes that a delivery is settled or taken back. */
    void ended(long tag, Unacked held) {
        if (extensions.has(tag)) {
            long nowMillis = connection.nowMillis();
            extensions.end(tag, handlersOf(held), nowMillis, held.source().timeoutMillis(connection.context()));
            nextLookMillis = Math.min(nextLookMillis, nowMillis);
        }
    }

    /** Notes that the client has subscribed, and so has not ignored an earlier cancel. */
    void subscribed() {
        resubscribeByMillis = NEVER;
    }

    /** The time from which a delivery's timeout runs. A task with a countdown counts as delivered when it is due. */
    private long startOf(long tag, Unacked held) {
        ChannelConsumer consumer = held.consumer();
        long freeMillis = handlersOf(held).startOf(tag, held.deliveredMillis());
        if (consumer == null || !held.queue().settings().retry().incidents().timesOutMessages()) {
            return freeMillis;
        }
        long startMillis = consumer.progress.startOf(tag, freeMillis);
        OptionalLong eta = CeleryEta.of(held.delivery().message());
        if (eta.isEmpty()) {
            return startMillis;
        }
        long dueMillis =
                connection.nowMillis() + eta.getAsLong() - channel.loop().wallMillis();
        return Math.max(startMillis, consumer.progressInTime.startOf(dueMillis, dueMillis));
    }

    private Handlers handlersOf(Unacked delivery) {
        ChannelConsumer consumer = delivery.consumer();
        return consumer == null || consumer.ownHandlers == null ? sharedHandler : consumer.ownHandlers;
    }

    private static boolean isPassed(long tag, Unacked delivery) {
        ChannelConsumer consumer = delivery.consumer();
        return consumer != null && consumer.progress.hasPassed(tag);
    }

    /** Empty while the client has an extension, because it then does not count as hanging. */
    Optional<CurrentDelivery> currentDelivery() {
        if (!extensions.isEmpty()) {
            return Optional.empty();
        }
        List<CurrentDelivery> first = new ArrayList<>(1);
        settling.forEach((tag, held) -> {
            if (first.isEmpty()
                    && !held.isTakenBack()
                    && !isPassed(tag, held)
                    && startOf(tag, held) <= connection.nowMillis()) {
                long timeout = held.source().timeoutMillis(connection.context());
                first.add(new CurrentDelivery(
                        held.queue(), held.delivery(), held.deliveredMillis(), startOf(tag, held), timeout));
            }
        });
        return first.stream().findFirst();
    }

    private long due(long startMillis, Unacked.Source source) {
        long timeout = source.timeoutMillis(connection.context());
        return timeout == 0 ? NEVER : startMillis + timeout;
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
        Extensions.Review review = extensions.review();
        settling.forEach((tag, delivery) -> {
            if (delivery.isTakenBack()) {
                return;
            }
            long usualMillis = due(startOf(tag, delivery), delivery.source());
            long due = review.dueMillis(tag, handlersOf(delivery), isPassed(tag, delivery), usualMillis);
            if (due <= nowMillis) {
                late.put(tag, delivery);
            }
            nextLookMillis = Math.min(nextLookMillis, Math.max(due, nowMillis + 1));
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
        long timeout = extensions.timeoutMillis(tag, delivery.source().timeoutMillis(connection.context()));
        connection.context().broker().counters().events().count(NodeCounters.Event.CONSUMER_TIMED_OUT);
        boolean isTransactional = channel.mode() instanceof TransactionMode;
        if (isPassed(tag, delivery) && !isTransactional) {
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
