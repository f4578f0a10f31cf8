package io.jumpmq.management.api.rings;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.RingTopology;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.BindingRecord;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.node.Node;
import io.jumpmq.plugin.Destination;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The {@link RingTopology} of each virtual host, for one request. It waits for the catalog's loop only if a ring leads to an
 * exchange that is neither a fanout nor a ring, and then once for the virtual host. Not thread-safe.
 */
public final class RingQueues {
    private final Node node;
    private final Map<String, RingTopology> topologies = new HashMap<>();
    private final Map<String, Map<ExchangeRecord, List<Destination>>> bindings = new HashMap<>();

    // A ring's document asks for its queues several times.
    private @Nullable ExchangeRecord lastRing;
    private Map<QueueRecord, RingTopology.Role> lastQueues = Map.of();

    public RingQueues(Node node) {
        this.node = node;
    }

    /** All queues of a ring. */
    public Map<QueueRecord, RingTopology.Role> of(ExchangeRecord ring) {
        if (!ring.equals(lastRing)) {
            lastQueues = topology(ring)
                    .map(topology -> topology.queues(ring, this::bound))
                    .orElse(Map.of());
            lastRing = ring;
        }
        return lastQueues;
    }

    /** The queues that a ring's destination exchange can route to. */
    Set<QueueRecord> behind(ExchangeRecord exchange) {
        return behind(exchange, List.of(exchange));
    }

    /** Whether any ring spreads the queue's consumers. */
    boolean isSpread(QueueRecord queue) {
        return node.broker().queues().spread().placeOf(queue) != null;
    }

    /** The sorted names of the queues behind all destination exchanges of a ring. */
    List<String> indirectNames(ExchangeRecord ring) {
        return behind(ring, RingTopology.exchanges(ring)).stream()
                .map(QueueRecord::name)
                .sorted()
                .toList();
    }

    private Set<QueueRecord> behind(ExchangeRecord ofVhost, List<ExchangeRecord> exchanges) {
        return topology(ofVhost)
                .map(topology -> topology.queuesBehind(exchanges, this::bound))
                .orElse(Set.of());
    }

    /** Empty if the exchange's virtual host has just been deleted. */
    private Optional<RingTopology> topology(ExchangeRecord exchange) {
        return Optional.ofNullable(node.broker().catalog().vhost(exchange.vhost()))
                .map(vhost -> topologies.computeIfAbsent(vhost.name(), name -> new RingTopology(vhost)));
    }

    private List<Destination> bound(ExchangeRecord exchange) {
        return bindings.computeIfAbsent(
                        exchange.vhost(),
                        name -> Call.await(node.broker()
                                .commands()
                                .look(catalog -> Optional.ofNullable(catalog.vhost(name))
                                        .map(RingQueues::readBindings)
                                        .orElse(Map.of()))))
                .getOrDefault(exchange, List.of());
    }

    private static Map<ExchangeRecord, List<Destination>> readBindings(VirtualHost vhost) {
        Map<ExchangeRecord, List<Destination>> all = new HashMap<>();
        for (ExchangeRecord exchange : vhost.exchanges()) {
            all.put(
                    exchange,
                    exchange.bindings.stream().map(BindingRecord::destination).toList());
        }
        return all;
    }
}
