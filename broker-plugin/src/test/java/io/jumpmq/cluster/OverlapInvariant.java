package io.jumpmq.cluster;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.simulation.EventCounts;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks that no key of a quorum queue in a {@link KeyedWorkStory} is with two workers at once. A worker has a job from its
 * delivery until the worker settles it, hangs on it, leaves, or loses its subscription or connection. There are three
 * exceptions:
 *
 * <ul>
 * <li>The first worker's node has been declared down since that worker got its job.
 * <li>The first worker has had its job for the queue's consumer timeout, without asking for more time.
 * <li>One of the workers got its job from a {@linkplain ReplacedLeaderInvariant replaced leader}, which cannot know what its successor
 *     delivers.
 * </ul>
 */
final class OverlapInvariant {
    private record Place(String queue, String key) {}

    private record Delivery(WorkClient worker, long tag, Job job) {}

    /** When a delivery was first seen, and whether a replaced leader may have sent it. */
    private record Start(long millis, boolean isLeaderReplaced) {}

    private final ReplicatedCluster cluster;
    private final EventCounts counts;
    private final ReplacedLeaderInvariant replaced;
    private Map<Delivery, Start> starts = new LinkedHashMap<>();

    /** A delivery stays timed out, even if the timeout is raised before its successor reaches a worker. */
    private final Set<Delivery> timedOut = new HashSet<>();

    OverlapInvariant(WorkContext context) {
        this.cluster = context.cluster();
        this.counts = context.counts();
        this.replaced = context.replaced();
    }

    /** Call it whenever all clients have read what the brokers have sent. */
    void check(List<WorkClient> clients) {
        Map<Delivery, Start> earlier = starts;
        starts = new LinkedHashMap<>();
        Map<Place, List<Delivery>> places = new HashMap<>();
        for (WorkClient worker : clients) {
            worker.forEachInProgress((tag, job) -> {
                Delivery delivery = new Delivery(worker, tag, job);
                Start start = earlier.get(delivery);
                starts.put(delivery, start == null ? now(worker) : start);
                if (hasTimedOut(delivery)) {
                    timedOut.add(delivery);
                }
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
        timedOut.retainAll(starts.keySet());
    }

    private Start now(WorkClient worker) {
        return new Start(cluster.nowMillis(), replaced.on(worker.node, worker.queue()) != null);
    }

    private void checkOverlap(Delivery one, Delivery other) {
        QueueRecord queue = WorkNodes.record(one.worker.node, one.worker.queue());
        if (queue == null || !queue.settings().quorum() || queue.name().equals(WorkLedger.DEAD_LETTERS)) {
            return;
        } else if (timedOut.contains(one) || timedOut.contains(other)) {
            return;
        } else if (!mayOverlap(one, other) && !mayOverlap(other, one)) {
            throw new AssertionError(
                    "a key of " + queue.name() + " is with two workers: " + describe(one) + ", and " + describe(other));
        }
        counts.add("overlaps with a node that was declared down");
    }

    private boolean hasTimedOut(Delivery delivery) {
        QueueRecord queue = WorkNodes.record(delivery.worker.node, delivery.worker.queue());
        long timeoutMillis =
                queue == null ? 0 : queue.settings().consumerTimeoutMillis().orElse(0);
        return timeoutMillis > 0
                && cluster.nowMillis() - starts.get(delivery).millis >= timeoutMillis
                && !delivery.worker.hasExtended(delivery.tag);
    }

    private boolean mayOverlap(Delivery first, Delivery second) {
        Start start = starts.get(first);
        return start.isLeaderReplaced
                || (start.millis <= starts.get(second).millis
                        && cluster.wasDownSince(first.worker.node, start.millis - ReplicatedCluster.TICK_MILLIS));
    }

    private String describe(Delivery delivery) {
        return "client " + delivery.worker.id + " on " + delivery.worker.node.name() + " has had " + delivery.job
                + " since " + starts.get(delivery).millis + " ms";
    }
}
