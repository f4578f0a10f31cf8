package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.settings.DeliveryLimits.UNLIMITED;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.DeliveryLimits;
import io.jumpmq.broker.queue.settings.TenantRules;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tenants with work share a consumer's time by their weights. The consumer handles one message at a time. */
class TenantTurnsTest {
    private KeyedQueue test = new KeyedQueue(weighted(1));

    private static Rules weighted(double weightOfB) {
        return KeyedQueue.withTenants(
                Balance.KEYS,
                Map.of("b", new TenantRules(weightOfB, DeliveryLimits.NONE, UNLIMITED, TenantRules.NOT_PAUSED)));
    }

    /** Publishes this many messages for each of a tenant's 20 keys. */
    private void flood(String tenant, int perKey) {
        IntStream.range(0, 20).forEach(key -> test.publishMany(tenant + ".k" + key + ":", perKey));
    }

    private static String tenantsOf(List<String> names) {
        return String.join("", names.stream().map(name -> name.substring(0, 1)).toList());
    }

    /** Settles this many deliveries. Those of tenant a take 10 ms and succeed. Returns how many were b's. */
    private int workTimed(int deliveries, int millisOfB, Settlement outcomeOfB) {
        int ofB = 0;
        for (int i = 0; i < deliveries; i++) {
            String name = Objects.requireNonNull(test.oldest());
            boolean isB = name.startsWith("b");
            long second = test.now() / 1_000;
            test.pass(isB ? millisOfB : 10);
            test.settle(isB ? outcomeOfB : Settlement.ACK, name);
            if (test.now() / 1_000 > second) {
                test.queue.reviewConsumers(test.now());
            }
            ofB += isB ? 1 : 0;
        }
        return ofB;
    }

    @ParameterizedTest
    @EnumSource(names = {"KEYS", "FREE"})
    void tenantsAlternateHoweverManyKeysEachHas(Balance balance) {
        test = new KeyedQueue(KeyedQueue.withTenants(balance, Map.of()));
        flood("a", 1);
        test.publishMany("b.k:", 5);
        test.join("m", 1);

        assertThat(tenantsOf(test.work(10))).matches("(ab|ba){5}");
    }

    @ParameterizedTest
    @EnumSource(names = {"KEYS", "FREE"})
    void aTenantWithoutABacklogGoesAheadOfAFlood(Balance balance) {
        test = new KeyedQueue(KeyedQueue.withTenants(balance, Map.of()));
        flood("a", 2);
        test.join("m", 1);
        test.work(10);

        test.publish("b.k");

        assertThat(test.work(3)).contains("b.k");
    }

    @Test
    void aTenantThatWasIdleHasSavedUpNoTurns() {
        flood("a", 4);
        test.join("m", 1);
        test.work(40);

        flood("b", 1);

        assertThat(tenantsOf(test.work(20))).doesNotContain("aaa", "bbb");
    }

    @Test
    void anEndlessSeriesOfNewTenantsDoesNotStarveAFlood() {
        flood("a", 1);
        test.join("m", 1);
        test.publish("new.k");
        List<String> handled = new ArrayList<>();

        for (int tenant = 0; tenant < 600; tenant++) {
            test.shareBucket("new.k", "new" + tenant + ".k");
            test.publish("new" + tenant + ".k");
            handled.addAll(test.work(1));
        }

        assertThat(handled.subList(10, 600)).anyMatch(name -> name.startsWith("a"));
    }

    @Test
    void aTenantWithThreeTimesTheWeightGetsThreeTimesTheMessages() {
        test = new KeyedQueue(weighted(3));
        flood("a", 2);
        flood("b", 2);
        test.join("m", 1);

        assertThat(test.work(40)).filteredOn(name -> name.startsWith("b")).hasSizeBetween(29, 31);
    }

    @Test
    void aNewWeightAppliesWithinSecondsToTheMessagesThatWait() {
        flood("a", 3);
        flood("b", 3);
        test.join("m", 1);
        test.update(weighted(4));

        for (int second = 0; second < 3; second++) {
            test.work(2);
            test.pass(1_000);
            test.queue.reviewConsumers(test.now());
        }

        assertThat(test.work(15)).filteredOn(name -> name.startsWith("b")).hasSizeBetween(11, 13);
    }

