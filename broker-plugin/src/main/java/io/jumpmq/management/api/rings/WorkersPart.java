package io.jumpmq.management.api.rings;

import io.jumpmq.broker.catalog.ConsumerWorker;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.queue.port.WorkerIds;
import io.jumpmq.broker.queue.stats.ActiveWorker;
import io.jumpmq.broker.queue.stats.HandOverObstacle;
import io.jumpmq.session.ConnectionInfo;
import io.jumpmq.session.ConsumerInfo;
import java.util.ArrayList;
import java.util.Base64;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The workers of a ring that are connected to one node or router, and the active workers of the queues that it leads. Every worker may subscribe to every queue, so a worker's queues
 * are sent as one bit each.
 *
 * @param queues the names of the queues that the bits stand for. Another node's ring may be a change ahead or behind
 * @param priorities for each queue, the highest priority among these workers' consumers
 * @param activeWorkers for each queue that this node leads, the id of the worker with its active consumer. Only the leader knows
 *     that at once: other nodes learn it up to a second later
 * @param delayed those of these queues that should pass to another worker
 * @param omitted the number of further workers, which have the fewest active queues
 */
record WorkersPart(
        List<String> queues,
        List<Integer> priorities,
        Map<String, Long> activeWorkers,
        List<Delayed> delayed,
        List<Worker> workers,
        int omitted) {
    /** The most workers that a node reports, and that a ring's document lists. */
    static final int MAX_WORKERS = 200;

    /**
     * A worker with two sets of queues, each as Base64.
     *
     * @param id see {@link WorkerIds#workerOf}
     * @param connection the first of its connections to this node
     * @param clientName its {@code x-member-id}, or else the name that the client has given that connection
     * @param preferred the queues on which it has the priority in {@link #priorities}
     */
    record Worker(
            long id,
            String connection,
            @Nullable String clientName,
            String peerAddress,
            String subscribed,
            String preferred) {}

    record Delayed(String queue, HandOverObstacle obstacle) {}

    private record Subscribed(ConnectionInfo connection, ConsumerInfo consumer) {}

    private record Ranked(Worker worker, long activeCount) {}

    static WorkersPart of(
            List<QueueRecord> queues, Map<String, ActiveWorker> active, List<ConnectionInfo> connections) {
        Map<QueueRecord, Integer> indexes = new HashMap<>();
        queues.forEach(queue -> indexes.put(queue, indexes.size()));
        List<Integer> priorities = new ArrayList<>(Collections.nCopies(queues.size(), Integer.MIN_VALUE));
        connections.stream().flatMap(WorkersPart::consumers).forEach(consumer -> {
            Integer index = indexes.get(consumer.queue());
            if (index != null && consumer.priority() > priorities.get(index)) {
                priorities.set(index, consumer.priority());
            }
        });
        Map<Long, List<Subscribed>> byWorker = connections.stream()
                .sorted(Comparator.comparing(ConnectionInfo::name))
                .flatMap(connection -> consumers(connection).map(consumer -> new Subscribed(connection, consumer)))
                .filter(one -> indexes.containsKey(one.consumer.queue()))
                .collect(Collectors.groupingBy(one -> WorkerIds.workerOf(one.consumer.worker())));
        List<Worker> workers = byWorker.values().stream()
                .map(subscriptions -> worker(subscriptions, indexes, priorities))
                .sorted(Comparator.comparingLong((Ranked one) -> -one.activeCount)
                        .thenComparing(one -> one.worker.connection))
                .map(Ranked::worker)
                .toList();
        Map<String, Long> activeWorkers = new HashMap<>();
        List<Delayed> delayed = new ArrayList<>();
        active.forEach((queue, worker) -> {
            activeWorkers.put(queue, worker.id());
            if (worker.obstacle() != null) {
                delayed.add(new Delayed(queue, worker.obstacle()));
            }
        });
        int listed = Math.min(workers.size(), MAX_WORKERS);
        return new WorkersPart(
                queues.stream().map(QueueRecord::name).toList(),
                priorities,
                activeWorkers,
                delayed,
                workers.subList(0, listed),
                workers.size() - listed);
    }

    private static Stream<ConsumerInfo> consumers(ConnectionInfo connection) {
        return connection.channels().stream().flatMap(channel -> channel.consumers().stream());
    }

    private static Ranked worker(
            List<Subscribed> subscriptions, Map<QueueRecord, Integer> indexes, List<Integer> priorities) {
        ConnectionInfo connection = subscriptions.get(0).connection;
        List<ConsumerInfo> consumers =
                subscriptions.stream().map(Subscribed::consumer).toList();
        BitSet subscribed = new BitSet();
        BitSet preferred = new BitSet();
        for (ConsumerInfo consumer : consumers) {
            int index = Objects.requireNonNull(indexes.get(consumer.queue()));
            subscribed.set(index);
            if (consumer.priority() == priorities.get(index)) {
                preferred.set(index);
            }
        }
        String name = ConsumerWorker.nameIn(consumers.get(0).arguments()::get);
        Worker worker = new Worker(
                WorkerIds.workerOf(consumers.get(0).worker()),
                connection.name(),
                name == null ? ConnectionInfo.shortClientName(connection.clientProperties()) : name,
                connection.socket().peerAddress(),
                encode(subscribed),
                encode(preferred));
        return new Ranked(
                worker, consumers.stream().filter(ConsumerInfo::active).count());
    }

    private static String encode(BitSet queues) {
        return Base64.getEncoder().encodeToString(queues.toByteArray());
    }

    /** Reads one of a worker's sets, as indexes into {@link #queues}. */
    static BitSet decode(String queues) {
        return BitSet.valueOf(Base64.getDecoder().decode(queues));
    }
}
