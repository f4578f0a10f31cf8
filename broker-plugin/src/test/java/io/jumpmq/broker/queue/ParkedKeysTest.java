package io.jumpmq.broker.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.port.KeyOperations.Outcome;
import io.jumpmq.broker.queue.port.KeyPage;
import io.jumpmq.broker.queue.port.KeyRange;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.MemberOptions;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.queue.stats.StuckFigures;
import io.jumpmq.broker.queue.stats.StuckKey;
import io.jumpmq.ring.hash.ElasticHash;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests what {@link ElasticStoryTest} does not check about failing keys: fairness, limits, memory, and what operators
 * see.
 */
class ParkedKeysTest {
    private static final RetrySettings RETRY =
            new RetrySettings(RetrySettings.Type.ALL, 10, 10, RetrySettings.LINEAR, false);
    private static final byte[] BAD = "bad".getBytes(UTF_8);

    private final BucketLog log = new BucketLog();
    private QueueUnderTest test;
    private QueueConsumer consumer;

    private void start(int buckets, Balance balance, RetrySettings retry) {
        start(buckets, ElasticSettings.PER_KEY, balance, retry);
    }

    private void start(int buckets, int bucketPrefetch, Balance balance, RetrySettings retry) {
        ElasticSettings elastic = new ElasticSettings(buckets, null, null, bucketPrefetch, 0, 0, Map.of(), balance);
        test = new QueueUnderTest(Rules.plain().durable().elastic(elastic).retry(retry), log);
        consumer = new QueueConsumer(
                test.channel, new Subscription("c", false, false, 1, false, 0, new MemberOptions("m", 1, 0)));
        test.queue.add(consumer, test.now);
    }

    private void publish(String key) {
        test.publish(Letter.of(key).key(key).persistent());
    }

    private Delivery next() {
        while (!log.answers.isEmpty()) {
            test.queue.loaded(log.answers.remove(), test.now);
        }
        Delivery delivery = test.channel.taken().get(0);
        test.queue.written(consumer, delivery.message().footprint(), test.now);
        return delivery;
    }

    /**
     * Settles the next deliveries: it requeues those whose keys start with "bad", and acknowledges the others. Returns
     * the keys of all.
     */
    private List<String> work(int deliveries, int millisEach) {
        List<String> keys = new ArrayList<>();
        for (int i = 0; i < deliveries; i++) {
            Delivery delivery = next();
            keys.add(RecordingChannel.body(delivery));
            test.queue.settle(
                    keys.get(i).startsWith("bad") ? Settlement.NACK : Settlement.ACK, List.of(delivery), test.now);
            test.pass(millisEach);
        }
        return keys;
    }

    @ParameterizedTest
    @EnumSource
    void withoutRetriesFailingBucketsTakeTurnsWithAllOthers(Balance balance) {
        start(4096, balance, RetrySettings.NONE);
        List.of("bad1", "bad2", "a", "b").forEach(this::publish);
        assertThat(work(8, 0)).containsExactly("bad1", "bad2", "a", "b", "bad1", "bad2", "bad1", "bad2");

        work(1_000, 0);
        IntStream.range(0, 100).forEach(i -> publish("a"));
        assertThat(work(9, 0)).contains("a", "bad1", "bad2");
    }

    @ParameterizedTest
    @EnumSource
    void otherKeysStillGetAShareWhenRetriesExceedTheConsumersCapacity(Balance balance) {
        start(4096, balance, RETRY);
        IntStream.range(0, 100).forEach(i -> publish("bad" + i));
        IntStream.range(0, 2_000).forEach(i -> publish("good" + i % 500));
        work(200, 1);
        assertThat(work(1_000, 1)).filteredOn(key -> key.startsWith("good")).hasSizeBetween(400, 650);
    }

    @Test
    void aHungConsumersKeyCountsAsOneStuckKeyUntilItIsAcknowledged() {
        start(16, Balance.KEYS, RetrySettings.NONE);
        publish("bad");
        Delivery hung = next();
        assertThat(reviewAfter(29_999).stuckKeys()).isZero();
        assertThat(reviewAfter(1).stuckKeys()).isOne();
        assertThat(reviewAfter(5).oldestAgeMillis(test.now)).isEqualTo(30_005);

        test.queue.keys().pause(BAD, test.now);
        assertThat(reviewAfter(1).stuckKeys()).isOne();
        test.queue.keys().resume(BAD, test.now);

        test.queue.acknowledge(hung, test.now);
        assertThat(reviewAfter(1).stuckKeys()).isZero();
        assertThat(reviewAfter(1).oldestAgeMillis(test.now)).isZero();
    }

