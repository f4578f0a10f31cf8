package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.settings.DeliveryLimits.UNLIMITED;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.consumer.ConsumerEndpoint;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.TenantRules;
import io.jumpmq.broker.queue.settings.TenantSettings;
import io.jumpmq.broker.queue.stats.ElasticFigures;
import io.jumpmq.broker.queue.stats.Verdict;
import io.jumpmq.broker.queue.stats.Verdict.Kind;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A queue's delivery rate and its limit on unsettled deliveries. The clock advances in steps of a millisecond, and the
 * queue is ticked only at its own deadlines, up to 3 ms late. The seed is 1, or {@code -Dseed}.
 */
class DeliveryLimitsTest {
    private enum Type {
        CLASSIC,
        QUORUM,
        PRIORITY,
        SINGLE_ACTIVE,
        ELASTIC,
        ELASTIC_FREE;

        Rules rules() {
            return switch (this) {
                case CLASSIC -> Rules.plain();
                case QUORUM -> Rules.plain().quorum().deliveryLimit(Integer.MAX_VALUE);
                case PRIORITY -> Rules.plain().maxPriority(3);
                case SINGLE_ACTIVE -> Rules.plain().singleActiveConsumer();
                case ELASTIC -> elastic(Balance.AUTO);
                case ELASTIC_FREE -> elastic(Balance.FREE);
            };
        }

        private static Rules elastic(Balance balance) {
            return Rules.plain().elastic(new ElasticSettings(4_096, null, null, 1, 0, 0, Map.of(), balance));
        }
    }

    /** A consumer that handles one message at a time. */
    private final class Worker implements ConsumerEndpoint {
        final ArrayDeque<Delivery> buffer = new ArrayDeque<>();
        final QueueConsumer consumer;
        final long workMillis;
        Settlement outcome = Settlement.ACK;
        int received;
        private int unwrittenBytes;
        private long doneMillis;

        Worker(int prefetch, boolean noAck, long workMillis) {
            this.consumer = new QueueConsumer(this, "c" + workers.size(), noAck, false, prefetch, false, 0);
            this.workMillis = workMillis;
        }

        @Override
        public void deliver(QueueConsumer receiver, Delivery delivery) {
            doneMillis = buffer.isEmpty() ? test.now + workMillis : doneMillis;
            buffer.add(delivery);
            received++;
            unwrittenBytes += delivery.message().footprint();
            times.add(test.now);
            keys.add(new String(delivery.message().routingKey(), UTF_8));
            mostUnacked = Math.max(mostUnacked, test.queue.unacknowledged());
        }

        void work() {
            int bytes = unwrittenBytes;
            unwrittenBytes = 0;
            if (bytes > 0) {
                test.queue.written(consumer, bytes, test.now);
            }
            for (int left = buffer.size(); left > 0 && doneMillis <= test.now; left--) {
                doneMillis = test.now + workMillis;
                test.queue.settle(outcome, List.of(buffer.remove()), test.now);
            }
        }

        @Override
        public void cancelled(QueueConsumer receiver) {}

        @Override
        public void wantsCredit(QueueConsumer receiver) {}

        @Override
        public void creditReturned(QueueConsumer receiver, int count) {}
    }

    private final SplittableRandom random = new SplittableRandom(Long.getLong("seed", 1));
    private final List<Worker> workers = new ArrayList<>();

    /** The time of each delivery. */
    private final List<Long> times = new ArrayList<>();

    private final List<String> keys = new ArrayList<>();
    private final BucketLog log = new BucketLog();
    private final List<Verdict> verdicts = new ArrayList<>();
    private QueueUnderTest test;
    private int mostUnacked;
    private int published;

    private void start(Type type, String rate, int maxUnacked) {
        test = new QueueUnderTest(type.rules().limited(rate, maxUnacked));
    }

