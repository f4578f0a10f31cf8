package io.jumpmq.management.stats;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.stats.QueueCounters;
import io.jumpmq.broker.queue.stats.QueueFigures;
import io.jumpmq.broker.queue.stats.QueueSums;
import io.jumpmq.broker.queue.stored.DeathReason;
import io.jumpmq.broker.runtime.QueueActivity;
import io.jumpmq.broker.runtime.QueueRegistry;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The rates and chart histories of the queues that run on this node. A sample visits only the queues that have been
 * active since the last one. One thread samples, and any thread may read.
 */
final class QueueSamples {
    private static final List<String> MESSAGES = List.of(
            "publish",
            "get",
            "get_no_ack",
            "deliver",
            "deliver_no_ack",
            "redeliver",
            "ack",
            "deliver_get",
            "get_empty",
            "fail",
            "give_up");

    /**
     * Identifies the time series of a queue's depths. The series of its counters is identified by the {@link
     * QueueRecord} itself.
     */
    private record DepthsOf(QueueRecord queue) {}

    private final QueueRegistry queues;
    private final QueueActivity.Reader active;
    private final Histories histories;
    private final Rates rates = new Rates();

    /** The sampled queues, by the id under which the store keeps their messages. */
    private final Map<Long, DepthsOf> sampled = new HashMap<>();

    QueueSamples(QueueRegistry queues, Histories histories) {
        this.queues = queues;
        this.active = queues.activity().newReader();
        this.histories = histories;
    }

    /** Takes a sample, and returns how many queues it has visited. */
    int sample(long nowMillis) {
        Rates.Sample sample = rates.sample(nowMillis);
        Set<Long> due = active.read(this::allIds);
        for (long id : due) {
            QueueRecord queue = queues.localRecord(id);
            QueueLeader leader = queues.localQueue(id);
            if (queue == null || leader == null) {
                forget(id);
            } else if (!queue.isHolding()) {
                add(sample, nowMillis, id, queue, leader.figures());
            }
        }
        sample.done();
        return due.size();
    }

    private Set<Long> allIds() {
        Set<Long> all = new HashSet<>(sampled.keySet());
        all.addAll(queues.localIds());
        return all;
    }

    private void add(Rates.Sample sample, long nowMillis, long id, QueueRecord queue, QueueFigures figures) {
        DepthsOf key = sampled.computeIfAbsent(id, unused -> new DepthsOf(queue));
        long[] counters = counters(queue, figures.counters());
        sample.add(queue, counters);
        histories.add(queue, nowMillis, counters);
        long[] depths = Statistics.depths(QueueSums.of(figures));
        sample.addLevels(key, depths);
        histories.add(key, nowMillis, depths);
    }

    private void forget(long id) {
        DepthsOf depths = sampled.remove(id);
        if (depths != null) {
            for (Object key : List.of(depths, depths.queue)) {
                rates.forget(key);
                histories.forget(key);
            }
        }
    }

    private long[] counters(QueueRecord queue, QueueCounters counters) {
        QueueLeader leader = queues.localQueue(queue.site().id());
        return new long[] {
            counters.published(),
            counters.got(),
            counters.gotNoAck(),
            counters.delivered(),
            counters.deliveredNoAck(),
            counters.redelivered(),
            counters.acknowledged(),
            counters.got() + counters.gotNoAck() + counters.delivered() + counters.deliveredNoAck(),
            counters.getEmpty(),
            leader == null ? 0 : leader.keys().failedAttempts(),
            counters.deaths(DeathReason.REJECTED) + counters.deaths(DeathReason.DELIVERY_LIMIT)
        };
    }

    void describeDepths(
            Map<String, @Nullable Object> document, QueueRecord queue, QueueFigures figures, SampleRanges ranges) {
        DepthsOf key = new DepthsOf(queue);
        rates.describe(document, key, Statistics.DEPTHS, Statistics.depths(QueueSums.of(figures)));
        histories.describe(document, key, Statistics.DEPTHS, ranges.lengths());
    }

    Map<String, @Nullable Object> describeMessages(QueueRecord queue, QueueFigures figures, SampleRanges ranges) {
        Map<String, @Nullable Object> stats = new LinkedHashMap<>();
        rates.describe(stats, queue, MESSAGES, counters(queue, figures.counters()));
        histories.describe(stats, queue, MESSAGES, ranges.messages());
        return stats;
    }

    @Nullable Long idleSince(QueueRecord queue) {
        Long counts = rates.idleSince(queue);
        Long depth = rates.idleSince(new DepthsOf(queue));
        return counts == null || depth == null ? null : Long.valueOf(Math.max(counts, depth));
    }
}
