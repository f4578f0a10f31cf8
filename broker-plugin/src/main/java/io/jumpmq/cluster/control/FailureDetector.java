package io.jumpmq.cluster.control;

import io.jumpmq.broker.catalog.NodeAvailability;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Tells from heartbeats which nodes are down, and which pairs of the others are cut off from each other. Each heartbeat names the nodes
 * that its sender has lost, so a cut in either direction is seen from both ends. Every node keeps this state, so that a new controller
 * need not wait for a timeout of its own.
 *
 * <p>Silence counts only while this node runs: its own pause says nothing about the others. After a stall it also gives them more
 * time. All nodes apply the same log, so they are probably busy too, and a needless failover of many queues would stall them again.
 */
final class FailureDetector {
    private static final long SILENCE_MILLIS = 2_000;

    /** A longer gap between two calls is a stall of this process, and counts as no more than this. */
    private static final long MAX_STEP_MILLIS = 500;

    private static final long MAX_EXTENSION_MILLIS = 8_000;

    private static final class Peer {
        final Incarnation incarnation;
        boolean wasHeard;
        boolean isLost;
        long silentMillis;

        /** How long it has reported this node as lost. */
        long deafMillis;

        Heartbeat last = Heartbeat.NONE;

        Peer(Incarnation incarnation) {
            this.incarnation = incarnation;
        }

        boolean hasLost(Incarnation other) {
            return last.lost().contains(other);
        }
    }

    private final Incarnation self;
    private final Map<NodeId, Peer> peers = new LinkedHashMap<>();
    private long advancedMillis;

    /** Added to the timeout: twice the last stall, less half the time since. */
    private long extensionMillis;

    FailureDetector(Incarnation self) {
        this.self = self;
    }

    /** Watches these incarnations from now on; one that is new starts without a history. */
    void watch(Collection<Incarnation> others) {
        peers.values().removeIf(peer -> !others.contains(peer.incarnation));
        others.forEach(other -> peers.computeIfAbsent(other.node(), unused -> new Peer(other)));
    }

    /**
     * Counts the time since the last call as silence.
     *
     * @param expectsAll false while the cluster has no leader: a node that was never heard may be waiting for one to record its start
     */
    void advance(long nowMillis, boolean expectsAll) {
        long gap = advancedMillis == 0 ? 0 : nowMillis - advancedMillis;
        long step = Math.min(gap, MAX_STEP_MILLIS);
        extensionMillis = Math.max(extensionMillis - step / 2, Math.min(2 * (gap - step), MAX_EXTENSION_MILLIS));
        advancedMillis = nowMillis;
        for (Peer peer : peers.values()) {
            peer.silentMillis += peer.wasHeard || expectsAll ? step : 0;
            peer.isLost |= peer.silentMillis >= SILENCE_MILLIS + extensionMillis;
            peer.deafMillis = peer.hasLost(self) ? peer.deafMillis + step : 0;
        }
    }

    void heard(Incarnation from, Heartbeat heartbeat) {
        Peer peer = peers.get(from.node());
        if (peer != null && peer.incarnation.equals(from)) {
            peer.wasHeard = true;
            peer.isLost = false;
            peer.silentMillis = 0;
            peer.last = heartbeat;
        }
    }

    /** There is no connection to this node. If there was one before, that needs no timeout. */
    void disconnected(NodeId node) {
        Peer peer = peers.get(node);
        if (peer != null) {
            peer.isLost |= peer.wasHeard;
        }
    }

    /** The nodes that this one no longer hears. */
    List<Incarnation> lost() {
        return peers.values().stream()
                .filter(peer -> peer.isLost)
                .map(peer -> peer.incarnation)
                .toList();
    }

    long silentMillis(NodeId node) {
        Peer peer = peers.get(node);
        return peer == null ? 0 : peer.silentMillis;
    }

    /** As of a node's last heartbeat; 0 without one. */
    long spareDiskBytes(NodeId node) {
        Peer peer = peers.get(node);
        return peer == null ? 0 : peer.last.spareDiskBytes();
    }

    /** Whether a peer does not hear this node. After a stall of this node, the peer first gets time to hear it again. */
    private boolean isDeaf(Peer peer) {
        return peer.hasLost(self) && peer.deafMillis >= Math.min(extensionMillis, SILENCE_MILLIS);
    }

    /** The agreed availability, corrected by what this node knows. A node that it has no evidence about stays as it is. */
    NodeAvailability correct(NodeAvailability agreed) {
        List<NodeId> down = new ArrayList<>();
        List<Peer> up = new ArrayList<>();
        List<NodeAvailability.Cut> cuts = new ArrayList<>();
        for (Peer peer : peers.values()) {
            NodeId node = peer.incarnation.node();
            boolean staysDown = !agreed.isUp(node) && (!peer.wasHeard || peer.hasLost(self));
            if (peer.isLost || isDeaf(peer) || staysDown) {
                down.add(node);
                continue;
            }
            for (Peer other : up) {
                if (peer.hasLost(other.incarnation) || other.hasLost(peer.incarnation)) {
                    cuts.add(NodeAvailability.Cut.between(node, other.incarnation.node()));
                }
            }
            up.add(peer);
        }
        return new NodeAvailability(agreed.version(), down, cuts, agreed.drained());
    }
}
