package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.MemberOptions;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.queue.stats.ElasticFigures;
import io.jumpmq.broker.queue.stats.Verdict;
import io.jumpmq.broker.queue.stats.Verdict.Kind;
import io.jumpmq.metrics.QueueEvent.OutageBegan;
import io.jumpmq.metrics.QueueEvent.OutageEnded;
import io.jumpmq.metrics.QueueEvent.Paused;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The backlog of an outage, of its recovery and of a pause is not lag. Three consumers need 20 ms for a message, and
 * 50 messages with 300 keys arrive each second. The seed is 1, or {@code -Dseed}.
 */
class InterruptionTest {
    private static final int STEP_MILLIS = 20;

    private record Worker(RecordingChannel channel, QueueConsumer consumer, ArrayDeque<Delivery> buffer) {}

    private final SplittableRandom random = new SplittableRandom(Long.getLong("seed", 1));
    private final List<Worker> workers = new ArrayList<>();
    private QueueUnderTest test;
    private boolean isDown;
    private int failures;
    private long mostLagBytes;

    /** Starts the consumers, and returns the verdict after they have worked for a while. */
    private Verdict start(boolean probes, int prefetch) {
        RetrySettings.Incidents incidents = new RetrySettings.Incidents(true, true, probes, true);
        test = new QueueUnderTest(Rules.plain()
                .elastic(new ElasticSettings(4_096, null, null, ElasticSettings.PER_KEY, 0, 0, Map.of(), Balance.AUTO))
                .retry(new RetrySettings(RetrySettings.Type.ALL, 1_000, 10_000, 2, false, true, 0, incidents)));
        for (String id : List.of("a", "b", "c")) {
            RecordingChannel channel = new RecordingChannel();
            QueueConsumer consumer = new QueueConsumer(
                    channel, new Subscription(id, false, false, prefetch, false, 0, new MemberOptions(id, 1, 0)));
            workers.add(new Worker(channel, consumer, new ArrayDeque<>()));
            test.queue.add(consumer, test.now);
        }
        return run(20).get(19);
    }

    /** Simulates this many seconds of traffic, and returns the verdict after each. */
    private List<Verdict> run(int seconds) {
        List<Verdict> verdicts = new ArrayList<>();
        for (int second = 0; second < seconds; second++) {
            for (int millis = 0; millis < 1_000; millis += STEP_MILLIS) {
                test.publish(Letter.of("m").key("k" + random.nextInt(300)));
                test.pass(STEP_MILLIS);
                workers.forEach(this::work);
            }
            test.queue.reviewConsumers(test.now);
            verdicts.add(figures().verdict());
            mostLagBytes = Math.max(mostLagBytes, test.queue.statistics().lagBytes());
        }
        return verdicts;
    }

    private void work(Worker worker) {
        for (Delivery delivery : worker.channel.taken()) {
            test.queue.written(worker.consumer, delivery.message().footprint(), test.now);
            worker.buffer.add(delivery);
        }
        Delivery next = worker.buffer.poll();
        if (next != null) {
            failures += isDown ? 1 : 0;
            test.queue.settle(isDown ? Settlement.NACK : Settlement.ACK, List.of(next), test.now);
        }
    }

    private ElasticFigures figures() {
        return test.queue.statistics().snapshot(test.now).figures();
    }

    @Tag("slow")
    @ParameterizedTest
    @CsvSource({"true, 1", "true, 20", "true, 0", "false, 20"})
    void anOutageAndItsRecoveryMoveNoBucketSlowNoPublisherAndNeedNoConsumer(boolean probes, int prefetch) {
        int needed = start(probes, prefetch).neededConsumers();
        long moved = figures().bucketsMoved();
        long sinceMillis = test.now;
        isDown = true;
        run(5);
        mostLagBytes = 0;
        assertThat(run(55)).allSatisfy(verdict -> {
            assertThat(verdict.kind()).isEqualTo(Kind.OUTAGE);
            assertThat(verdict.neededConsumers()).isBetween(1, needed);
        });
        assertThat(figures().outage().sinceMillis()).isBetween(sinceMillis, sinceMillis + 100);
        assertThat(figures().outage().failuresPerSecond()).isBetween(0.1, probes ? 2.0 : 100.0);
        assertThat(figures().failures().attempts()).isEqualTo(failures);
        assertThat(figures().verdict().lagMillis()).isBetween(59_000L, 61_500L);

        isDown = false;
        List<Verdict> recovery = run(90);
        assertThat(recovery).allMatch(verdict -> verdict.neededConsumers() <= needed);
        assertThat(recovery)
                .extracting(Verdict::kind)
                .contains(Kind.RECOVERING)
                .isSubsetOf(Kind.OUTAGE, Kind.RECOVERING, Kind.STUCK_KEYS, Kind.KEEPS_UP)
                .endsWith(Kind.KEEPS_UP);
        assertThat(figures().bucketsMoved()).isEqualTo(moved);
        assertThat(mostLagBytes).isLessThan(10_000);
        assertThat(test.output.events)
                .filteredOn(event -> event instanceof OutageBegan || event instanceof OutageEnded)
                .hasExactlyElementsOfTypes(OutageBegan.class, OutageEnded.class);
    }

    @Test
    void aBacklogThatOutlastsTheRecoveryNeedsConsumers() {
        start(true, 20);
        isDown = true;
        run(400);
        isDown = false;
        Verdict verdict = run(80).get(79);
        assertThat(verdict.kind()).isEqualTo(Kind.NEEDS_CONSUMERS);
        assertThat(verdict.lagMillis()).isGreaterThan(200_000);
    }

    @Test
    void anOutageWithoutProbesIsNoLongerReportedOnceItsMessagesArePurged() {
        start(false, 20);
        isDown = true;
        run(10);
        workers.forEach(worker -> test.queue.remove(worker.consumer, test.now));
        workers.forEach(worker -> worker.buffer.addAll(worker.channel.taken()));
        workers.forEach(worker -> worker.buffer.forEach(test::reject));
        test.queue.purge();
        for (int review = 0; review < 30 && test.queue.statistics().awaitsReview(); review++) {
            test.pass(2_000);
            test.queue.reviewConsumers(test.now);
        }
        assertThat(test.queue.statistics().elasticFigures().outage()).isNull();
        assertThat(test.queue.statistics().awaitsReview()).isFalse();
    }

    @Test
    void aPauseMovesNoBucketAndNeedsNoConsumer() {
        int needed = start(true, 20).neededConsumers();
        long moved = figures().bucketsMoved();
        test.queue.pause(QueueEntry.NEVER, test.now);
        assertThat(figures().verdict().kind()).isEqualTo(Kind.PAUSED);
        assertThat(run(60)).allMatch(verdict -> verdict.kind() == Kind.PAUSED && verdict.neededConsumers() <= needed);
        assertThat(figures().verdict().lagMillis()).isBetween(59_000L, 61_500L);
        assertThat(figures().bucketsMoved()).isEqualTo(moved);
        assertThat(test.queue.statistics().lagBytes()).isZero();

        test.queue.resume(test.now);
        assertThat(run(60))
                .extracting(Verdict::kind)
                .doesNotContain(Kind.PAUSED, Kind.HOT_KEY, Kind.SLOW_MEMBER)
                .endsWith(Kind.KEEPS_UP);
        assertThat(test.output.events)
                .filteredOn(Paused.class::isInstance)
                .containsExactly(new Paused(false), new Paused(true));
    }
}
