package io.jumpmq.broker.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.RetrySettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An elastic queue whose keys all fail sends only probes, and counts no failure. */
@Tag("slow")
class OutageTest {
    private static final int MINUTE = 60_000;

    private QueueUnderTest test;
    private QueueConsumer consumer;
    private final RecordingChannel shovelled = new RecordingChannel();
    private final List<String> attempts = new ArrayList<>();
    private final List<String> done = new ArrayList<>();

    private static Rules rules(boolean probes) {
        return rules(probes, 8_000);
    }

    private static Rules rules(boolean probes, int maxDelayMillis) {
        RetrySettings.Incidents incidents = new RetrySettings.Incidents(true, true, probes, true);
        return Rules.plain()
                .elastic(new ElasticSettings(4096, null, null, ElasticSettings.PER_KEY, 0, 0, Map.of(), Balance.KEYS))
                .retry(new RetrySettings(RetrySettings.Type.ALL, 1_000, maxDelayMillis, 2, false, true, 0, incidents))
                .deliveryLimit(19);
    }

    private void start(boolean probes) {
        test = new QueueUnderTest(rules(probes));
        consumer = test.consume("c", 10);
    }

    private void publish(String prefix, int keys) {
        IntStream.range(0, keys).forEach(i -> test.publish(Letter.of(prefix + i).key(prefix + i)));
    }

    /** Settles the consumer's deliveries every 10 ms. */
    private void work(int millis, Predicate<String> succeeds) {
        for (int passed = 0; passed < millis; passed += 10) {
            for (Delivery delivery : test.channel.taken()) {
                String key = RecordingChannel.body(delivery);
                attempts.add(key);
                if (succeeds.test(key)) {
                    done.add(key);
                }
                test.queue.written(consumer, delivery.message().footprint(), test.now);
                test.queue.settle(succeeds.test(key) ? Settlement.ACK : Settlement.NACK, List.of(delivery), test.now);
            }
            test.pass(10);
        }
    }

    private void workUntilDone(int count) {
        for (int passed = 0; passed < 6_000 && done.size() < count; passed += 10) {
            work(10, key -> true);
        }
        assertThat(done).hasSizeGreaterThanOrEqualTo(count);
    }

    private int remaining() {
        return test.queue.ready() + test.queue.unacknowledged();
    }

    @Test
    void anOutageCostsFewAttemptsAndNoMessageAndEndsWithinTenSecondsButNotInOneBurst() {
        start(true);
        publish("key", 1_000);
        work(10 * MINUTE, key -> false);
        assertThat(remaining()).isEqualTo(1_000);
        assertThat(attempts).hasSizeBetween(200, 350);

        workUntilDone(1);
        work(500, key -> true);
        assertThat(done).hasSizeLessThan(50);
        work(4_000, key -> true);
        assertThat(done).hasSize(1_000);
    }

    @Test
    void aCallThatBeganBeforeTheOutagePaysForOneMoreBudget() {
        start(true);
        publish("slow", 1);
        Delivery slow = test.channel.taken().get(0);
        test.pass(10);
        publish("key", 1_000);
        work(1_000, key -> false);
        attempts.clear();

        test.acknowledge(slow);
        work(1_000, key -> false);
        assertThat(attempts).hasSizeBetween(150, 170);
    }

    @Test
    void aSuccessThatWasPrefetchedBehindTheFailuresEndsTheOutage() {
        start(true);
        publish("key", 6);
        List<Delivery> prefetched = test.channel.taken();
        for (Delivery failing : prefetched.subList(0, 5)) {
            test.pass(3_000);
            test.queue.settle(Settlement.NACK, List.of(failing), test.now);
        }
        assertThat(test.queue.statistics().snapshot(test.now).figures().outage())
                .isNotNull();

        test.acknowledge(prefetched.get(5));
        assertThat(test.queue.statistics().snapshot(test.now).figures().outage())
                .isNull();
    }

