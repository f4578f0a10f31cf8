package io.jumpmq.cluster.queue;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.runtime.Claimants;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/** The lanes by which other nodes and routers reach the queues on this node. Thread-safe. */
final class Visitors {

    private record Visit(Incarnation peer, QueueHost host) {}

    private final Map<NodeId, List<Visit>> visits = new ConcurrentHashMap<>();

    void add(Incarnation peer, QueueHost host) {
        visits.merge(
                peer.node(),
                List.of(new Visit(peer, host)),
                (known, added) -> Stream.concat(known.stream(), added.stream()).toList());
    }

    void remove(Incarnation peer, QueueHost host) {
        visits.computeIfPresent(peer.node(), (unused, known) -> {
            List<Visit> rest =
                    known.stream().filter(visit -> visit.host != host).toList();
            return rest.isEmpty() ? null : rest;
        });
    }

    Set<NodeId> nodes() {
        return Set.copyOf(visits.keySet());
    }

    /**
     * Whether leaders should keep waiting for a peer to claim its deliveries: the peer has neither failed (see {@link
     * Claimants}) nor restarted.
     */
    boolean isClaimant(Catalog catalog, Incarnation peer) {
        return Claimants.of(catalog, nodes()).contains(peer.node())
                && of(peer.node()).stream().noneMatch(visit -> peer.endedBefore(visit.peer));
    }

    /**
     * Sends a {@link Numbers#RESUMPTION_REQUEST} on each lane of a peer. Returns false if the peer is a router and has
     * no lane, so that there is no point in waiting for it.
     */
    boolean requestResumption(Catalog catalog, NodeId peer, long storeId) {
        List<Visit> open = of(peer);
        open.forEach(visit -> visit.host.requestResumption(storeId));
        return !open.isEmpty() || catalog.cluster().member(peer) != null;
    }

    private List<Visit> of(NodeId peer) {
        return visits.getOrDefault(peer, List.of());
    }
}