    private void addWorkers(int count, int prefetch, boolean noAck, long workMillis) {
        for (int i = 0; i < count; i++) {
            Worker worker = new Worker(prefetch, noAck, workMillis);
            workers.add(worker);
            test.queue.add(worker.consumer, test.now);
        }
    }

    private void publish(int count) {
        for (int i = 0; i < count; i++) {
            test.publish(Letter.of("m" + published).key("k" + published++));
        }
    }

    private void run(long millis) {
        run(millis, () -> {});
    }

    private void run(long millis, Runnable eachMillisecond) {
        for (long end = test.now + millis; test.now < end; ) {
            test.now++;
            eachMillisecond.run();
            if (test.queue.nextDeadline() <= test.now - random.nextInt(4)) {
                test.queue.tick(test.now);
            }
            workers.forEach(Worker::work);
            if (test.now % 1_000 == 0 && test.queue.settings().elastic() != null) {
                test.queue.reviewConsumers(test.now);
                verdicts.add(figures().verdict());
            }
        }
    }

    private ElasticFigures figures() {
        return test.queue.statistics().elasticFigures();
    }

    private void assertRate(int count, long periodMillis, long runMillis) {
        for (int i = count + 1; i < times.size(); i++) {
            assertThat(times.get(i) - times.get(i - count - 1))
                    .as("delivery %d", i)
                    .isGreaterThanOrEqualTo(periodMillis);
        }
        assertThat((double) times.size()).isGreaterThanOrEqualTo(0.95 * count * runMillis / periodMillis);
    }

    @ParameterizedTest
    @EnumSource(Type.class)
    void aBacklogLeavesEvenlyAtTheRateAndAllConsumersShareIt(Type type) {
        start(type, "50/s", UNLIMITED);
        addWorkers(4, 0, false, 5);
        publish(2_000);
        run(10_000);
        assertRate(50, 1_000, 10_000);
        for (int i = 1; i < times.size(); i++) {
            assertThat(times.get(i) - times.get(i - 1)).isBetween(16L, 25L);
        }
        if (type != Type.SINGLE_ACTIVE) {
            assertThat(workers).allSatisfy(worker -> assertThat(worker.received).isBetween(110, 135));
        }
    }

    @ParameterizedTest
    @CsvSource({"5000/s,5000,1000,3000", "600/m,10,1000,70000", "1/s,1,1000,30000", "2/m,2,60000,200000"})
    void fastAndSlowRatesHoldWithAutomaticAcknowledgement(String rate, int count, long periodMillis, long runMillis) {
        start(Type.CLASSIC, rate, UNLIMITED);
        addWorkers(2, 0, true, 0);
        publish(16_000);
        run(runMillis);
        assertRate(count, periodMillis, runMillis);
    }

    @ParameterizedTest
    @EnumSource(Type.class)
    void redeliveriesCount(Type type) {
        start(type, "50/s", UNLIMITED);
        addWorkers(2, 0, false, 0);
        workers.forEach(worker -> worker.outcome = Settlement.REQUEUE);
        publish(1);
        run(3_000);
        assertRate(50, 1_000, 3_000);
    }

    @ParameterizedTest
    @EnumSource(Type.class)
    void aNewMessageDoesNotOvertakeThoseThatWaitForTheRate(Type type) {
        start(type, "50/s", UNLIMITED);
        addWorkers(1, 100, false, Long.MAX_VALUE / 2);
        run(1_000, () -> publish(1));
        assertRate(50, 1_000, 1_000);
        assertThat(workers.get(0).buffer).extracting(Delivery::position).isSorted();
        assertThat(RecordingChannel.body(workers.get(0).buffer.getLast())).isEqualTo("m" + (times.size() - 1));
    }

