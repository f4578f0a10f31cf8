package io.jumpmq.cluster.control;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.replica.NodeAvailability;
import io.jumpmq.broker.catalog.replica.NodeAvailability.Cut;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Determines from heartbeats which nodes are down, and which links between two live nodes are broken (<i>cuts</i>).
 * Each heartbeat names the nodes that its sender no longer hears, so a cut in either direction is seen from both ends.
 * Every node keeps this state, so that a new catalog leader need not wait for a timeout of its own.
 *
 * <p>A peer's silence counts only while this node runs: this node's own pause says nothing about the others. After it
 * has stalled, this node also extends the heartbeat timeout of its peers. All nodes apply the same log, so they are
 * probably busy too, and a needless failover of many queues would stall them again. A node may also be the only busy
 * one, as when it is behind in the log, so its heartbeats ask the others to grant it the same extension.
 */
public final class FailureDetector {
    /**
     * A longer gap between two calls of {@link #advance} means that this process has stalled. Only this much of the gap
     * counts as silence of the peers.
     */
    private static final long MAX_STEP_MILLIS = 500;

    private static final long MAX_EXTENSION_MILLIS = 8_000;

    /**
     * A cut is <i>lasting</i> after this time. A shorter one may be no cut at all: nodes notice a peer's failure or
     * restart at different moments, and disagree meanwhile.
     */
    private static final long LASTING_CUT_MILLIS = 2_500;

    /**
     * After this time, errors to clients name a cut as their cause. It is short, because a wrong guess does little harm
     * and the cause must be known before the lanes to queues time out.
     */
    private static final long SUSPECTED_CUT_MILLIS = 1_500;

    private final Incarnation self;
    private final Map<NodeId, Peer> peers = new LinkedHashMap<>();

    /** For how long heartbeats have shown each cut, including the cuts between this node and a peer. */
    private final Map<Cut, Long> cutMillis = new HashMap<>();

    private long advancedMillis;

    /**
     * The time added to the heartbeat timeout. A stall of this node sets it to twice the stall's length, up to {@link
     * #MAX_EXTENSION_MILLIS}. It then shrinks by half a second per second.
     */
    private long extensionMillis;

    public FailureDetector(Incarnation self) {
        this.self = self;
    }

    // Input.

    /**
     * Watches exactly these incarnations from now on. A node's new incarnation inherits nothing from its previous one.
     */
    public void watch(Collection<Incarnation> others) {
        peers.values().removeIf(peer -> !others.contains(peer.recorded()));
        others.forEach(other -> peers.computeIfAbsent(other.node(), unused -> new Peer(self, other)));
    }

    /**
     * Adds the time since the last call to each peer's silence.
     *
     * @param expectsAll whether a node that was never heard can time out. It is false while the catalog has no leader,
     *     because such a node may be waiting for a leader to record that the node has started
     */
    public void advance(long nowMillis, boolean expectsAll) {
        long step = Math.min(gapMillis(nowMillis), MAX_STEP_MILLIS);
        extensionMillis = extensionMillis(nowMillis);
        advancedMillis = nowMillis;
        peers.values().forEach(peer -> peer.advance(step, extensionMillis, expectsAll));
        List<Cut> cuts = cutsAmong(current().toList());
        peers.values().stream().filter(this::isBehindCut).map(this::cutTo).forEach(cuts::add);
        cutMillis.keySet().retainAll(cuts);
        cuts.forEach(cut -> cutMillis.merge(cut, step, Long::sum));
    }

    private long gapMillis(long nowMillis) {
        return advancedMillis == 0 ? 0 : nowMillis - advancedMillis;
    }

    /** The timeout extension that results from this node's own stalls, including one that still lasts. */
    public long extensionMillis(long nowMillis) {
        long gap = gapMillis(nowMillis);
        long step = Math.min(gap, MAX_STEP_MILLIS);
        return Math.max(extensionMillis - step / 2, Math.min(2 * (gap - step), MAX_EXTENSION_MILLIS));
    }

    public void heard(Incarnation from, Heartbeat heartbeat) {
        peer(from.node()).ifPresent(peer -> peer.heard(from, heartbeat));
    }

    /**
     * Notes that there is no connection to a node. If a heartbeat has ever arrived from it, it counts as lost at once.
     */
    public void disconnected(NodeId node) {
        peer(node).ifPresent(Peer::disconnected);
    }

    private Optional<Peer> peer(NodeId node) {
        return Optional.ofNullable(peers.get(node));
    }

    private Stream<Peer> current() {
        return peers.values().stream().filter(Peer::isCurrent);
    }

    /**
     * Whether a peer is unresponsive although it is alive: its heartbeats still arrive, or a third node hears it. A
     * third node that knows no catalog leader is ignored, because in that state it does not report a node that it has
     * never heard as lost.
     */
    private boolean isBehindCut(Peer peer) {
        return peer.isUnresponsive()
                && (peer.isCurrent()
                        || current()
                                .anyMatch(witness ->
                                        witness.last().leader() != null && !witness.hasLost(peer.recorded())));
    }

    private Cut cutTo(Peer peer) {
        return Cut.between(self.node(), peer.node());
    }

    private static List<Cut> cutsAmong(List<Peer> some) {
        List<Cut> cuts = new ArrayList<>();
        for (int i = 0; i < some.size(); i++) {
            Peer one = some.get(i);
            for (Peer other : some.subList(0, i)) {
                if (one.hasLost(other.recorded()) || other.hasLost(one.recorded())) {
                    cuts.add(Cut.between(one.node(), other.node()));
                }
            }
        }
        return cuts;
    }

