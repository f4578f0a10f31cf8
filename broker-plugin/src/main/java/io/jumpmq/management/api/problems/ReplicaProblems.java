package io.jumpmq.management.api.problems;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.management.api.common.NextCommand;
import io.jumpmq.management.api.status.Problem;
import io.jumpmq.management.api.status.ProblemKind;
import io.jumpmq.management.node.NodeConditions;
import io.jumpmq.management.node.ReplicaHealth;
import io.jumpmq.text.Amounts;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The queues that lack replicas. A virtual host has one row of each kind, because one absent node can affect thousands. */
record ReplicaProblems(ReplicaHealth health, NodeConditions conditions) {
    /** A restart or a short stall passes within this time. */
    private static final long UNDER_REPLICATED_MILLIS = 60_000;

    Optional<Map<String, @Nullable Object>> downQueues(VirtualHost vhost) {
        List<QueueRecord> down = queues(vhost.ordinaryQueues().filter(health::isDown));
        if (down.isEmpty()) {
            return Optional.empty();
        }
        String first = down.get(0).name();
        String cause = down.size() == 1
                ? "The queue '" + first + "' is down."
                : Amounts.counted(down.size(), "queue") + " are down, such as '" + first + "'.";
        String advice = down.stream().allMatch(this::areNodesOnline)
                ? "Their nodes are running. Find the replicas that are not in sync with 'jumpmq queues quorum_status',"
                        + " and check their nodes' disks, load and logs."
                : "Start the nodes that have their replicas.";
        return Optional.of(problem(vhost)
                .is(ProblemKind.QUEUES_DOWN, null, cause)
                .next(advice, new NextCommand("ctl list_queues", vhost.name(), "name", "state").with("--offline")));
    }

    Optional<Map<String, @Nullable Object>> underReplicatedQueues(VirtualHost vhost) {
        List<QueueRecord> lacking = queues(vhost.queues().stream()
                .filter(queue -> conditions.underReplicatedMillis(queue) > UNDER_REPLICATED_MILLIS)
                .filter(queue -> health.lacksReplicas(queue) && !health.isDown(queue)));
        if (lacking.isEmpty()) {
            return Optional.empty();
        }
        QueueRecord first = lacking.get(0);
        String cause = "The queue '" + first.name() + "' has " + health.available(first) + " of "
                + health.expected(first) + " replicas in sync."
                + (lacking.size() == 1
                        ? ""
                        : " In all, " + Amounts.counted(lacking.size(), "queue") + " lack replicas.");
        long ageMillis = lacking.stream()
                .mapToLong(conditions::underReplicatedMillis)
                .max()
                .orElseThrow();
        return Optional.of(problem(vhost)
                .is(ProblemKind.UNDER_REPLICATED, ageMillis, cause)
                .next(advice(first), new NextCommand("queues quorum_status", vhost.name(), first.name())));
    }

    private String advice(QueueRecord queue) {
        List<NodeId> nodes = ReplicaHealth.replicas(queue).nodes();
        if (!areNodesOnline(queue)) {
            return "Start the node that is absent. If it is lost for good, forget and replace it.";
        }
        return nodes.size() < health.expected(queue)
                ? "Add a replica with 'jumpmq queues add_member', on a node that has free disk space and is not drained."
                : "Wait for the replica to catch up. If its lag does not shrink, check its node's disk, load and log.";
    }

    private boolean areNodesOnline(QueueRecord queue) {
        return ReplicaHealth.replicas(queue).nodes().stream().allMatch(health::isOnline);
    }

    private static List<QueueRecord> queues(Stream<QueueRecord> found) {
        return found.sorted(Comparator.comparing(QueueRecord::name)).toList();
    }

    private static Problem problem(VirtualHost vhost) {
        return new Problem("vhost", vhost.name(), vhost.name());
    }
}
