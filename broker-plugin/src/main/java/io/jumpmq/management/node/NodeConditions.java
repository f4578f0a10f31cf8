package io.jumpmq.management.node;

import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.broker.flow.Congestion;
import io.jumpmq.broker.node.NodeId;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * For how long this node has had each alarm, has served no clients, or has not reached another node. An age counts
 * from the first sample that found the condition, and is 0 before that. One thread samples, and any thread may read.
 */
public final class NodeConditions {
    private static final String OUT_OF_SERVICE = "out of service";

    private final Node node;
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
        Map<Object, Long> next = new HashMap<>();
        conditions.forEach(condition -> next.put(condition, sinceMillis.getOrDefault(condition, nowMillis)));
        sinceMillis = next;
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
