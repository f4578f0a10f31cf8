package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.ScriptedQueue.elastic;
import static io.jumpmq.broker.queue.ScriptedQueue.key;
import static io.jumpmq.broker.queue.ScriptedQueue.names;
import static io.jumpmq.broker.queue.ScriptedQueue.retry;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.queue.settings.RetrySettings.Incidents;
import io.jumpmq.broker.queue.stats.StuckKey;
import io.jumpmq.broker.queue.stats.StuckKey.Exemption;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The rules of a queue's outage, one at a time and with exact times. {@link OutageTest} runs whole incidents. */
class OutageRulesTest {
    private static final String[] KEYS = names("k", 5);

    private final ScriptedQueue test = new ScriptedQueue(elastic().deliveryLimit(1));

    /** Five keys fail for seven seconds. */
    private void beginOutage() {
        test.consume("c", 0);
        test.publish(KEYS);
        test.keepFailing(KEYS);
        assertThat(test.hasOutage()).isTrue();
    }

    /** Also empties the budget, so that only probes follow. */
    private void beginOutageWithBacklog() {
        beginOutage();
        test.publish(names("e", 150 - 5));
        test.failHeld();
        test.publish(names("n", 25));
        assertThat(test.held()).isEmpty();
    }

    private String awaitProbe() {
        assertThat(test.awaitDelivery()).isBetween(0L, 5_000L);
        assertThat(test.held()).hasSize(1);
        return test.held().get(0);
    }

    /** Five keys fail through gets, and again five seconds later. Their next retries are due in 16 s. */
    private void failGets() {
        RetrySettings slow = new RetrySettings(
                RetrySettings.Type.ALL, 4_000, 64_000, 4, false, true, 0, new Incidents(true, true, true, false));
        test.update(elastic().deliveryLimit(1).retry(slow));
        test.publish(KEYS);
        getAndFail(KEYS);
        test.pass(5_000);
        getAndFail(KEYS);
    }

    private void getAndFail(String... keys) {
        for (String expected : keys) {
            assertThat(test.get()).isEqualTo(expected);
            test.fail(expected);
        }
    }

    // During an outage.

    @Test
    void failedKeysTakeTurnsAsProbesUnlessTheyArePausedAndNoFailureCounts() {
        beginOutage();
        test.queue.keys().pause(key("k1"), test.now);

        for (String expected : List.of("k0", "k2", "k3", "k4", "k0", "k2")) {
            assertThat(awaitProbe()).isEqualTo(expected);
            assertThat(test.delivery(expected).deliveryCount()).isLessThan(2);
            test.fail(expected);
        }

        assertThat(test.output.deadLetters).isEmpty();
        assertThat(test.stuck("k0").awaitsEndOfOutage()).isTrue();
        assertThat(test.stuck("k1").awaitsEndOfOutage()).isFalse();
        assertThat(test.failures().outageSinceMillis()).isEqualTo(ScriptedQueue.START);
    }

    @Test
    void aPausedKeyDoesNotUseUpAProbe() {
        beginOutage();

        test.queue.keys().pause(key("k0"), test.now);

        assertThat(test.awaitDelivery()).isEqualTo(250);
    }

    @Test
    void theNewestUntriedKeyIsTheFirstProbe() {
        beginOutageWithBacklog();

        assertThat(test.awaitDelivery()).isEqualTo(250);
        assertThat(test.held()).containsExactly("n24");
    }

    @Test
    void aRetryThatBecomesDueWaitsForTheEndOfTheOutage() {
        test.consume("c", 0);
        test.publish(names("k", 150));
        test.failHeld();

        test.pass(1_000);

        assertThat(test.held()).hasSizeLessThan(5);
        assertThat(test.stuck("k9").awaitsEndOfOutage()).isTrue();
    }

    @Test
    void anOperatorsRetryIsSentAtOnce() {
        beginOutage();
        test.publish(names("n", 145));
        test.failHeld();

        test.queue.keys().retry(key("k3"), test.now);

        assertThat(test.held()).containsExactly("k3");
    }

