package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.Balance;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Drains a backlog from a disk that is slower than the consumers, through a page cache that holds a tenth of the log. */
@Tag("slow")
class ColdDrainTest {
    private static final long SEED = Long.getLong("seed", 1);
    private static final int MESSAGES = 40_000;
    private static final int MEMBERS = 4;
    private static final int KEEP_BYTES = 100_000;
    private static final int MESSAGES_PER_PAGE = 8;
    private static final int CACHED_PAGES = MESSAGES / MESSAGES_PER_PAGE / 10;

    private final SplittableRandom random = new SplittableRandom(SEED);
    private final BucketLog log = new BucketLog();
    private final QueueUnderTest test = new QueueUnderTest(KeyedQueue.withTenants(Balance.KEYS, Map.of()), log);
    private final List<RecordingChannel> channels = new ArrayList<>();
    private final List<QueueConsumer> consumers = new ArrayList<>();
    private final Map<String, Long> lastOfKey = new HashMap<>();

    /** The keys of the acknowledged messages, in their order. */
    private final List<String> done = new ArrayList<>();

    private final ArrayDeque<Long> cacheByAge = new ArrayDeque<>();
    private final Set<Long> cache = new HashSet<>();
    private int pagesRead;

    @BeforeEach
    void limitMemory() {
        System.out.println("seed " + SEED);
        test.output.keepBytes = KEEP_BYTES;
        log.onRead = position -> read(position / MESSAGES_PER_PAGE);
    }

    private void read(long page) {
        if (cache.add(page)) {
            pagesRead++;
            cacheByAge.add(page);
            if (cache.size() > CACHED_PAGES) {
                cache.remove(cacheByAge.remove());
            }
        }
    }

    private void publish(int count, Supplier<String> keys) {
        for (int i = 0; i < count; i++) {
            String key = keys.get();
            test.publish(Letter.of(key).key(key).persistent());
        }
        test.queue.pageOut(0);
    }

    private Supplier<String> keys(String tenant, int tenants, int keys) {
        return () -> {
            int key = random.nextInt(keys);
            return tenant + key % tenants + "." + key;
        };
    }

    /** The first {@code working} members acknowledge all that they can get before the next load arrives. */
    private void drain(int working) {
        join();
        for (int loads = 0; !log.answers.isEmpty(); loads++) {
            assertThat(loads).as("loads").isLessThan(MESSAGES);
            test.queue.loaded(log.answers.remove(), test.now);
            test.queue.pageOut(KEEP_BYTES);
            for (int before = -1; before < done.size(); ) {
                before = done.size();
                for (int i = 0; i < working; i++) {
                    for (Delivery delivery : channels.get(i).taken()) {
                        process(consumers.get(i), delivery);
                    }
                }
            }
        }
    }

    /** Each member acknowledges only the deliveries that it has, and then the next load arrives. */
    private void workSlowly(int messages) {
        join();
        for (int rounds = 0; done.size() < messages; rounds++) {
            assertThat(rounds).as("rounds").isLessThan(messages);
            if (!log.answers.isEmpty()) {
                test.queue.loaded(log.answers.remove(), test.now);
                test.queue.pageOut(test.output.keepBytes);
            }
            for (int i = 0; i < MEMBERS; i++) {
                for (Delivery delivery : channels.get(i).taken()) {
                    process(consumers.get(i), delivery);
                }
            }
        }
    }

    private void join() {
        for (int i = 0; i < MEMBERS; i++) {
            channels.add(new RecordingChannel());
            consumers.add(new QueueConsumer(channels.get(i), new Subscription("c" + i, false, false, 10, false, 0)));
            test.queue.join(consumers.get(i), test.now);
        }
        test.queue.tick(test.now);
    }

    private void process(QueueConsumer consumer, Delivery delivery) {
        String key = RecordingChannel.body(delivery);
        Long last = lastOfKey.put(key, delivery.position());
        assertThat(last == null || last < delivery.position()).as("in order").isTrue();
        done.add(key);
        test.queue.written(consumer, delivery.message().footprint(), test.now);
        test.acknowledge(delivery);
    }

    private double passesOverTheLog() {
        return (double) pagesRead * MESSAGES_PER_PAGE / MESSAGES;
    }

