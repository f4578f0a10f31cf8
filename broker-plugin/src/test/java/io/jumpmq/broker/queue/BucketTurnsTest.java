package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.settings.DeliveryLimits.UNLIMITED;
import static io.jumpmq.broker.queue.settings.ElasticSettings.PER_KEY;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.settings.Balance;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** From which of its buckets a member of an elastic queue without tenants gets the next message. */
class BucketTurnsTest {
    private KeyedQueue test = new KeyedQueue(KeyedQueue.elastic());

    private void startWithRetries(Balance balance) {
        test = new KeyedQueue(KeyedQueue.elastic(PER_KEY, balance).retry(KeyedQueue.retryAfter(100)));
    }

    @Test
    void shortBacklogsLeaveInTheOrderOfPublishing() {
        test.publishMany("a:", 9);
        test.publish("b");

        test.join("m", 1);

        assertThat(test.workOff()).hasSize(10).endsWith("a:9", "b");
    }

    @ParameterizedTest
    @EnumSource(names = {"KEYS", "FREE"})
    void aKeyWithALongBacklogLetsTheOthersGoFirstAfterEachMessage(Balance balance) {
        test = new KeyedQueue(KeyedQueue.elastic(PER_KEY, balance));
        test.publishMany("a:", 10);
        test.publish("b", "c");

        test.join("m", 1);

        assertThat(test.work(4)).containsExactly("a:1", "b", "c", "a:2");
    }

    @ParameterizedTest
    @EnumSource(names = {"KEYS", "FREE"})
    void theLongestBacklogKeepsOneDeliveryInFlightIfThatLeavesOneForTheOthers(Balance balance) {
        test = new KeyedQueue(KeyedQueue.elastic(PER_KEY, balance));
        test.publish("first");
        test.publishMany("long:", 20);
        test.publishMany("other", 20);

        test.join("m", 2);

        assertThat(test.work(16)).filteredOn(name -> name.startsWith("long")).hasSizeGreaterThanOrEqualTo(7);
    }

    @Test
    void keysWithLongBacklogsAlternate() {
        test.publishMany("a:", 15);
        test.publishMany("b:", 15);

        test.join("m", 1);

        assertThat(test.work(6)).containsExactly("a:1", "b:1", "a:2", "b:2", "a:3", "b:3");
    }

    @Test
    void withABucketPrefetchEvenALongBacklogLeavesInTheOrderOfPublishing() {
        test = new KeyedQueue(KeyedQueue.elastic(1, Balance.KEYS));
        test.publishMany("a:", 15);
        test.publish("b");

        test.join("m", 1);

        assertThat(test.workOff()).endsWith("a:15", "b");
    }

    @ParameterizedTest
    @EnumSource(names = {"KEYS", "FREE"})
    void aFailedMessageWithoutADelayGoesBehindThoseThatWaitButNotBehindLaterOnes(Balance balance) {
        test = new KeyedQueue(KeyedQueue.elastic(PER_KEY, balance));
        test.publish("failing", "a", "b");
        test.join("m", 1);

        test.settle(Settlement.REQUEUE, "failing");
        test.publish("later");

        assertThat(test.workOff()).containsExactly("a", "b", "failing", "later");
    }

    @ParameterizedTest
    @EnumSource(names = {"KEYS", "FREE"})
    void aDueRetryGoesAheadOfTheBacklog(Balance balance) {
        startWithRetries(balance);
        test.publish("failing", "a", "b", "c");
        test.join("m", 1);
        test.settle(Settlement.REQUEUE, "failing");

        test.pass(100);

        assertThat(test.workOff()).containsExactly("a", "failing", "b", "c");
    }

    @Test
    void aDueRetryGoesAheadOfTheOtherKeysOfItsBucket() {
        startWithRetries(Balance.KEYS);
        test.shareBucket("failing", "a", "b");
        test.publish("failing", "a", "b");
        test.join("m", 1);
        test.settle(Settlement.REQUEUE, "failing");

        test.pass(100);

        assertThat(test.workOff()).containsExactly("a", "failing", "b");
    }

    @ParameterizedTest
    @EnumSource(names = {"KEYS", "FREE"})
    void manyDueRetriesAlternateWithTheBacklog(Balance balance) {
        startWithRetries(balance);
        test.publishMany("failing", 8);
        test.publishMany("good", 9);
        test.join("m", 1);
        IntStream.rangeClosed(1, 8).forEach(key -> test.settle(Settlement.REQUEUE, "failing" + key));

        test.pass(100);

        assertThat(test.work(9)).filteredOn(name -> name.startsWith("failing")).hasSizeBetween(4, 5);
    }

    @Test
    void atALimitOfUnsettledDeliveriesTheLeastBusyMemberGetsTheNextOne() {
        test = new KeyedQueue(KeyedQueue.elastic().limited(null, 3));
        test.join("slow", 0);
        test.join("fast", 0);
        test.giveTo("slow", "s1", "s2", "s3");
        test.giveTo("fast", "f1", "f2", "f3");
        test.publish("s1", "s2", "f1", "s3", "f2", "f3");
        test.received();

        test.acknowledge("f1", "f2");
        assertThat(test.received()).containsExactly("f2", "f3");

        test.acknowledge("f3");
        assertThat(test.received()).containsExactly("s3");
    }

    @Test
    void atARateMembersTakeTurns() {
        test = new KeyedQueue(KeyedQueue.elastic().limited("10/s", UNLIMITED));
        test.join("one", 0);
        test.join("two", 0);
        test.giveTo("one", "a", "b", "c", "d");
        test.giveTo("two", "x", "y");
        test.publish("a", "b", "c", "d", "x", "y");

        test.pass(1_000);

        assertThat(test.received()).containsExactly("a", "b", "x", "c", "y", "d");
    }

    @Test
    void theBacklogOfOneMemberDoesNotThrottlePublishersButThatOfAllDoes() {
        test.join("one", 1);
        test.join("two", 1);
        test.giveTo("one", "a");
        test.giveTo("two", "b");

        test.publishMany("a:", 40);
        assertThat(test.queue.statistics().lagBytes()).isZero();

        test.publishMany("b:", 12);
        long perMessage = Message.OVERHEAD_BYTES + test.queue.figures().readyBytes() / test.queue.ready();
        assertThat(test.queue.statistics().lagBytes()).isEqualTo(2 * 10 * perMessage);
    }

    @Test
    void publishersAreSoonNoLongerThrottledOnceAnotherMemberHasCaughtUp() {
        test.join("one", 1);
        test.join("two", 1);
        test.giveTo("one", "a");
        test.giveTo("two", "b");
        test.publishMany("a:", 5);
        test.publishMany("b:", 9);
        assertThat(test.queue.statistics().lagBytes()).isPositive();

        IntStream.rangeClosed(1, 9).forEach(number -> test.acknowledge("b:" + number));

        assertThat(Stream.generate(test.queue.statistics()::lagBytes).limit(20)).endsWith(0L);
    }

    @Test
    void withFreeBucketsTheBacklogThrottlesPublishersOnlyWhileThereAreConsumers() {
        test = new KeyedQueue(KeyedQueue.elastic(PER_KEY, Balance.FREE));
        test.publish("a", "b");
        assertThat(test.queue.statistics().lagBytes()).isZero();

        test.join("m", 1);

        assertThat(test.queue.statistics().lagBytes()).isEqualTo(Message.OVERHEAD_BYTES + 1);
    }
}
