package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.settings.DeliveryLimits.UNLIMITED;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.DeliveryLimits;
import io.jumpmq.broker.queue.settings.Rate;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.queue.settings.TenantRules;
import io.jumpmq.broker.queue.stats.TenantFigures.Hold;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A tenant's pause, rate and limit on unsettled deliveries hold back only that tenant, and only for as long as they apply. */
class TenantLimitsTest {
    private KeyedQueue test;

    private static Rules rules(TenantRules ofT) {
        return KeyedQueue.withTenants(Balance.KEYS, Map.of("t", ofT));
    }

    private static TenantRules limited(@Nullable String rate, int maxUnacked) {
        DeliveryLimits limits = new DeliveryLimits(rate == null ? null : Rate.parse(rate), maxUnacked);
        return new TenantRules(1, limits, UNLIMITED, TenantRules.NOT_PAUSED);
    }

    private static TenantRules pausedFor(long millis) {
        return ScriptedQueue.pausedUntil(QueueUnderTest.START + millis);
    }

    private void start(TenantRules ofT) {
        test = new KeyedQueue(rules(ofT));
    }

    /** The number of ready messages that count as the members' lag. */
    private long lag() {
        return test.snapshot().figures().largestBacklog();
    }

    @Test
    void aPausedTenantWaitsUntilItsPauseEndsWhileAnotherTenantOfItsBucketContinues() {
        start(pausedFor(2_500));
        test.shareBucket("t.a", "other.a");
        test.join("m", 0);

        test.publish("t.a:1", "t.b:1", "other.a:1", "t.a:2", "other.a:2");
        assertThat(test.workOff()).containsExactly("other.a:1", "other.a:2");
        test.pass(2_499);
        assertThat(test.received()).isEmpty();

        test.pass(1);
        assertThat(test.workOff()).containsExactly("t.a:1", "t.b:1", "t.a:2");
    }

    @Test
    void aTenantContinuesAtOnceWhenAnOperatorEndsItsPause() {
        start(pausedFor(3_600_000));
        test.join("m", 0);
        test.publish("t.a", "t.b");

        test.update(rules(TenantRules.DEFAULT));

        assertThat(test.received()).containsExactly("t.a", "t.b");
    }

    @Test
    void aSecondPauseEndsLikeTheFirst() {
        start(pausedFor(100));
        test.join("m", 0);
        test.publish("t.a");
        test.pass(100);
        test.workOff();

        test.update(rules(pausedFor(200)));
        test.publish("t.b");
        test.pass(100);

        assertThat(test.received()).containsExactly("t.b");
    }

    @Test
    void twoTenantsWhosePausesEndTogetherBothContinue() {
        test = new KeyedQueue(KeyedQueue.withTenants(
                Balance.KEYS, Map.of("t", pausedFor(50), "u", pausedFor(50), "v", pausedFor(20))));
        test.join("m", 0);
        test.publish("t.a", "u.a", "v.a");

        test.pass(20);
        assertThat(test.received()).containsExactly("v.a");
        test.pass(30);
        assertThat(test.received()).containsExactly("t.a", "u.a");
    }

