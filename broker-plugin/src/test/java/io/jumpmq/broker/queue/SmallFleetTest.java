package io.jumpmq.broker.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.MemberOptions;
import io.jumpmq.broker.queue.stats.ElasticSnapshot;
import io.jumpmq.broker.queue.stats.Verdict;
import io.jumpmq.broker.queue.stats.Verdict.Kind;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests an elastic queue's {@link Verdict} on whether its consumers keep up, and {@code x-balance=auto}, with three
 * consumers, 200 keys and 20 messages a second. The seed is 1, or {@code -Dseed}.
 */
class SmallFleetTest {
    private static final int STEP_MILLIS = 10;
    private static final int ARRIVAL_MILLIS = 50;
    private static final String HOT = "hot";
    private static final List<String> IDS = List.of("a", "b", "c");

    private record Job(Delivery delivery, long dueMillis) {}

    /** A single-threaded consumer. */
    private final class Worker {
        final RecordingChannel channel = new RecordingChannel();
        final ArrayDeque<Job> jobs = new ArrayDeque<>();
        final QueueConsumer consumer;
        int millis;
        long busyUntilMillis;

        Worker(String id, int prefetch, int millis) {
            this.consumer = new QueueConsumer(
                    channel, new Subscription(id, false, false, prefetch, false, 0, new MemberOptions(id, 1, 0)));
            this.millis = millis;
        }

        void work() {
            while (!jobs.isEmpty() && jobs.element().dueMillis() <= test.now) {
                test.acknowledge(jobs.remove().delivery());
            }
            for (Delivery delivery : channel.taken()) {
                test.queue.written(consumer, delivery.message().footprint(), test.now);
                busyUntilMillis = Math.max(busyUntilMillis, test.now) + millis;
                jobs.add(new Job(delivery, busyUntilMillis + roundTripMillis));
            }
        }
    }

    private final SplittableRandom random = new SplittableRandom(Long.getLong("seed", 1));
    private final List<Worker> workers = new ArrayList<>();
    private QueueUnderTest test;
    private int roundTripMillis;

    private void start(Balance balance, int prefetch, int millis) {
        test = new QueueUnderTest(Rules.plain()
                .elastic(new ElasticSettings(4_096, null, null, ElasticSettings.PER_KEY, 0, 0, Map.of(), balance)));
        for (String id : IDS) {
            Worker worker = new Worker(id, prefetch, millis);
            workers.add(worker);
            test.queue.add(worker.consumer, test.now);
        }
        run(15, this::anyKey);
    }

    private String anyKey() {
        return "k" + random.nextInt(200);
    }

    private String mostlyHot() {
        return random.nextDouble() < 0.7 ? HOT : anyKey();
    }

    private void publish(String key) {
        test.publish(Letter.of(key).key(key));
    }

    /** Simulates this many seconds of traffic, and returns the verdict after each. */
    private List<Verdict> run(int seconds, Supplier<String> keys) {
        List<Verdict> verdicts = new ArrayList<>();
        for (int second = 0; second < seconds; second++) {
            for (int millis = 0; millis < 1_000; millis += STEP_MILLIS) {
                if (millis % ARRIVAL_MILLIS == 0) {
                    publish(keys.get());
                }
                workers.forEach(Worker::work);
                test.pass(STEP_MILLIS);
            }
            test.queue.reviewConsumers(test.now);
            verdicts.add(snapshot().figures().verdict());
        }
        return verdicts;
    }

    private ElasticSnapshot snapshot() {
        return test.queue.statistics().snapshot(test.now);
    }

    /**
     * The parameter is the time per message of the hot key's owner; the other consumers take 30 ms. With 60 ms it seems
     * half as fast as they are, as does a consumer that gets only one message per network round trip.
     */
    @ParameterizedTest
    @ValueSource(ints = {30, 60})
    void aFormerlyHotKeyIsReportedAsHotUntilItsBacklogIsGone(int ownerMillis) {
        start(Balance.AUTO, 250, 30);
        workers.get(IDS.indexOf(snapshot().locate(HOT.getBytes(UTF_8)).owner())).millis = ownerMillis;
        IntStream.range(0, 4_000).forEach(i -> publish(HOT));
        assertThat(run(300, this::anyKey))
                .extracting(Verdict::kind)
                .containsOnly(Kind.HOT_KEY, Kind.KEEPS_UP)
                .endsWith(Kind.KEEPS_UP);
    }

    @Test
    void aHotKeyAloneNeedsNoFurtherConsumer() {
        roundTripMillis = 50;
        start(Balance.AUTO, 0, 130);
        List<Verdict> verdicts = run(40, this::mostlyHot);
        assertThat(verdicts).extracting(Verdict::kind).containsOnly(Kind.KEEPS_UP, Kind.HOT_KEY);
        assertThat(verdicts).allMatch(verdict -> verdict.neededConsumers() <= 3);
    }

    @Test
    void consumersAreNeededWhenTheOtherKeysFallBehindBesideAHotOne() {
        start(Balance.AUTO, 1, 110);
        run(90, this::mostlyHot);
        Verdict verdict = run(45, this::anyKey).get(44);
        assertThat(verdict.kind()).isEqualTo(Kind.NEEDS_CONSUMERS);
        assertThat(verdict.neededConsumers()).isEqualTo(4);
    }

    @Test
    void aMemberWithABacklogOfManyKeysIsNotCalledSlow() {
        start(Balance.KEYS, 10, 30);
        ElasticSnapshot before = snapshot();
        IntStream.range(0, 1_500)
                .mapToObj(i -> "burst" + i)
                .filter(key -> "a".equals(before.locate(key.getBytes(UTF_8)).owner()))
                .forEach(this::publish);
        Verdict verdict = run(8, this::anyKey).get(7);
        assertThat(verdict.kind()).isEqualTo(Kind.BUSY_MEMBER);
        assertThat(verdict.member()).isEqualTo("a");
    }

    /** Without a prefetch limit, the member must first finish the messages that it has taken. */
    @ParameterizedTest
    @CsvSource({"1, 20", "0, 45"})
    void aSlowMemberIsReportedAndTheQueueSoonKeepsUpAgain(int prefetch, int seconds) {
        start(Balance.AUTO, prefetch, 30);
        workers.get(0).millis = 500;
        List<Verdict> verdicts = run(120, this::anyKey);
        assertThat(verdicts).extracting(Verdict::kind).containsOnly(Kind.KEEPS_UP, Kind.SLOW_MEMBER);
        assertThat(verdicts).extracting(Verdict::member).containsOnly(null, "a");
        assertThat(verdicts.subList(seconds, 120)).extracting(Verdict::kind).containsOnly(Kind.KEEPS_UP);
    }
}