    @ParameterizedTest
    @ValueSource(strings = {"k0", "k1", "k2", "k3", "k4"})
    void anOperatorsRetryGoesBeforeTheUntriedKeysOfOtherConsumers(String name) {
        beginOutageWithBacklog();
        test.consume("second", 0);
        test.consume("third", 0);

        test.queue.keys().retry(key(name), test.now);

        assertThat(test.held()).containsExactly(name);
    }

    // Unanswered probes.

    @ParameterizedTest
    @CsvSource({"0, 2000", "1500, 3000", "10000, 20000"})
    void theLimitRisesIfProbesStayUnansweredTwiceAsLongAsAFailureTook(long failureMillis, long silenceMillis) {
        test.consume("c", 0);
        test.publish(names("k", 150));
        test.pass(failureMillis);
        test.failHeld();
        test.publish(names("n", 200));
        awaitProbe();

        test.pass(silenceMillis - 1);
        int probes = test.held().size();
        test.pass(1);

        assertThat(probes).isLessThan(70);
        assertThat(test.held()).hasSize(probes + 4);
        assertThat(test.hasOutage()).isTrue();
        assertThat(test.failures().isThrottled()).isFalse();
    }

    @ParameterizedTest
    @EnumSource(names = {"REQUEUE", "REJECT", "DEPARTURE"})
    void probesResumeWhenSuchADeliveryDoesNotSucceed(Settlement how) {
        beginOutageWithBacklog();
        String probe = awaitProbe();
        test.pass(10_000);
        assertThat(test.held()).hasSize(175);

        test.settle(how, probe);
        test.publish("later");

        assertThat(test.held()).doesNotContain("later");
        assertThat(test.awaitDelivery()).isBetween(250L, 5_000L);
    }

    // The end of an outage.

    @Test
    void anAcknowledgementEndsTheOutageAndAllKeysFollowStepByStep() {
        beginOutageWithBacklog();

        test.ack(awaitProbe());
        assertThat(test.hasOutage()).isFalse();
        assertThat(test.failures().isThrottled()).isTrue();
        assertThat(test.held()).hasSize(4);

        test.pass(200);
        assertThat(test.held()).hasSize(174);
        assertThat(test.failures().isThrottled()).isFalse();
    }

    @Test
    void theEndOfAnOutageMakesDelayedRetriesDueAndExcusesTheirNextFailure() {
        test.consume("c", 0);
        test.publish(names("k", 150));
        test.failHeld();
        test.ack(awaitProbe());
        test.pass(100);
        assertThat(test.held()).hasSize(149);

        test.fail("k0");
        assertThat(test.stuck("k0").exemption()).isEqualTo(Exemption.OUTAGE);
        assertThat(test.awaitDelivery()).isEqualTo(2_000);

        test.ack("k1");
        test.fail("k0");
        assertThat(test.output.deadLetters).containsExactly("k0 delivery_limit");
    }

    @Test
    void failuresDuringTheRecoveryDoNotStopItWhileTheBudgetLasts() {
        beginOutageWithBacklog();
        test.ack(awaitProbe());

        test.failHeld();
        test.awaitDelivery();
        test.failHeld();
        test.pass(20);

        assertThat(test.held()).hasSizeGreaterThan(16);
        assertThat(test.hasOutage()).isFalse();
    }

    @Test
    void keysThatHaveFailedBesideSuccessesBeginAnotherOutageIfOneOfThemHasRecovered() {
        beginOutage();
        test.publish("recovers");
        test.fail("recovers");
        test.publish(names("healthy", 5));
        test.ack("healthy0");
        test.pass(100);
        test.ack("healthy1", "healthy2", "healthy3", "healthy4", "recovers");

        test.fail(KEYS);
        test.pass(8_000);
        test.failHeld();

        assertThat(test.hasOutage()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"1, true", "0, false"})
    void aCallThatBeganBeforeTheOutageRefillsTheBudgetButDoesNotEndIt(long earlierMillis, boolean staysOn) {
        test.consume("c", 0);
        test.publish("slow");
        test.pass(earlierMillis);
        test.publish(names("k", 150));
        test.fail(names("k", 150));
        test.publish(names("n", 20));

        test.ack("slow");
        test.pass(200);

        assertThat(test.held()).contains(names("n", 20));
        assertThat(test.hasOutage()).isEqualTo(staysOn);
    }

