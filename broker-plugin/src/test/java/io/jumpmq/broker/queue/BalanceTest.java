package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.stats.ElasticSnapshot;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests how the modes of {@code x-balance} spread an elastic queue's load over its consumers. {@link ElasticStoryTest}
 * checks that they keep each key in order.
 */
@Tag("slow")
class BalanceTest {
    private static Rules rules(Balance balance, int bucketPrefetch) {
        return Rules.plain().elastic(new ElasticSettings(4096, null, null, bucketPrefetch, 0, 0, Map.of(), balance));
    }

    @Test
    void switchingToLoadBalanceEvensTheLoadsAndSwitchingBackRestoresTheOwners() {
        KeyedWorkers workers = new KeyedWorkers(Balance.KEYS, 1.0);
        workers.join(12, 1);
        workers.flow(20_000);
        ElasticSnapshot byKeys = workers.snapshot();
        assertThat(12 * Collections.max(byKeys.load().byMember().values())).isGreaterThan(1.5);

        workers.balance(Balance.LOAD);
        workers.flow(60_000);
        assertThat(workers.flow(30_000)).isLessThan(1.1);

        workers.balance(Balance.KEYS);
        assertThat(workers.snapshot().buckets()).isEqualTo(byKeys.buckets());
    }

    @ParameterizedTest
    @CsvSource({"0,1", "0,30", "0.6,1", "0.8,1", "1.0,1", "1.2,1"})
    void withFreeBalanceASlowConsumerHardlyDelaysABacklog(double zipf, int prefetch) {
        assertThat(new KeyedWorkers(Balance.FREE, zipf).drain(20_000, prefetch)).isLessThan(1.15);
    }

    @Test
    void withFreeBalanceABucketWithUnsettledDeliveriesDoesNotStarveTheOthers() {
        QueueUnderTest test = new QueueUnderTest(rules(Balance.FREE, 0));
        test.consume("c", 2);
        List.of("a1", "a2", "b1", "a3")
                .forEach(body -> test.publish(Letter.of(body).key(body.substring(0, 1))));
        test.acknowledge(test.channel.taken().get(0));
        assertThat(test.channel.heard()).containsExactly("c: a1", "c: a2", "c: b1");
    }

    @Test
    void withFreeBalanceAHotBucketDoesNotStayWithOneConsumer() {
        QueueUnderTest test = new QueueUnderTest(rules(Balance.FREE, 1));
        for (int i = 0; i < 30; i++) {
            test.publish(Letter.of("hot").key("hot"));
        }
        List.of("x", "y").forEach(key -> test.publish(Letter.of(key).key(key)));
        test.consume("slow", 1);
        test.consume("fast", 1);
        List<Delivery> first = test.channel.taken();
        Delivery withSlow = first.get(0);
        while (RecordingChannel.body(withSlow).equals("hot")) {
            test.acknowledge(withSlow);
            withSlow = test.channel.taken().get(0);
        }
        test.acknowledge(first.get(1));
        assertThat(test.channel.heard()).endsWith("slow: y", "fast: hot");
    }

    @Test
    void withFreeBalanceABucketGoesToTheConsumerWithTheFewestUnsettledDeliveries() {
        QueueUnderTest test = new QueueUnderTest(rules(Balance.FREE, 1));
        test.consume("busy", 0);
        List.of("x", "y").forEach(key -> test.publish(Letter.of(key).key(key)));
        test.consume("idle", 0);
        test.channel.heard();
        List.of("a", "b").forEach(key -> test.publish(Letter.of(key).key(key)));
        assertThat(test.channel.heard()).containsExactly("idle: a", "idle: b");
    }

    @Test
    void withFreeBalanceABucketAvoidsAnIdleConsumerThatIsSlow() {
        QueueUnderTest test = new QueueUnderTest(rules(Balance.FREE, 1));
        test.consume("fast", 0);
        test.consume("slow", 0);
        for (int millis : new int[] {1, 250}) {
            test.publish("1");
            test.pass(millis);
            test.channel.taken().forEach(test::acknowledge);
        }
        test.queue.reviewConsumers(test.now);
        test.channel.heard();
        for (int i = 0; i < 3; i++) {
            test.publish("2");
            assertThat(test.channel.heard()).containsExactly("fast: 2");
            test.channel.taken().forEach(test::acknowledge);
        }
    }

    @Test
    void aKeyThatTurnsHotIsListedWithItsRecentShare() {
        QueueUnderTest test = new QueueUnderTest(rules(Balance.KEYS, 1));
        for (int i = 0; i < 100_000; i++, test.now += i % 4 / 3) {
            test.publish(Letter.of("").key("k" + i));
        }
        for (int i = 0; i < 30_000; i++, test.now += 2) {
            test.publish(Letter.of("").key(i % 2 == 0 ? "hot" : "k" + i));
        }
        assertThat(test.queue.statistics().snapshot(test.now).load().hotKeys())
                .singleElement()
                .satisfies(hot -> assertThat(hot.share()).isBetween(0.35, 0.51));
    }

    @Test
    void idleConsumersTakeTurnsWithOneKey() {
        QueueUnderTest test = new QueueUnderTest(rules(Balance.FREE, 1));
        test.consume("a", 0);
        test.consume("b", 0);
        test.publish("1", "2");
        assertThat(test.channel.heard()).containsExactly("a: 1");
        test.acknowledge(test.channel.taken().get(0));
        assertThat(test.channel.heard()).containsExactly("b: 2");
    }
}
