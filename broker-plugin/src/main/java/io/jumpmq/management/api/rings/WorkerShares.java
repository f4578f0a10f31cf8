package io.jumpmq.management.api.rings;

import io.jumpmq.broker.queue.port.WorkerIds;
import io.jumpmq.broker.queue.stats.HandOverObstacle;
import io.jumpmq.management.api.rings.document.RingWorkers;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntPredicate;

/** Merges the {@link WorkersPart}s of all nodes and routers, and tells how the workers share a ring's queues. */
final class WorkerShares {
    /** The most queues that are named for a worker that stands by. */
    private static final int MAX_STANDBY_NAMES = 10;

    /**
     * A worker with its queues, as indexes into {@link #queues}.
     *
     * @param candidate the queues on which no other worker has a higher priority
     */
    private record Worker(WorkersPart.Worker reported, BitSet active, BitSet standby, BitSet candidate) {
        /** A worker with a name can be connected to several nodes. */
        Worker with(Worker elsewhere) {
            active.or(elsewhere.active);
            standby.or(elsewhere.standby);
            candidate.or(elsewhere.candidate);
            return this;
        }
    }

    private final List<String> queues;
    private final int[] weights;
    private final long totalWeight;
    private final Map<String, Integer> indexes = new HashMap<>();

    /** The largest share first. */
    private final List<Worker> workers = new ArrayList<>();

    private final int unlisted;

    /** The queues that should pass to another worker. */
    private final Map<HandOverObstacle, BitSet> delayed = new EnumMap<>(HandOverObstacle.class);

    /** @param weights those of the ring's queues that have a single active consumer, by name */
    WorkerShares(Map<String, Integer> weights, int bucketCount, List<WorkersPart> parts) {
        this.queues = List.copyOf(weights.keySet());
        this.weights = weights.values().stream().mapToInt(Integer::intValue).toArray();
        // Queues behind one exchange each have its whole weight.
        this.totalWeight =
                Math.max(bucketCount, Arrays.stream(this.weights).asLongStream().sum());
        this.unlisted = parts.stream().mapToInt(WorkersPart::omitted).sum();
        queues.forEach(queue -> indexes.put(queue, indexes.size()));
        Map<String, Integer> priorities = new HashMap<>();
        Map<String, Long> activeWorkers = new HashMap<>();
        for (WorkersPart part : parts) {
            part.activeWorkers().forEach((queue, id) -> activeWorkers.put(queue, WorkerIds.workerOf(id)));
            part.delayed().forEach(this::add);
            for (int i = 0; i < part.queues().size(); i++) {
                priorities.merge(part.queues().get(i), part.priorities().get(i), Math::max);
            }
        }
        Map<Long, Worker> byId = new LinkedHashMap<>();
        parts.forEach(part -> add(part, priorities, activeWorkers, byId));
        workers.addAll(byId.values());
        workers.sort(Comparator.comparingLong((Worker worker) -> -weight(worker))
                .thenComparing(worker -> String.valueOf(worker.reported.clientName()))
                .thenComparing(worker -> worker.reported.connection()));
    }

    private void add(WorkersPart.Delayed handOver) {
        Integer index = indexes.get(handOver.queue());
        if (index != null) {
            delayed.computeIfAbsent(handOver.obstacle(), obstacle -> new BitSet())
                    .set(index);
        }
    }

    /** A queue whose leader has not reported counts for no worker. */
    private void add(
            WorkersPart part,
            Map<String, Integer> priorities,
            Map<String, Long> activeWorkers,
            Map<Long, Worker> byId) {
        IntPredicate hasHighestPriority = i ->
                part.priorities().get(i).equals(priorities.get(part.queues().get(i)));
        for (WorkersPart.Worker reported : part.workers()) {
            Long id = WorkerIds.workerOf(reported.id());
            BitSet active = read(
                    part,
                    reported.subscribed(),
                    i -> id.equals(activeWorkers.get(part.queues().get(i))));
            BitSet standby = read(
                    part,
                    reported.subscribed(),
                    i -> activeWorkers.containsKey(part.queues().get(i)));
            standby.andNot(active);
            BitSet candidate = read(part, reported.preferred(), hasHighestPriority);
            byId.merge(id, new Worker(reported, active, standby, candidate), Worker::with);
        }
    }

    /** Translates a set from a part's indexes to this node's. */
    private BitSet read(WorkersPart part, String encoded, IntPredicate counts) {
        BitSet own = new BitSet();
        WorkersPart.decode(encoded).stream()
                .filter(counts)
                .map(i -> indexes.getOrDefault(part.queues().get(i), -1))
                .filter(index -> index >= 0)
                .forEach(own::set);
        return own;
    }

    private static BitSet both(BitSet one, BitSet other) {
        BitSet both = (BitSet) one.clone();
        both.and(other);
        return both;
    }

    private long weight(Worker worker) {
        return worker.active.stream().mapToLong(index -> weights[index]).sum();
    }

    List<RingWorkers.Worker> listed() {
        return workers.stream()
                .limit(WorkersPart.MAX_WORKERS)
                .map(this::document)
                .toList();
    }

    int omitted() {
        return unlisted + Math.max(0, workers.size() - WorkersPart.MAX_WORKERS);
    }

    /**
     * The worker that has more than half of the queues only because it subscribed first. On each of these queues, another worker
     * stands by with the same priority, and has so much less that spreading the consumers would give it more.
     *
     * @param spread the queues whose worker a ring has chosen, so that the order of subscription does not matter
     */
    Optional<RingWorkers.Worker> withMostQueues(Set<String> spread) {
        return workers.stream()
                .max(Comparator.comparingInt(worker -> worker.active.cardinality()))
                .filter(busiest -> 2 * sharable(busiest, spread).cardinality() > queues.size())
                .map(this::document);
    }

    /** The hand-overs that are due, for each obstacle. */
    List<HandOverNote.Delay> delayedHandOvers() {
        return delayed.entrySet().stream()
                .map(entry -> new HandOverNote.Delay(
                        entry.getKey(),
                        entry.getValue().cardinality(),
                        workers.stream()
                                .filter(worker -> worker.active.intersects(entry.getValue()))
                                .map(worker -> document(worker).name())
                                .toList()))
                .toList();
    }

    /** Evenly spread shares differ by up to one queue's weight. */
    private BitSet sharable(Worker busiest, Set<String> spread) {
        long evenWeight = weight(busiest) - Arrays.stream(weights).max().orElse(0);
        BitSet wanted = new BitSet();
        workers.stream()
                .filter(other -> weight(other) < evenWeight)
                .forEach(other -> wanted.or(both(other.standby, other.candidate)));
        spread.stream().map(indexes::get).forEach(wanted::clear);
        return both(wanted, both(busiest.active, busiest.candidate));
    }

    private RingWorkers.Worker document(Worker worker) {
        return new RingWorkers.Worker(
                worker.reported.connection(),
                worker.reported.clientName(),
                worker.reported.peerAddress(),
                (double) weight(worker) / totalWeight,
                worker.active.stream().mapToObj(queues::get).toList(),
                worker.standby.stream()
                        .limit(MAX_STANDBY_NAMES)
                        .mapToObj(queues::get)
                        .toList(),
                worker.standby.cardinality());
    }
}
