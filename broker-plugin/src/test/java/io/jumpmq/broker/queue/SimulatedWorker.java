package io.jumpmq.broker.queue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.ring.hash.ElasticHash;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A worker of an {@link OvertakingStory}. Its handlers take its deliveries in the order in which they have arrived. */
final class SimulatedWorker {
    /** A message, and what has happened to it. */
    static final class Job {
        final String key;
        final int number;
        final String tenant;
        final int bucket;
        final long workMillis;
        final boolean isLong;
        int departures;

        /** Its latest delivery. */
        Delivery delivery;

        /** When its handler finishes; {@link Long#MAX_VALUE} while it waits for one. */
        long endMillis;

        Job(String key, int number, long workMillis, boolean isLong) {
            this.key = key;
            this.number = number;
            this.tenant = key.substring(0, key.indexOf('.'));
            this.bucket = bucketOf(key);
            this.workMillis = workMillis;
            this.isLong = isLong;
        }

        static int bucketOf(String key) {
            return ElasticHash.bucket(key.getBytes(UTF_8), OvertakingScenario.BUCKETS);
        }

        @Override
        public String toString() {
            return key + "#" + number;
        }
    }

    final String id;
    QueueConsumer consumer;

    private final int handlers;

    /** Its unsettled deliveries, the oldest first. The handlers process the first ones. */
    private final List<Job> held = new ArrayList<>();

    private final Map<String, Long> lastDeliveryMillisByTenant = new HashMap<>();

    SimulatedWorker(String id, int handlers) {
        this.id = id;
        this.handlers = handlers;
    }

    void receive(Job job, Delivery delivery, long nowMillis) {
        job.delivery = delivery;
        job.endMillis = Long.MAX_VALUE;
        held.add(job);
        lastDeliveryMillisByTenant.put(job.tenant, nowMillis);
        startHandlers(nowMillis);
    }

    private void startHandlers(long nowMillis) {
        running().forEach(job -> job.endMillis = Math.min(job.endMillis, nowMillis + job.workMillis));
    }

    private List<Job> running() {
        return held.subList(0, Math.min(handlers, held.size()));
    }

    long nextEndMillis() {
        return running().stream().mapToLong(job -> job.endMillis).min().orElse(Long.MAX_VALUE);
    }

    /** Removes and returns the job that ends first. */
    Job finish(long nowMillis) {
        Job job = running().stream()
                .min(Comparator.comparingLong(one -> one.endMillis))
                .orElseThrow();
        held.remove(job);
        startHandlers(nowMillis);
        return job;
    }

    /** Gives up all deliveries, and returns them. */
    List<Job> crash() {
        List<Job> lost = held();
        held.clear();
        return lost;
    }

    List<Job> held() {
        return List.copyOf(held);
    }

    boolean holds(Job job) {
        return held.contains(job);
    }

    boolean holdsBucket(int bucket) {
        return held.stream().anyMatch(job -> job.bucket == bucket);
    }

    boolean hasHadNothingOf(String tenant, long sinceMillis) {
        return lastDeliveryMillisByTenant.getOrDefault(tenant, Long.MIN_VALUE) < sinceMillis;
    }

    /** Whether only the end of a long job lets it take or begin another message. */
    boolean isStuckInLongJobs() {
        return !held.isEmpty()
                && running().stream().allMatch(job -> job.isLong)
                && (!consumer.hasRoom() || held.size() >= handlers);
    }
}