    private long doneAmongFirst(int count, String prefix) {
        return done.stream().limit(count).filter(key -> key.startsWith(prefix)).count();
    }

    @ParameterizedTest
    @CsvSource({"1, 10000, 1.5", "20, 10000, 3", "1, 200, 3"})
    void eachPartOfTheLogIsReadAboutOnce(int tenants, int keys, double mostPasses) {
        publish(MESSAGES, keys("t", tenants, keys));
        drain(MEMBERS);
        assertThat(done).hasSize(MESSAGES);
        assertThat(passesOverTheLog()).isLessThan(mostPasses);
    }

    @Test
    void aStalledMemberNeitherDelaysTheOthersNorScattersTheirReads() {
        publish(MESSAGES, keys("t", 1, 10_000));
        drain(MEMBERS - 1);
        assertThat(done.size()).isBetween(MESSAGES * 7 / 10, MESSAGES * 8 / 10);
        assertThat(passesOverTheLog()).isLessThan(1.5);
    }

    @Test
    void aTenantWithANewerBacklogGetsAboutAQuarterOfItsShare() {
        publish(MESSAGES / 2, keys("old", 1, 10_000));
        publish(MESSAGES / 2, keys("new", 1, 10_000));
        drain(MEMBERS);
        assertThat(doneAmongFirst(10_000, "new")).isGreaterThan(10_000 / 2 / 4);
    }

    @Test
    void aKeyWithANewerBacklogDoesNotWaitForTheOlderOnes() {
        publish(MESSAGES, keys("t", 1, 20));
        publish(100, () -> "t0.late");
        drain(MEMBERS);
        assertThat(doneAmongFirst(MESSAGES / 4, "t0.late")).isGreaterThan(3);
    }

    @ParameterizedTest
    @CsvSource({"200000, 10000", "200000, 50", "400000, 10000", "1600000, 10000"})
    void slowConsumersServeTenantsEquallyAndReadEachMessageAboutOnce(int keepBytes, int keys) {
        test.output.keepBytes = keepBytes;
        List<String> tenants = List.of("a", "b", "c");
        tenants.forEach(tenant -> publish(MESSAGES / 2, keys(tenant, 1, keys)));
        workSlowly(30_000);
        assertThat(tenants)
                .allSatisfy(tenant -> assertThat(doneAmongFirst(30_000, tenant)).isBetween(9_500L, 10_500L));
        assertThat(log.messagesRead).isLessThan(42_000);
    }

    @Test
    void pagingOutLeavesEachTenantSomeMessages() {
        test.output.keepBytes = Long.MAX_VALUE / 2;
        for (String tenant : List.of("old", "new")) {
            Supplier<String> keys = keys(tenant, 1, 10_000);
            Stream.generate(keys)
                    .limit(2_000)
                    .forEach(key -> test.publish(Letter.of(key).key(key).persistent()));
        }
        test.queue.pageOut(KEEP_BYTES);
        join();

        List<String> first = channels.stream()
                .flatMap(channel -> channel.taken().stream())
                .map(RecordingChannel::body)
                .toList();
        assertThat(first).anyMatch(key -> key.startsWith("old")).anyMatch(key -> key.startsWith("new"));
    }

    @Test
    void hotKeysOfOneBucketAreDeliveredWhileTheBucketIsSearchedForOthers() {
        KeyedQueue keyed = new KeyedQueue(KeyedQueue.elastic());
        keyed.output.keepBytes = KEEP_BYTES;
        keyed.shareBucket("a", "b");
        for (int i = 0; i < 5_000; i++) {
            keyed.publish("a:" + i, "b:" + i);
        }
        keyed.queue.pageOut(0);
        keyed.join("m", 10);
        int delivered = 0;
        for (int loads = 0; loads < 20; loads++) {
            keyed.queue.loaded(keyed.log.answers.remove(), keyed.now());
            for (List<String> names = keyed.received(); !names.isEmpty(); names = keyed.received()) {
                delivered += names.size();
                keyed.acknowledge(names.toArray(String[]::new));
            }
        }
        assertThat(delivered).isGreaterThan(keyed.log.messagesRead / 10);
    }
}
