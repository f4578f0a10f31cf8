package io.jumpmq.management.api.cluster;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.replica.NodeAvailability;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.management.api.common.QueueSelection;
import io.jumpmq.management.api.nodes.HealthResources;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Routes;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.node.ReplicaHealth;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * The health checks of the catalog's quorum and of quorum queues. They name only the queues that the user may see.
 * The check of whether this node may stop considers all queues, because stopping it affects them all.
 */
public final class QuorumChecks {
    private static final String LEADERS = "/health/checks/quorum-queues-without-elected-leaders";
    private static final int MAX_SHOWN = 1_000;

    private final Node node;

    public QuorumChecks(Node node) {
        this.node = node;
    }

    public void addTo(Routes routes) {
        routes.check("/health/checks/node-is-quorum-critical", this::critical).check(LEADERS, this::leaders);
        for (String scope : List.of("/all-vhosts", "/vhost/{vhost}")) {
            // A user's pattern may be slow to match, so the route with a pattern is an ordinary request, not a quick
            // check.
            routes.check(LEADERS + scope, this::leaders).get(LEADERS + scope + "/pattern/{pattern}", this::leaders);
        }
    }

    /** Whether the catalog and all quorum queues keep working when this node and the drained ones stop. */
    private Answer critical(Call call) {
        List<MemberState> members = node.cluster().members();
        if (members.size() == 1) {
            return HealthResources.singleNode();
        }
        NodeId self = node.cluster().self();
        ReplicaHealth health = new ReplicaHealth(node);
        NodeAvailability agreed = node.broker().catalog().cluster().availability();
        Predicate<NodeId> stays = id -> !id.equals(self) && health.isOnline(id) && agreed.isEligible(id);
        List<QueueRecord> queues =
                QueueSelection.quorumQueues(node.broker().catalog().vhosts(), queue -> {
                    ReplicaSet set = queue.replicas();
                    return set != null && set.isCritical(self, stays);
                });
        List<MemberState> voters = members.stream()
                .filter(member -> member.role() != MemberState.Role.LEARNER)
                .toList();
        long left = voters.stream()
                .filter(member -> stays.test(member.member().id()))
                .count();
        if (left <= voters.size() / 2) {
            return failed(
                    call,
                    "Stopping this node would lose quorum, leaving " + left + " of " + voters.size() + " voters",
                    queues);
        }
        return queues.isEmpty()
                ? Answer.of(HealthResources.ok())
                : failed(call, "Stopping this node would leave quorum queues with too few replicas in sync", queues);
    }

    private Answer leaders(Call call) {
        ReplicaHealth health = new ReplicaHealth(node);
        Predicate<String> names = QueueSelection.matcher(call.path().getOrDefault("pattern", ""));
        List<QueueRecord> queues = QueueSelection.quorumQueues(
                call.path().containsKey("vhost") ? List.of(call.visibleVhost()) : call.visibleVhosts(),
                queue -> health.isDown(queue) && names.test(queue.name()));
        return queues.isEmpty()
                ? Answer.of(HealthResources.ok())
                : failed(call, "Some quorum queues have no working leader", queues);
    }

    private Answer failed(Call call, String reason, List<QueueRecord> queues) {
        Map<String, Object> map = HealthResources.failed(reason);
        map.put(
                "queues",
                queues.stream()
                        .filter(queue -> isVisible(call, queue))
                        .limit(MAX_SHOWN)
                        .map(QuorumChecks::describe)
                        .toList());
        return Answer.unhealthy(map);
    }

    private boolean isVisible(Call call, QueueRecord queue) {
        VirtualHost vhost = node.broker().catalog().vhost(queue.vhost());
        return vhost != null && call.sees(vhost);
    }

    private static Map<String, Object> describe(QueueRecord queue) {
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("name", queue.name());
        map.put("readable_name", queue.toString());
        map.put("virtual_host", queue.vhost());
        map.put("type", "quorum");
        return map;
    }
}
