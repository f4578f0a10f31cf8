package io.jumpmq.management.metrics;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.cluster.Cluster;
import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.broker.queue.LinkFigures;
import io.jumpmq.broker.queue.QueueLag;
import io.jumpmq.management.node.Availability;
import io.jumpmq.management.node.Node;
import java.util.List;

/** Metrics of how the nodes stand to each other, as this one sees it. */
final class ClusterMetrics {
    private final Cluster cluster;
    private final Broker broker;
    private final Availability availability;

    ClusterMetrics(Node node) {
        this.broker = node.broker();
        this.cluster = node.cluster();
        this.availability = node.availability();
    }

    void addTo(MetricFamilies families) {
        List<MemberState> members = cluster.members();
        families.gauge("cluster_members", "Nodes of the cluster", members.size());
        families.gauge(
                "cluster_reachable_members",
                "Those of them that this node reaches, itself among them",
                members.stream().filter(MemberState::isReachable).count());
        families.gauge("cluster_quorum", "1 while changes can be agreed on", cluster.hasQuorum() ? 1 : 0);
        families.gauge(
                "cluster_drained", "1 while this node is drained for maintenance", availability.isDrained() ? 1 : 0);
        families.gauge("cluster_applied_index", "Up to where this node has applied the log", cluster.appliedIndex());
        families.counter(
                "cluster_ignored_extensions_total",
                "Frames and extensions from other nodes that only later versions know",
                cluster.ignoredExtensions());
        for (MemberState member : members) {
            if (member.member().id().equals(cluster.self())) {
                families.gauge(
                        "cluster_leader", "1 if this node leads", member.role() == MemberState.Role.LEADER ? 1 : 0);
                families.gauge(
                        "cluster_alarms",
                        "Reasons for which this node does not follow the cluster",
                        member.alarms().size());
            } else {
                addLink(
                        families,
                        member.member().name(),
                        broker.queues().placement().link(member.member().id()));
            }
        }
    }

    private static void addLink(MetricFamilies families, String peer, LinkFigures link) {
        addLag(families, link.unreceived(), "peer", peer, "stage", "unreceived");
        addLag(families, link.unflushed(), "peer", peer, "stage", "unflushed");
        families.counter(
                "cluster_link_dropped_messages",
                "Published without confirms to queues of a node that could not be reached",
                link.dropped(),
                "peer",
                peer);
    }

    private static void addLag(MetricFamilies families, QueueLag lag, String... labels) {
        families.gauge("cluster_link_lag_messages", "On their way to queues of another node", lag.messages(), labels);
        families.gauge("cluster_link_lag_bytes", "Size of what is on its way to another node", lag.bytes(), labels);
        families.gauge("cluster_link_lag_seconds", "Age of the oldest message on its way", lag.millis() / 1e3, labels);
    }
}
