package io.jumpmq.broker.catalog.decision;

import io.jumpmq.broker.catalog.CatalogFeature;
import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.EffectivePolicy;
import io.jumpmq.broker.catalog.PlacementTag;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.value.FieldTable;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The availability zones over which one quorum queue's replicas are spread. A node's zone is its value for the queue's
 * {@link PlacementTag}. Nodes without that tag may all fail together, so they count as one zone. If the queue has no
 * placement tag, no node is preferred. Any thread may use it.
 */
public final class Zones {
    private static final String UNTAGGED = "(untagged)";

    private final ClusterRecord cluster;
    private final @Nullable String tag;

    Zones(ClusterRecord cluster, FieldTable arguments, EffectivePolicy policy, NodeId leader) {
        String named = PlacementTag.of(arguments, policy, cluster.tagsOf(leader));
        this.cluster = cluster;
        this.tag = named.isEmpty() || !cluster.replicates() || !cluster.has(CatalogFeature.ZONES) ? null : named;
    }

    /** Returns the zones for an existing queue. */
    public static Zones of(QueueRecord queue, ClusterRecord cluster) {
        return new Zones(
                cluster, queue.arguments(), queue.policy(), queue.leaderNode().node());
    }

    /** The name of the placement tag; null if the queue has none. */
    public @Nullable String tag() {
        return tag;
    }

    /** A node's zone; null if the queue has no placement tag. */
    public @Nullable String zoneOf(NodeId node) {
        return tag == null
                ? null
                : Objects.requireNonNullElse(cluster.tagsOf(node).values().text(tag), UNTAGGED);
    }

    /** The zone with at least half of these replicas, whose failure would leave no majority; null if there is none. */
    public @Nullable String majorityZone(List<NodeId> replicas) {
        return replicas.stream()
                .filter(node -> 2 * sharingZone(node, replicas) >= replicas.size())
                .findFirst()
                .map(this::zoneOf)
                .orElse(null);
    }

    /** Those candidates whose zones have the fewest of these replicas. */
    public List<NodeId> leastUsed(List<NodeId> candidates, List<NodeId> replicas) {
        long fewest = candidates.stream()
                .mapToLong(node -> sharingZone(node, replicas))
                .min()
                .orElse(0);
        return candidates.stream()
                .filter(node -> sharingZone(node, replicas) == fewest)
                .toList();
    }

    Comparator<NodeId> leastUsedFirst(List<NodeId> replicas) {
        return Comparator.comparingLong(node -> sharingZone(node, replicas));
    }

    private long sharingZone(NodeId node, List<NodeId> replicas) {
        String zone = zoneOf(node);
        return replicas.stream()
                .filter(replica -> Objects.equals(zone, zoneOf(replica)))
                .count();
    }
}
