package io.jumpmq.management.stats;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.OperatorChannel;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.stats.QueueFigures;
import io.jumpmq.broker.queue.stats.QueueSums;
import io.jumpmq.broker.runtime.QueueTotals;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.node.Node;
import io.jumpmq.metrics.ChannelCounters;
import io.jumpmq.metrics.DeliveryCounters;
import io.jumpmq.metrics.NodeCounters;
import io.jumpmq.metrics.StoreFigures;
import io.jumpmq.session.ChannelInfo;
import io.jumpmq.session.ConnectionInfo;
import io.jumpmq.session.DeliveryInfo;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Samples the node's counters every few seconds, and adds them to documents with their rates and histories. */
public final class Statistics {
    public static final int SAMPLE_SECONDS = 5;

    /** The number of samples in one hour. */
    private static final int SAMPLES_KEPT = 720;

    /** The histories of single objects may use at most the heap's size divided by this number. */
    private static final int HISTORIES_OF_HEAP = 64;

    /** The message counters of the node, a virtual host or a channel, in the order in which they are sampled. */
    static final List<String> MESSAGES = List.of(
            "publish",
            "confirm",
            "return_unroutable",
            "drop_unroutable",
            "get",
            "get_no_ack",
            "deliver",
            "deliver_no_ack",
            "redeliver",
            "ack",
            "deliver_get",
            "get_empty");

    /** The message counters that are reported only for the whole node, in addition to {@link #MESSAGES}. */
    private static final List<String> DISK = List.of("disk_reads", "disk_writes");

    static final List<String> DEPTHS = List.of("messages", "messages_ready", "messages_unacknowledged");
    static final List<String> EXCHANGE_MESSAGES = List.of("publish_in", "publish_out");
    static final List<String> CHURN = List.of(
            "channel_closed",
            "channel_created",
            "connection_closed",
            "connection_created",
            "queue_created",
            "queue_declared",
            "queue_deleted");
    static final List<String> OCTETS = List.of("recv_oct", "send_oct");

    private enum Of {
        NODE,
        DEPTHS,
        CHURN,
        OCTETS,
        DISK,
        LEVELS,
        COUNTS
    }

    /** The key of a sampled series: an object, and a group of its numbers. */
    private record Key(Object what, Of side) {}

    private final Node node;
    private final QueueSamples queues;
    private final Rates rates = new Rates();
    private final Histories histories = new Histories(Runtime.getRuntime().maxMemory() / HISTORIES_OF_HEAP);
    private final History messages = new History(MESSAGES.size(), SAMPLES_KEPT);
    private final History depths = new History(DEPTHS.size(), SAMPLES_KEPT);
    private final History disk = new History(DISK.size(), SAMPLES_KEPT);
    private final History levels = new History(NodeStats.LEVELS.size(), SAMPLES_KEPT);
    private final History counts = new History(NodeStats.COUNTS.size(), SAMPLES_KEPT);

    public Statistics(Node node) {
        this.node = node;
        this.queues = new QueueSamples(node.broker().queues(), histories);
    }

