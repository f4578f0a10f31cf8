package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.ScriptedQueue.NOTHING;
import static io.jumpmq.broker.queue.ScriptedQueue.elastic;
import static io.jumpmq.broker.queue.ScriptedQueue.key;
import static io.jumpmq.broker.queue.ScriptedQueue.names;
import static io.jumpmq.broker.queue.ScriptedQueue.plain;
import static io.jumpmq.broker.queue.ScriptedQueue.withTenants;
import static io.jumpmq.broker.queue.port.DeliveryRequest.Verb.BACK_OFF;
import static io.jumpmq.broker.queue.port.DeliveryRequest.Verb.EXTEND;
import static io.jumpmq.broker.queue.port.DeliveryRequest.Verb.POSTPONE;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.DeliveryRequest;
import io.jumpmq.broker.queue.port.DeliveryRequest.Outcome;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.stats.TenantFigures.Hold;
import io.jumpmq.broker.queue.stats.Verdict;
import io.jumpmq.broker.queue.stats.Verdict.Kind;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What a queue does when a worker asks for more time, postpones a message or backs off. */
class WorkerRequestsTest {
    private static final ElasticSettings FEW_BUCKETS =
            new ElasticSettings(16, null, null, ElasticSettings.PER_KEY, 0, 0, Map.of(), Balance.KEYS, null);

    private ScriptedQueue test = new ScriptedQueue(elastic());

    private void deliver(Rules rules, int prefetch, String... messages) {
        test = new ScriptedQueue(rules);
        test.consume("c", prefetch);
        test.publish(messages);
    }

    private static Rules rules(String type) {
        return switch (type) {
            case "plain" -> plain();
            case "elastic" -> elastic();
            default -> withTenants(Map.of());
        };
    }

    // Postponing.

    @Test
    void aPostponedKeyWaitsWithoutAFailureWhileOthersContinue() {
        deliver(elastic(), 1, "a#1", "a#2", "b");
        assertThat(test.request(POSTPONE, "a#1", 600_000)).isEqualTo(Outcome.DONE);
        test.ack("b");
        assertThat(test.review(120).kind()).isEqualTo(Kind.KEEPS_UP);
        assertThat(test.stuckKeys()).isEmpty();
        assertThat(test.queue.keys().figures().postponedKeys()).isOne();
        assertThat(test.failures().attempts()).isZero();

        assertThat(test.awaitDelivery()).isEqualTo(480_000);
        assertThat(test.delivery("a#1").deliveryCount()).isZero();
        assertThat(test.queue.keys().figures().postponedKeys()).isZero();
        test.ack("a#1", "a#2");
        assertThat(test.queue.statistics().footprint()).isZero();
    }

    @Test
    void postponementsOfManyKeysAreNoOutageAndNeverReachTheDeliveryLimit() {
        deliver(elastic().deliveryLimit(1), 50, names("k", 20));
        for (int round = 0; round < 30; round++) {
            assertThat(test.held()).hasSize(20);
            test.held().forEach(name -> test.request(POSTPONE, name, 1_000));
            test.pass(1_000);
        }
        assertThat(test.hasOutage()).isFalse();
    }

    private void deliverWithRoomForTwoKeys(Rules rules, String... messages) {
        test = new ScriptedQueue(rules);
        test.limitParkedKeys(2);
        test.consume("c", 200);
        test.publish(messages);
    }

    @Test
    void withoutMemoryAPostponedKeyHoldsItsBucketUntilItIsDueAndIsNotRepeated() {
        deliverWithRoomForTwoKeys(elastic().elastic(FEW_BUCKETS), "a", "b", "further");
        test.request(POSTPONE, "a", 900_000);
        test.request(POSTPONE, "b", 900_000);

        assertThat(test.request(POSTPONE, "further", 600_000)).isEqualTo(Outcome.DONE);
        test.publish(names("k", 100));
        assertThat(test.queue.keys().figures().heldBuckets()).isOne();
        assertThat(test.held()).hasSizeBetween(80, 99);
        test.held().forEach(test::ack);

        assertThat(test.awaitDelivery()).isEqualTo(600_000);
        assertThat(test.held()).startsWith("further").hasSizeGreaterThan(1);
        assertThat(test.failures().attempts()).isZero();
    }

    @Test
    void heldBucketsContinueWithinASecondOfGettingMemory() {
        deliverWithRoomForTwoKeys(elastic().elastic(FEW_BUCKETS), names("unwanted", 100));
        test.held().forEach(name -> test.request(POSTPONE, name, 600_000));
        test.publish(names("k", 100));
        assertThat(test.held()).hasSizeLessThan(10);

        test.limitParkedKeys(1_000);
        test.pass(1_000);

        assertThat(test.held()).containsExactlyInAnyOrder(names("k", 100));
        assertThat(test.queue.keys().figures().heldBuckets()).isZero();
    }

