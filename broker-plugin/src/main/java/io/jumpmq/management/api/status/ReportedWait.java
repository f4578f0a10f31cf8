package io.jumpmq.management.api.status;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.RingWait;
import io.jumpmq.broker.catalog.RingWaits;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.queue.port.QueueLeader;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A ring wait as the API reports it: after a change of an ordered ring, the queues that gained keys wait until the
 * queue that lost them (the awaited queue) has settled its older messages.
 *
 * @param waiting the names of the waiting queues, sorted
 * @param isChained whether the awaited queue is itself waiting, because of an earlier change
 */
public record ReportedWait(RingWait ringWait, List<String> waiting, boolean isChained) {
    /** A virtual host's waits by exchange, the oldest first. */
    public static Map<String, List<ReportedWait>> byExchange(VirtualHost vhost) {
        RingWaits ringWaits = vhost.ringWaits();
        return ringWaits.all().stream()
                .map(ringWait ->
                        new ReportedWait(ringWait, gaining(ringWait, ringWaits), ringWaits.isChained(ringWait)))
                .filter(wait -> !wait.waiting.isEmpty())
                .collect(Collectors.groupingBy(wait -> wait.ringWait.exchange()));
    }

    private static List<String> gaining(RingWait ringWait, RingWaits ringWaits) {
        return ringWait.gaining().stream()
                .flatMap(id -> Stream.ofNullable(ringWaits.queue(id)))
                .map(QueueRecord::name)
                .sorted()
                .toList();
    }

    /** The distinct queues that wait. */
    public static List<String> queues(List<ReportedWait> waits) {
        return waits.stream()
                .flatMap(wait -> wait.waiting.stream())
                .distinct()
                .sorted()
                .toList();
    }

    /** Adds to a queue's document the rings whose changes it waits for, if there are any. */
    public static void addRings(Map<String, @Nullable Object> document, Broker broker, QueueRecord queue) {
        List<String> rings = Stream.ofNullable(broker.catalog().vhost(queue.vhost()))
                .flatMap(vhost -> vhost.ringWaits().awaitedBy(queue.id()).stream())
                .map(RingWait::exchange)
                .distinct()
                .toList();
        if (!rings.isEmpty()) {
            document.put("waits_for_rings", rings);
        }
    }

    /**
     * An upper bound on the messages that the awaited queue must still settle. Empty unless this node leads that queue.
     */
    public OptionalLong messages(Broker broker, VirtualHost vhost) {
        QueueRecord queue = vhost.ringWaits().queue(ringWait.queueId());
        QueueLeader leader =
                queue == null ? null : broker.queues().localQueue(queue.site().id());
        return leader == null ? OptionalLong.empty() : OptionalLong.of(leader.messagesBefore(ringWait.epoch()));
    }
}
