package io.jumpmq.management.metrics;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.runtime.QueuePlacement;
import io.jumpmq.broker.runtime.ReplicationStatus;
import io.jumpmq.broker.runtime.ReplicationStatus.Batches;
import io.jumpmq.broker.runtime.ReplicationStatus.Follower;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.node.ReplicaHealth;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Metrics of quorum queues. Every node counts the unhealthy queues of the whole cluster, since a queue that is down has
 * no leader to report it. Lag and counters cover the queues that this node leads.
 */
final class ReplicationMetrics {
    private static final String TERM = "Epoch of a quorum queue, or the sum over those that this node leads";

    private final Node node;
    private final QueuePlacement placement;
    private long commits;
    private long commitMicros;
    private double latencySeconds;

    ReplicationMetrics(Node node) {
        this.node = node;
        this.placement = node.broker().queues().placement();
    }

    private List<QueueRecord> queues() {
        return ReplicaHealth.quorumQueues(node.broker().catalog().vhosts()).toList();
    }

    /** RabbitMQ's families for the whole node. */
    void addTotalsTo(MetricFamilies families) {
        ReplicationStatus status = placement.replication();
        List<QueueRecord> led =
                queues().stream().filter(node.broker().queues()::runs).toList();
        long uncommitted = led.stream()
                .mapToLong(queue -> status.batches(queue).uncommitted())
                .sum();
        long epochs = led.stream()
                .mapToLong(queue -> ReplicaHealth.replicas(queue).epoch())
                .sum();
        addRaft(families, epochs, new Batches(status.totals().commits(), uncommitted));
        addLatencyTo(families);
    }

    /** Adds the mean commit latency since the previous scrape. It keeps its value while nothing is written. */
    synchronized void addLatencyTo(MetricFamilies families) {
        ReplicationStatus.Totals totals = placement.replication().totals();
        if (totals.commits() > commits) {
            latencySeconds = (totals.commitMicros() - commitMicros) / 1e6 / (totals.commits() - commits);
            commits = totals.commits();
            commitMicros = totals.commitMicros();
        }
        families.gauge(
                "raft_commit_latency_seconds",
                "Recent time from a leader's write until all replicas in sync have flushed it",
                latencySeconds);
    }

    /** RabbitMQ's families for one quorum queue. */
    static void addQueue(MetricFamilies families, Node node, QueueRecord queue) {
        Batches batches = node.broker().queues().placement().replication().batches(queue);
        addRaft(
                families,
                ReplicaHealth.replicas(queue).epoch(),
                batches,
                "vhost",
                queue.vhost(),
                "queue",
                queue.name());
    }

    /**
     * Adds RabbitMQ's Raft metrics, so that its dashboard works. JumpMQ's queues do not use Raft, so a leader epoch is
     * reported as a Raft term, and each batch of records that the leader writes is counted as one Raft log entry.
     */
    private static void addRaft(MetricFamilies families, long epoch, Batches batches, String... labels) {
        long committed = batches.committed();
        families.gauge("raft_term", TERM, epoch, labels);
        families.gauge(
                "raft_last_written_index",
                "Batches of records written as a leader",
                committed + batches.uncommitted(),
                labels);
        families.gauge("raft_commit_index", "Batches that all replicas in sync have flushed", committed, labels);
        families.gauge("raft_snapshot_index", "The commit index: no log is kept beside the store", committed, labels);
    }

    /** JumpMQ's own families for each quorum queue with a replica on this node. */
    void addQueuesTo(MetricFamilies families) {
        ReplicaHealth health = new ReplicaHealth(node);
        NodeId self = node.cluster().self();
        queues().stream()
                .filter(queue -> ReplicaHealth.replicas(queue).replicaOn(self) != null)
                .limit(ObjectMetrics.MAX_OBJECTS)
                .forEach(queue -> {
                    String[] labels = {"vhost", queue.vhost(), "queue", queue.name()};
                    families.gauge(
                            "replication_replicas_requested",
                            "Replicas that a queue asks for",
                            health.requested(queue),
                            labels);
                    families.gauge(
                            "replication_replicas_available",
                            "Replicas that are in sync and reachable",
                            health.available(queue),
                            labels);
                });
    }

    void addOwnTo(MetricFamilies families) {
        List<QueueRecord> queues = queues();
        ReplicaHealth health = new ReplicaHealth(node);
        families.gauge(
                "replication_under_replicated_queues",
                "Quorum queues of the cluster with fewer replicas in sync and reachable than requested",
                count(queues, health::isUnderReplicated));
        families.gauge(
                "replication_below_minimum_queues",
                "Quorum queues of the cluster with too few replicas to confirm a message",
                count(queues, health::isBelowMinimum));
        families.gauge(
                "replication_leaderless_queues",
                "Quorum queues of the cluster without a reachable leader",
                count(queues, health::isLeaderless));
        addFollowers(families);
        ReplicationStatus.Totals totals = placement.replication().totals();
        families.counter(
                "replication_leader_changes",
                "Times that this node took over the lead of a queue",
                totals.leaderChanges());
        families.counter(
                "replication_removals",
                "Followers that this node's leaders removed from an in-sync set",
                totals.removals());
        families.counter(
                "replication_healed_records", "Damaged messages restored from another replica", totals.healedRecords());
        families.counter(
                "replication_resent_publishes",
                "Publishes sent again after a lost link or leader",
                placement.resentPublishes());
    }

    private static long count(List<QueueRecord> queues, Predicate<QueueRecord> test) {
        return queues.stream().filter(test).count();
    }

    /**
     * Adds the replication lag of each follower node. It includes classic queues, because the target of a move is a
     * follower.
     */
    private void addFollowers(MetricFamilies families) {
        Map<NodeId, List<Follower>> byNode = node.broker().catalog().vhosts().stream()
                .flatMap(vhost -> vhost.queues().stream())
                .flatMap(queue -> placement.replication().followers(queue).stream())
                .collect(Collectors.groupingBy(Follower::node));
        for (MemberState member : node.cluster().members()) {
            List<Follower> followers = byNode.getOrDefault(member.member().id(), List.of());
            String[] labels = {"follower", member.member().name()};
            families.gauge(
                    "replication_lag_bytes",
                    "Bytes sent to a follower that it has not flushed",
                    followers.stream().mapToLong(Follower::lagBytes).sum(),
                    labels);
            families.gauge(
                    "replication_lag_seconds",
                    "Age of the oldest record that a follower has not flushed",
                    followers.stream().mapToLong(Follower::lagMillis).max().orElse(0) / 1e3,
                    labels);
            families.gauge(
                    "replication_catch_up_bytes",
                    "Bytes that a follower still needs to catch up",
                    followers.stream().mapToLong(Follower::catchUpBytes).sum(),
                    labels);
        }
    }
}
