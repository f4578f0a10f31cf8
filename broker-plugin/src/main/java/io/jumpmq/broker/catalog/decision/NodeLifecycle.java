package io.jumpmq.broker.catalog.decision;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.GroupSize;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.Removal;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.stored.Progress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Decides what is deleted when a connection or a node goes away. Changes nothing.
 *
 * <table>
 *   <caption>From {@link ClusterRecord#NODE_LIFECYCLE} on</caption>
 *   <tr><th>event<th>deleted
 *   <tr><td>a connection closes or is evicted<td>its exclusive queues
 *   <tr><td>a node stays unreachable<td>its temporary queues, from {@link ClusterRecord#QUEUE_EVICTION} on
 *   <tr><td>a node stops or starts again<td>its exclusive and transient queues
 *   <tr><td>a node is forgotten<td>its replicas, and the queues that have no other
 *   <tr><td>the only node starts again<td>transient exchanges, before {@link ClusterRecord#LASTING_EXCHANGES}
 * </table>
 */
final class NodeLifecycle {
    private final Catalog catalog;

    NodeLifecycle(Catalog catalog) {
        this.catalog = catalog;
    }

    List<Change> release(ConnectionId connection) {
        Removal removal = new Removal();
        catalog.exclusiveTo(connection).forEach(removal::queue);
        List<Change> changes = removal.changes();
        if (catalog.cluster().evicted(connection.node()).contains(connection)) {
            changes.add(new Change.EvictionCompleted(connection));
        }
        return changes;
    }

    List<Change> evict(ConnectionId connection) {
        Removal removal = Removal.keepingDurableExchanges();
        catalog.exclusiveTo(connection).forEach(removal::queue);
        List<Change> changes = removal.changes();
        if (!changes.isEmpty() && !catalog.cluster().evicted(connection.node()).contains(connection)) {
            changes.add(new Change.ConnectionEvicted(connection));
        }
        return changes;
    }

    List<Change> evict(QueueRecord queue, NodeId absent) {
        return queue.isTemporary() && queue.leaderNode().node().equals(absent)
                ? Removal.keepingAwaitedExchanges().queue(queue).changes()
                : List.of();
    }

    List<Change> stop(Incarnation node) {
        return endBefore(node.next(0), Removal.keepingDurableExchanges(), exchange -> false);
    }

    List<Change> reportRestart(Command.ReportRestart report) {
        if (hasStarted(report.node())) {
            return List.of();
        }
        Map<Long, Progress> progress = new HashMap<>();
        report.replicas().forEach(replica -> progress.put(replica.storeId(), replica.progress()));
        return new ReplicaPlan(catalog)
                .editAll(draft -> draft.restarting(report.node().node(), progress, report.isRestored()))
                .changes();
    }

    private boolean hasStarted(Incarnation node) {
        Incarnation known = catalog.incarnation(node.node());
        return known != null && !known.endedBefore(node);
    }

    List<Change> start(Incarnation now) {
        if (hasStarted(now)) {
            return List.of();
        }
        boolean endsExchanges = !catalog.cluster().allKnow(ClusterRecord.LASTING_EXCHANGES);
        boolean isOnlyNode = catalog.cluster().size() == 1;
        List<Change> changes = exchangesBelongToTheirNode()
                ? endBefore(
                        now,
                        new Removal(),
                        exchange -> endsExchanges && exchange.home().endedBefore(now))
                : endBefore(
                        now,
                        catalog.cluster().version() >= ClusterRecord.QUEUE_EVICTION
                                ? Removal.keepingAwaitedExchanges()
                                : Removal.keepingDurableExchanges(),
                        exchange ->
                                endsExchanges && isOnlyNode && !exchange.home().equals(now));
        changes.add(new Change.NodeStarted(now));
        if (catalog.cluster().replicates()) {
            changes.addAll(cleared(now.node())
                    .starting(now)
                    .editAll(queue -> !queue.endsBefore(now), draft -> draft.restarted(now.node()))
                    .changes());
        }
        return changes;
    }

    /** Deletes the transient queues of the incarnations before {@code next}, and the transient exchanges that match. */
    private List<Change> endBefore(Incarnation next, Removal removal, Predicate<ExchangeRecord> ends) {
        List<Change> staying = new ArrayList<>();
        for (VirtualHost vhost : catalog.inOrder()) {
            vhost.queuesInOrder().stream()
                    .filter(queue -> queue.endsBefore(next))
                    .forEach(removal::queue);
            staying.addAll(QueueMoves.withoutEnded(vhost, next));
            removeTransient(vhost, ends, removal);
        }
        List<Change> changes = removal.changes();
        changes.addAll(staying);
        return changes;
    }

    private ReplicaPlan cleared(NodeId node) {
        return new ReplicaPlan(catalog, catalog.cluster().availability().cleared(node));
    }

    List<Change> admit(Command.AdmitMember command) {
        if (command.catalogVersion() < ClusterRecord.LASTING_EXCHANGES && hasKeptTransientExchanges()) {
            throw AdmissionRefusal.unsupported(command, "transient exchanges that have survived a restart");
        }
        return withFirstReplicas(catalog.cluster().admit(command, versionCeiling()), queue -> true);
    }

    /** An older node would delete such exchanges when it replays the only node's restart. */
    private boolean hasKeptTransientExchanges() {
        return catalog.cluster().size() == 1
                && catalog.cluster().allKnow(ClusterRecord.LASTING_EXCHANGES)
                && catalog.vhosts().stream()
                        .flatMap(vhost -> vhost.exchanges().stream())
                        .anyMatch(exchange -> !exchange.durable()
                                && !exchange.home()
                                        .equals(catalog.incarnation(
                                                exchange.home().node())));
    }

    /**
     * The highest catalog version that the cluster may switch to now. Replication must wait for a queue move that an
     * older release began, because that queue has messages on two nodes, which no replica set can describe.
     */
    private int versionCeiling() {
        return catalog.replicas().hasOldMoves() ? ClusterRecord.REPLICATION - 1 : Integer.MAX_VALUE;
    }

    /**
     * If these changes enable replication, gives each remaining quorum queue a replica set with one replica. The
     * queue's node requests the other replicas later.
     */
    private List<Change> withFirstReplicas(List<Change> changes, Predicate<QueueRecord> stays) {
        if (catalog.cluster().replicates() || !beginReplication(changes)) {
            return changes;
        }
        List<Change> all = new ArrayList<>(changes);
        for (VirtualHost vhost : catalog.inOrder()) {
            for (QueueRecord queue : vhost.queuesInOrder()) {
                if (queue.settings().quorum() && stays.test(queue)) {
                    int size = GroupSize.initial(queue.arguments(), ReplicaSet.DEFAULT_SIZE);
                    all.add(new Change.ReplicasChanged(
                            vhost.name(), queue.name(), ReplicaSet.of(catalog.currentSite(queue), size)));
                }
            }
        }
        return all;
    }

    static boolean beginReplication(List<Change> changes) {
        return changes.stream()
                .anyMatch(change -> change instanceof Change.CatalogVersionRaised raised
                        && raised.version() >= ClusterRecord.REPLICATION);
    }

    private static boolean isOnlyOn(NodeId node, QueueRecord queue) {
        ReplicaSet set = queue.replicas();
        return queue.leaderNode().node().equals(node)
                && queue.move() == null
                && (set == null || set.replicas().size() == 1);
    }

    List<Change> forget(NodeId node) {
        catalog.cluster().requireFounded();
        catalog.cluster().requireMember(node);
        Removal removal = new Removal();
        List<Change> staying = new ArrayList<>();
        for (VirtualHost vhost : catalog.inOrder()) {
            vhost.queuesInOrder().stream()
                    .filter(queue -> isOnlyOn(node, queue))
                    .forEach(removal::queue);
            staying.addAll(QueueMoves.without(vhost, node));
            if (exchangesBelongToTheirNode()) {
                removeTransient(vhost, exchange -> exchange.home().node().equals(node), removal);
            }
        }
        List<Change> changes = removal.changes();
        changes.addAll(staying);
        if (catalog.cluster().replicates()) {
            changes.addAll(cleared(node)
                    .editAll(queue -> !isOnlyOn(node, queue), draft -> draft.forgotten(node))
                    .changes());
        }
        changes.addAll(
                withFirstReplicas(catalog.cluster().forget(node, versionCeiling()), queue -> !isOnlyOn(node, queue)));
        return changes;
    }

    private static void removeTransient(VirtualHost vhost, Predicate<ExchangeRecord> ends, Removal removal) {
        vhost.exchangesInOrder().stream()
                .filter(exchange -> !exchange.durable() && ends.test(exchange))
                .forEach(removal::exchange);
    }

    /**
     * Whether transient exchanges belong to the node on which they were declared. That is so on a standalone node, and
     * in a cluster below {@link ClusterRecord#NODE_LIFECYCLE}.
     */
    private boolean exchangesBelongToTheirNode() {
        return catalog.cluster().version() < ClusterRecord.NODE_LIFECYCLE;
    }
}
