package io.jumpmq.stats.balance;

import static io.jumpmq.stats.balance.BucketShares.BUCKETS;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.backlog.QueueOutput;
import io.jumpmq.broker.queue.backlog.UnusedReason;
import io.jumpmq.broker.queue.consumer.ConsumerEndpoint;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.log.VolatileLog;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.DeduplicationSettings;
import io.jumpmq.broker.queue.settings.DeliveryLimits;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.MemberOptions;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.queue.stats.ElasticSnapshot;
import io.jumpmq.ring.hash.ElasticHash;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.stats.simulation.Latencies;
import io.jumpmq.stats.simulation.Timeline;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * Simulates 12 consumers of the production elastic queue, to measure latency and load balancing. 500 messages a second
 * arrive at random, and their processing times are exponentially distributed. Times are in milliseconds since the
 * start.
 */
final class BalanceFleet {
    static final int CONSUMERS = 12;

    private static final int PER_SECOND = 500;
    private static final double COSTLY = 20;
    private static final Message[] MESSAGES = oneMessageForEachBucket();

    private final class Worker implements ConsumerEndpoint {
        final ArrayDeque<Delivery> prefetched = new ArrayDeque<>();
        final QueueConsumer consumer;
        double speed;
        int working;

        Worker(String id, int prefetch, double speed) {
            this.speed = speed;
            this.consumer = new QueueConsumer(
                    this, new Subscription(id, false, false, prefetch, false, 0, new MemberOptions(id, 1, 0)));
        }

        void work() {
            while (speed > 0 && working < scenario.threads() && !prefetched.isEmpty()) {
                Delivery delivery = prefetched.remove();
                double millis = random.nextExponential() * unitMillis * costs[delivery.bucket()] / speed;
                time.after(millis, () -> complete(this, delivery, millis));
                working++;
            }
        }

        @Override
        public void deliver(QueueConsumer receiver, Delivery delivery) {
            prefetched.add(delivery);
            work();
        }

        @Override
        public void cancelled(QueueConsumer receiver) {}

        @Override
        public void wantsCredit(QueueConsumer receiver) {}

        @Override
        public void creditReturned(QueueConsumer receiver, int count) {}
    }

    private static final class NoOutput implements QueueOutput {
        @Override
        public Route route(QueueEntry entry) {
            throw new AssertionError("no message dies here");
        }

        @Override
        public void unused(UnusedReason reason) {}
    }

    private final Scenario scenario;
    private final SplittableRandom random;
    private final BucketShares workload;
    private final double[] costs = new double[BUCKETS];
    private final double unitMillis;
    private final MessageQueue queue;
    private final List<Worker> workers = new ArrayList<>();
    private final Timeline time;
    private final Latencies latencies = new Latencies();
    private final long[] lastPositions = new long[BUCKETS];

    private double busyMillis;

    BalanceFleet(Scenario scenario, Balance balance, int prefetch, long seed) {
        this.scenario = scenario;
        this.random = new SplittableRandom(-seed);
        this.workload = BucketShares.zipf(scenario.zipf(), seed);
        this.queue = new MessageQueue("q", settings(balance), new NoOutput(), VolatileLog.INSTANCE, 0);
        this.time = new Timeline(queue);
        Arrays.setAll(costs, bucket -> random.nextDouble() < scenario.costlyShare() ? COSTLY : 1);
        Arrays.fill(lastPositions, -1);
        for (int number = 0; number < CONSUMERS; number++) {
            Worker worker = new Worker(id(number), prefetch, number < scenario.slowConsumers() ? 1.0 / 3 : 1);
            workers.add(worker);
            queue.join(worker.consumer, 0);
        }
        queue.tick(0);
        double meanCost = IntStream.range(0, BUCKETS)
                .mapToDouble(bucket -> workload.share(bucket) * costs[bucket])
                .sum();
        this.unitMillis = 1_000 * scenario.load() * capacity() / PER_SECOND / meanCost;
        time.after(0, this::publish);
    }

    static String id(int consumer) {
        return "m" + consumer;
    }

    private static QueueSettings settings(Balance balance) {
        OptionalLong none = OptionalLong.empty();
        return new QueueSettings(
                false,
                false,
                false,
                none,
                none,
                none,
                none,
                QueueSettings.Overflow.DROP_HEAD,
                null,
                null,
                false,
                0,
                OptionalInt.empty(),
                false,
                none,
                new ElasticSettings(BUCKETS, null, null, ElasticSettings.PER_KEY, 0, 0, Map.of(), balance),
                RetrySettings.NONE,
                QueueSettings.OnReject.DEAD_LETTER,
                DeduplicationSettings.NONE,
                DeliveryLimits.NONE,
                none);
    }

    private static Message[] oneMessageForEachBucket() {
        Message[] messages = new Message[BUCKETS];
        for (int number = 0, found = 0; found < BUCKETS; number++) {
            byte[] key = ("key-" + number).getBytes(UTF_8);
            int bucket = ElasticHash.bucket(key, BUCKETS);
            if (messages[bucket] == null) {
                messages[bucket] = new Message("", key, BasicFormat.INSTANCE.header(new byte[2]), new byte[0]);
                found++;
            }
        }
        return messages;
    }

    private double capacity() {
        return scenario.threads()
                * workers.stream().mapToDouble(worker -> worker.speed).sum();
    }

    /** Sets a consumer's speed. At speed 0, it starts no further message. */
    void setSpeed(int consumer, double speed) {
        workers.get(consumer).speed = speed;
        workers.get(consumer).work();
    }

    BalanceFleet runUntil(int second) {
        time.runUntil(second);
        return this;
    }

    private void publish() {
        latencies.arrived(time.now());
        queue.publish(MESSAGES[workload.draw(random)], null, time.millis());
        time.after(random.nextExponential() * 1_000 / PER_SECOND, this::publish);
    }

    private void complete(Worker worker, Delivery delivery, double millis) {
        if (delivery.position() <= lastPositions[delivery.bucket()]) {
            throw new AssertionError("bucket " + delivery.bucket() + " is out of order at " + time.now() + " ms");
        }
        lastPositions[delivery.bucket()] = delivery.position();
        latencies.completed((int) delivery.position(), time.now());
        busyMillis += worker.speed * millis;
        worker.working--;
        worker.work();
        queue.written(worker.consumer, delivery.message().footprint(), time.millis());
        queue.acknowledge(delivery, time.millis());
    }

    double p99(int fromSecond, int toSecond) {
        return percentile(99, fromSecond, toSecond);
    }

    /** See {@link Latencies#percentile}. */
    double percentile(int percent, int fromSecond, int toSecond) {
        return latencies.percentile(percent, fromSecond, toSecond);
    }

    /** The share of the consumers' capacity that they have used so far. */
    double utilisation() {
        return busyMillis / time.now() / capacity();
    }

    /** The percentage of buckets that have moved. A bucket that moves twice counts twice. */
    double percentOfBucketsMoved() {
        return 100.0 * snapshot().figures().bucketsMoved() / BUCKETS;
    }

    ElasticSnapshot snapshot() {
        return queue.statistics().snapshot(time.millis());
    }
}
