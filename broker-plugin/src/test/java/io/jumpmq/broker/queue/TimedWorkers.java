package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.broker.queue.consumer.ConsumerEndpoint;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.DeliveryRequest;
import io.jumpmq.broker.queue.port.DeliveryRequest.Verb;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.MemberOptions;
import io.jumpmq.broker.queue.settings.TenantRules;
import io.jumpmq.broker.queue.settings.TenantSettings;
import io.jumpmq.broker.queue.stats.ElasticFigures;
import io.jumpmq.broker.queue.stats.Verdict;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.function.BooleanSupplier;

/**
 * An elastic queue with workers whose jobs take time. The message {@code t/a#2} has the tenant {@code t} and the key
 * {@code t/a}, as in {@link ScriptedQueue}. Each load from the log takes a millisecond, and the queue is reviewed every two
 * seconds, as on a node.
 */
final class TimedWorkers implements ConsumerEndpoint {
    static final long JOB_MILLIS = 100;

    /** What a worker does with a message. */
    interface Handler {
        void handle(Job job);
    }

    /** An unsettled delivery. A job that is given no end hangs. */
    final class Job {
        final String name;
        final QueueConsumer consumer;
        final Delivery delivery;

        private Job(QueueConsumer consumer, Delivery delivery) {
            this.name = RecordingChannel.body(delivery);
            this.consumer = consumer;
            this.delivery = delivery;
        }

        void ack(long millis) {
            after(millis, () -> {
                doneMillis.put(name, now);
                queue.acknowledge(delivery, now);
            });
        }

        void fail(long millis) {
            after(millis, () -> queue.settle(Settlement.REQUEUE, List.of(delivery), now));
        }

        void request(long millis, Verb verb, long askedMillis) {
            after(millis, () -> queue.requests().apply(delivery, new DeliveryRequest(verb, askedMillis), now));
        }
    }

    private record Event(long millis, long serial, Runnable action) {}

    final RecordingOutput output = new RecordingOutput();
    final BucketLog log = new BucketLog();
    MessageQueue queue;
    long now = ScriptedQueue.START;
    Handler handler = job -> job.ack(JOB_MILLIS);

    /** When each message was acknowledged. */
    final Map<String, Long> doneMillis = new HashMap<>();

    int deliveries;

    private final PriorityQueue<Event> events =
            new PriorityQueue<>(Comparator.comparingLong(Event::millis).thenComparingLong(Event::serial));
    private long serial;
    private boolean isLoading;
    private long reviewMillis = now;

    TimedWorkers(Rules rules) {
        this(rules, Capacities.DEFAULT);
    }

    TimedWorkers(Rules rules, Capacities capacities) {
        output.capacities = capacities;
        output.keepBytes = 8 << 20;
        queue = new MessageQueue("q", rules.settings(), output, log, now);
        queue.update(rules.settings(), now);
    }

    /** The rules of {@link ScriptedQueue#elastic}, with this balance and possibly tenants. */
    static Rules rules(Balance balance, boolean hasTenants) {
        return ScriptedQueue.elastic().elastic(settings(balance, hasTenants ? Map.of() : null, 0));
    }

    /** @param overrides null for a queue without tenants */
    static ElasticSettings settings(Balance balance, Map<String, TenantRules> overrides, int keyChanges) {
        TenantSettings tenants =
                overrides == null ? null : new TenantSettings("tenant", 0, TenantRules.DEFAULT, overrides);
        return new ElasticSettings(
                4_096, null, null, ElasticSettings.PER_KEY, 0, 0, Map.of(), balance, tenants, keyChanges);
    }

    /** Adds workers that each process this many messages at once, and prefetch no others. */
    List<QueueConsumer> join(int workers, int handlers) {
        return join(workers, handlers, handlers);
    }