    @Test
    void aDeliveryWithoutAcknowledgementEndsTheOutageAtOnce() {
        beginOutage();
        test.crash("c");
        test.consumeWithoutAck("auto");

        test.awaitDelivery();

        assertThat(test.hasOutage()).isFalse();
        assertThat(test.held()).containsExactlyInAnyOrder(KEYS);
    }

    @Test
    void aDeliveryWithoutAcknowledgementAlsoEndsTheRecovery() {
        beginOutageWithBacklog();
        test.ack(awaitProbe());
        test.crash("c");
        test.consumeWithoutAck("auto");

        test.awaitDelivery();

        assertThat(test.failures().isThrottled()).isFalse();
    }

    @Test
    void turningDetectionOffReleasesAllKeysAndCountsTheirFailures() {
        beginOutageWithBacklog();

        test.update(elastic().deliveryLimit(1).retry(retry(Incidents.NONE)));
        assertThat(test.held()).hasSize(175);

        test.fail("k0");
        assertThat(test.output.deadLetters).containsExactly("k0 delivery_limit");
    }

    @Test
    void theOutageEndsOnceFewerThanFiveFailingKeysAreLeft() {
        beginOutage();

        test.settle(Settlement.REJECT, awaitProbe());
        test.pass(1_000);

        assertThat(test.hasOutage()).isFalse();
        assertThat(test.held()).containsExactlyInAnyOrder("k1", "k2", "k3", "k4");
    }

    @Test
    void anOutageWhoseFirstMessagesWereGivenUpLastsWhileOneKeyFails() {
        test.update(elastic().deliveryLimit(0));
        test.consume("c", 0);
        for (String name : KEYS) {
            test.publish(name);
            test.fail(name);
        }
        for (int i = 0; i < 5; i++) {
            test.awaitDelivery();
            test.fail("k4");
        }
        assertThat(test.output.deadLetters).hasSize(4);
        assertThat(test.hasOutage()).isTrue();

        test.queue.purge();
        test.pass(250);
        assertThat(test.hasOutage()).isFalse();
    }

    @Test
    void aDeletedQueueHasNoOutageAndNoTimer() {
        beginOutage();

        test.queue.delete();

        assertThat(test.hasOutage()).isFalse();
        assertThat(test.queue.nextDeadline()).isEqualTo(Long.MAX_VALUE);
        assertThat(test.stuckKeys()).isEmpty();
    }

    // Gets.

    @Test
    void anAcknowledgedGetFreesOneKeyButEndsNoOutageOfTheConsumers() {
        beginOutage();
        test.crash("c");
        test.publish("moved");

        test.ack(test.get());

        assertThat(test.get()).isEqualTo("k0");
        assertThat(test.get()).isNull();
        assertThat(test.hasOutage()).isTrue();
    }

    @Test
    void aGetThatFailsDuringAnOutageOfTheConsumersIsExcused() {
        beginOutage();
        test.crash("c");
        test.publish("fetched");

        getAndFail("fetched");

        assertThat(test.stuck("fetched"))
                .returns(Exemption.OUTAGE, StuckKey::exemption)
                .returns(1_000L, StuckKey::nextAttemptInMillis);
    }

