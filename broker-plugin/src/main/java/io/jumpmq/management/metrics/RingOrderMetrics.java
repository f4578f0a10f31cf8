package io.jumpmq.management.metrics;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.management.api.status.ReportedWait;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Collects the metrics of ring waits for one scrape. */
final class RingOrderMetrics {
    private static final int MAX_PAIRS = 1_000;

    private record Pair(String queue, String waitsFor) {}

    private final Broker broker;
    private final MetricFamilies families;
    private int pairsLeft = MAX_PAIRS;

    RingOrderMetrics(Broker broker, MetricFamilies families) {
        this.broker = broker;
        this.families = families;
    }

    void add(VirtualHost vhost) {
        Map<String, List<ReportedWait>> byExchange = ReportedWait.byExchange(vhost);
        for (ExchangeRecord exchange : vhost.exchanges()) {
            if (exchange.router() instanceof ConsistentHashRouter router) {
                List<ReportedWait> waits = byExchange.getOrDefault(exchange.name(), List.of());
                String[] labels = {"vhost", vhost.name(), "exchange", exchange.name()};
                families.gauge(
                        "ring_waiting_queues",
                        "Queues in which moved keys wait for their old queues",
                        ReportedWait.queues(waits).size(),
                        labels);
                families.counter(
                        "ring_wait_timeouts",
                        "Waits of an ordered ring that have timed out",
                        router.timeouts().sum(),
                        labels);
                families.gauge(
                        "ring_retiring_queues",
                        "Queues that have left a ring and are moving their messages",
                        vhost.retirements().of(exchange.name()).size(),
                        labels);
                families.counter(
                        "ring_retired_messages",
                        "Messages that this node has moved out of a ring's retiring queues",
                        router.retiredMessages().sum(),
                        labels);
                messages(vhost, waits)
                        .forEach((pair, count) -> families.gauge(
                                "ring_wait_messages",
                                "Messages that a queue led by this node must settle before another queue delivers",
                                count,
                                "vhost",
                                vhost.name(),
                                "exchange",
                                exchange.name(),
                                "queue",
                                pair.queue,
                                "waits_for",
                                pair.waitsFor));
            }
        }
    }

    /**
     * For each pair of a waiting queue and a queue that it waits for, how many older messages the latter must still
     * settle. If several ring changes have made the same queue wait for the same other one, the largest count is used,
     * because it includes the others.
     */
    private Map<Pair, Long> messages(VirtualHost vhost, List<ReportedWait> waits) {
        Map<Pair, Long> counts = new LinkedHashMap<>();
        for (ReportedWait wait : waits) {
            wait.messages(broker, vhost)
                    .ifPresent(count -> wait.waiting().stream()
                            .limit(pairsLeft - counts.size())
                            .forEach(queue ->
                                    counts.merge(new Pair(queue, wait.ringWait().queue()), count, Math::max)));
        }
        pairsLeft -= counts.size();
        return counts;
    }
}
