package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.MemberOptions;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.queue.stats.Verdict;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A supervisor restarts the two workers of an elastic queue, while five messages arrive each second. */
class RestartedConsumersTest {
    private static final int WORKERS = 2;
    private static final long STEP_MILLIS = 100;
    private static final long HANGS = Long.MAX_VALUE;

    /** It has one handler. */
    private final class Worker {
        private final RecordingChannel channel = new RecordingChannel();
        private final QueueConsumer consumer = new QueueConsumer(
                channel, new Subscription("c", false, false, prefetch, false, 0, new MemberOptions(null, 1, 0)));
        private final ArrayDeque<Delivery> held = new ArrayDeque<>();
        private long workedMillis;

        void receive() {
            for (Delivery delivery : channel.taken()) {
                test.queue.written(consumer, delivery.message().footprint(), test.now);
                held.add(delivery);
            }
        }

        void work(long jobMillis) {
            workedMillis += held.isEmpty() ? 0 : STEP_MILLIS;
            if (workedMillis >= jobMillis) {
                workedMillis = 0;
                test.acknowledge(held.remove());
            }
            receive();
        }
    }

    private final QueueUnderTest test = new QueueUnderTest(Rules.plain()
            .elastic(new ElasticSettings(4_096, null, null, ElasticSettings.PER_KEY, 0, 0, Map.of(), Balance.AUTO))
            .retry(new RetrySettings(
                    RetrySettings.Type.ALL,
                    1_000,
                    60_000,
                    2,
                    false,
                    true,
                    0,
                    new RetrySettings.Incidents(true, true, true, true)))
            .deliveryLimit(19));
    private final List<Worker> workers = new ArrayList<>();

    /** For each second so far, whether the verdict was that of a critical problem. */
    private final List<Boolean> standstills = new ArrayList<>();

    private int prefetch;
    private int keys = 60;
    private int published;

    private void stop() {
        for (Worker worker : workers) {
            worker.receive();
            test.queue.remove(List.of(worker.consumer), List.copyOf(worker.held), test.now);
        }
        workers.clear();
    }

    private void restart() {
        stop();
        while (workers.size() < WORKERS) {
            Worker worker = new Worker();
            workers.add(worker);
            test.queue.add(worker.consumer, test.now);
        }
    }

    private void run(int seconds, long jobMillis) {
        for (int step = 1; step <= 10 * seconds; step++) {
            if (step % 2 == 0) {
                test.publish(Letter.of("m").key("k" + published++ % keys));
            }
            test.pass(STEP_MILLIS);
            workers.forEach(worker -> worker.work(jobMillis));
            if (step % 10 == 0) {
                test.queue.reviewConsumers(test.now);
                standstills.add(isStandstill());
            }
        }
    }

    /** The queue takes many failed trials in a row for an outage. */
    private boolean isStandstill() {
        Verdict verdict = test.queue.statistics().snapshot(test.now).figures().verdict();
        return verdict.kind() == Verdict.Kind.OUTAGE
                || (verdict.isStall() && verdict.stalledMembers() == WORKERS && verdict.lagMillis() >= 30_000);
    }

    private void runWithRestarts(int seconds, int periodSeconds, long jobMillis) {
        for (int second = 0; second < seconds; second += periodSeconds) {
            run(periodSeconds, jobMillis);
            restart();
        }
    }

    @ParameterizedTest
    @CsvSource({"0, 60, 20", "0, 100000, 20", "1, 60, 20", "20, 60, 20", "5, 60, 10"})
    void aStallOfAllConsumersOutlastsTheirRestartsAndEndsWithAnAcknowledgement(
            int prefetchLimit, int keyCount, int periodSeconds) {
        prefetch = prefetchLimit;
        keys = keyCount;
        restart();
        run(20, STEP_MILLIS);
        runWithRestarts(200, periodSeconds, HANGS);
        assertThat(standstills.subList(0, 20 + 29)).containsOnly(false);
        assertThat(standstills.subList(20 + 40, 20 + 200)).containsOnly(true);

        standstills.clear();
        run(30, STEP_MILLIS);
        assertThat(standstills.subList(10, 30)).containsOnly(false);
    }

    @ParameterizedTest
    @CsvSource({"0, 100, 20", "0, 15000, 20", "1, 15000, 20", "1, 25000, 60"})
    void consumersThatAcknowledgeBetweenTheirRestartsAreNotStalled(
            int prefetchLimit, long jobMillis, int periodSeconds) {
        prefetch = prefetchLimit;
        restart();
        runWithRestarts(240, periodSeconds, jobMillis);
        assertThat(standstills).containsOnly(false);
    }

    @Test
    void aRestartDuringJobsThatAreKnownToBeLongIsNoStall() {
        prefetch = 1;
        restart();
        run(300, 60_000);
        standstills.clear();
        runWithRestarts(550, 110, 60_000);
        assertThat(standstills).containsOnly(false);
    }

    @Test
    void theTimeWithoutConsumersIsNoStall() {
        restart();
        run(20, STEP_MILLIS);
        stop();
        run(300, STEP_MILLIS);
        restart();
        run(30, 10_000);
        assertThat(standstills).containsOnly(false);
    }
}
