package io.jumpmq.management.metrics;

import io.jumpmq.broker.queue.stored.DeathReason;
import io.jumpmq.broker.runtime.DeathCounters;
import io.jumpmq.broker.runtime.DeathCounters.Strategy;
import io.jumpmq.metrics.ChannelCounters;
import io.jumpmq.metrics.DeliveryCounters;
import io.jumpmq.metrics.DropCounters;
import io.jumpmq.metrics.DropReason;
import java.util.function.ToLongFunction;

/**
 * RabbitMQ's global counters: message counts by protocol and queue type. AMQP 1.0 messages are counted under the
 * protocol {@code amqp091} too.
 */
final class MessageMetrics {
    private static final String PROTOCOL = "amqp091";
    private static final String CLASSIC = "rabbit_classic_queue";
    private static final String QUORUM = "rabbit_quorum_queue";

    private final LoopTotals sums;

    MessageMetrics(LoopTotals sums) {
        this.sums = sums;
    }

    void addTo(MetricFamilies families) {
        global(families, "received", "Messages received", ChannelCounters::published);
        global(
                families,
                "received_confirm",
                "Messages received from publishers that expect confirms",
                ChannelCounters::publishedToConfirm);
        global(families, "routed", "Messages routed to a queue", ChannelCounters::messagesRouted);
        global(families, "confirmed", "Messages confirmed", ChannelCounters::confirmed);
        global(families, "unroutable_dropped", "Unroutable messages dropped", ChannelCounters::dropped);
        global(families, "unroutable_returned", "Unroutable messages returned", ChannelCounters::returned);
        for (boolean quorum : new boolean[] {false, true}) {
            global(
                    families,
                    quorum,
                    "delivered",
                    "Messages delivered or fetched",
                    counters ->
                            counters.delivered() + counters.deliveredNoAck() + counters.got() + counters.gotNoAck());
            global(families, quorum, "redelivered", "Messages redelivered", DeliveryCounters::redelivered);
            global(families, quorum, "acknowledged", "Messages acknowledged", DeliveryCounters::acknowledgements);
            global(
                    families,
                    quorum,
                    "delivered_consume_auto_ack",
                    "Messages delivered with automatic acknowledgement",
                    DeliveryCounters::deliveredNoAck);
            global(
                    families,
                    quorum,
                    "delivered_consume_manual_ack",
                    "Messages delivered with manual acknowledgement",
                    DeliveryCounters::delivered);
            global(
                    families,
                    quorum,
                    "delivered_get_auto_ack",
                    "Messages fetched with automatic acknowledgement",
                    DeliveryCounters::gotNoAck);
            global(
                    families,
                    quorum,
                    "delivered_get_manual_ack",
                    "Messages fetched with manual acknowledgement",
                    DeliveryCounters::got);
            global(families, quorum, "get_empty", "Fetches from empty queues", DeliveryCounters::getEmpty);
        }
        deaths(families);
    }

    /** JumpMQ's own family: every message that the node dropped, by reason. */
    static void addDrops(MetricFamilies own, DropCounters drops) {
        for (DropReason reason : DropReason.values()) {
            own.counter(
                    "messages_dropped",
                    "Messages that the broker discarded",
                    drops.total(reason),
                    "reason",
                    reason.label());
        }
    }

    /**
     * The dead-letter counters. As in RabbitMQ, messages that were dropped for lack of a dead-letter exchange count
     * under the strategy {@code disabled}.
     */
    private void deaths(MetricFamilies families) {
        for (DeathReason reason : DeathReason.values()) {
            for (Strategy strategy : Strategy.values()) {
                if (reason != DeathReason.DELIVERY_LIMIT && strategy != Strategy.AT_LEAST_ONCE) {
                    deaths(families, reason.text(), false, strategy, counters -> counters.of(false, strategy, reason));
                }
                deaths(families, reason.text(), true, strategy, counters -> counters.of(true, strategy, reason));
            }
        }
        deaths(families, "confirmed", true, Strategy.AT_LEAST_ONCE, DeathCounters::ofConfirmed);
    }

    private void deaths(
            MetricFamilies families, String what, boolean quorum, Strategy strategy, ToLongFunction<DeathCounters> of) {
        families.counter(
                "global_messages_dead_lettered_" + what,
                what.equals("confirmed")
                        ? "At-least-once dead letters confirmed by their target queues"
                        : "Messages dead-lettered, or dropped where that is disabled",
                sums.deaths(of),
                "queue_type",
                quorum ? QUORUM : CLASSIC,
                "dead_letter_strategy",
                strategy.text());
    }

    private void global(MetricFamilies families, String name, String help, ToLongFunction<ChannelCounters> of) {
        families.counter("global_messages_" + name, help, sums.channels(of), "protocol", PROTOCOL);
    }

    private void global(
            MetricFamilies families, boolean quorum, String name, String help, ToLongFunction<DeliveryCounters> of) {
        families.counter(
                "global_messages_" + name,
                help,
                sums.deliveries(quorum, of),
                "protocol",
                PROTOCOL,
                "queue_type",
                quorum ? QUORUM : CLASSIC);
    }
}
