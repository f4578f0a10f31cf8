package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.queue.settings.TenantRules;
import io.jumpmq.broker.queue.settings.TenantSettings;
import io.jumpmq.broker.queue.stats.TenantFigures;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Each message of one tenant ends the worker that handles it, and a supervisor restarts that worker. A hundred other
 * tenants together publish five messages a second. The seed is 1, or {@code -Dseed}.
 */
class FatalTenantTest {
    private static final int STEP_MILLIS = 10;
    private static final long SEED = Long.getLong("seed", 1);

    private record Job(Delivery delivery, long endMillis) {}

    private final List<Worker> workers = new ArrayList<>();

    /** When each unfinished message was published, by body. */
    private final Map<String, Long> waiting = new HashMap<>();

    /** The body of the message that has caused each crash. */
    private final List<String> crashes = new ArrayList<>();

    private SplittableRandom random = new SplittableRandom(SEED);
    private QueueUnderTest test;
    private Predicate<String> isFatal = body -> body.startsWith("bad ");
    private int published;
    private long longestWaitMillis;

    private final class Worker {
        final int handlers;
        final int restartMillis;
        final RecordingChannel channel = new RecordingChannel();
        final ArrayDeque<Delivery> buffer = new ArrayDeque<>();
        final ArrayDeque<Job> running = new ArrayDeque<>();

        @Nullable QueueConsumer consumer;

        long startMillis;

        Worker(int handlers, int restartMillis) {
            this.handlers = handlers;
            this.restartMillis = restartMillis;
        }

        void step() {
            if (consumer == null && test.now >= startMillis) {
                consumer = new QueueConsumer(channel, new Subscription("c", false, false, handlers + 20, false, 0));
                test.queue.add(consumer, test.now);
            }
            for (Delivery delivery : channel.taken()) {
                test.queue.written(consumer, delivery.message().footprint(), test.now);
                buffer.add(delivery);
            }
            while (!running.isEmpty() && running.element().endMillis <= test.now) {
                finish(running.remove().delivery);
            }
            while (running.size() < handlers && !buffer.isEmpty()) {
                if (isFatal.test(RecordingChannel.body(buffer.element()))) {
                    crash();
                } else {
                    running.add(new Job(buffer.remove(), test.now + (handlers == 1 ? 50 : 300)));
                }
            }
        }

        void crash() {
            crashes.add(RecordingChannel.body(buffer.element()));
            List<Delivery> held = Stream.of(
                            running.stream().map(Job::delivery), buffer.stream(), channel.taken().stream())
                    .flatMap(deliveries -> deliveries)
                    .toList();
            running.clear();
            buffer.clear();
            test.queue.remove(List.of(consumer), held, test.now);
            consumer = null;
            startMillis = test.now + restartMillis + random.nextInt(restartMillis / 5);
        }
    }

    private void start(int count, int handlers, int restartMillis, boolean probes) {
        TenantSettings tenants = new TenantSettings("account", 0, TenantRules.DEFAULT, Map.of());
        RetrySettings.Incidents incidents = new RetrySettings.Incidents(true, true, probes, true);
        test = new QueueUnderTest(Rules.plain()
                .elastic(new ElasticSettings(
                        4096, null, null, ElasticSettings.PER_KEY, 0, 0, Map.of(), Balance.AUTO, tenants))
                .retry(new RetrySettings(RetrySettings.Type.ALL, 1_000, 60_000, 2, false, true, 0, incidents))
                .deliveryLimit(19));
        for (int i = 0; i < count; i++) {
            workers.add(new Worker(handlers, restartMillis));
        }
        run(5_000);
    }

    private void publish(String tenant, int keys, int count) {
        for (int i = 0; i < count; i++) {
            String body = tenant + " " + published++;
            Message plain = Letter.of(body).key("k" + random.nextInt(keys)).message();
            waiting.put(body, test.now);
            test.queue.publish(plain.with(plain.header().with("account", tenant)), null, false, null, test.now);
        }
    }

    private void finish(Delivery delivery) {
        String body = RecordingChannel.body(delivery);
        noteWait(body, waiting.remove(body));
        test.acknowledge(delivery);
    }

    private void noteWait(String body, long sinceMillis) {
        if (!body.startsWith("bad ")) {
            longestWaitMillis = Math.max(longestWaitMillis, test.now - sinceMillis);
        }
    }

    /** Returns the longest time that another tenant's message has waited by the end of this period. */
    private long run(int millis) {
        longestWaitMillis = 0;
        for (int passed = 0; passed < millis; passed += STEP_MILLIS) {
            publish("t" + random.nextInt(100), 3, test.now % 200 == 0 ? 1 : 0);
            workers.forEach(Worker::step);
            test.pass(STEP_MILLIS);
        }
        waiting.forEach(this::noteWait);
        return longestWaitMillis;
    }

    private long waitingOfBadTenant() {
        return waiting.keySet().stream().filter(body -> body.startsWith("bad ")).count();
    }

