package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.settings.ElasticSettings.PER_KEY;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.backlog.Backlog;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.ConsumeOutcome;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.MemberOptions;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.queue.settings.TenantRules;
import io.jumpmq.broker.queue.settings.TenantSettings;
import io.jumpmq.broker.queue.stats.ElasticSnapshot;
import io.jumpmq.ring.Assignment;
import io.jumpmq.ring.hash.ElasticHash;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A queue whose messages a test names {@code KEY:NUMBER}, or only {@code KEY}. Each key has a bucket of its own unless
 * the test says otherwise, and a key's first word is its tenant. The queue is ticked only at its own deadlines, so a
 * wait for which it sets no timer does not end.
 */
final class KeyedQueue {
    static final int BUCKETS = 512;

    final BucketLog log;
    final RecordingOutput output;
    final MessageQueue queue;

    private final QueueUnderTest test;
    private final Map<String, Integer> buckets = new HashMap<>();
    private final Map<String, String> routingKeys = new HashMap<>();

    /** The unsettled deliveries by name, the oldest first. */
    private final Map<String, Delivery> unsettled = new LinkedHashMap<>();

    KeyedQueue(Rules rules) {
        this(rules, new BucketLog());
    }

    KeyedQueue(Rules rules, BucketLog log) {
        this.log = log;
        test = new QueueUnderTest(rules, log);
        output = test.output;
        queue = test.queue;
        log.loadsInOrder = rules.settings().elastic() == null;
    }

    static Rules elastic() {
        return elastic(PER_KEY, Balance.KEYS);
    }

    static Rules elastic(int bucketPrefetch, Balance balance) {
        return rules(new ElasticSettings(BUCKETS, null, null, bucketPrefetch, 0, 0, Map.of(), balance));
    }

    static Rules withTenants(Balance balance, Map<String, TenantRules> overridden) {
        TenantSettings tenants = new TenantSettings(null, 1, TenantRules.DEFAULT, overridden);
        return rules(new ElasticSettings(BUCKETS, null, null, PER_KEY, 0, 0, Map.of(), balance, tenants));
    }

    static Rules rules(ElasticSettings settings) {
        return Rules.plain().durable().deadLettering().elastic(settings);
    }

    static RetrySettings retryAfter(long millis) {
        return new RetrySettings(RetrySettings.Type.ALL, millis, millis, RetrySettings.LINEAR, false);
    }

    // Keys.

    /** Puts keys that are not yet in use into the bucket of the first. */
    void shareBucket(String first, String... others) {
        int bucket = bucketOf(first);
        Stream.of(others).forEach(key -> buckets.put(key, bucket));
    }

    /** Gives each of these keys, which are not yet in use, a bucket that the member owns now. */
    void giveTo(String member, String... keys) {
        Assignment assignment = snapshot().assignment();
        for (String key : keys) {
            buckets.put(
                    key,
                    IntStream.range(0, BUCKETS)
                            .filter(bucket ->
                                    member.equals(assignment.ownerOf(bucket)) && !buckets.containsValue(bucket))
                            .findFirst()
                            .orElseThrow());
        }
    }

    int bucketOf(String key) {
        return buckets.computeIfAbsent(key, unused -> buckets.size() % BUCKETS);
    }

    byte[] routingKeyOf(String key) {
        return routingKeys.computeIfAbsent(key, this::findRoutingKey).getBytes(UTF_8);
    }

    private String findRoutingKey(String key) {
        int bucket = bucketOf(key);
        int suffix = 0;
        while (ElasticHash.bucket((key + "." + suffix).getBytes(UTF_8), BUCKETS) != bucket) {
            suffix++;
        }
        return key + "." + suffix;
    }

    void pauseKey(String key) {
        queue.keys().pause(routingKeyOf(key), now());
    }

    void resumeKey(String key) {
        queue.keys().resume(routingKeyOf(key), now());
    }

    // Publishing.

    Letter letter(String name) {
        return Letter.of(name)
                .key(new String(routingKeyOf(name.split(":", -1)[0]), UTF_8))
                .persistent();
    }

    void publish(String... names) {
        Stream.of(names).forEach(name -> test.publish(letter(name)));
    }

    /** Publishes the messages whose names are the prefix and a number from 1 to {@code count}. */
    void publishMany(String prefix, int count) {
        IntStream.rangeClosed(1, count).forEach(number -> publish(prefix + number));
    }

    void publishWithTtl(String name, long millis) {
        test.publish(letter(name).expiration(Long.toString(millis)));
    }

