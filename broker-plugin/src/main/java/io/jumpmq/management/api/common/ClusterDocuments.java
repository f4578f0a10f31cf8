package io.jumpmq.management.api.common;

import io.jumpmq.broker.cluster.Cluster;
import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.broker.queue.stats.LinkFigures;
import io.jumpmq.broker.queue.stats.QueueLag;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.node.Node;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Builds the JSON documents that describe a cluster's nodes. */
public final class ClusterDocuments {
    private ClusterDocuments() {}

    /** The state of a cluster node, as the responding node sees it. */
    public static Map<String, @Nullable Object> member(MemberState state) {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("name", state.member().name());
        map.put("id", state.member().id().toString());
        map.put(
                "incarnation",
                state.incarnation() == null ? null : state.incarnation().number());
        map.put("address", address(state));
        map.put("version", state.member().version());
        map.put("role", state.role().name().toLowerCase(Locale.ROOT));
        map.put("reachable", state.isReachable());
        map.put("applied_index", state.appliedIndex() < 0 ? null : state.appliedIndex());
        map.put("alarms", state.alarms());
        return map;
    }

    private static String address(MemberState state) {
        int port = state.member().port();
        return port < 0 ? "" : state.member().host() + ":" + port;
    }

    /**
     * The cluster node with this name.
     *
     * @throws HttpError 404 if there is none
     */
    public static MemberState named(Cluster cluster, String name) {
        return cluster.members().stream()
                .filter(state -> state.member().name().equals(name))
                .findFirst()
                .orElseThrow(() -> new HttpError(404, "not_found", "the cluster has no node '" + name + "'"));
    }

    private static MemberState own(Cluster cluster) {
        return cluster.members().stream()
                .filter(member -> member.member().id().equals(cluster.self()))
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("a node is a member of its own cluster"));
    }

    public static Map<String, @Nullable Object> self(Cluster cluster) {
        Map<String, @Nullable Object> map = member(own(cluster));
        map.put("quorum", cluster.hasQuorum());
        return map;
    }

    /** The names of the cluster nodes that are currently unreachable. */
    public static List<String> unreachable(Cluster cluster) {
        return cluster.members().stream()
                .filter(member -> !member.isReachable())
                .map(member -> member.member().name())
                .toList();
    }

    public static Map<String, Object> lag(QueueLag lag) {
        return Map.of("messages", lag.messages(), "bytes", lag.bytes(), "milliseconds", lag.millis());
    }

    /** This node's links to other nodes, with RabbitMQ's fields and the amount of data in flight. */
    public static List<Map<String, Object>> links(Node node) {
        Cluster cluster = node.cluster();
        return cluster.members().stream()
                .filter(member -> member.isReachable() && !member.member().id().equals(cluster.self()))
                .map(member -> {
                    Map<String, Object> map = new LinkedHashMap<>();
                    map.put("name", member.member().name());
                    map.put("peer_addr", member.member().host());
                    map.put("peer_port", member.member().port());
                    LinkFigures link = node.broker()
                            .queues()
                            .placement()
                            .link(member.member().id());
                    map.put("unreceived", lag(link.unreceived()));
                    map.put("unflushed", lag(link.unflushed()));
                    map.put("dropped", link.dropped());
                    return map;
                })
                .toList();
    }
}
