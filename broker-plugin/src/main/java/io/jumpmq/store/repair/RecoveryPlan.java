package io.jumpmq.store.repair;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.replica.QueueMove;
import io.jumpmq.broker.catalog.replica.QueueSite;
import io.jumpmq.broker.catalog.replica.Replica;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.stored.Progress;
import io.jumpmq.store.StoreRecovery;
import io.jumpmq.store.messages.MessageIndex;
import io.jumpmq.store.messages.QueueIndex;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What a cluster node keeps if it continues without the other nodes.
 * @param cluster its cluster's id; null if a recovery has already removed that
 * @param appliedIndex the number of the last change of the cluster's catalog that the node has applied
 * @param lastSteps how far its replicas have followed their leaders, summed over all of them
 */
public record RecoveryPlan(@Nullable UUID cluster, long appliedIndex, long lastSteps, List<Queue> queues) {

    /** Orders the nodes of one cluster, the newest last. Each election of a queue's leader is a change of the catalog. */
    public static final Comparator<RecoveryPlan> BY_AGE =
            Comparator.comparingLong(RecoveryPlan::appliedIndex).thenComparingLong(RecoveryPlan::lastSteps);

    /** The node's part in a queue, as far as its own catalog knows. */
    public enum Part {
        /** It leads the queue, or has a replica in sync. */
        COMPLETE,
        BEHIND,
        NONE
    }

    /** A durable queue, with the number of its messages that the node has. */
    public record Queue(String vhost, String name, Part part, long messages) {}

    /** The queues of which this node may have confirmed messages that another node lacks, however new that one is. */
    public List<Queue> queuesBeyond(RecoveryPlan other) {
        Set<List<String>> complete = other.queues.stream()
                .filter(queue -> queue.part == Part.COMPLETE)
                .map(queue -> List.of(queue.vhost, queue.name))
                .collect(Collectors.toSet());
        return queues.stream()
                .filter(queue -> queue.messages > 0 && !complete.contains(List.of(queue.vhost, queue.name)))
                .toList();
    }

    static RecoveryPlan of(StoreRecovery found, @Nullable NodeId node) {
        MessageIndex index = found.messages().log().index();
        Catalog catalog = new CatalogReplay(found.catalog().changes()).catalog();
        List<Queue> queues = catalog.vhosts().stream()
                .flatMap(vhost -> vhost.queues().stream())
                .filter(QueueRecord::isRecoverable)
                .map(queue -> of(queue, node, index))
                .sorted(Comparator.comparing(Queue::vhost).thenComparing(Queue::name))
                .toList();
        long steps = index.progress().all().values().stream()
                .mapToLong(Progress::step)
                .sum();
        Change.ClusterFounded founded = catalog.cluster().founded();
        return new RecoveryPlan(
                founded == null ? null : founded.id(), found.catalog().appliedIndex(), steps, queues);
    }

    private static Queue of(QueueRecord queue, @Nullable NodeId node, MessageIndex index) {
        ReplicaSet replicas = queue.replicas();
        Replica own = replicas == null || node == null ? null : replicas.replicaOn(node);
        QueueMove move = queue.move();
        QueueSite site = move != null && move.from().node().node().equals(node) ? move.from() : queue.site();
        Part part;
        if (replicas != null && own != null) {
            part = replicas.inSync().contains(node) ? Part.COMPLETE : Part.BEHIND;
        } else if (site.node().node().equals(node)) {
            part = move == null || site.equals(move.from()) ? Part.COMPLETE : Part.BEHIND;
        } else {
            part = Part.NONE;
        }
        QueueIndex stored = index.known(own == null ? site.id() : own.storeId());
        return new Queue(queue.vhost(), queue.name(), part, stored == null ? 0 : stored.countMessages());
    }
}