    @Test
    void aPlainQueueNeedsNoKeyMemory() {
        deliverWithRoomForTwoKeys(plain(), "a", "b", "c");
        for (String name : test.held()) {
            assertThat(test.request(POSTPONE, name, 600_000)).isEqualTo(Outcome.DONE);
        }
        assertThat(test.awaitDelivery()).isEqualTo(600_000);
    }

    private void beginOutage(String type, int keys) {
        deliver(rules(type), 10, names("t/k", keys));
        for (int step = 0; step < 600; step++) {
            test.failHeld();
            test.pass(100);
        }
        test.failHeld();
        assertThat(test.hasOutage()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"elastic, 20", "elastic, 300", "tenants, 20", "tenants, 300"})
    void postponedProbesDoNotDelayTheNextProbe(String type, int keys) {
        beginOutage(type, keys);
        test.awaitDelivery();
        for (int postponed = 0; postponed < keys - 10; postponed++) {
            assertThat(test.held()).as("after %d postponements", postponed).isNotEmpty();
            test.request(POSTPONE, test.held().get(0), 600_000);
        }
    }

    @Test
    void postponingUntriedKeysInAnOutageSendsNoFurtherRetries() {
        beginOutage("elastic", 20);
        test.publish("new");
        test.request(POSTPONE, "new", 600_000);
        assertThat(test.held()).isEmpty();
    }

    @Test
    void aKeyThatHasFailedDoesNotCountAsPostponedInABackOff() {
        deliver(elastic(), 1, "a");
        test.fail("a");
        test.awaitDelivery();
        test.request(BACK_OFF, "a", 5_000);
        test.pass(1_000);
        assertThat(test.held()).isEmpty();
        assertThat(test.queue.keys().figures().postponedKeys()).isZero();
    }