    @Test
    void aBacklogOnDiskLeavesAtTheRate() {
        test = new QueueUnderTest(Type.ELASTIC.rules().limited("200/s", 10), log);
        test.output.keepBytes = 20_000;
        publish(3_000);
        test.queue.pageOut(0);
        addWorkers(4, 0, false, 5);
        run(5_000, () -> {
            if (!log.answers.isEmpty() && test.now % 10 == 0) {
                test.queue.loaded(log.answers.remove(), test.now);
            }
        });
        assertRate(200, 1_000, 5_000);
        assertThat(log.messagesRead).isLessThan(1_500);
        assertThat(workers).allSatisfy(worker -> assertThat(worker.received).isGreaterThan(200));
    }

    @ParameterizedTest
    @CsvSource({"50/s,0", ",1"})
    void tenantsShareTheQueuesLimit(String rate, int maxUnacked) {
        TenantSettings tenants = new TenantSettings(null, 1, TenantRules.DEFAULT, Map.of());
        test = new QueueUnderTest(Rules.plain()
                .elastic(new ElasticSettings(
                        4_096, null, null, ElasticSettings.PER_KEY, 0, 0, Map.of(), Balance.AUTO, tenants))
                .limited(rate, maxUnacked == 0 ? UNLIMITED : maxUnacked));
        addWorkers(3, 0, false, 20);
        for (int i = 0; i < 3_030; i++) {
            test.publish(Letter.of("m").key((i < 3_000 ? "flood." : "small.") + i));
        }
        run(3_000);
        assertRate(50, 1_000, 3_000);
        assertThat(keys).filteredOn(key -> key.startsWith("small.")).hasSize(30);
    }

    @Test
    void anIdleQueueSavesUpNoDeliveriesAndNeedsNoTimer() {
        start(Type.CLASSIC, "50/s", UNLIMITED);
        addWorkers(1, 0, true, 0);
        publish(2);
        run(5_000);
        assertThat(test.queue.nextDeadline()).isEqualTo(Long.MAX_VALUE);
        times.clear();
        publish(10);
        run(19);
        assertThat(times).hasSize(1);
    }

    @ParameterizedTest
    @EnumSource(Type.class)
    void getsCountAgainstBothLimits(Type type) {
        start(type, "10/s", 2);
        publish(10);
        Delivery first = test.queue.get(false, test.now);
        assertThat(test.queue.get(true, test.now + 99)).isNull();
        assertThat(test.queue.get(false, test.now + 110)).isNotNull();
        assertThat(test.queue.get(false, test.now + 500)).isNull();
        test.queue.acknowledge(first, test.now + 500);
        assertThat(test.queue.get(false, test.now + 500)).isNotNull();
    }

    @ParameterizedTest
    @EnumSource(Type.class)
    void aSlowConsumerDoesNotCollectTheUnsettledDeliveries(Type type) {
        start(type, null, 6);
        addWorkers(2, 0, false, 10);
        addWorkers(1, 0, false, 500);
        publish(3_000);
        run(2_000);
        assertThat(mostUnacked).isEqualTo(6);
        assertThat(workers.get(0).received).isGreaterThan(190);
        assertThat(workers.get(2).buffer).hasSizeLessThanOrEqualTo(2);
    }

    @ParameterizedTest
    @EnumSource(names = {"CLASSIC", "ELASTIC", "ELASTIC_FREE"})
    void manyConsumersTakeTurnsWithOneUnsettledDelivery(Type type) {
        start(type, null, 1);
        addWorkers(100, 0, false, 1);
        publish(5_000);
        run(500);
        assertThat(mostUnacked).isOne();
        assertThat(workers).allSatisfy(worker -> assertThat(worker.received).isBetween(3, 7));
    }

