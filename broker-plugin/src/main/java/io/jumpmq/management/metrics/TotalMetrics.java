package io.jumpmq.management.metrics;

import io.jumpmq.broker.queue.stats.QueueSums;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.stats.Statistics;
import io.jumpmq.metrics.ChannelCounters;
import io.jumpmq.metrics.DeliveryCounters;
import io.jumpmq.metrics.SocketCounters;
import io.jumpmq.session.ChannelInfo;
import io.jumpmq.session.ConnectionInfo;
import io.jumpmq.session.ConsumerInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;

/** Sums over all queues, channels and connections. */
final class TotalMetrics {
    /** If an event loop is stuck, the scrape must still report that in time. It then lacks the totals of channels. */
    private static final long LOOP_PATIENCE_SECONDS = 3;

    private static final String PROTOCOL = "amqp091";

    private record Gauge(String name, String help, ToLongFunction<ChannelInfo> of) {}

    private static final List<Gauge> CHANNEL_GAUGES = List.of(
            new Gauge("consumers", "Consumers", channel -> channel.consumers().size()),
            new Gauge("messages_unacked", "Deliveries not acknowledged", ChannelInfo::unacknowledged),
            new Gauge("messages_unconfirmed", "Messages not confirmed", ChannelInfo::unconfirmed),
            new Gauge("messages_uncommitted", "Messages not committed", ChannelInfo::uncommitted),
            new Gauge("acks_uncommitted", "Acknowledgements not committed", ChannelInfo::acksUncommitted),
            new Gauge("prefetch", "Global prefetch limit", ChannelInfo::channelPrefetch));

    private final Node node;
    private final Statistics statistics;
    private final LoopTotals sums;

    TotalMetrics(Node node, Statistics statistics, LoopTotals sums) {
        this.node = node;
        this.statistics = statistics;
        this.sums = sums;
    }

    void addTo(MetricFamilies families) {
        QueueSums queues = node.broker().queues().totals().all();
        long consumers = queues.consumers();
        long channels = sums.channels(ChannelCounters::channelsOpened) - sums.channels(ChannelCounters::channelsClosed);
        families.gauge(
                "connections", "Open connections", node.connections().all().size());
        families.gauge("channels", "Open channels", channels);
        families.gauge("consumers", "Consumers", consumers);
        families.gauge("queues", "Queues", queues.queues());
        new QueueMetrics(families, queues).addTotals(sums.publishedToQueues());
        families.counter("channel_messages_published", "Messages published", sums.channels(ChannelCounters::published));
        families.counter("channel_messages_confirmed", "Messages confirmed", sums.channels(ChannelCounters::confirmed));
        families.counter(
                "channel_messages_unroutable_returned", "Messages returned", sums.channels(ChannelCounters::returned));
        families.counter(
                "channel_messages_unroutable_dropped", "Messages dropped", sums.channels(ChannelCounters::dropped));
        both(
                families,
                "channel_messages_delivered_ack",
                "Messages delivered with manual acknowledgement",
                DeliveryCounters::delivered);
        both(
                families,
                "channel_messages_delivered",
                "Messages delivered with automatic acknowledgement",
                DeliveryCounters::deliveredNoAck);
        both(families, "channel_messages_redelivered", "Messages redelivered", DeliveryCounters::redelivered);
        both(families, "channel_messages_acked", "Messages acknowledged", DeliveryCounters::acknowledgements);
        both(families, "channel_get_ack", "Messages fetched with manual acknowledgement", DeliveryCounters::got);
        both(families, "channel_get", "Messages fetched with automatic acknowledgement", DeliveryCounters::gotNoAck);
        both(families, "channel_get_empty", "Fetches from empty queues", DeliveryCounters::getEmpty);
        sizes(families);
        statistics.connectionsWithin(LOOP_PATIENCE_SECONDS).ifPresent(connections -> sessions(families, connections));
        families.gauge("global_consumers", "Consumers", consumers, "protocol", PROTOCOL);
    }

    private void both(MetricFamilies families, String name, String help, ToLongFunction<DeliveryCounters> of) {
        families.counter(name, help, sums.deliveries(false, of) + (double) sums.deliveries(true, of));
    }

    private void sessions(MetricFamilies families, List<ConnectionInfo> connections) {
        List<ChannelInfo> channels = connections.stream()
                .flatMap(connection -> connection.channels().stream())
                .toList();
        long publishers = sum(channels, channel -> channel.counters().published() > 0 ? 1 : 0);
        long prefetch = sum(channels, channel -> sum(channel.consumers(), ConsumerInfo::prefetch));
        families.gauge("global_publishers", "Channels that have published", publishers, "protocol", PROTOCOL);
        families.gauge("connection_channels", "Channels of all connections", channels.size());
        families.gauge("consumer_prefetch", "Sum of the consumers' prefetch limits", prefetch);
        channels(families, channels);
        sockets(families, "connection_incoming_bytes", "Bytes received", SocketCounters::receivedBytes);
        sockets(families, "connection_outgoing_bytes", "Bytes sent", SocketCounters::sentBytes);
        sockets(families, "connection_incoming_packets", "Reads from sockets", SocketCounters::reads);
        sockets(families, "connection_outgoing_packets", "Writes to sockets", SocketCounters::writes);
    }

    /** Adds the sums over these channels: either one channel, with its labels, or all channels of the node. */
    static void channels(MetricFamilies families, List<ChannelInfo> channels, String... labels) {
        CHANNEL_GAUGES.forEach(
                gauge -> families.gauge("channel_" + gauge.name, gauge.help, sum(channels, gauge.of), labels));
    }

    private static <T> long sum(List<T> all, ToLongFunction<T> of) {
        return all.stream().mapToLong(of).sum();
    }

    private void sockets(MetricFamilies families, String name, String help, ToLongFunction<SocketCounters> of) {
        families.counter(name, help, sums.sockets(of));
    }

    private void sizes(MetricFamilies families) {
        List<Double> bounds = new ArrayList<>();
        List<Long> counts = new ArrayList<>();
        for (int i = 0; i <= ChannelCounters.SIZE_BOUNDS.size(); i++) {
            int size = i;
            bounds.add(
                    i == ChannelCounters.SIZE_BOUNDS.size()
                            ? Double.POSITIVE_INFINITY
                            : ChannelCounters.SIZE_BOUNDS.get(i).doubleValue());
            counts.add(sums.channels(counters -> counters.ofSize(size)));
        }
        families.histogram(
                "message_size_bytes",
                "Body sizes of published messages",
                bounds,
                counts,
                (double) sums.channels(ChannelCounters::bytes),
                "protocol",
                PROTOCOL);
    }
}
