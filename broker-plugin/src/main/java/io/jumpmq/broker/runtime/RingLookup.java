package io.jumpmq.broker.runtime;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.RingWait;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.FanoutExchange;
import io.jumpmq.broker.exchange.KeySource;
import io.jumpmq.broker.queue.port.FeedingRing;
import io.jumpmq.plugin.Destination;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the ring of a queue, during one review of the queues. A queue is on a ring if it is bound to it, directly or through
 * fanout exchanges, if it retires or has retired from it, or if the ring waits for its older messages. The first
 * question about a virtual host reads all its rings.
 */
public final class RingLookup {
    private final Function<String, @Nullable VirtualHost> vhosts;
    private final Map<String, Map<Destination, FeedingRing>> byVhost = new HashMap<>();

    RingLookup(Function<String, @Nullable VirtualHost> vhosts) {
        this.vhosts = vhosts;
    }

    /** Null if the queue is on no ring. If it is on several, the result is the first by name. */
    public @Nullable FeedingRing ringOf(QueueRecord queue) {
        VirtualHost vhost = vhosts.apply(queue.vhost());
        return vhost == null
                ? null
                : byVhost.computeIfAbsent(vhost.name(), name -> read(vhost)).get(queue);
    }

    private static Map<Destination, FeedingRing> read(VirtualHost vhost) {
        Map<Destination, FeedingRing> rings = new HashMap<>();
        vhost.exchanges().stream()
                .filter(ExchangeRecord::hasRing)
                .sorted(Comparator.comparing(ExchangeRecord::name))
                .forEach(exchange -> add(rings, vhost, exchange));
        return rings;
    }

    private static void add(Map<Destination, FeedingRing> rings, VirtualHost vhost, ExchangeRecord exchange) {
        ConsistentHashRouter router = (ConsistentHashRouter) exchange.router();
        KeySource source = router.source();
        FeedingRing ring = new FeedingRing(exchange.name(), message -> KeySource.bytes(source.keyOf(message)));
        Deque<Destination> pending = new ArrayDeque<>();
        router.state().weights().keySet().forEach(member -> pending.add(member.destination()));
        formerQueues(vhost, exchange.name()).forEach(pending::add);
        while (!pending.isEmpty()) {
            Destination next = pending.remove();
            if (rings.putIfAbsent(next, ring) == null && next instanceof ExchangeRecord passed) {
                FanoutExchange.forEachDestination(passed.router(), pending::add);
            }
        }
    }

    private static Stream<QueueRecord> formerQueues(VirtualHost vhost, String ring) {
        return Stream.concat(
                vhost.retirements().allOf(ring).stream()
                        .flatMap(retirement -> Stream.ofNullable(vhost.queue(retirement.queue()))),
                vhost.ringWaits().all().stream()
                        .filter(RingWait::isAwaited)
                        .filter(wait -> wait.exchange().equals(ring))
                        .flatMap(wait -> Stream.ofNullable(vhost.ringWaits().queue(wait.queueId()))));
    }
}
