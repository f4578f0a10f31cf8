package io.jumpmq.broker.runtime;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.RingTopology;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.KeySource;
import io.jumpmq.broker.queue.port.FeedingRing;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the ring of a queue, during one review of the queues. A queue that only {@linkplain
 * RingTopology.Role#BEHIND_EXCHANGE may get some messages} of a ring is not measured for it. The first question about a virtual
 * host reads all its rings.
 */
public final class RingLookup {
    private final Function<String, @Nullable VirtualHost> vhosts;
    private final Map<String, Map<QueueRecord, FeedingRing>> byVhost = new HashMap<>();
    private final Map<String, Map<QueueRecord, Set<QueueRecord>>> fanoutsByVhost = new HashMap<>();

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

    /** The other queues that get the same messages of a ring as this one, through fanout exchanges. */
    public Stream<QueueRecord> queuesBeside(QueueRecord queue) {
        return Stream.ofNullable(vhosts.apply(queue.vhost()))
                .map(vhost -> fanoutsByVhost.computeIfAbsent(vhost.name(), name -> readFanouts(vhost)))
                .flatMap(groups -> groups.getOrDefault(queue, Set.of()).stream())
                .filter(other -> !other.equals(queue));
    }

    /** A queue that is behind several destinations gets the largest of their groups. */
    private static Map<QueueRecord, Set<QueueRecord>> readFanouts(VirtualHost vhost) {
        Map<QueueRecord, Set<QueueRecord>> groups = new HashMap<>();
        new RingTopology(vhost)
                .rings().stream()
                        .flatMap(ring -> RingTopology.exchanges(ring).stream())
                        .distinct()
                        .map(exchange -> RingTopology.queuesBehindFanouts(List.of(exchange)))
                        .forEach(group -> group.forEach(
                                queue -> groups.merge(queue, group, (a, b) -> a.size() < b.size() ? b : a)));
        return groups;
    }

    private static Map<QueueRecord, FeedingRing> read(VirtualHost vhost) {
        Map<ExchangeRecord, FeedingRing> rings = new HashMap<>();
        Map<QueueRecord, FeedingRing> byQueue = new HashMap<>();
        new RingTopology(vhost)
                .firstRings()
                .forEach((queue, ring) -> byQueue.put(queue, rings.computeIfAbsent(ring, RingLookup::feeding)));
        return byQueue;
    }

    private static FeedingRing feeding(ExchangeRecord ring) {
        KeySource source = ((ConsistentHashRouter) ring.router()).source();
        return new FeedingRing(ring.name(), message -> KeySource.bytes(source.keyOf(message)));
    }
}