    @Test
    void aTenantAtItsLimitOfUnsettledDeliveriesGetsOneMoreForEachSettlement() {
        start(limited(null, 2));
        test.join("m", 0);

        test.publish("t.a", "t.b", "t.c", "t.d", "other.a");
        assertThat(test.received()).containsExactly("t.a", "t.b", "other.a");

        test.acknowledge("other.a", "t.b");
        assertThat(test.received()).containsExactly("t.c");
        test.settle(Settlement.REJECT, "t.a");
        assertThat(test.received()).containsExactly("t.d");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTenantsMessagesLeaveOneByOneAtItsRate(boolean noAck) {
        start(limited("10/s", UNLIMITED));
        test.join(new Subscription("m", noAck, false, 0, false, 0));
        test.publish("t.a", "t.b", "t.c");

        for (String name : List.of("t.a", "t.b", "t.c")) {
            test.pass(95);
            assertThat(test.received()).containsExactly(name);
            test.pass(10);
        }
    }

    private @Nullable Hold holdOfT() {
        return test.queue
                .statistics()
                .tenants(0, List.of("t"), test.now())
                .backlogs()
                .get(0)
                .hold();
    }

    @Test
    void aRateIsNotBlamedForMessagesThatWaitBehindTheirKey() {
        start(limited("50/s", UNLIMITED));
        test.join("m", 0);
        test.publish("t.hangs:1", "t.hangs:2");

        for (int key = 0; key < 30; key++) {
            test.pass(100);
            test.publish("t.k" + key);
            assertThat(holdOfT()).isNull();
        }
    }

    @ParameterizedTest
    @CsvSource({"50/s, 1000", "1/m, 0", "1/m, 59000"})
    void aRateThatATenantReachesIsTheCauseOfItsWait(String rate, long millis) {
        start(limited(rate, UNLIMITED));
        test.join(new Subscription("m", true, false, 0, false, 0));
        test.publish(IntStream.range(0, 100).mapToObj(key -> "t.k" + key).toArray(String[]::new));

        for (long passed = 0; passed < millis; passed += 10) {
            test.pass(10);
        }

        assertThat(holdOfT()).isEqualTo(Hold.RATE);
    }

    @Test
    void aNewMessageDoesNotPassThoseThatWaitForTheirTenantsRate() {
        start(limited("10/s", UNLIMITED));
        test.join("m", 0);
        test.publish("t.a", "t.b");
        test.passWithoutTimer(150);

        test.publish("t.c");
        test.pass(1_000);

        assertThat(test.received()).containsExactly("t.a", "t.b", "t.c");
    }

    @Test
    void aKeyWithABacklogDoesNotKeepItsTenantsOnlyDeliveryForItself() {
        start(limited(null, 1));
        test.join("m", 0);
        test.publishMany("t.hot:", 30);
        test.publish("t.a", "t.b");

        assertThat(test.work(4)).containsExactly("t.hot:1", "t.hot:2", "t.a", "t.b");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 30})
    void theMembersTakeTurnsAtATenantsLimit(int busyKeys) {
        start(limited(null, 1));
        test.join("busy", 1);
        test.join("other", 1);
        IntStream.range(0, busyKeys).forEach(key -> test.giveTo("busy", "t.busy" + key));
        test.giveTo("other", "t.a", "t.b", "t.c");
        IntStream.range(0, 30).forEach(number -> test.publish("t.busy" + number % busyKeys + ":" + number));
        test.publish("t.a", "t.b", "t.c");

        assertThat(test.work(7)).containsSubsequence("t.a", "t.b", "t.c").doesNotContainSequence("t.a", "t.b");
    }

    @Test
    void aDueRetryGoesBeforeTheTenantsOtherWaitingMessages() {
        RetrySettings retry = KeyedQueue.retryAfter(100);
        test = new KeyedQueue(rules(TenantRules.DEFAULT).retry(retry));
        test.shareBucket("t.failing", "t.neighbour");
        test.join("m", 1);
        test.publish("t.failing", "t.a", "t.b", "t.neighbour");
        test.update(rules(pausedFor(100)).retry(retry));
        test.settle(Settlement.REQUEUE, "t.failing");

        test.pass(100);

        assertThat(test.workOff()).hasSize(4).startsWith("t.failing");
    }

    @Test
    void aGetTakesAMessageOfATenantThatMayDeliver() {
        start(pausedFor(100));
        test.publish("other.a", "t.a", "other.b", "other.c", "t.b");
        assertThat(Arrays.asList(test.get(), test.get())).containsExactly("other.a", "other.b");

        test.pass(100);

        assertThat(Arrays.asList(test.get(), test.get(), test.get(), test.get()))
                .containsExactly("t.a", "other.c", "t.b", null);
    }

    @Test
    void aRetirementFetchesBeyondATenantsLimitButNotDuringItsPause() {
        start(limited(null, 1));
        test.publish("t.a", "t.b", "t.c");
        assertThat(Arrays.asList(test.get(), test.get())).containsExactly("t.a", null);

        test.queue.pauseConsumers(true, test.now());
        assertThat(test.get()).isEqualTo("t.b");

        test.update(rules(pausedFor(100)));
        assertThat(test.get()).isNull();
    }

    @Test
    void aTenantsBacklogIsLagAgainASecondAfterItWasLastHeldBack() {
        start(pausedFor(500));
        test.join("m", 1);
        test.publish("other.a", "t.a", "t.b");
        assertThat(lag()).isZero();

        test.pass(999);
        assertThat(lag()).isZero();
        test.pass(1);
        assertThat(lag()).isEqualTo(2);
    }

    @Test
    void theBacklogOfATenantThatWasHeldBackWithinTheLastSecondIsNoLag() {
        start(pausedFor(500));
        test.publish("other.a");
        test.join("m", 1);
        test.pass(400);
        test.publish("t.a", "t.b");

        test.pass(600);

        assertThat(lag()).isZero();
    }

    @Test
    void aPausedTenantsBacklogIsNoLagHoweverLongThePauseLasts() {
        start(pausedFor(60_000));
        test.join("m", 1);
        test.publish("t.a", "t.b");

        test.pass(5_000);

        assertThat(lag()).isZero();
    }

    @Test
    void aQueueAtRestSetsNoTimer() {
        start(limited("10/s", UNLIMITED));
        test.join(new Subscription("m", true, false, 0, false, 0));
        test.publish("t.a", "t.b");

        test.pass(1_000);

        assertThat(test.queue.nextDeadline()).isEqualTo(QueueEntry.NEVER);
    }
}