    @Test
    void aPlainQueuesOldestUnacknowledgedMessageIsListedAsStuckAndCanBeSkipped() {
        test = new QueueUnderTest(Rules.plain());
        List.of("bad", "later").forEach(this::publish);
        test.queue.get(false, test.now);
        test.queue.get(false, test.now);
        reviewAfter(0);
        assertThat(reviewAfter(30_000).stuckKeys()).isZero();
        KeyControl keys = test.queue.keys();
        assertThat(keys.stuck(30_000, 9, test.now).oldestFirst())
                .usingRecursiveFieldByFieldElementComparator()
                .containsExactly(new StuckKey(
                        BAD, StuckKey.State.UNACKNOWLEDGED, 0, 30_000, 0, null, null, false, -1, null, false, 0, 0));

        keys.find(BAD, 0, found -> keys.skip(found, test.now));

        assertThat(test.queue.unacknowledged()).isOne();
        assertThat(keys.stuck(30_000, 9, test.now).total()).isZero();
    }

    private StuckFigures reviewAfter(int millis) {
        test.pass(millis);
        test.queue.reviewConsumers(test.now);
        return test.queue.keys().figures();
    }

    @Test
    void parkedMessagesCountForTheAgeOfAMembersOldestMessage() {
        start(16, Balance.KEYS, RETRY);
        test.queue.keys().pause(BAD, test.now);
        publish("bad");
        test.pass(60_000);

        assertThat(test.queue.keys().figures().parkedMessages()).isEqualTo(1);
        assertThat(test.queue.statistics().snapshot(test.now).members().get(0).oldestMillis())
                .isEqualTo(60_000);
    }

    @Test
    void aSingleDueRetryIsDeliveredAheadOfTheBacklog() {
        start(4096, Balance.KEYS, RETRY);
        publish("bad");
        IntStream.range(0, 500).forEach(i -> publish("good" + i));
        assertThat(work(100, 1)).filteredOn("bad"::equals).hasSizeBetween(9, 10);
    }

    @Test
    void parkedMessagesLeaveMemoryAndAreReadOnceHoweverOftenTheKeyFails() {
        start(16, Balance.KEYS, RETRY);
        publish("bad");
        work(1, 0);
        IntStream.range(0, 1_000).forEach(i -> publish("bad"));
        assertThat(test.queue.statistics().heldMessages()).isOne();
        assertThat(test.queue.statistics().lagBytes()).isZero();
        test.pass(4);
        assertThat(test.queue.keys().stuck(0, 9, test.now).oldestFirst())
                .usingRecursiveFieldByFieldElementComparator()
                .containsExactly(new StuckKey(
                        BAD,
                        StuckKey.State.RETRYING,
                        0,
                        4,
                        1,
                        StuckKey.Outcome.NACKED,
                        StuckKey.Exemption.OUTCOME,
                        false,
                        6,
                        null,
                        false,
                        1_000,
                        1_000));

        for (int i = 0; i < 1_000; i++) {
            test.pass(10);
            test.acknowledge(next());
            work(1, 0);
        }
        assertThat(log.messagesRead).isEqualTo(1_000);
    }

    @Test
    void aParkedMessageThatOthersHavePassedIsNotMarkedAsRedelivered() {
        start(16, Balance.KEYS, RETRY);
        List.of("bad", "bad").forEach(this::publish);
        IntStream.range(0, 100).forEach(i -> publish("good" + i));
        work(101, 0);
        test.pass(10);
        test.acknowledge(next());
        assertThat(next().redelivered()).isFalse();
    }

