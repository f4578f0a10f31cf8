package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.settings.ElasticSettings.PER_KEY;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.MemberOptions;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which consumers of an elastic queue have a delivery window, and how it starts. */
class DeliveryWindowsTest {
    private KeyedQueue test = new KeyedQueue(KeyedQueue.elastic(PER_KEY, Balance.AUTO));

    private void start(boolean hasTenants, Balance balance) {
        test = new KeyedQueue(
                hasTenants ? KeyedQueue.withTenants(balance, Map.of()) : KeyedQueue.elastic(PER_KEY, balance));
    }

    private QueueConsumer join(int prefetch, int concurrency) {
        return test.join(new Subscription(
                "m", false, false, prefetch, false, 0, new MemberOptions("m", 1, 0, false, concurrency)));
    }

    @ParameterizedTest
    @CsvSource({"AUTO,0,16", "FREE,0,16", "KEYS,0,100", "LOAD,0,100", "AUTO,50,50", "FREE,50,50"})
    void withoutTenantsOnlyAConsumerWithoutAPrefetchLimitHasOneAndOnlyIfItsKeysCanMove(
            Balance balance, int prefetch, int deliveries) {
        start(false, balance);
        test.publishMany("k", 100);

        assertThat(join(prefetch, 0).unacknowledged()).isEqualTo(deliveries);
    }

    @Test
    void aConsumerLosesItsWindowWhenItSetsAPrefetchLimitOrTheBalanceChanges() {
        test.publishMany("k", 100);
        QueueConsumer consumer = join(0, 0);

        test.queue.setPrefetch(consumer, 30, test.now());
        assertThat(consumer.unacknowledged()).isEqualTo(30);
        test.queue.setPrefetch(consumer, 0, test.now());
        assertThat(consumer.unacknowledged()).isEqualTo(30);
        test.update(KeyedQueue.elastic(PER_KEY, Balance.KEYS));
        assertThat(consumer.unacknowledged()).isEqualTo(100);
    }

    @Test
    void withoutTenantsTheWindowDoublesEachSecondUntilTheFirstAcknowledgement() {
        test.publishMany("k", 1_500);
        QueueConsumer consumer = join(0, 0);

        for (int deliveries : List.of(32, 64, 128, 256, 512, 1_024)) {
            test.pass(1_000);
            assertThat(consumer.unacknowledged()).isEqualTo(deliveries);
        }
    }

    @ParameterizedTest
    @CsvSource({"true,17,32", "false,200,200"})
    void aConsumerThatFallsSilentIsHeldBackOnlyIfAnotherCanTakeOver(boolean isOtherIdle, int least, int most) {
        QueueConsumer consumer = test.join("silent", 0);
        test.join("other", 1);
        String[] keys = IntStream.range(0, 200).mapToObj(key -> "k" + key).toArray(String[]::new);
        test.giveTo("silent", keys);
        test.giveTo("silent", "first");
        test.giveTo("other", "long");
        test.publish("first");
        test.pass(20);
        test.acknowledge("first");
        if (!isOtherIdle) {
            test.publish("long");
        }
        test.publish(keys);

        test.pass(4_999); // After that, the other consumer may take its keys.

        assertThat(consumer.unacknowledged()).isBetween(least, most);
    }

    @ParameterizedTest
    @CsvSource({"true,16,20", "false,60,60"})
    void onlyANewConsumerIsJudgedByTheOthers(boolean hasAcknowledged, int least, int most) {
        start(true, Balance.KEYS);
        QueueConsumer consumer = test.join("silent", 0);
        join(0, 60);
        String[] own = IntStream.range(0, 100).mapToObj(key -> "a.own" + key).toArray(String[]::new);
        String[] others =
                IntStream.range(0, 60).mapToObj(key -> "a.other" + key).toArray(String[]::new);
        test.giveTo("silent", own);
        test.giveTo("silent", "a.first");
        test.giveTo("m", others);
        if (hasAcknowledged) {
            test.publish("a.first");
            test.acknowledge("a.first");
        }
        test.publish(others);
        test.pass(200);
        test.acknowledge(others);
        test.publish(own);

        test.pass(2_000);

        assertThat(consumer.unacknowledged()).isBetween(least, most);
    }

    @Test
    void aConsumerThatAcknowledgesOnlyFullBatchesFinishesBesideOneThatAcknowledgesEachMessage() {
        QueueConsumer batching = test.join("batching", 0);
        test.join("other", 1);
        String[] keys = IntStream.range(0, 200).mapToObj(key -> "k" + key).toArray(String[]::new);
        test.giveTo("batching", keys);
        test.giveTo("other", "quick");
        test.publish(keys);

        for (int step = 0; step < 200 && batching.unacknowledged() < keys.length; step++) {
            test.publish("quick");
            test.pass(50);
            test.acknowledge("quick");
        }

        assertThat(batching.unacknowledged()).isEqualTo(keys.length);
    }

    @ParameterizedTest
    @CsvSource({"true,AUTO,0,50", "true,KEYS,500,300", "false,AUTO,0,300", "false,KEYS,100,1", "false,FREE,0,3"})
    void theWindowStartsAtTheStatedConcurrencyAndSilenceDoesNotWidenIt(
            boolean hasTenants, Balance balance, int prefetch, int concurrency) {
        start(hasTenants, balance);
        test.publishMany("a.k", 400);

        QueueConsumer consumer = join(prefetch, concurrency);
        assertThat(consumer.unacknowledged()).isEqualTo(concurrency);
        test.pass(60_000);
        assertThat(consumer.unacknowledged()).isEqualTo(concurrency);
    }

    @Test
    void aLowerPrefetchLimitStillApplies() {
        test.publishMany("k", 20);

        assertThat(join(5, 10).unacknowledged()).isEqualTo(5);
    }

    @Test
    void lateAcknowledgementsDoNotShrinkTheWindowBelowTheStatedConcurrency() {
        test.publishMany("k", 400);
        QueueConsumer consumer = join(0, 40);

        for (int message = 0; message < 200; message++) {
            test.pass(100 + 50 * (message % 7));
            test.work(1);
            assertThat(consumer.unacknowledged()).isGreaterThanOrEqualTo(40);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDeferredAcknowledgementWidensTheWindowLikeAnyOther(boolean isDeferred) {
        start(true, Balance.KEYS);
        test.publishMany("a.k", 400);
        QueueConsumer consumer = join(0, 0);
        ArrayDeque<String> running = new ArrayDeque<>();

        for (int round = 0; round < 2; round++) {
            running.addAll(test.received());
            test.pass(200);
            while (!running.isEmpty()) {
                String name = running.remove();
                if (isDeferred) {
                    test.queue.settle(Settlement.DEFER, List.of(test.delivery(name)), test.now());
                }
                test.acknowledge(name);
            }
        }

        assertThat(consumer.unacknowledged()).isGreaterThan(200);
    }
}