    @Test
    void aSlowProbeEndsTheOutageEvenIfLaterProbesHaveFailed() {
        start(true);
        publish("key", 1_000);
        work(1_000, key -> false);
        test.channel.taken().forEach(probe -> test.queue.settle(Settlement.NACK, List.of(probe), test.now));
        test.pass(500);
        test.pass(500);
        Delivery slow = test.channel.taken().get(0);
        work(1_000, key -> false);

        test.acknowledge(slow);
        assertThat(test.queue.statistics().snapshot(test.now).figures().outage())
                .isNull();
    }

    @Test
    void withoutUntriedKeysTheFailedOnesTakeTurnsAsProbes() {
        start(true);
        publish("key", 8);
        work(2 * MINUTE, key -> false);
        attempts.clear();

        work(40_000, key -> false);
        assertThat(attempts).hasSize(8).doesNotHaveDuplicates();
        work(6_000, key -> true);
        assertThat(done).hasSize(8);
    }

    /** Fetches all that it can and then acknowledges it, as an operator's get or move does. Returns the number. */
    private int fetch() {
        List<Delivery> fetched = Stream.generate(() -> test.queue.get(false, test.now))
                .takeWhile(Objects::nonNull)
                .toList();
        test.queue.settle(Settlement.ACK, fetched, test.now);
        return fetched.size();
    }

    @Test
    void fetchedMessagesAreNoSignThatTheServiceWorks() {
        start(true);
        publish("key", 12);
        work(10 * MINUTE, key -> false);
        publish("new", 20);
        assertThat(fetch()).isGreaterThan(5);
        int left = remaining();

        work(10 * MINUTE, key -> false);
        assertThat(remaining()).isEqualTo(left);
    }

    @Test
    void getsCanEmptyAQueueDuringAnOutage() {
        start(true);
        publish("key", 200);
        work(10 * MINUTE, key -> false);
        publish("new", 1);

        IntStream.range(0, 201).forEach(unused -> fetch());
        assertThat(test.queue.ready()).isZero();
    }

    /** Runs a shovel beside the consumer, whose attempts all fail. Returns how many messages the shovel has taken. */
    private int shovelBesideFailures(QueueConsumer shovel, int millis) {
        int moved = 0;
        for (int passed = 0; passed < millis; passed += 10) {
            for (Delivery delivery : shovelled.taken()) {
                test.queue.written(shovel, delivery.message().footprint(), test.now);
                test.acknowledge(delivery);
                moved++;
            }
            work(10, key -> false);
        }
        return moved;
    }

    @Test
    void aShovelEndsNoOutageAndEmptiesTheQueueOnceTheConsumersHaveStopped() {
        start(true);
        publish("key", 12);
        work(MINUTE, key -> false);
        QueueConsumer shovel =
                new QueueConsumer(shovelled, Subscription.SHOVEL_TAG_PREFIX + "s", false, false, 100, false, 0);
        test.queue.add(shovel, test.now);

        int moved = 0;
        for (int round = 0; round < 100; round++) {
            publish("key", 12);
            moved += shovelBesideFailures(shovel, 5_000);
        }
        assertThat(remaining()).isEqualTo(1_212 - moved);

        test.queue.remove(consumer, test.now);
        assertThat(moved + shovelBesideFailures(shovel, 20_000)).isEqualTo(1_212);
    }

    /** Polls every 10 ms, as a client that works with basic.get does. */
    private void poll(int millis, Settlement how) {
        for (int passed = 0; passed < millis; passed += 10) {
            Delivery delivery = test.queue.get(false, test.now);
            if (delivery != null) {
                (how == Settlement.ACK ? done : attempts).add(RecordingChannel.body(delivery));
                test.queue.settle(how, List.of(delivery), test.now);
            }
            test.pass(10);
        }
    }

    private long outageSinceMillis() {
        return test.queue.statistics().elasticFigures().failures().outageSinceMillis();
    }

    @ParameterizedTest
    @ValueSource(ints = {6, 200})
    void aClientThatWorksWithGetsLosesNoMessageAndRecoversWithinTenSeconds(int keys) {
        test = new QueueUnderTest(rules(true, 5 * MINUTE));
        publish("key", keys);
        poll(100 * MINUTE, Settlement.NACK);
        assertThat(remaining()).isEqualTo(keys);

        poll(10_000, Settlement.ACK);
        assertThat(done).hasSize(keys);
    }

