package io.jumpmq.broker.catalog.decision;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.CatalogFeature;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.GroupSize;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.Removal;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.catalog.upgrade.OldLifecycle;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.stored.Progress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Decides what is deleted when a connection or a node goes away. Changes nothing.
 *
 * <table>
 *   <caption>What each event deletes</caption>
 *   <tr><th>event<th>deleted
 *   <tr><td>a connection closes or is evicted<td>its exclusive queues
 *   <tr><td>a node stays unreachable<td>its temporary queues
 *   <tr><td>a node stops or starts again<td>its exclusive and transient queues
 *   <tr><td>a node is forgotten<td>its replicas, and the queues that have no other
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
        ClusterRecord cluster = catalog.cluster();
        Removal removal = cluster.founded() == null ? new Removal() : Removal.keepingAwaitedExchanges();
        List<Change> changes = endBefore(
                now,
                OldLifecycle.removalAtStart(cluster, removal),
                exchange -> OldLifecycle.endsAtStart(cluster, exchange, now));
        changes.add(new Change.NodeStarted(now));
        if (catalog.cluster().replicates()) {
            changes.addAll(cleared(now.node())
                    .starting(now)
                    .editAll(survivorsOf(changes), draft -> draft.restarted(now.node()))
                    .changes());
        }
        return changes;
    }

    /** Deletes the transient queues of the incarnations before {@code next}, and the exchanges that match. */
    private List<Change> endBefore(Incarnation next, Removal removal, Predicate<ExchangeRecord> ends) {
        List<Change> staying = new ArrayList<>();
        for (VirtualHost vhost : catalog.inOrder()) {
            vhost.queuesInOrder().stream()
                    .filter(queue -> queue.endsBefore(next))
                    .forEach(removal::queue);
            staying.addAll(QueueMoves.withoutEnded(vhost, next));
            remove(vhost, ends, removal);
        }
        List<Change> changes = removal.changes();
        changes.addAll(staying);
        return changes;
    }

    /** Selects the queues that these changes do not delete. A delayed exchange's queue may be deleted with another node's queue. */
    private static Predicate<QueueRecord> survivorsOf(List<Change> changes) {
        Set<Change> deletions =
                changes.stream().filter(Change.QueueDeleted.class::isInstance).collect(Collectors.toSet());
        return queue -> !deletions.contains(new Change.QueueDeleted(queue.vhost(), queue.name()));
    }

    private ReplicaPlan cleared(NodeId node) {
        return new ReplicaPlan(catalog, catalog.cluster().availability().cleared(node));
    }

    List<Change> admit(Command.AdmitMember command) {
        return withFirstReplicas(catalog.cluster().admit(command, catalog.versionCeiling()), queue -> true);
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
                        && raised.version() >= CatalogFeature.REPLICATION.version());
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
            remove(vhost, exchange -> OldLifecycle.endsWithMember(catalog.cluster(), exchange, node), removal);
        }
        List<Change> changes = removal.changes();
        changes.addAll(staying);
        Predicate<QueueRecord> stays = survivorsOf(changes);
        if (catalog.cluster().replicates()) {
            changes.addAll(
                    cleared(node).editAll(stays, draft -> draft.forgotten(node)).changes());
        }
        changes.addAll(withFirstReplicas(catalog.cluster().forget(node, catalog.versionCeiling()), stays));
        return changes;
    }

    private static void remove(VirtualHost vhost, Predicate<ExchangeRecord> ends, Removal removal) {
        vhost.exchangesInOrder().stream().filter(ends).forEach(removal::exchange);
    }
}