    /** Holds back the messages that are published from now on. */
    void closeGate() {
        moveGate(queue.nextPosition());
    }

    void openGate() {
        moveGate(Backlog.NO_GATE);
    }

    private void moveGate(long position) {
        queue.gate().moveTo(position, queue.oldestPosition(), now());
        queue.tick(now());
    }

    // Consumers.

    /** Adds a consumer whose tag is also its member's id; a prefetch limit of 0 means none. */
    QueueConsumer join(String member, int prefetch) {
        return join(new Subscription(member, false, false, prefetch, false, 0, new MemberOptions(member, 1, 0)));
    }

    QueueConsumer join(Subscription terms) {
        QueueConsumer consumer = new QueueConsumer(test.channel, terms);
        assertThat(queue.add(consumer, now())).isEqualTo(ConsumeOutcome.ACCEPTED);
        return consumer;
    }

    QueueConsumer joinWithCredit(String member) {
        return join(new Subscription(member, false, false, 0, true, 0, new MemberOptions(member, 1, 0)));
    }

    void cancel(QueueConsumer consumer) {
        queue.remove(consumer, now());
    }

    /** The names of the messages that were delivered since the last call of this method or {@link #heard}. */
    List<String> received() {
        return heard().stream()
                .filter(event -> event.contains(": "))
                .map(event -> event.substring(event.indexOf(": ") + 2))
                .toList();
    }

    /** See {@link RecordingChannel#heard}. */
    List<String> heard() {
        return test.channel.heard();
    }

    /** Fetches a message that must be settled, and returns its name; null if there is none. */
    @Nullable String get() {
        Delivery delivery = queue.get(false, now());
        if (delivery == null) {
            return null;
        }
        unsettled.put(RecordingChannel.body(delivery), delivery);
        return RecordingChannel.body(delivery);
    }

    Delivery delivery(String name) {
        return Objects.requireNonNull(unsettled().get(name), () -> name + " is not delivered");
    }

    private Map<String, Delivery> unsettled() {
        test.channel.taken().forEach(delivery -> unsettled.put(RecordingChannel.body(delivery), delivery));
        return unsettled;
    }

    void settle(Settlement how, String name) {
        Delivery delivery = delivery(name);
        unsettled.remove(name);
        queue.settle(how, List.of(delivery), now());
    }

    void acknowledge(String... names) {
        Stream.of(names).forEach(name -> settle(Settlement.ACK, name));
    }

    /** The oldest unsettled delivery; null if there is none even after all loads. */
    @Nullable String oldest() {
        answerLoads();
        return unsettled().keySet().stream().findFirst().orElse(null);
    }

    /** Acknowledges the oldest delivery, up to this many times, and returns the names. */
    List<String> work(int most) {
        List<String> names = new ArrayList<>();
        for (String name = oldest(); name != null && names.size() < most; name = oldest()) {
            names.add(name);
            acknowledge(name);
        }
        heard();
        return names;
    }

    List<String> workOff() {
        return work(queue.ready() + queue.unacknowledged() + 1);
    }

    // The log and the clock.

    void answerLoads() {
        for (int loads = 0; !log.answers.isEmpty(); loads++) {
            assertThat(loads).as("loads in a row").isLessThan(1_000);
            queue.loaded(log.answers.remove(), now());
        }
    }

    /** Stops this queue, and returns the one that a new leader recovers from its log. */
    KeyedQueue failOver(Rules rules) {
        long next = queue.nextPosition();
        long seen = queue.noteSeen();
        queue.abandon();
        log.answers.clear();
        KeyedQueue successor = new KeyedQueue(rules, log);
        successor.buckets.putAll(buckets);
        successor.test.now = now();
        successor.queue.recover(log.recovered(seen), now(), () -> {});
        successor.queue.publishFrom(next);
        return successor;
    }

    void update(Rules rules) {
        queue.update(rules.settings(), now());
    }

    long now() {
        return test.now;
    }

    void pass(long millis) {
        long end = now() + millis;
        while (queue.nextDeadline() <= end) {
            test.pass(Math.max(queue.nextDeadline(), now()) - now());
            assertThat(queue.nextDeadline()).as("the deadline after a tick").isGreaterThan(now());
        }
        test.now = end;
    }

    /** Advances the clock, as if the queue's timer were late. */
    void passWithoutTimer(long millis) {
        test.now += millis;
    }

    ElasticSnapshot snapshot() {
        return queue.statistics().snapshot(now());
    }
}