    /** Takes a sample. Only one thread at a time may call this. */
    public void sample(long nowMillis) {
        Broker broker = node.broker();
        Rates.Sample sample = rates.sample(nowMillis);
        queues.sample(nowMillis);
        QueueTotals totals = broker.queues().totals();
        long[] all = messages();
        long[] depth = new long[DEPTHS.size()];
        for (VirtualHost vhost : broker.catalog().vhosts()) {
            long[] inVhost = depths(totals.in(vhost.name()));
            for (ExchangeRecord exchange : vhost.exchanges()) {
                note(
                        sample,
                        nowMillis,
                        exchange,
                        exchange.counters().in(),
                        exchange.counters().out());
                if (exchange.router() instanceof ConsistentHashRouter ring) {
                    ring.hotKeys().age();
                }
            }
            noteLevels(sample, nowMillis, new Key(vhost.name(), Of.DEPTHS), inVhost);
            add(depth, inVhost);
            note(sample, nowMillis, vhost.counters(), messages(vhost));
            note(sample, nowMillis, new Key(vhost.counters(), Of.OCTETS), octets(vhost));
        }
        ConnectionSurvey.forEach(node.connections().all(), connection -> {
            ConnectionInfo.Socket socket = connection.socket();
            note(sample, nowMillis, new Key(connection.id(), Of.OCTETS), socket.receivedBytes(), socket.sentBytes());
            for (ChannelInfo channel : connection.channels()) {
                note(sample, nowMillis, channel.counters(), of(channel.counters()));
            }
        });
        sample.add(Of.NODE, all);
        sample.addLevels(Of.DEPTHS, depth);
        sample.add(Of.CHURN, churn());
        StoreFigures store = broker.store().figures();
        sample.add(Of.DISK, disk(store));
        sample.add(Of.COUNTS, NodeStats.counts(store));
        long[] level = NodeStats.levels(node);
        sample.addLevels(Of.LEVELS, level);
        sample.done();
        sample.forgetOthers().forEach(histories::forget);
        messages.add(nowMillis, all);
        depths.add(nowMillis, depth);
        disk.add(nowMillis, disk(store));
        levels.add(nowMillis, level);
        counts.add(nowMillis, NodeStats.counts(store));
    }

    private void note(Rates.Sample sample, long nowMillis, Object key, long... values) {
        sample.add(key, values);
        histories.add(key, nowMillis, values);
    }

    private void noteLevels(Rates.Sample sample, long nowMillis, Object key, long... values) {
        sample.addLevels(key, values);
        histories.add(key, nowMillis, values);
    }

    private static void add(long[] sum, long[] values) {
        for (int i = 0; i < sum.length; i++) {
            sum[i] += values[i];
        }
    }

    // Current values.

    /** All open connections. */
    public List<ConnectionInfo> connections() {
        List<ConnectionInfo> all = new ArrayList<>();
        ConnectionSurvey.forEach(node.connections().all(), all::add);
        return all;
    }

    /** All open connections; empty if an event loop does not answer within this time. */
    public Optional<List<ConnectionInfo>> connectionsWithin(long seconds) {
        List<ConnectionInfo> all = new ArrayList<>();
        try {
            ConnectionSurvey.forEach(node.connections().all(), seconds, (live, connection) -> connection, all::add);
            return Optional.of(all);
        } catch (HttpError timeout) {
            return Optional.empty();
        }
    }

    /** Passes each open connection to the action, with those of the selected deliveries that it holds. */
    public void forEachConnection(
            DeliveryInfo.Selection selection, BiConsumer<ConnectionInfo, List<DeliveryInfo>> action) {
        ConnectionSurvey.forEach(
                node.connections().all(),
                ConnectionSurvey.PATIENCE_SECONDS,
                (live, connection) -> {
                    boolean mayHold = !selection.positions().isEmpty()
                            && connection.vhost().equals(selection.queue().vhost());
                    return Map.entry(connection, mayHold ? live.unsettled(selection) : List.<DeliveryInfo>of());
                },
                answer -> action.accept(answer.getKey(), answer.getValue()));
    }

    /**
     * The timestamps of these queues' first messages, in epoch seconds, by queue id. Queues without one are left out.
     */
    public Map<Long, Long> headTimestamps(List<QueueRecord> queues) {
        Map<Long, Long> timestamps = new HashMap<>();
        Call.await(new OperatorChannel(node.broker()).stat(queues)).forEach((id, stat) -> {
            Long timestamp = stat.headTimestamp();
            if (timestamp != null) {
                timestamps.put(id, timestamp);
            }
        });
        return timestamps;
    }

    /** The message counters, summed over all channels. */
    private long[] messages() {
        long[] all = new long[MESSAGES.size()];
        for (Loop loop : node.broker().loops()) {
            add(all, of(node.broker().counters().channels(loop)));
        }
        return all;
    }

    private static long[] messages(VirtualHost vhost) {
        long[] all = new long[MESSAGES.size()];
        vhost.counters().channels().forEach(part -> add(all, of(part)));
        return all;
    }