    @Tag("slow")
    @ParameterizedTest
    @CsvSource({
        "3, 100, 1000, true",
        "3, 1, 1000, true",
        "12, 100, 1000, true",
        "3, 100, 1000, false",
        "3, 100, 8000, true",
        "1, 100, 1000, true",
        "1, 1, 1000, true",
        "1, 100, 8000, false"
    })
    void otherTenantsWaitForAboutOneRestart(int count, int handlers, int restartMillis, boolean probes) {
        start(count, handlers, restartMillis, probes);

        publish("bad", 300, 600);
        assertThat(run(15 * restartMillis)).as("seed %d", SEED).isLessThan(2L * restartMillis);
        crashes.clear();
        assertThat(run(120_000)).as("seed %d", SEED).isLessThan(2L * restartMillis);
        assertThat(crashes).as("seed %d", SEED).hasSizeBetween(5, 25);

        isFatal = body -> false;
        run(100_000);
        assertThat(waitingOfBadTenant()).as("seed %d", SEED).isZero();
    }

    /**
     * If the only worker is never idle, a message can wait for two rounds of a restart, the other tenants' precedence of 2 s,
     * and a trial.
     */
    @ParameterizedTest
    @CsvSource({"1, 1, 3000", "1, 100, 8000", "3, 100, 3000"})
    void oneFatalMessageDoesNotHoldItsTenantBack(int count, int handlers, long maxWaitMillis) {
        start(count, handlers, 1_000, true);
        String fatal = "mixed " + published;
        isFatal = fatal::equals;
        publish("mixed", Integer.MAX_VALUE, 1);
        run(20_000);

        for (int second = 0; second < 60; second++) {
            publish("mixed", Integer.MAX_VALUE, 5);
            run(1_000);
            assertThat(waiting.values())
                    .as("seed %d", SEED)
                    .filteredOn(since -> since < test.now - maxWaitMillis)
                    .hasSize(1);
        }
    }

    /**
     * A healthy message waits 5 s for its tenant's next trial, and as long again for each trial that a crash interrupts. That
     * happens by chance, so the test bounds the median of many runs, and no run may wait until the queue is behind.
     */
    @Tag("slow")
    @ParameterizedTest
    @CsvSource({"2, 1, 1", "4, 3, 1", "4, 3, 100"})
    void theRetriesOfFatalMessagesDoNotTakeAllTrialsOfTheirTenant(int fatalCount, int count, int handlers) {
        List<Long> waits = LongStream.range(SEED, SEED + 21)
                .mapToObj(seed -> longestWaitBesideFatalMessages(seed, fatalCount, count, handlers))
                .sorted()
                .toList();

        assertThat(waits.get(waits.size() / 2)).as("seeds from %d", SEED).isLessThan(11_000);
        assertThat(waits).as("seeds from %d", SEED).allMatch(millis -> millis < 30_000);
    }

    private long longestWaitBesideFatalMessages(long seed, int fatalCount, int count, int handlers) {
        random = new SplittableRandom(seed);
        workers.clear();
        waiting.clear();
        start(count, handlers, 1_000, true);
        publish("mixed", Integer.MAX_VALUE, fatalCount);
        List<String> fatal = waiting.keySet().stream()
                .filter(body -> body.startsWith("mixed "))
                .toList();
        isFatal = fatal::contains;
        run(5_000 * fatalCount);
        fatal.forEach(waiting::remove);

        long longest = 0;
        for (int second = 0; second < 60; second++) {
            publish("mixed", Integer.MAX_VALUE, 1);
            longest = Math.max(longest, run(1_000));
        }
        return longest;
    }

    /**
     * Three messages have ended a worker, and compete with each other and with new keys that never run out. The healthy ones
     * among those end the suspicion again and again, and the fatal ones renew it.
     */
    @ParameterizedTest
    @CsvSource({"1, 0, 0, false", "1, 2, 0, false", "3, 2, 0, true", "1, 2, 1, false"})
    void noFatalMessageYieldsAllTrialsOfItsTenant(int count, int fatalPerSecond, int healthyPerSecond, boolean probes) {
        start(count, 1, 1_000, probes);
        Set<String> fatal = new HashSet<>();
        isFatal = fatal::contains;
        publishFatal(3, fatal);
        List<String> first = List.copyOf(fatal);
        run(30_000);
        assertThat(crashes).as("seed %d", SEED).containsAll(first);

        for (int second = 0; second < 120; second++) {
            if (second == 20) {
                crashes.clear();
            }
            publishFatal(fatalPerSecond, fatal);
            publish("bad", Integer.MAX_VALUE, healthyPerSecond);
            run(1_000);
        }
        assertThat(crashes).as("seed %d", SEED).containsAll(first);
    }

    private void publishFatal(int count, Set<String> bodies) {
        for (int i = 0; i < count; i++) {
            bodies.add("bad " + published);
            publish("bad", Integer.MAX_VALUE, 1);
        }
    }

    @Test
    void theTenantIsListedAsWaitingForATrial() {
        start(3, 100, 1_000, false);
        publish("bad", 300, 600);
        run(30_000);

        assertThat(test.queue.statistics().tenants(1, List.of(), test.now).backlogs())
                .singleElement()
                .matches(backlog -> backlog.hold() == TenantFigures.Hold.TRIAL, "waits for a trial");
    }

    @Test
    void allTenantsResumeSoonAfterAFaultThatEndedEveryWorker() {
        start(3, 100, 1_000, true);
        isFatal = body -> true;
        run(180_000);

        isFatal = body -> false;
        run(30_000);
        assertThat(run(1_000)).as("seed %d", SEED).isLessThan(1_000);
    }
}
