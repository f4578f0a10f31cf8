package io.jumpmq.broker.catalog.decision;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.CatalogFeature;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.ReplicaRequest;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.replica.NodeAvailability;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Plans the replica changes of one command, for any number of queues. It counts the leaders that it has assigned so
 * far, so that the queues of a lost node spread over the other nodes, and it allocates the ids under which new replicas
 * store their messages. It changes no state.
 */
final class ReplicaPlan {
    private final Catalog catalog;
    private final NodeAvailability availability;
    private final List<Change> changes = new ArrayList<>();
    private final Set<QueueRecord> changed = new HashSet<>();
    private final Map<NodeId, Integer> gainedLeads = new HashMap<>();
    private final Map<NodeId, Integer> catchUps = new HashMap<>();
    private long highestStoreId;
    private @Nullable Incarnation starting;

    ReplicaPlan(Catalog catalog) {
        this(catalog, catalog.cluster().availability());
    }

    /** Creates a plan whose first change sets the nodes' availability, unless that is unchanged. */
    ReplicaPlan(Catalog catalog, NodeAvailability availability) {
        this.catalog = catalog;
        this.availability = availability;
        this.highestStoreId = catalog.highestQueueId();
        if (!availability.equals(catalog.cluster().availability())) {
            changes.add(new Change.AvailabilityChanged(availability));
        }
    }

    /** Tells the plan that the same command also starts this incarnation of a node. */
    ReplicaPlan starting(Incarnation node) {
        starting = node;
        return this;
    }

    List<Change> changes() {
        return changes;
    }

    ReplicaPlan editAll(Consumer<ReplicaDraft> edit) {
        return editAll(queue -> true, edit);
    }

    ReplicaPlan editAll(Predicate<QueueRecord> which, Consumer<ReplicaDraft> edit) {
        for (VirtualHost vhost : catalog.inOrder()) {
            for (QueueRecord queue : vhost.queuesInOrder()) {
                ReplicaSet set = queue.replicas();
                if (set != null && which.test(queue)) {
                    edit(queue, set, edit);
                }
            }
        }
        return this;
    }

    /**
     * Grants the first possible request for each queue. That raises the replica set's version, so further requests for
     * the queue are stale.
     */
    ReplicaPlan grant(List<ReplicaRequest> requests) {
        for (ReplicaRequest request : requests) {
            VirtualHost vhost = catalog.vhost(request.vhost());
            QueueRecord queue = vhost == null ? null : vhost.queue(request.name());
            if (queue != null && queue.id() == request.queueId() && !changed.contains(queue)) {
                ReplicaSet set = queue.replicas();
                if (set != null && set.version() == request.version()) {
                    edit(queue, set, draft -> draft.grant(request));
                }
            }
        }
        return this;
    }

    ReplicaPlan edit(QueueRecord queue, ReplicaSet before, Consumer<ReplicaDraft> edit) {
        ReplicaDraft draft = new ReplicaDraft(this, queue, before);
        edit.accept(draft);
        ReplicaSet after = draft.finish();
        if (after.version() != before.version()) {
            changed.add(queue);
            changes.add(new Change.ReplicasChanged(queue.vhost(), queue.name(), after));
            gainedLeads.merge(before.leader().node(), -1, Integer::sum);
            gainedLeads.merge(
                    Objects.requireNonNullElse(after.successor(), after.leader().node()), 1, Integer::sum);
        }
        return this;
    }

    // The methods below are for ReplicaDraft.

    NodeAvailability availability() {
        return availability;
    }

    boolean knowsPreferredLeaders() {
        return catalog.cluster().has(CatalogFeature.PREFERRED_LEADERS);
    }

    /** How many queues a node will lead. */
    int leads(NodeId node) {
        return catalog.queuesAt(node) + gainedLeads.getOrDefault(node, 0);
    }

    boolean hasStarted(NodeId node) {
        return catalog.incarnation(node) != null;
    }

    /** The current incarnation of a node with a replica. */
    Incarnation incarnation(NodeId node) {
        return starting != null && starting.node().equals(node)
                ? starting
                : Objects.requireNonNull(catalog.incarnation(node));
    }

    /**
     * Reserves capacity for one more replica to catch up on a node. Returns false if the node has none left, or is not
     * a member that has started.
     */
    boolean reserveCatchUp(NodeId node) {
        return catalog.cluster().member(node) != null
                && hasStarted(node)
                && catchUps.merge(node, 1, Integer::sum) <= catalog.replicas().freeCatchUps(node, availability);
    }

    long newStoreId() {
        return ++highestStoreId;
    }
}
