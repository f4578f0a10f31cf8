package io.jumpmq.broker.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Settlement;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An elastic queue whose keys all fail sends only probes, and counts no failure. */
class OutageTest {
    private static final int MINUTE = 60_000;

    private QueueUnderTest test;
    private QueueConsumer consumer;
    private final List<String> attempts = new ArrayList<>();
    private final List<String> done = new ArrayList<>();

    private static Rules rules(boolean probes) {
        RetrySettings.Incidents incidents = new RetrySettings.Incidents(true, true, probes, true);
        return Rules.plain()
                .elastic(new ElasticSettings(4096, null, null, ElasticSettings.PER_KEY, 0, 0, Map.of(), Balance.KEYS))
                .retry(new RetrySettings(RetrySettings.Type.ALL, 1_000, 8_000, 2, false, true, 0, incidents))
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
        assertThat(attempts).hasSizeBetween(200, 300).doesNotHaveDuplicates();

        workUntilDone(1);
        work(500, key -> true);
        assertThat(done).hasSizeLessThan(50);
        work(4_000, key -> true);
        assertThat(done).hasSize(1_000);
    }

    @Test
    void aCallThatBeganBeforeTheOutageDoesNotEndIt() {
        start(true);
        publish("slow", 1);
        Delivery slow = test.channel.taken().get(0);
        test.pass(10);
        publish("key", 1_000);
        work(1_000, key -> false);
        attempts.clear();

        test.acknowledge(slow);
        work(1_000, key -> false);
        assertThat(attempts).hasSizeLessThanOrEqualTo(4);
    }

    @Test
    void withoutUntriedKeysTheFailedOnesTakeTurnsAsProbes() {
        start(true);
        publish("key", 8);
        work(MINUTE, key -> false);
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
        publish("key", 100);
        work(10 * MINUTE, key -> false);
        publish("new", 1);

        IntStream.range(0, 101).forEach(unused -> fetch());
        assertThat(test.queue.ready()).isZero();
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
