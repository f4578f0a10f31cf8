package io.jumpmq.cluster;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.simulation.EventCounts;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Checks that no key of a quorum queue in a {@link KeyedWorkStory} is with two workers at once. A worker has a job from its
 * delivery until the worker settles it, hangs on it, leaves, or loses its subscription or connection. There are two
 * exceptions:
 *
 * <ul>
 * <li>The first worker's node has been declared down since that worker got its job.
 * <li>The second worker's node was already declared down when the first worker got its job, or had not yet learned of the
 *     failover. A leader on that node may not know that it was replaced, and cannot know what its successor delivers.
 * </ul>
 */
final class OverlapInvariant {
    private record Place(String queue, String key) {}

    private record Replica(ClusteredNode node, String queue) {}

    private record Delivery(WorkClient worker, long tag, Job job) {}

    /** When a delivery was first seen, and which nodes were declared down or ran a replaced leader then. */
    private record Start(long millis, List<ClusteredNode> down) {}

    private final ReplicatedCluster cluster;
    private final EventCounts counts;
    private Map<Delivery, Start> starts = new LinkedHashMap<>();

    /** When a worker's node was last seen to run a replaced leader. Its last deliveries arrive up to a tick later. */
    private final Map<Replica, Long> replacedMillis = new HashMap<>();

    OverlapInvariant(WorkContext context) {
        this.cluster = context.cluster();
        this.counts = context.counts();
    }

    /** Call it whenever all clients have read what the brokers have sent. */
    void check(List<WorkClient> clients) {
        clients.stream()
                .map(worker -> new Replica(worker.node, worker.queue()))
                .distinct()
                .filter(replica -> runsReplacedLeader(replica.node(), replica.queue()))
                .forEach(replica -> replacedMillis.put(replica, cluster.nowMillis()));
        Map<Delivery, Start> earlier = starts;
        starts = new LinkedHashMap<>();
        Map<Place, List<Delivery>> places = new HashMap<>();
        for (WorkClient worker : clients) {
            worker.forEachInProgress((tag, job) -> {
                Delivery delivery = new Delivery(worker, tag, job);
                Start start = earlier.get(delivery);
                starts.put(delivery, start == null ? now(worker.queue()) : start);
                List<Delivery> others =
                        places.computeIfAbsent(new Place(worker.queue(), job.key), place -> new ArrayList<>(1));
                for (Delivery other : others) {
                    if (other.worker != worker && (start == null || !earlier.containsKey(other))) {
                        checkOverlap(other, delivery);
                    }
                }
                others.add(delivery);
            });
        }
    }

    private Start now(String queue) {
        long millis = cluster.nowMillis();
        return new Start(
                millis,
                cluster.nodes().stream()
                        .filter(node -> cluster.wasDownSince(node, millis - ReplicatedCluster.TICK_MILLIS)
                                || mayRunReplacedLeader(node, queue))
                        .toList());
    }

    /** Whether a delivery that arrives now may come from a replaced leader on the node. */
    boolean mayRunReplacedLeader(ClusteredNode node, String queue) {
        return replacedMillis.getOrDefault(new Replica(node, queue), Long.MIN_VALUE)
                >= cluster.nowMillis() - ReplicatedCluster.TICK_MILLIS;
    }

    /** The catalog may call a node up again before that node has applied the failover. */
    private boolean runsReplacedLeader(ClusteredNode node, String name) {
        long epoch = epochOn(node, name);
        return epoch >= 0
                && WorkNodes.leaderOn(node, WorkNodes.record(node, name)) != null
                && cluster.nodes().stream().anyMatch(other -> epochOn(other, name) > epoch);
    }

    /** -1 unless the node runs, and knows a replicated queue of that name. */
    private static long epochOn(ClusteredNode node, String name) {
        QueueRecord queue = node.isUp() ? WorkNodes.record(node, name) : null;
        return queue == null || queue.replicas() == null ? -1 : queue.replicas().epoch();
    }

    private void checkOverlap(Delivery one, Delivery other) {
        QueueRecord queue = WorkNodes.record(one.worker.node, one.worker.queue());
        if (queue == null || !queue.settings().quorum() || queue.name().equals(WorkLedger.DEAD_LETTERS)) {
            return;
        } else if (!mayOverlap(one, other) && !mayOverlap(other, one)) {
            throw new AssertionError(
                    "a key of " + queue.name() + " is with two workers: " + describe(one) + ", and " + describe(other));
        }
        counts.add("overlaps with a node that was declared down");
    }

    private boolean mayOverlap(Delivery first, Delivery second) {
        Start start = starts.get(first);
        return start.millis <= starts.get(second).millis
                && (start.down.contains(first.worker.node)
                        || cluster.wasDownSince(first.worker.node, start.millis)
                        || start.down.contains(second.worker.node));
    }

    private String describe(Delivery delivery) {
        return "client " + delivery.worker.id + " on " + delivery.worker.node.name() + " has had " + delivery.job
                + " since " + starts.get(delivery).millis + " ms";
    }
}