    @Test
    void withoutMemoryAFailingKeyBlocksItsBucketUntilAnotherResumes() {
        start(16, Balance.KEYS, RETRY);
        test.output.keyMemory = () -> test.queue.keys().figures().parkedKeys() < 10_000;
        for (int i = 0; i < 10_000; i++) {
            publish("bad" + i);
            work(1, 0);
        }
        publish("bad");
        work(1, 0);
        String neighbour = IntStream.range(0, 999)
                .mapToObj(i -> "good" + i)
                .filter(key -> ElasticHash.bucket(key.getBytes(UTF_8), 16) == ElasticHash.bucket(BAD, 16))
                .findFirst()
                .orElseThrow();
        publish(neighbour);
        KeyControl keys = test.queue.keys();
        assertThat(test.channel.deliveries).isEmpty();
        assertThat(test.queue.get(false, test.now)).isNull();
        assertThat(keys.figures())
                .isEqualTo(new StuckFigures(10_001, 0, false, null, 0, false, 10_000, 0, 0, 10_000, 1, test.now));
        assertThat(keys.pause("other".getBytes(UTF_8), test.now)).isEqualTo(Outcome.TOO_MANY_KEYS);

        keys.find("bad7".getBytes(UTF_8), KeyOperations.ANY_POSITION, found -> keys.skip(found, test.now));
        assertThat(work(1, 0)).containsExactly(neighbour);
        assertThat(keys.figures())
                .isEqualTo(new StuckFigures(10_000, 0, false, null, 0, false, 10_000, 0, 0, 10_000, 0, test.now));
    }

    @Test
    void aKeyWhoseConsumerHangsIsListedAndCanBeSkipped() {
        start(16, Balance.KEYS, RetrySettings.NONE);
        List.of("bad", "bad", "bad").forEach(this::publish);
        Delivery hung = next();
        test.pass(500);
        KeyControl keys = test.queue.keys();
        assertThat(keys.stuck(501, 9, test.now).total()).isZero();
        assertThat(keys.stuck(500, 9, test.now).oldestFirst())
                .usingRecursiveFieldByFieldElementComparator()
                .containsExactly(new StuckKey(
                        BAD, StuckKey.State.UNACKNOWLEDGED, 0, 500, 0, null, null, false, -1, "m", false, 2, 2));

        List<Outcome> outcomes = new ArrayList<>();
        keys.find(BAD, hung.position(), found -> outcomes.add(keys.skip(found, test.now)));
        keys.find(BAD, hung.position(), found -> outcomes.add(keys.skip(found, test.now)));
        test.requeue(hung);
        assertThat(outcomes).containsExactly(Outcome.DONE, Outcome.OTHER_POSITION);
        assertThat(next().position()).isOne();
        assertThat(test.queue.ready()).isOne();
    }

    @Test
    void aStuckKeysBacklogIsReportedAsARangeUntilItsPagedOutMessagesAreRead() {
        start(16, 1, Balance.KEYS, RETRY);
        List.of("bad", "bad", "bad").forEach(this::publish);
        publish(IntStream.range(0, 999)
                .mapToObj(i -> "good" + i)
                .filter(key -> ElasticHash.bucket(key.getBytes(UTF_8), 16) == ElasticHash.bucket(BAD, 16))
                .findFirst()
                .orElseThrow());
        Delivery first = next();
        test.queue.pageOut(0);
        assertWaiting(0, 3);

        test.requeue(first);
        assertWaiting(0, 3);

        while (!log.answers.isEmpty()) {
            test.queue.loaded(log.answers.remove(), test.now);
        }
        test.acknowledge(next());
        assertWaiting(2, 2);
    }

    private void assertWaiting(int atLeast, int atMost) {
        assertThat(test.queue.keys().stuck(0, 9, test.now).oldestFirst())
                .singleElement()
                .returns(atLeast, StuckKey::waiting)
                .returns(atMost, StuckKey::waitingAtMost);
    }

    @Test
    void aKeyContinuesIfItsFailingMessageIsLostToDamage() {
        start(16, Balance.KEYS, RETRY);
        List.of("bad", "bad").forEach(this::publish);
        work(1, 0);
        test.queue.pageOut(0);
        log.damaged.add(0L);
        test.pass(10);
        assertThat(next().position()).isOne();
        assertThat(test.queue.keys().figures().stuckKeys()).isZero();
    }

    @Test
    void aPurgeOfAKeyReportsADamagedMessageThatMayBelongToIt() {
        start(16, Balance.KEYS, RETRY);
        test.queue.pause(Long.MAX_VALUE, test.now);
        List.of("bad", "bad", "good").forEach(this::publish);
        test.queue.pageOut(0);
        log.damaged.add(log.kept.firstKey());

        KeyBacklog backlog = test.queue.keys().backlog(new KeyRange(BAD, message -> false, 0, Long.MAX_VALUE));
        List<KeyPage> pages = new ArrayList<>();
        backlog.read(page -> pages.add(backlog.purge(page, null, test.now)));

        assertThat(pages).extracting(KeyPage::ready, KeyPage::unreadable).containsExactly(tuple(1, 1));
        assertThat(test.queue.ready()).isEqualTo(2);
    }
}