    @Test
    void whileAllGetsFailNothingCountsAndOneRetryComesEarlyEveryFiveSeconds() {
        failGets();
        assertThat(test.output.deadLetters).isEmpty();
        assertThat(test.hasOutage()).isFalse();
        assertThat(test.stuck("k0").nextAttemptInMillis()).isEqualTo(5_000);
        assertThat(test.stuck("k1").nextAttemptInMillis()).isEqualTo(16_000);

        test.pass(5_000);
        getAndFail("k0");
        assertThat(test.stuck("k0").nextAttemptInMillis()).isEqualTo(5_000);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anySuccessThenMakesAllRetriesDue(boolean byGet) {
        failGets();
        test.publish("healthy");
        if (byGet) {
            test.get();
        }
        test.consume("c", 0);

        test.ack("healthy");

        assertThat(test.held()).containsExactlyInAnyOrder(KEYS);
    }

    @Test
    void theFailuresOfGetsCountAgainAfterASuccess() {
        failGets();
        test.publish("healthy", "bad");
        test.get();
        test.get();
        test.ack("healthy");

        test.fail("bad");

        assertThat(test.stuck("bad").exemption()).isNull();
    }

    @Test
    void theFailuresOfGetsCountAgainOnceTheFailingMessagesHaveLeft() {
        failGets();
        test.queue.purge();
        test.publish("bad");

        getAndFail("bad");

        assertThat(test.stuck("bad").exemption()).isNull();
    }

    @Test
    void withoutAnOutageASuccessBringsNoRetryForward() {
        test.publish("bad", "fetched", "consumed");
        getAndFail("bad");

        test.ack(test.get());
        test.consume("c", 0);
        test.ack("consumed");

        assertThat(test.awaitDelivery()).isEqualTo(1_000);
    }

    // Before five keys have failed.

    @Test
    void noFailureCountsFromTheFifthKeyOn() {
        test.consume("c", 0);
        test.publish(names("k", 6));

        test.fail(names("k", 6));

        assertThat(test.stuck("k3").exemption()).isNull();
        assertThat(test.stuck("k4").exemption()).isEqualTo(Exemption.OUTAGE);
        assertThat(test.hasOutage()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMessageIsNotGivenUpWhileAnotherKeyMayYetFailOrSucceed(boolean hasNewLeader) {
        test.consume("c", 0);
        test.publish("bad", "slow");
        test.fail("bad");
        if (hasNewLeader) {
            test.failOver();
            test.consume("c", 0);
        }
        test.pass(1_000);

        test.fail("bad");
        assertThat(test.output.deadLetters).isEmpty();

        test.ack("slow");
        test.publish("next");
        test.awaitDelivery();
        test.fail("bad");
        assertThat(test.output.deadLetters).containsExactly("bad delivery_limit");
    }

    @Test
    void theLaterMessagesOfItsOwnKeyDoNotKeepItFromBeingGivenUp() {
        test.consume("c", 0);
        test.publish("bad#1", "bad#2");
        test.fail("bad#1");
        test.awaitDelivery();

        test.fail("bad#1");

        assertThat(test.output.deadLetters).containsExactly("bad#1 delivery_limit");
    }

    @Test
    void untriedKeysGoBeforeRetriesUntilFiveHaveFailed() {
        test.consume("c", 1);
        test.publish(names("k", 10));

        for (String expected : KEYS) {
            test.pass(1_000);
            assertThat(test.failHeld()).containsExactly(expected);
        }

        assertThat(test.held()).singleElement().isIn((Object[]) KEYS);
    }

    @Test
    void aRetryYieldsOnlyBrieflyToKeysThatCannotLeave() {
        test.consume("c", 0);
        test.publish("bad", "hangs#1", "hangs#2");

        test.fail("bad");

        assertThat(test.awaitDelivery()).isEqualTo(1_500);
    }

    @Test
    void aNewLeaderCountsTheFailuresBelowTheLimit() {
        test.update(elastic().deliveryLimit(5));
        test.consume("c", 0);
        test.publish("bad");
        test.fail("bad");
        test.failOver();
        test.consume("c", 0);

        for (int failures = 2; failures <= 3; failures++) {
            test.fail("bad");
            test.awaitDelivery();
            assertThat(test.delivery("bad").deliveryCount()).isEqualTo(failures);
        }
    }

    @Test
    void rejectedProbesUseUpTheBudgetAsFailuresDo() {
        beginOutage();
        for (int i = 0; i < 150 - 5; i++) {
            test.publish("e" + i);
            test.settle(Settlement.REJECT, "e" + i);
        }

        test.publish("next");

        assertThat(test.held()).isEmpty();
    }

    @Test
    void rejectionsOutsideAnOutageCostNothing() {
        test.consume("c", 0);
        test.publish(names("e", 150));
        test.settle(Settlement.REJECT, names("e", 150));
        test.publish(KEYS);
        test.keepFailing(KEYS);

        test.publish("next");

        assertThat(test.held()).containsExactly("next");
    }

    @Test
    void turningDetectionOffAndOnRestoresTheWholeBudget() {
        beginOutageWithBacklog();
        test.update(elastic().deliveryLimit(1).retry(ScriptedQueue.retry(Incidents.NONE)));
        test.update(elastic().deliveryLimit(1));

        test.failHeld();
        test.publish("next");

        assertThat(test.held()).contains("next");
    }
}