    private static long[] octets(VirtualHost vhost) {
        long[] all = new long[OCTETS.size()];
        vhost.counters().sockets().forEach(part -> add(all, new long[] {part.receivedBytes(), part.sentBytes()}));
        return all;
    }

    private static long[] of(ChannelCounters counters) {
        DeliveryCounters classic = counters.of(false);
        DeliveryCounters quorum = counters.of(true);
        long get = classic.got() + quorum.got();
        long getNoAck = classic.gotNoAck() + quorum.gotNoAck();
        long deliver = classic.delivered() + quorum.delivered();
        long deliverNoAck = classic.deliveredNoAck() + quorum.deliveredNoAck();
        return new long[] {
            counters.published(),
            counters.confirmed(),
            counters.returned(),
            counters.dropped(),
            get,
            getNoAck,
            deliver,
            deliverNoAck,
            classic.redelivered() + quorum.redelivered(),
            classic.acknowledgements() + quorum.acknowledgements(),
            get + getNoAck + deliver + deliverNoAck,
            classic.getEmpty() + quorum.getEmpty()
        };
    }

    private long[] churn() {
        long closed = 0;
        long opened = 0;
        for (Loop loop : node.broker().loops()) {
            closed += node.broker().counters().channels(loop).channelsClosed();
            opened += node.broker().counters().channels(loop).channelsOpened();
        }
        NodeCounters events = node.broker().counters().events();
        return new long[] {
            closed,
            opened,
            events.of(NodeCounters.Event.CONNECTION_CLOSED),
            events.of(NodeCounters.Event.CONNECTION_OPENED),
            events.of(NodeCounters.Event.QUEUE_CREATED),
            events.of(NodeCounters.Event.QUEUE_DECLARED),
            events.of(NodeCounters.Event.QUEUE_DELETED)
        };
    }

    private static long[] disk(StoreFigures store) {
        return new long[] {store.messages().read(), NodeStats.written(store)};
    }

    private long[] depths(Collection<VirtualHost> vhosts) {
        QueueTotals totals = node.broker().queues().totals();
        long[] depth = new long[DEPTHS.size()];
        vhosts.forEach(vhost -> add(depth, depths(totals.in(vhost.name()))));
        return depth;
    }

    /** The numbers that {@link #DEPTHS} names. */
    static long[] depths(QueueSums queues) {
        return new long[] {queues.messages(), queues.ready(), queues.unacknowledged()};
    }

    // Documents.

    public Map<String, @Nullable Object> describeNode(Call call) {
        Map<String, @Nullable Object> stats = new LinkedHashMap<>();
        rates.describe(stats, Of.NODE, MESSAGES, messages());
        messages.describe(stats, MESSAGES, call.query("msg_rates_age"), call.query("msg_rates_incr"));
        rates.describe(stats, Of.DISK, DISK, disk(node.broker().store().figures()));
        disk.describe(stats, DISK, call.query("msg_rates_age"), call.query("msg_rates_incr"));
        return stats;
    }

    /** Adds the node's resource use and disk activity. */
    public void describeFigures(Map<String, @Nullable Object> document, Call call) {
        StoreFigures store = node.broker().store().figures();
        rates.describe(document, Of.LEVELS, NodeStats.LEVELS, NodeStats.levels(node));
        rates.describe(document, Of.COUNTS, NodeStats.COUNTS, NodeStats.counts(store));
        String age = call.query("node_stats_age");
        String increment = call.query("node_stats_incr");
        levels.describe(document, NodeStats.LEVELS, age, increment);
        counts.describe(document, NodeStats.COUNTS, age, increment);
        NodeStats.describeTimes(document, store.disk());
    }

    public Map<String, @Nullable Object> describeDepths(Call call) {
        Map<String, @Nullable Object> totals = new LinkedHashMap<>();
        rates.describe(totals, Of.DEPTHS, DEPTHS, depths(node.broker().catalog().vhosts()));
        depths.describe(totals, DEPTHS, call.query("lengths_age"), call.query("lengths_incr"));
        return totals;
    }

