package io.jumpmq.management.node;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.broker.flow.Congestion;
import io.jumpmq.broker.node.NodeId;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * For how long this node has had each alarm, has been short of disk space, has served no clients or has not reached
 * another node, and for how long each queue has lacked replicas. An age counts
 * from the first sample that found the condition, and is 0 before that. One thread samples, and any thread may read.
 */
public final class NodeConditions {
    private static final String OUT_OF_SERVICE = "out of service";

    private static final String DISK_LOW = "disk low";

    private final Node node;
    private final DiskForecast disk = new DiskForecast();
    private volatile DiskForecast.@Nullable Shortage shortage;

    /** The catalog's index and the reachable nodes for which {@link #lackingReplicas} was computed. */
    private List<Object> replicaView = List.of();

    private List<Long> lackingReplicas = List.of();

    private volatile Map<Object, Long> sinceMillis = Map.of();

    public NodeConditions(Node node) {
        this.node = node;
    }

    public void sample(long nowMillis) {
        Set<Object> conditions = new HashSet<>(node.broker().backpressure().alarms());
        for (MemberState member : node.cluster().members()) {
            if (!member.isReachable()) {
                conditions.add(member.member().id());
            }
        }
        if (!node.whyNotServing().isEmpty()) {
            conditions.add(OUT_OF_SERVICE);
        }
        long freeBytes = node.diskFree();
        shortage = node.dataDirectory() == null || freeBytes < 0
                ? null
                : disk.sample(nowMillis, freeBytes, node.broker().store().diskLimitBytes());
        if (shortage != null) {
            conditions.add(DISK_LOW);
        }
        conditions.addAll(queuesLackingReplicas());
        Map<Object, Long> next = new HashMap<>();
        conditions.forEach(condition -> next.put(condition, sinceMillis.getOrDefault(condition, nowMillis)));
        sinceMillis = next;
    }

    /** The queues' ids. They are searched for only after a change, so that idle queues cost nothing. */
    private List<Long> queuesLackingReplicas() {
        List<Object> view = List.of(
                node.broker().catalog().cluster().appliedIndex(),
                node.cluster().members().stream().map(MemberState::isReachable).toList());
        if (!view.equals(replicaView)) {
            replicaView = view;
            lackingReplicas = ReplicaHealth.quorumQueues(node.broker().catalog().vhosts())
                    .filter(new ReplicaHealth(node)::lacksReplicas)
                    .map(QueueRecord::id)
                    .toList();
        }
        return lackingReplicas;
    }

    public long underReplicatedMillis(QueueRecord queue) {
        return ageMillis(queue.id());
    }

    /** Null unless the disk will soon reach its limit, or has reached it. */
    public DiskForecast.@Nullable Shortage diskShortage() {
        return shortage;
    }

    public long diskShortageMillis() {
        return ageMillis(DISK_LOW);
    }

    public long alarmMillis(Congestion alarm) {
        return ageMillis(alarm);
    }

    public long unreachableMillis(NodeId other) {
        return ageMillis(other);
    }

    public long outOfServiceMillis() {
        return ageMillis(OUT_OF_SERVICE);
    }

    private long ageMillis(Object condition) {
        Long since = sinceMillis.get(condition);
        return since == null ? 0 : Math.max(0, node.clock().nowMillis() - since);
    }
}
