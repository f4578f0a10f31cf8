package io.jumpmq.management.node;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.RingTopology;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.management.node.RingQueue.Membership;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the {@linkplain RingQueue ring queues} that this node leads. It serves one request. */
public final class RingQueueLookup {
    private final Node node;
    private final Map<VirtualHost, Map<QueueRecord, ExchangeRecord>> formerRings = new HashMap<>();
    private final Map<ExchangeRecord, Set<String>> entrances = new HashMap<>();

    public RingQueueLookup(Node node) {
        this.node = node;
    }

    /** The entries of these virtual hosts' queues that have ready messages, by the queues' ids. */
    public Stream<RingQueue> withBacklog(Collection<VirtualHost> vhosts) {
        Set<String> names = vhosts.stream().map(VirtualHost::name).collect(Collectors.toSet());
        return node.broker().queues().totals().withBacklog().stream()
                .filter(queue -> names.contains(queue.vhost()))
                .sorted(Comparator.comparingLong(QueueRecord::id))
                .flatMap(queue -> of(queue).stream());
    }

    /** A queue's entry for each of its rings, in the order of their names. This reads no other queue. */
    public List<RingQueue> of(QueueRecord queue) {
        VirtualHost vhost = node.broker().catalog().vhost(queue.vhost());
        QueueLeader leader = node.broker().queues().localQueue(queue.site().id());
        if (vhost == null || leader == null) {
            return List.of();
        }
        long nowMillis = node.clock().nowMillis();
        Map<ExchangeRecord, RingTopology.Role> rings = RingTopology.directRings(vhost, queue);
        if (rings.isEmpty()) {
            return ofFormerRing(vhost, queue, leader, nowMillis).stream().toList();
        }
        List<RingQueue> all = new ArrayList<>(rings.size());
        rings.forEach((ring, role) -> membership(role)
                .ifPresent(membership -> all.add(RingQueue.of(ring, queue, membership, leader, nowMillis))));
        all.sort(Comparator.comparing(one -> one.ring().name()));
        return all;
    }

    /** The rings of a queue that any node may lead. */
    public Set<ExchangeRecord> ringsOf(QueueRecord queue) {
        VirtualHost vhost = node.broker().catalog().vhost(queue.vhost());
        return vhost == null ? Set.of() : RingTopology.directRings(vhost, queue).keySet();
    }

    /** A queue that has left its ring counts while it may be unserved, and its oldest message came through that ring. */
    private Optional<RingQueue> ofFormerRing(VirtualHost vhost, QueueRecord queue, QueueLeader leader, long nowMillis) {
        String oldest = leader.oldestExchange();
        if (oldest == null || leadsOnlyToQueues(vhost.exchange(oldest)) || !RingTopology.mayHaveFormerRing(queue)) {
            return Optional.empty();
        }
        return Optional.ofNullable(formerRings
                        .computeIfAbsent(vhost, unused -> new RingTopology(vhost).formerRings())
                        .get(queue))
                .map(ring -> RingQueue.of(ring, queue, Membership.UNBOUND, leader, nowMillis))
                .filter(RingQueue::mayBeUnserved)
                .filter(left -> entrances
                        .computeIfAbsent(left.ring(), ring -> new RingTopology(vhost).entrances(ring))
                        .contains(oldest));
    }

    private static boolean leadsOnlyToQueues(@Nullable ExchangeRecord exchange) {
        return exchange != null && exchange.name().equals(VirtualHost.DEFAULT_EXCHANGE) && exchange.alternate() == null;
    }

    /** A retiring queue needs no consumer, and the ring cannot hand the keys of a queue behind an exchange to another. */
    private static Optional<Membership> membership(RingTopology.Role role) {
        return switch (role) {
            case BOUND -> Optional.of(Membership.BOUND);
            case RETIRED -> Optional.of(Membership.RETIRED);
            case UNBOUND -> Optional.of(Membership.UNBOUND);
            case RETIRING, BEHIND_FANOUT, BEHIND_EXCHANGE -> Optional.empty();
        };
    }
}
