package io.jumpmq.broker.queue;

import io.jumpmq.broker.queue.consumer.ConsumerEndpoint;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.stats.ElasticSnapshot;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.SplittableRandom;

/** Simulates consumers of an elastic queue whose keys follow a Zipf distribution. The seed is 1, or {@code -Dseed}. */
final class KeyedWorkers implements ConsumerEndpoint {
    private static final int KEYS = 100_000;

    private record Job(QueueConsumer consumer, Delivery delivery, double end) {}

    private final SplittableRandom random = new SplittableRandom(Long.getLong("seed", 1));
    private final ArrayDeque<Job> received = new ArrayDeque<>();
    private final double[] sums = new double[KEYS];
    private final MessageQueue queue;
    private long now = QueueUnderTest.START;

    KeyedWorkers(Balance balance, double zipf) {
        queue = new QueueUnderTest(rules(balance)).queue;
        Arrays.setAll(sums, key -> (key == 0 ? 0 : sums[key - 1]) + Math.pow(key + 1, -zipf));
    }

    private static Rules rules(Balance balance) {
        return Rules.plain()
                .elastic(new ElasticSettings(4096, null, null, ElasticSettings.PER_KEY, 0, 0, Map.of(), balance));
    }

    void balance(Balance balance) {
        queue.update(rules(balance).settings(), now);
    }

    void join(int count, int prefetch) {
        for (int i = 0; i < count; i++) {
            queue.join(new QueueConsumer(this, new Subscription("c" + i, false, false, prefetch, false, 0)), now);
        }
        queue.tick(now);
    }

    ElasticSnapshot snapshot() {
        return queue.statistics().snapshot(now);
    }

    private void publish() {
        int key = -Arrays.binarySearch(sums, random.nextDouble(sums[KEYS - 1]));
        queue.publish(Letter.of("").key("k" + key).message(), null, now);
    }

    private void acknowledge(Job job) {
        queue.written(job.consumer, job.delivery.message().footprint(), now);
        queue.acknowledge(job.delivery, now);
    }

    /**
     * Publishes and acknowledges a message each millisecond. Returns the busiest consumer's number of messages divided
     * by the mean.
     */
    double flow(int messages) {
        Map<QueueConsumer, Integer> counts = new HashMap<>();
        for (int i = 0; i < messages; i++, now++) {
            publish();
            Job job = received.remove();
            counts.merge(job.consumer, 1, Integer::sum);
            acknowledge(job);
        }
        return (double) Collections.max(counts.values()) * counts.size() / messages;
    }

    /**
     * Lets twelve consumers work off a backlog, the last of them at half speed. Returns the time taken divided by the
     * ideal time. The ideal is the longer of two times: all consumers working without a break, and a fast consumer
     * working off the largest bucket.
     */
    double drain(int messages, int prefetch) {
        for (int i = 0; i < messages; i++) {
            publish();
        }
        double ideal = Math.max(messages / 11.5, snapshot().longest(1).get(0).ready());
        join(12, prefetch);
        PriorityQueue<Job> running = new PriorityQueue<>(Comparator.comparingDouble(Job::end));
        Map<QueueConsumer, Double> busyUntil = new HashMap<>();
        double time = 0;
        for (int i = 0; i < messages; i++) {
            for (Job job = received.poll(); job != null; job = received.poll()) {
                double start = Math.max(time, busyUntil.getOrDefault(job.consumer, 0.0));
                double end = start
                        + random.nextDouble(0.5, 1.5) * (job.consumer.tag().equals("c11") ? 2 : 1);
                busyUntil.put(job.consumer, end);
                running.add(new Job(job.consumer, job.delivery, end));
            }
            time = running.element().end;
            acknowledge(running.remove());
        }
        return time / ideal;
    }

    @Override
    public void deliver(QueueConsumer consumer, Delivery delivery) {
        received.add(new Job(consumer, delivery, 0));
    }

    @Override
    public void cancelled(QueueConsumer consumer) {}

    @Override
    public void wantsCredit(QueueConsumer consumer) {}

    @Override
    public void creditReturned(QueueConsumer consumer, int count) {}
}