    @Test
    void aMoveDoesNotMakeTheKeysOfAClientThatWorksWithGetsLookBad() {
        test = new QueueUnderTest(rules(true));
        publish("key", 20);
        poll(MINUTE, Settlement.NACK);
        publish("new", 20);
        fetch();
        int left = remaining();

        poll(10 * MINUTE, Settlement.NACK);
        assertThat(remaining()).isEqualTo(left).isGreaterThan(10);
    }

    @Test
    void aClientThatWorksWithGetsGivesUpBadMessagesAmongHealthyOnes() {
        test = new QueueUnderTest(rules(true));
        publish("bad", 20);
        for (int second = 0; second < 200; second++) {
            poll(1_000, Settlement.NACK);
            publish("good", 1);
            for (Delivery next = test.queue.get(false, test.now);
                    next != null;
                    next = test.queue.get(false, test.now)) {
                boolean isGood = RecordingChannel.body(next).startsWith("good");
                test.queue.settle(isGood ? Settlement.ACK : Settlement.NACK, List.of(next), test.now);
            }
        }

        assertThat(remaining()).isZero();
    }

    @Test
    void aToolThatFetchesAndRequeuesStartsNoOutage() {
        test = new QueueUnderTest(rules(true));
        publish("key", 200);
        poll(MINUTE, Settlement.NACK);
        assertThat(outageSinceMillis()).isEqualTo(Long.MAX_VALUE);

        consumer = test.consume("c", 0);
        publish("new", 300);
        test.queue.settle(Settlement.NACK, test.channel.taken().subList(0, 1), test.now);
        assertThat(outageSinceMillis()).isEqualTo(Long.MAX_VALUE);
        assertThat(test.queue.unacknowledged()).isGreaterThan(250);
    }

    /** Settles the consumer's deliveries only when it has 50 of them. */
    private void workInBatches(int millis, List<Delivery> batch, Settlement how) {
        for (int passed = 0; passed < millis; passed += 10) {
            for (Delivery delivery : test.channel.taken()) {
                test.queue.written(consumer, delivery.message().footprint(), test.now);
                batch.add(delivery);
                if (batch.size() == 50) {
                    test.queue.settle(how, List.copyOf(batch), test.now);
                    batch.clear();
                }
            }
            test.pass(10);
        }
    }

    @ParameterizedTest
    @CsvSource({"1000, 8, false", "1000, 600, false", "100, 600, false", "1000, 600, true"})
    void aConsumerThatAcknowledgesOnlyFullBatchesRecovers(int keys, int seconds, boolean failsInBatches) {
        test = new QueueUnderTest(rules(true));
        consumer = test.consume("c", 100);
        publish("key", keys);
        List<Delivery> batch = new ArrayList<>();
        if (failsInBatches) {
            workInBatches(seconds * 1_000, batch, Settlement.NACK);
        } else {
            work(seconds * 1_000, key -> false);
        }
        assertThat(remaining()).isEqualTo(keys);

        workInBatches(12_000, batch, Settlement.ACK);
        assertThat(remaining()).isZero();
    }

    @Test
    void aConsumerThatDiscardsItsProbesGetsOnlyProbes() {
        start(true);
        publish("key", 1_000);
        work(MINUTE, key -> false);
        for (int passed = 0; passed < MINUTE; passed += 10) {
            test.queue.settle(Settlement.REJECT, test.channel.taken(), test.now);
            test.pass(10);
        }

        assertThat(remaining()).isGreaterThan(980);
    }

    @Test
    void aDeferredAcknowledgementEndsAnOutage() {
        start(true);
        publish("key", 100);
        work(MINUTE, key -> false);
        IntStream.range(0, 600).forEach(unused -> test.pass(10));
        List<Delivery> probes = test.channel.taken();
        test.queue.settle(Settlement.DEFER, probes, test.now);
        test.queue.settle(Settlement.ACK, probes, test.now);

        IntStream.range(0, 100).forEach(unused -> test.pass(10));
        assertThat(test.channel.taken()).hasSize(10);
    }

