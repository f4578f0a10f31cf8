package io.jumpmq.broker.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.consumer.ConsumerEndpoint;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.DeliveryRequest;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.DeliveryLimits;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.queue.settings.RetrySettings.Incidents;
import io.jumpmq.broker.queue.settings.TenantRules;
import io.jumpmq.broker.queue.settings.TenantSettings;
import io.jumpmq.broker.queue.stats.Failures;
import io.jumpmq.broker.queue.stats.StuckKey;
import io.jumpmq.broker.queue.stats.TenantFigures.Hold;
import io.jumpmq.broker.queue.stats.Verdict;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A queue whose deliveries a test settles by name. The message {@code t/a#2} has the tenant {@code t} and the key
 * {@code t/a}; the tenant and the number are optional. The queue is ticked only at the deadlines that it names, so a
 * missing timer shows as a stall.
 */
final class ScriptedQueue implements ConsumerEndpoint {
    /** The result of {@link #awaitDelivery} if the queue delivers nothing within an hour. */
    static final long NOTHING = -1;

    static final long START = 1_800_000_000_000L;

    /** The rules of a tenant that an operator has paused without an end. */
    static final TenantRules PAUSED = pausedUntil(Long.MAX_VALUE);

    private static final long HOUR = 3_600_000;

    /** The consumer is null for a get. */
    private record Held(@Nullable QueueConsumer consumer, String name, Delivery delivery) {}

    final RecordingOutput output = new RecordingOutput();
    final BucketLog log = new BucketLog();
    MessageQueue queue;
    long now = START;

    private final Map<String, QueueConsumer> consumers = new HashMap<>();
    private final List<Held> held = new ArrayList<>();

    ScriptedQueue(Rules rules) {
        queue = new MessageQueue("q", rules.settings(), output, log, now);
    }

    // Settings.

    /** Delays that double from 1 s to 64 s. */
    static RetrySettings retry(Incidents incidents) {
        return new RetrySettings(RetrySettings.Type.ALL, 1_000, 64_000, 2, false, true, 0, incidents);
    }

    /** A classic queue with exact delays. */
    static Rules plain() {
        return Rules.plain().durable().retry(retry(Incidents.NONE));
    }

    /** An elastic queue with exact delays, which limits timeouts and detects outages. */
    static Rules elastic() {
        return plain().deadLettering()
                .elastic(buckets(ElasticSettings.PER_KEY, null))
                .retry(retry(new Incidents(true, true, true, false)));
    }

    /** As {@link #elastic}, with tenants. */
    static Rules withTenants(Map<String, TenantRules> overridden) {
        TenantSettings tenants = new TenantSettings("tenant", 0, TenantRules.DEFAULT, overridden);
        return elastic().elastic(buckets(ElasticSettings.PER_KEY, tenants));
    }

    static ElasticSettings buckets(int prefetch, @Nullable TenantSettings tenants) {
        return new ElasticSettings(4096, null, null, prefetch, 0, 0, Map.of(), Balance.KEYS, tenants);
    }

    void update(Rules rules) {
        queue.update(rules.settings(), now);
    }

    /** Gives the node memory for only this many parked keys. */
    void limitParkedKeys(int count) {
        output.keyMemory = () -> queue.keys().figures().parkedKeys() < count;
    }

    // Publishers and consumers.

    /** The prefix with each number from 0 to {@code count - 1}. */
    static String[] names(String prefix, int count) {
        return IntStream.range(0, count).mapToObj(i -> prefix + i).toArray(String[]::new);
    }

    static Message message(String name) {
        Message plain =
                Letter.of(name).key(name.replaceAll(".*/|#.*", "")).persistent().message();
        return name.contains("/") ? plain.with(plain.header().with("tenant", name.replaceFirst("/.*", ""))) : plain;
    }

    void publish(String... names) {
        for (String name : names) {
            queue.publish(message(name), null, false, null, now);
        }
        pass(0);
    }

    /** Adds a consumer with this prefetch limit; 0 for none. */
    void consume(String tag, int prefetch) {
        add(new QueueConsumer(this, tag, false, false, prefetch, false, 0));
    }

    /** Adds a consumer that does not acknowledge. Its deliveries stay {@link #held}. */
    void consumeWithoutAck(String tag) {
        add(new QueueConsumer(this, tag, true, false, 0, false, 0));
    }

    void add(QueueConsumer consumer) {
        consumers.put(consumer.tag(), consumer);
        queue.add(consumer, now);
        pass(0);
    }

    QueueConsumer consumer(String tag) {
        return Objects.requireNonNull(consumers.get(tag));
    }

    /** Ends a consumer with all its deliveries. */
    void crash(String tag) {
        crash(tag, Settlement.DEPARTURE);
    }

    void crash(String tag, Settlement how) {
        QueueConsumer consumer = Objects.requireNonNull(consumers.remove(tag));
        List<Held> own =
                held.stream().filter(one -> consumer.equals(one.consumer)).toList();
        held.removeAll(own);
        queue.remove(consumer, now);
        queue.settle(how, own.stream().map(Held::delivery).toList(), now);
        pass(0);
    }

    /** Ends a consumer, and adds one with the same tag and prefetch limit. */
    void restart(String tag) {
        restart(tag, Settlement.DEPARTURE);
    }

    void restart(String tag, Settlement how) {
        int prefetch = consumer(tag).prefetch();
        crash(tag, how);
        consume(tag, prefetch);
    }

    /** Fetches a message, which then is {@link #held}, and returns its name; null if none is ready. */
    @Nullable String get() {
        Delivery delivery = queue.get(false, now);
        if (delivery == null) {
            return null;
        }
        held.add(new Held(null, RecordingChannel.body(delivery), delivery));
        return RecordingChannel.body(delivery);
    }

    // Unsettled deliveries.

    /** The unsettled deliveries, the oldest first. */
    List<String> held() {
        return held.stream().map(Held::name).toList();
    }

    List<String> heldBy(String tag) {
        return held.stream()
                .filter(one -> one.consumer != null && one.consumer.tag().equals(tag))
                .map(Held::name)
                .toList();
    }

    Delivery delivery(String name) {
        assertThat(held()).contains(name);
        return held.get(held().indexOf(name)).delivery;
    }

    /** Settles these deliveries one by one. */
    void settle(Settlement how, String... names) {
        for (String name : names) {
            Delivery delivery = delivery(name);
            held.remove(held().indexOf(name));
            queue.settle(how, List.of(delivery), now);
            pass(0);
        }
    }

    /** Settles these deliveries with one call, as a client does with the flag {@code multiple}. */
    void settleTogether(Settlement how, List<String> names) {
        List<Delivery> deliveries = names.stream().map(this::delivery).toList();
        held.removeIf(one -> names.contains(one.name));
        queue.settle(how, deliveries, now);
        pass(0);
    }

    DeliveryRequest.Outcome request(DeliveryRequest.Verb verb, String name, long millis) {
        Delivery delivery = delivery(name);
        DeliveryRequest request = new DeliveryRequest(verb, millis);
        if (request.endsDelivery()) {
            held.remove(held().indexOf(name));
        }
        DeliveryRequest.Outcome outcome = queue.requests().apply(delivery, request, now);
        pass(0);
        return outcome;
    }

    void ack(String... names) {
        settle(Settlement.ACK, names);
    }

    void fail(String... names) {
        settle(Settlement.REQUEUE, names);
    }

    /** Fails these deliveries and their retries for seven seconds, which makes five keys an outage. */
    void keepFailing(String... names) {
        fail(names);
        for (long delayMillis = 1_000; delayMillis <= 4_000; delayMillis *= 2) {
            pass(delayMillis);
            fail(names);
        }
    }

    /** Fails the deliveries that are unsettled now, and returns them. */
    List<String> failHeld() {
        List<String> names = held();
        names.forEach(this::fail);
        return names;
    }

    /** Lets two consumers work for half a minute, at ten messages a second. One in {@code failOneIn} fails; none with 1. */
    Verdict work(int failOneIn) {
        consume("a", 1);
        pass(100);
        consume("b", 1);
        for (int step = 1; step <= 300; step++) {
            pass(100);
            settle(step / 2 % failOneIn == 1 ? Settlement.REQUEUE : Settlement.ACK, held().get(0));
            queue.reviewConsumers(now);
        }
        return review(0);
    }

    // Time.

    void pass(long millis) {
        run(now + millis, Integer.MAX_VALUE);
    }

    /** Lets time pass until the next delivery, and returns that time, or {@link #NOTHING}. */
    long awaitDelivery() {
        long startMillis = now;
        return run(now + HOUR, held.size()) ? now - startMillis : NOTHING;
    }

    /** Returns true as soon as more than {@code maxHeld} deliveries are unsettled. */
    private boolean run(long endMillis, int maxHeld) {
        for (int steps = 0; held.size() <= maxHeld; steps++) {
            if (steps == 10_000) {
                throw new AssertionError("the queue's timer does not come to rest");
            } else if (!log.answers.isEmpty()) {
                queue.loaded(log.answers.remove(), now);
            } else if (queue.nextDeadline() <= endMillis) {
                now = Math.max(now, queue.nextDeadline());
                queue.tick(now);
            } else {
                now = endMillis;
                return false;
            }
        }
        return true;
    }

    /** Replaces the queue with one that a new leader recovers from the log. It has no consumers. */
    void failOver() {
        long next = queue.nextPosition();
        queue.abandon();
        log.answers.clear();
        held.clear();
        queue = new MessageQueue("q", queue.settings(), output, log, now);
        queue.recover(log.recovered(-1), now, () -> {});
        queue.publishFrom(next);
        pass(0);
    }

    // What operators see.

    static TenantRules pausedUntil(long millis) {
        return new TenantRules(1, DeliveryLimits.NONE, DeliveryLimits.UNLIMITED, millis);
    }

    static byte[] key(String name) {
        return name.getBytes(UTF_8);
    }

    private List<StuckKey> stuck() {
        return queue.keys().stuck(Long.MAX_VALUE, 1_000, now).oldestFirst();
    }

    List<String> stuckKeys() {
        return stuck().stream().map(one -> new String(one.key(), UTF_8)).toList();
    }

    StuckKey stuck(String name) {
        return stuck().stream()
                .filter(one -> Arrays.equals(one.key(), key(name)))
                .findFirst()
                .orElseThrow(() -> new AssertionError(name + " is not among the stuck keys " + stuckKeys()));
    }

    /** Why a tenant's messages wait; null if nothing holds them back. */
    @Nullable Hold hold(String tenant) {
        return Objects.requireNonNull(queue.statistics().tenants(0, List.of(tenant), now))
                .backlogs()
                .get(0)
                .hold();
    }

    /** Lets time pass with a review every second, and returns the verdict. */
    Verdict review(int seconds) {
        for (int i = 0; i < seconds; i++) {
            pass(1_000);
            queue.reviewConsumers(now);
        }
        return Objects.requireNonNull(queue.statistics().elasticFigures()).verdict();
    }

    /** The statistics of an elastic queue. */
    Failures failures() {
        return Objects.requireNonNull(queue.statistics().elasticFigures()).failures();
    }

    boolean hasOutage() {
        return failures().outageSinceMillis() != Long.MAX_VALUE;
    }

    @Override
    public void deliver(QueueConsumer consumer, Delivery delivery) {
        if (held.size() == 20_000) {
            throw new AssertionError("the queue does not stop delivering");
        }
        consumer.written(delivery.message().footprint());
        held.add(new Held(consumer, RecordingChannel.body(delivery), delivery));
    }

    @Override
    public void cancelled(QueueConsumer consumer) {}

    @Override
    public void wantsCredit(QueueConsumer consumer) {}

    @Override
    public void creditReturned(QueueConsumer consumer, int count) {}
}