    /** The message counters of these virtual hosts, added up. */
    public Map<String, @Nullable Object> describeMessagesIn(List<VirtualHost> vhosts, SampleRanges ranges) {
        long[] sums = new long[MESSAGES.size()];
        vhosts.forEach(vhost -> add(sums, messages(vhost)));
        return describeSum(vhosts.stream().map(VirtualHost::counters).toList(), MESSAGES, ranges.messages(), sums);
    }

    /** The queue depths of these virtual hosts, added up. */
    public Map<String, @Nullable Object> describeDepthsIn(List<VirtualHost> vhosts, SampleRanges ranges) {
        List<Key> keys =
                vhosts.stream().map(vhost -> new Key(vhost.name(), Of.DEPTHS)).toList();
        return describeSum(keys, DEPTHS, ranges.lengths(), depths(vhosts));
    }

    private Map<String, @Nullable Object> describeSum(
            List<?> keys, List<String> names, @Nullable SampleRange range, long... sums) {
        Map<String, @Nullable Object> document = new LinkedHashMap<>();
        rates.describeSum(document, keys, names, sums);
        histories.describeSum(document, keys, names, range);
        return document;
    }

    public Map<String, @Nullable Object> describeChurn() {
        Map<String, @Nullable Object> churn = new LinkedHashMap<>();
        rates.describe(churn, Of.CHURN, CHURN, churn());
        return churn;
    }

    /** Adds a virtual host's queue depths and traffic. */
    public void describe(Map<String, @Nullable Object> document, VirtualHost vhost, SampleRanges ranges) {
        document.putAll(describeDepthsIn(List.of(vhost), ranges));
        describe(document, new Key(vhost.counters(), Of.OCTETS), OCTETS, ranges.octets(), octets(vhost));
        document.put("message_stats", describeMessagesIn(List.of(vhost), ranges));
    }

    public void describeDepths(
            Map<String, @Nullable Object> document, QueueRecord queue, QueueFigures figures, SampleRanges ranges) {
        queues.describeDepths(document, queue, figures, ranges);
    }

    public Map<String, @Nullable Object> describeMessages(
            QueueRecord queue, QueueFigures figures, SampleRanges ranges) {
        return queues.describeMessages(queue, figures, ranges);
    }

    /** When a message last entered the queue, left it or changed its state there; null while the queue is active. */
    public @Nullable Long idleSince(QueueRecord queue) {
        return queues.idleSince(queue);
    }

    /** When a channel last published, received or acknowledged a message; null while it is active. */
    public @Nullable Long idleSince(ChannelCounters channel) {
        return rates.idleSince(channel);
    }

    /** Adds numbers with their rates, and with their samples if the request asks for them. */
    private void describe(
            Map<String, @Nullable Object> document,
            Object key,
            List<String> names,
            @Nullable SampleRange range,
            long... values) {
        rates.describe(document, key, names, values);
        histories.describe(document, key, names, range);
    }

    public Map<String, @Nullable Object> describe(ExchangeRecord exchange, SampleRanges ranges) {
        Map<String, @Nullable Object> stats = new LinkedHashMap<>();
        describe(
                stats,
                exchange,
                EXCHANGE_MESSAGES,
                ranges.messages(),
                exchange.counters().in(),
                exchange.counters().out());
        return stats;
    }

    public Map<String, @Nullable Object> describe(ChannelCounters channel, SampleRanges ranges) {
        Map<String, @Nullable Object> stats = new LinkedHashMap<>();
        describe(stats, channel, MESSAGES, ranges.messages(), of(channel));
        return stats;
    }

    public void describeOctets(Map<String, @Nullable Object> document, ConnectionInfo connection, SampleRanges ranges) {
        describe(
                document,
                new Key(connection.id(), Of.OCTETS),
                OCTETS,
                ranges.octets(),
                connection.socket().receivedBytes(),
                connection.socket().sentBytes());
    }
}