    private boolean hasLasted(Cut cut, long millis) {
        return cutMillis.getOrDefault(cut, 0L) >= millis;
    }

    // Results that this node uses itself.

    /** The nodes that this one no longer hears. */
    public List<Incarnation> lost() {
        return peers.values().stream().filter(Peer::isLost).map(Peer::recorded).toList();
    }

    /** The nodes with which heartbeats have timed out, in either direction. */
    public Set<NodeId> unresponsive() {
        return peers.values().stream()
                .filter(Peer::isUnresponsive)
                .map(Peer::node)
                .collect(Collectors.toUnmodifiableSet());
    }

    /**
     * Whether a node may be running behind a lasting cut, as far as this node can tell without a witness. That is so if
     * its heartbeats have ended without a sign that it has stopped.
     */
    public boolean hasVanished(NodeId node) {
        return peer(node)
                .filter(peer -> peer.hasVanishedFor(LASTING_CUT_MILLIS))
                .isPresent();
    }

    /** A node that others seem to reach while this one does not. */
    public Optional<NodeId> behindCut() {
        return behindCut(SUSPECTED_CUT_MILLIS).findFirst();
    }

    /** The nodes at the other ends of this node's lasting cuts. */
    public List<NodeId> behindLastingCuts() {
        return behindCut(LASTING_CUT_MILLIS).toList();
    }

    /** Whether a node is at no end of a cut, and so hears even the nodes that are behind this node's cuts. */
    public boolean reachesAll(NodeId node) {
        Predicate<Peer> hearsAll = witness -> peers.values().stream()
                .noneMatch(peer -> hasLasted(cutTo(peer), LASTING_CUT_MILLIS) && witness.hasLost(peer.recorded()));
        return cutMillis.keySet().stream().noneMatch(cut -> cut.touches(node))
                && peer(node).filter(hearsAll).isPresent();
    }

    private Stream<NodeId> behindCut(long millis) {
        return peers.values().stream()
                .filter(peer -> hasLasted(cutTo(peer), millis))
                .map(Peer::node);
    }

    /**
     * The node at the other end of this node's lasting cut, if the cluster keeps that node in service instead of this
     * one.
     */
    public Optional<NodeId> cutOffFrom(NodeAvailability agreed) {
        return behindCut(LASTING_CUT_MILLIS)
                .filter(node -> isLeader(node) || (agreed.isUp(node) && !agreed.isUp(self.node())))
                .findFirst();
    }

    /**
     * Whether any peer's heartbeat names the given node as the catalog leader. A node that is cut off from the leader
     * can find that out only in this way: it receives no more log entries, so its own catalog never shows that it was
     * declared down.
     */
    private boolean isLeader(NodeId node) {
        return current().anyMatch(witness -> node.equals(witness.last().leader()));
    }

    // Results that the controller uses.

    long absentMillis(NodeId node) {
        return peer(node).map(Peer::absentMillis).orElse(0L);
    }

    /** The bytes that a node can store before its disk alarm, as of its last heartbeat; 0 without a heartbeat. */
    long spareDiskBytes(NodeId node) {
        return peer(node).map(Peer::last).orElse(Heartbeat.NONE).spareDiskBytes();
    }

    /** Whether a node had a disk alarm at its last heartbeat; false without a heartbeat. */
    public boolean hasDiskAlarm(NodeId node) {
        return spareDiskBytes(node) < 0;
    }

    /**
     * Returns the catalog's record of down nodes and cuts, corrected by this node's observations. A node about which
     * nothing is known keeps its state.
     */
    NodeAvailability correct(NodeAvailability agreed) {
        List<NodeId> down = new ArrayList<>();
        List<Peer> up = new ArrayList<>();
        for (Peer peer : peers.values()) {
            if (peer.isDown(!agreed.isUp(peer.node()), extensionMillis)) {
                down.add(peer.node());
            } else {
                up.add(peer);
            }
        }
        return new NodeAvailability(agreed.version(), down, cutsAmong(up), agreed.drained());
    }

    /**
     * Like {@link #correct}, but also marks one end of each lasting cut as down, so that all nodes that are up reach
     * each other. It prefers the end with a disk alarm, which cannot help to confirm messages. Otherwise, the end that
     * is already down stays down until the cut has healed, or until queues need that end up and can spare the other.
     */
    NodeAvailability resolveCuts(Catalog catalog) {
        NodeAvailability agreed = catalog.cluster().availability();
        NodeAvailability seen = correct(agreed);
        QueueMajorities majorities = new QueueMajorities(catalog, seen);
        List<NodeId> down = new ArrayList<>(seen.down());
        Comparator<NodeId> dispensability = Comparator.comparing(this::hasDiskAlarm);
        dispensability = dispensability
                .thenComparing(node -> !majorities.needUp(node))
                .thenComparing(agreed.down()::contains)
                .thenComparingLong(node ->
                        seen.cuts().stream().filter(cut -> cut.touches(node)).count())
                .thenComparing(agreed::isDrained);
        for (Cut cut : seen.cuts()) {
            boolean wasResolved = agreed.cuts().contains(cut) && !ends(cut).allMatch(agreed::isUp);
            if ((hasLasted(cut, LASTING_CUT_MILLIS) || wasResolved) && ends(cut).noneMatch(down::contains)) {
                down.add(ends(cut).max(dispensability).orElseThrow());
            }
        }
        return new NodeAvailability(seen.version(), down, seen.cuts(), seen.drained());
    }

    private static Stream<NodeId> ends(Cut cut) {
        return Stream.of(cut.one(), cut.other());
    }
}