    @ParameterizedTest
    @EnumSource(Type.class)
    void aPolicySetsChangesAndRemovesTheLimitsWhileConsumersRun(Type type) {
        start(type, null, UNLIMITED);
        addWorkers(1, 100, false, Long.MAX_VALUE / 2);
        publish(3);
        test.queue.update(type.rules().limited(null, 2).settings(), test.now);
        publish(20);
        assertThat(times).hasSize(3);
        test.queue.update(type.rules().limited(null, 5).settings(), test.now);
        assertThat(times).hasSize(5);
        test.queue.update(type.rules().limited("1/h", UNLIMITED).settings(), test.now);
        run(1_000);
        assertThat(times).hasSizeBetween(5, 6);
        test.queue.update(type.rules().limited("10/s", UNLIMITED).settings(), test.now);
        run(550);
        assertThat(times).hasSizeBetween(11, 12);
        test.queue.update(type.rules().settings(), test.now);
        assertThat(times).hasSize(23);
    }

    @ParameterizedTest
    @EnumSource(names = {"CLASSIC", "ELASTIC"})
    void aDrainGetsWhatTheRateAllowsAndItsOtherCreditBack(Type type) {
        start(type, "1/s", UNLIMITED);
        publish(5);
        QueueConsumer consumer = test.consumeLimited("c");
        test.channel.heard();
        test.queue.credit(consumer, 5, true, test.now);
        assertThat(test.channel.heard()).containsExactly("c: m0", "c returns 4");
    }

    @Test
    void aRetirementIgnoresItsQueuesLimitsButNotThoseOfTheQueueThatRelays() {
        QueueUnderTest retiring = new QueueUnderTest(Rules.plain().limited("1/h", 1));
        retiring.publish("a", "b", "c");
        retiring.queue.pauseConsumers(true, retiring.now);
        start(Type.CLASSIC, "10/s", UNLIMITED);
        addWorkers(1, 0, false, 0);
        List<Optional<Settlement>> answers = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            test.queue.moves().relay(retiring.queue.get(false, retiring.now), false, answers::add, test.now);
        }
        run(150);
        assertThat(answers).hasSize(2);
        run(100);
        assertThat(answers).hasSize(3).containsOnly(Optional.of(Settlement.ACK));
    }

    @Tag("slow")
    @ParameterizedTest
    @CsvSource({"50/s,0,6,20", "50/s,0,1,10", "2000/s,0,6,1", "2/m,0,6,20", ",2,6,20"})
    void aLimitIsNotLag(String rate, int maxUnacked, int consumers, long workMillis) {
        start(Type.ELASTIC, rate, maxUnacked == 0 ? UNLIMITED : maxUnacked);
        addWorkers(consumers, 1, false, workMillis);
        run(1_000);
        long moved = figures().bucketsMoved();
        publish(5_000);
        run(2_000);
        verdicts.clear();
        run(20_000, () -> publish(3));
        assertThat(verdicts).extracting(Verdict::kind).containsOnly(Kind.LIMITED);
        assertThat(verdicts)
                .allSatisfy(verdict -> assertThat(verdict.neededConsumers()).isBetween(1, consumers));
        assertThat(figures().bucketsMoved()).isEqualTo(moved);
        assertThat(test.queue.statistics().lagBytes()).isZero();
    }

    @Tag("slow")
    @ParameterizedTest
    @CsvSource({"50/s,0,100", "1/s,0,4000", ",10,100"})
    void consumersThatAreSlowerThanTheLimitStillLag(String rate, int maxUnacked, long workMillis) {
        start(Type.ELASTIC, rate, maxUnacked == 0 ? UNLIMITED : maxUnacked);
        addWorkers(2, 1, false, workMillis);
        publish(10_000);
        run(100 * workMillis);
        assertThat(figures().verdict().kind()).isEqualTo(Kind.NEEDS_CONSUMERS);
    }

    @Test
    void aMemberThatHangsIsFoundAtALimit() {
        start(Type.ELASTIC, "50/s", UNLIMITED);
        addWorkers(2, 5, false, 5);
        addWorkers(1, 5, false, Long.MAX_VALUE / 2);
        publish(5_000);
        run(15_000);
        assertThat(verdicts).extracting(Verdict::kind).contains(Kind.SLOW_MEMBER);
        assertRate(50, 1_000, 15_000);
    }
}
