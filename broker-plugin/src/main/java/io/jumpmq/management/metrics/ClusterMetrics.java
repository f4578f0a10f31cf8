package io.jumpmq.management.metrics;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.cluster.Cluster;
import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.broker.queue.stats.LinkFigures;
import io.jumpmq.broker.queue.stats.QueueLag;
import io.jumpmq.broker.runtime.QueuePlacement;
import io.jumpmq.management.node.Availability;
import io.jumpmq.management.node.Node;
import java.util.List;

/** Metrics of the cluster's members and links, as this node sees them. */
final class ClusterMetrics {
    private final Cluster cluster;
    private final QueuePlacement placement;
    private final Availability availability;
    private final Broker broker;

    ClusterMetrics(Node node) {
        this.placement = node.broker().queues().placement();
        this.cluster = node.cluster();
        this.availability = node.availability();
        this.broker = node.broker();
    }

    void addTo(MetricFamilies families) {
        List<MemberState> members = cluster.members();
        addNodes(families, members.stream().filter(this::isNode).toList());
        families.gauge("cluster_quorum", "1 while this node has quorum", cluster.hasQuorum() ? 1 : 0);
        families.gauge(
                "cluster_drained", "1 while this node is drained for maintenance", availability.isDrained() ? 1 : 0);
        families.gauge("cluster_applied_index", "Last Raft log index applied on this node", cluster.appliedIndex());
        families.counter(
                "cluster_ignored_extensions_total",
                "Unknown frames and extensions received from nodes of a later version",
                cluster.ignoredExtensions());
        for (MemberState member : members) {
            if (member.member().id().equals(cluster.self())) {
                families.gauge(
                        "cluster_leader",
                        "1 if this node is the Raft leader",
                        member.role() == MemberState.Role.LEADER ? 1 : 0);
                families.gauge(
                        "cluster_alarms",
                        "Alarms that keep this node from following the cluster's log",
                        member.alarms().size());
            } else {
                addLink(
                        families,
                        member.member().name(),
                        placement.link(member.member().id()));
            }
        }
    }

    /** Whether a member is a node. A router's view of the cluster also lists the router itself, which is not one. */
    private boolean isNode(MemberState state) {
        return !broker.routers().isRouter() || !state.member().id().equals(cluster.self());
    }

    private static void addNodes(MetricFamilies families, List<MemberState> nodes) {
        families.gauge("cluster_members", "Cluster nodes", nodes.size());
        families.gauge(
                "cluster_reachable_members",
                "Cluster nodes reachable from this node, including itself",
                nodes.stream().filter(MemberState::isReachable).count());
        for (MemberState node : nodes) {
            families.gauge(
                    "cluster_member_reachable",
                    "1 while this node or router can reach a cluster node",
                    node.isReachable() ? 1 : 0,
                    "member",
                    node.member().name());
        }
    }

    private static void addLink(MetricFamilies families, String peer, LinkFigures link) {
        addLag(families, link.unreceived(), "peer", peer, "stage", "unreceived");
        addLag(families, link.unflushed(), "peer", peer, "stage", "unflushed");
        families.counter(
                "cluster_link_dropped_messages",
                "Messages without confirms dropped because their queue's node was unreachable",
                link.dropped(),
                "peer",
                peer);
    }

    private static void addLag(MetricFamilies families, QueueLag lag, String... labels) {
        families.gauge(
                "cluster_link_lag_messages", "Messages in flight to queues of another node", lag.messages(), labels);
        families.gauge("cluster_link_lag_bytes", "Bytes in flight to another node", lag.bytes(), labels);
        families.gauge("cluster_link_lag_seconds", "Age of the oldest message in flight", lag.millis() / 1e3, labels);
    }
}
