package io.jumpmq.management.api.queues;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.decision.Zones;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.stats.QueueFigures;
import io.jumpmq.broker.runtime.ReplicationStatus;
import io.jumpmq.broker.runtime.ReplicationStatus.Follower;
import io.jumpmq.management.node.ReplicaHealth;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The fields of a queue's document that describe its replicas, and any move to another node. Only the leader's node
 * knows the replicas' lag and the move's progress.
 */
public final class ReplicaDocuments {
    public static final String REPLICATION = "replication";
    public static final String MOVE = "move";
    static final String LEADER = "leader";
    public static final String UNREACHABLE = "unreachable";

    private final ReplicaHealth health;
    private final QueueRecord queue;
    private final ReplicaSet set;
    private final QueueFigures figures;
    private final Zones zones;
    private final Map<NodeId, Follower> followers = new HashMap<>();

    ReplicaDocuments(ReplicaHealth health, ReplicationStatus status, QueueRecord queue) {
        this.health = health;
        this.queue = queue;
        this.set = ReplicaHealth.replicas(queue);
        this.figures = queue.port().figures();
        this.zones = health.zones(queue);
        status.followers(queue).forEach(follower -> followers.put(follower.node(), follower));
    }

    /**
     * Adds the fields to a queue's document. All are read from one version of the replica set, so the document cannot
     * show a leader transfer as finished and still name the former leader.
     */
    void addTo(Map<String, @Nullable Object> map) {
        String leader = health.name(set.leader().node());
        map.put("node", leader);
        if (queue.settings().quorum()) {
            map.put(LEADER, leader);
            map.put("members", health.names(set.nodes().stream()));
            map.put("online", health.names(set.nodes().stream().filter(health::isOnline)));
            map.put("in_sync", health.names(set.inSync().stream()));
            map.put(REPLICATION, replication());
        }
        NodeId successor = set.successor();
        if (successor != null) {
            map.put(MOVE, move(successor));
        }
    }

    private Map<String, @Nullable Object> replication() {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("epoch", set.epoch());
        map.put("requested", health.requested(queue));
        map.put("available", health.available(queue));
        map.put("minimum", set.minimum());
        map.put("under_replicated", health.isUnderReplicated(queue));
        map.put("placement_tag", zones.tag());
        map.put("majority_zone", zones.majorityZone(set.nodes()));
        map.put(
                "replicas",
                set.nodes().stream()
                        .sorted(Comparator.comparing(health::name))
                        .map(this::replica)
                        .toList());
        return map;
    }

    private Map<String, @Nullable Object> replica(NodeId node) {
        Follower follower = connected(node);
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("node", health.name(node));
        map.put("zone", zones.zoneOf(node));
        map.put("role", set.hasLeader() && set.leader().node().equals(node) ? LEADER : "follower");
        map.put("in_sync", set.inSync().contains(node));
        map.put("state", state(node));
        map.put("lag_bytes", follower == null ? null : follower.lagBytes());
        map.put("lag_milliseconds", follower == null ? null : follower.lagMillis());
        map.put("catch_up_bytes", follower == null ? null : follower.catchUpBytes());
        map.put("progress", follower == null ? null : progress(node));
        return map;
    }

    private @Nullable Follower connected(NodeId node) {
        Follower follower = followers.get(node);
        return follower == null || follower.state() == ReplicationStatus.State.DISCONNECTED ? null : follower;
    }

    private String state(NodeId node) {
        if (!health.isOnline(node)) {
            return UNREACHABLE;
        } else if (set.inSync().contains(node)) {
            return "in sync";
        }
        return connected(node) == null ? "out of sync" : "catching up";
    }

    /** The share of the queue's bytes that a replica has. */
    private double progress(NodeId node) {
        Follower follower = connected(node);
        if (follower == null) {
            return set.inSync().contains(node) ? 1 : 0;
        }
        return Math.max(0, 1 - (double) follower.catchUpBytes() / Math.max(1, bytes()));
    }

    private long bytes() {
        return figures.readyBytes() + figures.unacknowledgedBytes() + figures.deadBytes();
    }

    private Map<String, Object> move(NodeId to) {
        double left = 1 - progress(to);
        long messages = (long) figures.ready() + figures.unacknowledged() + figures.dead();
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("from", health.name(set.leader().node()));
        map.put("from_reachable", health.isOnline(set.leader().node()));
        map.put("to", health.name(to));
        map.put("to_reachable", health.isOnline(to));
        map.put("messages_left", Math.round(left * messages));
        map.put("bytes_left", Math.round(left * bytes()));
        map.put("publishers_wait", set.inSync().contains(to));
        return map;
    }
}