    @ParameterizedTest
    @EnumSource(names = {"ACK", "NACK"})
    void aTenantWhoseMessagesTakeFourTimesAsLongGetsAQuarterAsManyDeliveries(Settlement outcome) {
        flood("a", 25);
        flood("b", 12);
        test.join("m", 3);
        workTimed(450, 40, outcome);

        assertThat(workTimed(100, 40, outcome)).isBetween(18, 26);
    }

    @Test
    void getsAlternateBetweenTenantsAndTakeTheOldestMessageOfEach() {
        test.publishMany("a.k", 3);
        test.publishMany("b.k", 2);

        assertThat(Stream.generate(test::get).limit(6)).containsExactly("a.k1", "b.k1", "a.k2", "b.k2", "a.k3", null);
    }

    @Test
    void getsFollowTheTenantsWeights() {
        test = new KeyedQueue(weighted(3));
        test.publishMany("a.k", 40);
        test.publishMany("b.k", 40);

        assertThat(Stream.generate(test::get).limit(40))
                .filteredOn(name -> name.startsWith("b"))
                .hasSizeBetween(29, 31);
    }

    @Test
    void aGetFindsATenantAgainOnceAnotherTenantHasReleasedItsBucket() {
        test.shareBucket("a.k", "b.k");
        test.publish("a.k", "b.k");
        assertThat(Stream.generate(test::get).limit(2)).containsExactly("a.k", null);

        test.acknowledge("a.k");

        assertThat(test.get()).isEqualTo("b.k");
    }

    @Test
    void aTenantThatHeldMostOfADepartureWaitsUntilTheOthersAreDone() {
        test = new KeyedQueue(weighted(1).retry(KeyedQueue.retryAfter(100)));
        test.publish("a.k1", "a.k2");
        QueueConsumer first = test.join("m", 0);
        test.queue.remove(List.of(first), List.of(test.delivery("a.k1"), test.delivery("a.k2")), test.now());
        test.publish("b.k");
        test.received();

        test.join("m", 0);
        test.pass(1_999);
        assertThat(test.received()).containsExactly("b.k");
        test.acknowledge("b.k");
        test.pass(0);
        assertThat(test.received()).containsExactly("a.k1", "a.k2");
    }

    // The delivery window.

    @Test
    void aConsumerWithoutAPrefetchLimitDoesNotTakeTheWholeBacklog() {
        flood("a", 1);

        test.join("m", 0);

        assertThat(test.received()).hasSize(16);
    }

    @Test
    void aConsumerThatAcknowledgesNothingGetsMoreDeliveriesAfterASecond() {
        test.join("m", 0);
        flood("a", 1);
        test.received();

        test.pass(999);
        assertThat(test.received()).isEmpty();
        test.pass(1);
        assertThat(test.received()).hasSize(2);
    }

    @Test
    void aConsumersSilenceCountsFromItsFirstDelivery() {
        test.publish("b.k");
        test.get();
        test.pass(500);
        flood("a", 1);
        test.join("m", 0);

        test.pass(500);

        assertThat(test.received()).hasSize(16);
    }

    @Test
    void aConsumerThatProcessesTwelveMessagesTogetherGetsTwiceAsMany() {
        test.publishMany("a.k", 40);
        QueueConsumer consumer = test.join("m", 0);

        test.acknowledge("a.k12");

        assertThat(consumer.unacknowledged()).isEqualTo(24);
    }

    @Test
    void aConsumerThatAcknowledgesPromptlyGetsMoreDeliveries() {
        test.publishMany("a.k", 60);
        test.join("m", 0);

        test.work(5);

        assertThat(test.queue.unacknowledged()).isGreaterThan(16);
    }

    @Test
    void theWindowOfAConsumerThatTakesOverStartsSmall() {
        test.publishMany("a.k", 100);
        QueueConsumer first = test.join("m", 0);
        QueueConsumer standby = test.join("m", 0);
        test.work(5);

        test.cancel(first);

        assertThat(standby.unacknowledged()).isEqualTo(16);
    }
}
