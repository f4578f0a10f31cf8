package io.jumpmq.management.api.cluster;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.replica.QueueMove;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.management.api.rings.RingDocuments;
import io.jumpmq.management.node.ReplicaHealth;
import io.jumpmq.plugin.Destination;
import io.jumpmq.ring.RingState;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What the cluster would lose if a node were removed: the queues that have no other replica, with their bindings and
 * their shares of rings, and one replica of each other queue on the node.
 */
record NodeRemovalImpact(NodeId home) {
    /** The most queues that are listed by name. */
    private static final int MAX_SHOWN = 1_000;

    /** Computes the report. Call it on the catalog's loop. */
    Map<String, Object> in(Catalog catalog) {
        List<Map<String, Object>> queues = new ArrayList<>();
        List<Map<String, Object>> rings = new ArrayList<>();
        long bindings = 0;
        for (VirtualHost vhost : catalog.vhosts()) {
            vhost.queues().stream().filter(this::has).forEach(queue -> queues.add(named(queue)));
            bindings += catalog.bindings(vhost).stream()
                    .filter(binding ->
                            binding.kind() == DestinationKind.QUEUE && has(vhost.queue(binding.destination())))
                    .count();
            for (ExchangeRecord exchange : vhost.exchanges()) {
                if (exchange.router() instanceof ConsistentHashRouter router) {
                    addShare(rings, exchange, router.state());
                }
            }
        }
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("moving_queues", named(incomplete(catalog).filter(NodeRemovalImpact::isMoving)));
        map.put("unsynchronized_queues", named(incomplete(catalog).filter(queue -> !isMoving(queue))));
        map.put("replica_count", all(catalog).filter(this::losesOnlyAReplica).count());
        map.put("queue_count", queues.size());
        map.put("binding_count", bindings);
        map.put("rings", rings);
        map.put("queues", queues.subList(0, Math.min(queues.size(), MAX_SHOWN)));
        return map;
    }

    private static Stream<QueueRecord> all(Catalog catalog) {
        return catalog.vhosts().stream().flatMap(vhost -> vhost.queues().stream());
    }

    /** The queues that survive the removal but lose messages, because only this node has some of them. */
    Stream<QueueRecord> incomplete(Catalog catalog) {
        return all(catalog).filter(this::losesMessages);
    }

    private boolean losesMessages(QueueRecord queue) {
        QueueMove move = queue.move();
        if (move != null) {
            return queue.leaderNode().node().equals(home)
                    || move.from().node().node().equals(home);
        }
        return !has(queue) && ReplicaHealth.replicas(queue).inSync().equals(List.of(home));
    }

    private boolean losesOnlyAReplica(QueueRecord queue) {
        return ReplicaHealth.replicas(queue).replicaOn(home) != null && !has(queue) && !losesMessages(queue);
    }

    static boolean isMoving(QueueRecord queue) {
        return queue.move() != null || ReplicaHealth.replicas(queue).isMove();
    }

    private static List<Map<String, Object>> named(Stream<QueueRecord> queues) {
        return queues.limit(MAX_SHOWN).map(NodeRemovalImpact::named).toList();
    }

    private static Map<String, Object> named(QueueRecord queue) {
        return Map.of("vhost", queue.vhost(), "name", queue.name());
    }

    private boolean has(@Nullable Destination destination) {
        return destination instanceof QueueRecord queue
                && queue.move() == null
                && ReplicaHealth.replicas(queue).nodes().equals(List.of(home));
    }

    private void addShare(List<Map<String, Object>> rings, ExchangeRecord exchange, RingState<RingMember> state) {
        int buckets = state.weights().entrySet().stream()
                .filter(entry -> has(entry.getKey().destination()))
                .mapToInt(Map.Entry::getValue)
                .sum();
        if (buckets > 0) {
            Map<String, Object> ring = new LinkedHashMap<>();
            ring.put("vhost", exchange.vhost());
            ring.put("exchange", exchange.name());
            ring.put("share", RingDocuments.share(buckets, state));
            rings.add(ring);
        }
    }
}