    @Test
    void aSecondOutageIsRecognisedAlthoughItsKeysHaveFailedBefore() {
        start(true);
        publish("key", 100);
        work(MINUTE, key -> false);
        workUntilDone(20);
        work(10 * MINUTE, key -> false);

        assertThat(remaining()).isEqualTo(100 - done.size());
    }

    @Test
    void aHundredBadMessagesAmongHealthyOnesAreGivenUpAlsoAfterTheQueueHasBecomeQuiet() {
        start(true);
        publish("bad", 100);
        publish("good", 20);
        work(200, key -> key.startsWith("good"));
        assertThat(done).hasSize(20);

        work(3 * MINUTE, key -> false);
        assertThat(remaining()).isZero();
    }

    @ParameterizedTest
    @ValueSource(ints = {600, 3_000})
    void aLongRunOfBadMessagesDoesNotStopTheHealthyOnesBehindIt(int bad) {
        start(true);
        publish("bad", bad);
        publish("good", 200);
        work(10_000, key -> key.startsWith("good"));

        assertThat(done).hasSize(200);
    }

    @Test
    void aQuietQueueGivesUpOnOneBadMessage() {
        start(true);
        publish("bad", 1);
        work(3 * MINUTE, key -> false);

        assertThat(attempts).hasSize(20);
        assertThat(remaining()).isZero();
    }

    @Test
    void withoutDetectionEveryFailureCounts() {
        start(false);
        publish("key", 200);
        work(3 * MINUTE, key -> false);

        assertThat(attempts).hasSize(200 * 20);
    }

    @Test
    void turningDetectionOffResumesDeliveries() {
        start(true);
        publish("key", 500);
        work(MINUTE, key -> false);

        test.queue.update(rules(false).settings(), test.now);
        work(1_000, key -> true);
        assertThat(done).hasSize(500);
    }

    @Test
    void aPurgeEndsTheOutage() {
        start(true);
        publish("key", 500);
        work(MINUTE + 1_000, key -> false);
        test.queue.purge();
        work(6_000, key -> false);

        publish("new", 10);
        assertThat(test.channel.taken()).hasSize(10);
    }

    @Test
    void anOutageEndsWhenTooFewFailingKeysAreLeftToShowIt() {
        start(true);
        publish("key", 5);
        work(MINUTE + 1_000, key -> false);
        assertThat(test.queue.statistics().elasticFigures().failures().outageSinceMillis())
                .isNotEqualTo(QueueEntry.NEVER);

        KeyControl keys = test.queue.keys();
        keys.find("key0".getBytes(UTF_8), KeyOperations.ANY_POSITION, found -> keys.skip(found, test.now));
        work(MINUTE, key -> false);
        assertThat(test.queue.statistics().elasticFigures().failures().outageSinceMillis())
                .isEqualTo(QueueEntry.NEVER);
    }

    @Test
    void anOutageStaysOnAlthoughALowLimitHasRemovedTheMessagesThatShowedIt() {
        test = new QueueUnderTest(rules(true).deliveryLimit(0));
        consumer = test.consume("c", 10);
        for (int i = 0; i < 20; i++) {
            publish("key" + i + "-", 1);
            work(2_000, key -> false);
        }

        assertThat(remaining()).isEqualTo(16);
        assertThat(test.queue.keys().figures().pausedKeys()).isZero();
    }

    @Test
    void anOperatorsRetryIsSentAtOnce() {
        start(true);
        publish("key", 150);
        work(MINUTE + 1_000, key -> false);

        test.queue.keys().retry("key140".getBytes(UTF_8), test.now);
        assertThat(test.channel.bodies()).containsExactly("key140");
    }

    @Test
    void keysThatFailTogetherAreNotRetriedTogether() {
        start(false);
        publish("key", 10);
        work(1_000, key -> false);
        assertThat(attempts).hasSize(10);
        work(130, key -> false);
        assertThat(attempts).hasSizeBetween(11, 19);
        work(140, key -> false);
        assertThat(attempts).hasSize(20);
    }
}