    /** @param concurrency their {@code x-concurrency}, or 0 */
    List<QueueConsumer> join(int workers, int prefetch, int concurrency) {
        List<QueueConsumer> joined = new ArrayList<>();
        for (int i = 0; i < workers; i++) {
            String id = "w" + serial++;
            MemberOptions options = new MemberOptions(id, 1, 0, false, concurrency);
            joined.add(new QueueConsumer(this, new Subscription(id, false, false, prefetch, false, 0, options)));
            queue.join(joined.get(i), now);
        }
        queue.tick(now);
        return joined;
    }

    void publish(String name) {
        queue.publish(ScriptedQueue.message(name), null, false, null, now);
    }

    /** Publishes the prefix with each number below the count, and returns these names. */
    List<String> publish(String prefix, int count) {
        List<String> names = List.of(ScriptedQueue.names(prefix, count));
        names.forEach(this::publish);
        return names;
    }

    /** Applies a new key or tenant. */
    void change(Rules rules) {
        queue.changeKeys(rules.settings(), log.recovered(-1), queue.prepareKeyChange(), now);
    }

    /** Replaces the queue with one that a new leader recovers from the log. It has no workers. */
    void failOver() {
        long next = queue.nextPosition();
        queue.abandon();
        log.answers.clear();
        events.clear();
        isLoading = false;
        queue = new MessageQueue("q", queue.settings(), output, log, now);
        queue.update(queue.settings(), now);
        queue.recover(log.recovered(-1), now, () -> {});
        queue.publishFrom(next);
    }

    void after(long millis, Runnable action) {
        events.add(new Event(now + millis, serial++, action));
    }

    void pass(long millis) {
        await(() -> false, millis);
    }

    /** The time until these messages are acknowledged; more than the limit if they are not by then. */
    long awaitDone(List<String> names, long limitMillis) {
        int[] done = {0};
        return await(
                () -> {
                    while (done[0] < names.size() && doneMillis.containsKey(names.get(done[0]))) {
                        done[0]++;
                    }
                    return done[0] == names.size();
                },
                limitMillis);
    }

    /** The time until a condition holds; more than the limit if it does not by then. */
    long await(BooleanSupplier condition, long limitMillis) {
        long startMillis = now;
        long endMillis = now + limitMillis;
        for (long stepsAtOnce = 0; !condition.getAsBoolean(); stepsAtOnce++) {
            assertThat(stepsAtOnce).as("steps without the passing of time").isLessThan(5_000_000);
            answerLoads();
            long eventMillis = events.isEmpty() ? Long.MAX_VALUE : events.element().millis;
            long nextMillis = Math.min(Math.min(eventMillis, reviewMillis), queue.nextDeadline());
            if (nextMillis > endMillis) {
                now = endMillis;
                return limitMillis + 1;
            }
            stepsAtOnce = nextMillis > now ? 0 : stepsAtOnce;
            now = Math.max(now, nextMillis);
            if (queue.nextDeadline() <= now) {
                queue.tick(now);
            } else if (eventMillis <= now) {
                events.remove().action.run();
            } else {
                reviewMillis = now + 2_000;
                queue.reviewConsumers(now);
            }
            if (queue.statistics().pageableBytes() > output.keepBytes) {
                queue.pageOut(output.keepBytes);
            }
        }
        return now - startMillis;
    }

    private void answerLoads() {
        if (!isLoading && !log.answers.isEmpty()) {
            isLoading = true;
            after(1, () -> {
                isLoading = false;
                queue.loaded(log.answers.remove(), now);
            });
        }
    }

    ElasticFigures figures() {
        return queue.statistics().elasticFigures();
    }

    Verdict verdict() {
        return figures().verdict();
    }

    @Override
    public void deliver(QueueConsumer consumer, Delivery delivery) {
        deliveries++;
        consumer.written(delivery.message().footprint());
        handler.handle(new Job(consumer, delivery));
    }

    @Override
    public void cancelled(QueueConsumer consumer) {}

    @Override
    public void wantsCredit(QueueConsumer consumer) {}

    @Override
    public void creditReturned(QueueConsumer consumer, int count) {}
}
