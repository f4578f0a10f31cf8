package io.jumpmq.broker.catalog;

import io.jumpmq.broker.catalog.replica.Replica;
import io.jumpmq.broker.node.NodeId;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Finds the ids under which the message stores keep the messages of a catalog's queues. */
public final class SiteIds {
    private SiteIds() {}

    /**
     * Returns all ids under which queues store messages, read from the changes of a {@linkplain Catalog#snapshot
     * snapshot}.
     */
    public static Set<Long> in(Iterable<Change> catalog) {
        return in(catalog, null);
    }

    /**
     * As {@link #in(Iterable)}, but leaves out the replicas of other nodes. A queue's initial replicas all have the
     * same id. If the other nodes' replicas were included, that id would still seem to be in use after this node's
     * replica was dropped.
     *
     * @param node null to keep the replicas of all nodes
     */
    public static Set<Long> in(Iterable<Change> catalog, @Nullable NodeId node) {
        Map<List<String>, Set<Long>> byQueue = new HashMap<>();
        for (Change change : catalog) {
            if (change instanceof Change.QueueDeclared declared) {
                byQueue.put(List.of(declared.vhost(), declared.name()), Set.of(declared.id()));
            } else if (change instanceof Change.ReplicasChanged changed && node != null) {
                Replica own = changed.replicas().replicaOn(node);
                byQueue.put(List.of(changed.vhost(), changed.name()), own == null ? Set.of() : Set.of(own.storeId()));
            } else if (change instanceof Change.Placement placed) {
                byQueue.put(List.of(placed.vhost(), placed.name()), placed.sites());
            }
        }
        Set<Long> all = new HashSet<>();
        byQueue.values().forEach(all::addAll);
        return all;
    }
}