    @Test
    void aPostponementInterruptsAKeysFailuresButKeepsTheirCount() {
        deliver(elastic(), 1, "a");
        test.fail("a");
        test.awaitDelivery();
        test.request(POSTPONE, "a", 5_000);
        assertThat(test.stuckKeys()).isEmpty();
        test.awaitDelivery();
        assertThat(test.delivery("a").deliveryCount()).isOne();
        test.fail("a");
        assertThat(test.stuckKeys()).containsExactly("a");
        assertThat(test.stuck("a").ageMillis()).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"elastic", "tenants"})
    void aPostponementSurvivesAFailoverForConsumersAndGets(String type) {
        deliver(rules(type), 2, "t/a", "t/b", "t/c");
        test.request(POSTPONE, "t/a", 60_000);
        test.request(POSTPONE, "t/b", 90_000);
        test.failOver();
        test.consume("c", 1);
        assertThat(test.held()).containsExactly("t/c");

        test.failOver();
        List<String> fetched = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            test.queue.awaitsLoad(false, test.now);
            test.pass(0);
            fetched.add(test.get());
        }
        assertThat(fetched).containsOnly("t/c", null);
        test.consume("c", 5);
        assertThat(test.awaitDelivery()).isEqualTo(60_000);
        assertThat(test.awaitDelivery()).isEqualTo(30_000);
    }

    @Test
    void anOperatorsRetryEndsAPostponementForGood() {
        deliver(elastic(), 1, "a");
        test.request(POSTPONE, "a", 600_000);
        assertThat(test.queue.keys().actOnAll(KeyOperations.Action.RETRY, test.now))
                .isZero();
        test.queue.keys().retry(key("a"), test.now);
        assertThat(test.held()).containsExactly("a");
        test.failOver();
        test.consume("c", 1);
        assertThat(test.held()).containsExactly("a");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void pausingAndResumingAKeyKeepsItsPostponement(boolean failsOver) {
        deliver(elastic(), 1, "a");
        test.request(POSTPONE, "a", 600_000);
        test.queue.keys().pause(key("a"), test.now);
        if (failsOver) {
            test.failOver();
            test.consume("c", 1);
        }
        assertThat(test.queue.keys().resume(key("a"), test.now)).isEqualTo(KeyOperations.Outcome.DONE);
        assertThat(test.held()).isEmpty();
        assertThat(test.queue.keys().figures().stuckKeys()).isZero();
        assertThat(test.awaitDelivery()).isEqualTo(600_000);
    }

    @Test
    void aRetryOutlastsAFailoverBeforeTheDelivery() {
        deliver(elastic(), 1, "a");
        test.request(POSTPONE, "a", 600_000);
        test.failOver();
        test.queue
                .keys()
                .find(
                        key("a"),
                        KeyOperations.ANY_POSITION,
                        found -> assertThat(test.queue.keys().endPostponement(found, test.now))
                                .isTrue());
        test.pass(0);
        test.failOver();
        test.consume("c", 1);
        assertThat(test.held()).containsExactly("a");
    }

    @Test
    void postponedMessagesAloneNeedNoConsumer() {
        deliver(elastic(), 1, "a");
        test.request(POSTPONE, "a", 600_000);
        test.crash("c");
        assertThat(test.review(10)).isEqualTo(Verdict.IDLE);
        test.publish("b");
        assertThat(test.review(10).kind()).isEqualTo(Kind.NO_CONSUMERS);
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "elastic", "tenants"})
    void aRetirementWaitsForABackOffButNotForItsGradualStart(String type) {
        deliver(rules(type), 1, "t/a", "t/b");
        test.request(BACK_OFF, "t/a", 60_000);
        test.queue.pauseConsumers(true, test.now);
        assertThat(test.get()).isNull();
        test.pass(60_000);
        assertThat(Arrays.asList(test.get(), test.get())).containsExactlyInAnyOrder("t/a", "t/b");
    }

    @Test
    void aPausedKeyIsStuckOnlyUntilItsPauseEnds() {
        deliver(elastic(), 1, "a");
        test.request(POSTPONE, "a", 60_000);
        test.queue.keys().pause(key("a"), test.now + 10_000, test.now);
        assertThat(test.stuckKeys()).containsExactly("a");
        test.pass(10_000);
        assertThat(test.stuckKeys()).isEmpty();
        assertThat(test.awaitDelivery()).isEqualTo(50_000);
    }

    @Test
    void aPostponedMessagesTtlKeepsRunning() {
        deliver(elastic().messageTtl(10_000), 1, "a#1");
        test.request(POSTPONE, "a#1", 600_000);
        test.pass(5_000);
        test.publish("a#2");
        assertThat(test.awaitDelivery()).isEqualTo(5_000);
        assertThat(test.held()).containsExactly("a#2");
    }

    @Test
    void aRequestForADeliveryThatHasEndedChangesNothing() {
        deliver(elastic(), 1, "a", "b");
        Delivery acknowledged = test.delivery("a");
        test.ack("a");
        for (DeliveryRequest.Verb verb : DeliveryRequest.Verb.values()) {
            assertThat(test.queue.requests().apply(acknowledged, new DeliveryRequest(verb, 5_000), test.now))
                    .isEqualTo(Outcome.NOT_HELD);
        }
        test.ack("b");
        test.publish("c");
        assertThat(test.held()).containsExactly("c");
    }

    // Backing off.

    @Test
    void aTenantBacksOffWhileTheOthersContinue() {
        deliver(withTenants(Map.of()), 5, "t/a");
        test.request(BACK_OFF, "t/a", 30_000);
        test.publish("t/b", "u/c");
        test.ack("u/c");
        assertThat(test.get()).isNull();
        assertThat(test.hold("t")).isEqualTo(Hold.BACK_OFF);
        Verdict verdict = test.review(20);
        assertThat(verdict.kind()).isEqualTo(Kind.KEEPS_UP);
        assertThat(verdict.neededConsumers()).isLessThanOrEqualTo(1);
        assertThat(test.stuckKeys()).isEmpty();
        assertThat(test.awaitDelivery()).isEqualTo(10_000);
    }

    @ParameterizedTest
    @ValueSource(strings = {"elastic", "tenants"})
    void aBackOffOnlyGrowsUpToTheMaximumDelayAndSurvivesAFailover(String type) {
        deliver(rules(type), 5, "t/a", "t/b", "t/c");
        test.request(BACK_OFF, "t/a", 1_000);
        test.request(BACK_OFF, "t/b", 3_600_000);
        test.request(BACK_OFF, "t/c", 2_000);
        test.pass(4_000);
        test.failOver();
        test.consume("c", 5);
        assertThat(test.awaitDelivery()).isEqualTo(60_000);
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "elastic", "tenants"})
    void deliveriesStartGraduallyAndTheBackOffThenLeavesNoRecord(String type) {
        deliver(rules(type), 1_000, "t/a");
        Set<Long> records = Set.copyOf(test.queue.states().positions());
        test.request(BACK_OFF, "t/a", 1_000);
        test.publish(names("t/k", 500));
        test.pass(1_250);
        assertThat(test.held()).hasSizeBetween(4, 8);
        for (int millis = 0; millis < 2_000; millis += 10) {
            test.ack(test.held().toArray(String[]::new));
            test.pass(10);
        }
        assertThat(test.queue.ready()).isZero();
        test.pass(60_000);
        assertThat(test.queue.states().positions()).isEqualTo(records);
    }

    @Test
    void aQueueThatBacksOffSaysSoAndAsksForNoConsumers() {
        deliver(elastic(), 1, names("k", 1_000));
        test.request(BACK_OFF, test.held().get(0), 60_000);
        Verdict verdict = test.review(50);
        assertThat(verdict.kind()).isEqualTo(Kind.BACKING_OFF);
        assertThat(verdict.neededConsumers()).isOne();
        assertThat(test.queue.requests().backOffMillis(test.now)).hasValue(10_000);
    }

    @Test
    void aBackOffLeavesAPauseAloneAndAResumeEndsBoth() {
        deliver(elastic(), 5, "a", "b");
        test.queue.pause(Long.MAX_VALUE, test.now);
        test.request(BACK_OFF, "a", 1_000);
        assertThat(test.awaitDelivery()).isEqualTo(NOTHING);
        test.request(BACK_OFF, "b", 60_000);
        test.queue.resume(test.now);
        test.failOver();
        test.consume("c", 5);
        test.pass(1_000);
        assertThat(test.held()).containsExactlyInAnyOrder("a", "b");
    }

    @Test
    void aMessageThatHasBackedOffGoesBeforeItsTenantsBacklog() {
        deliver(withTenants(Map.of()), 1, "t/refused");
        test.publish(names("t/k", 100));
        test.request(BACK_OFF, "t/refused", 1_000);
        assertThat(test.queue.keys().figures().postponedKeys()).isZero();
        test.awaitDelivery();
        assertThat(test.held()).containsExactly("t/refused");
    }

    @Test
    void twoBackOffsInARowSlowATenantOnlyForSeconds() {
        deliver(withTenants(Map.of()), 1, names("t/k", 1_000));
        test.request(BACK_OFF, test.held().get(0), 1_000);
        for (int i = 0; i < 2; i++) {
            test.awaitDelivery();
            test.ack(test.held().get(0));
        }
        test.awaitDelivery();
        test.request(BACK_OFF, test.held().get(0), 1_000);
        for (int millis = 0; millis < 10_000; millis += 5) {
            test.ack(test.held().toArray(String[]::new));
            test.pass(5);
        }
        assertThat(test.queue.ready()).isLessThan(200);
    }

    @Test
    void anOperatorEndsOneTenantsBackOff() {
        deliver(withTenants(Map.of()), 5, "t/a", "u/b");
        test.request(BACK_OFF, "t/a", 60_000);
        test.request(BACK_OFF, "u/b", 60_000);
        test.queue.requests().endBackOff("t", test.now);
        test.pass(1_000);
        assertThat(test.held()).containsExactly("t/a");
    }

    /** The service counts calls in each second of its clock. An accepted call takes 50 ms, and a refused one 5 ms. */
    @ParameterizedTest
    @ValueSource(ints = {5, 100})
    void aLimitedTenantGetsMostOfItsQuotaAndFewRefusals(int perSecond) {
        deliver(withTenants(Map.of()), 20, names("t/k", 70 * perSecond));
        Map<Long, Integer> calls = new HashMap<>();
        Map<String, Long> ends = new HashMap<>();
        Set<String> refused = new HashSet<>();
        int accepted = 0;
        for (int millis = 0; millis < 60_000; millis += 5) {
            for (String name : test.held()) {
                if (!ends.containsKey(name)) {
                    boolean isAccepted = calls.merge(test.now / 1_000, 1, Integer::sum) <= perSecond;
                    ends.put(name, test.now + (isAccepted ? 50 : 5));
                    if (!isAccepted) {
                        refused.add(name);
                    }
                } else if (ends.get(name) <= test.now) {
                    ends.remove(name);
                    if (refused.remove(name)) {
                        test.request(BACK_OFF, name, 1_000);
                    } else {
                        accepted++;
                        test.ack(name);
                    }
                }
            }
            test.pass(5);
        }
        int all = calls.values().stream().mapToInt(Integer::intValue).sum();
        assertThat(accepted).isGreaterThan(60 * perSecond * 7 / 10);
        assertThat(all - accepted).isLessThan(all / 5);
    }

    // Extending.

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aConsumerWithAnExtensionDoesNotCountAsHanging(boolean extend) {
        deliver(elastic(), 3, "first");
        test.pass(10);
        test.ack("first");
        test.review(2);
        test.publish("long", "prefetched#1", "long#2");
        if (extend) {
            assertThat(test.request(EXTEND, "long", 600_000)).isEqualTo(Outcome.DONE);
        }
        Verdict verdict = test.review(120);
        assertThat(verdict.isStall() || verdict.kind() == Kind.STUCK_KEYS)
                .as("%s", verdict)
                .isEqualTo(!extend);
        assertThat(test.queue.keys().figures().overdueKeys()).isEqualTo(extend ? 0 : 2);
    }
}
