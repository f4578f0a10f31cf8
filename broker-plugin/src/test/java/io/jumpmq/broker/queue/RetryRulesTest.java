package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.ScriptedQueue.buckets;
import static io.jumpmq.broker.queue.ScriptedQueue.elastic;
import static io.jumpmq.broker.queue.ScriptedQueue.key;
import static io.jumpmq.broker.queue.ScriptedQueue.names;
import static io.jumpmq.broker.queue.ScriptedQueue.plain;
import static io.jumpmq.broker.queue.ScriptedQueue.retry;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.queue.settings.RetrySettings.Incidents;
import io.jumpmq.broker.queue.stats.StuckKey;
import io.jumpmq.broker.queue.stats.StuckKey.State;
import io.jumpmq.metrics.QueueEvent;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What an unsuccessful attempt costs a message, and when the message is delivered again. */
class RetryRulesTest {
    private static final Incidents JITTER = new Incidents(true, true, true, true);

    private ScriptedQueue test = new ScriptedQueue(elastic());

    private void deliver(Rules rules, String... messages) {
        test = new ScriptedQueue(rules);
        test.consume("c", 0);
        test.publish(messages);
    }

    private long failAndAwait(String name) {
        test.fail(name);
        return test.awaitDelivery();
    }

    private void chooseTime(String name, long millis) {
        Delivery delivery = test.delivery(name);
        test.queue.annotate(delivery, delivery.message().header().with(RetrySettings.DELIVERY_TIME, millis), test.now);
    }

    /** Ends the only consumer three times, the last time during the trial of the message that it has. */
    private void crashThreeTimes() {
        test.restart("c");
        test.restart("c");
        test.crash("c");
    }

    // Delays.

    @Test
    void delaysGrowUpToTheMaximumAndBeginAnewForTheKeysNextMessage() {
        deliver(elastic(), "a#1", "a#2");

        for (long seconds : List.of(1, 2, 4, 8, 16, 32, 64, 64)) {
            assertThat(failAndAwait("a#1")).isEqualTo(seconds * 1_000);
        }
        test.ack("a#1");
        assertThat(test.stuckKeys()).isEmpty();

        assertThat(failAndAwait("a#2")).isEqualTo(1_000);
    }

    @Test
    void linearDelaysGrowWithTheFailures() {
        deliver(
                plain().retry(new RetrySettings(RetrySettings.Type.ALL, 1_000, 9_000, RetrySettings.LINEAR, false)),
                "a");

        test.settle(Settlement.NACK, "a");
        assertThat(test.awaitDelivery()).isEqualTo(1_000);
        for (long seconds = 1; seconds <= 3; seconds++) {
            assertThat(failAndAwait("a")).isEqualTo(seconds * 1_000);
        }
    }

    @ParameterizedTest
    @CsvSource({"64000, 4000, 5000", "4000, 3000, 4000"})
    void jitterSpreadsDelaysByAQuarterBelowTheMaximum(long maxMillis, long leastMillis, long mostMillis) {
        RetrySettings retry = new RetrySettings(RetrySettings.Type.ALL, 1_000, maxMillis, 4, false, true, 0, JITTER);
        deliver(plain().retry(retry), names("m", 50));
        test.failHeld();
        test.pass(1_250);

        assertThat(test.failHeld().stream().map(name -> test.stuck(name).nextAttemptInMillis()))
                .hasSize(50)
                .allMatch(millis -> millis >= leastMillis && millis <= mostMillis)
                .anyMatch(millis -> millis < leastMillis + 200)
                .anyMatch(millis -> millis > mostMillis - 200);
    }

    @ParameterizedTest
    @CsvSource({"FAILED, REQUEUE, 1000", "FAILED, RETURN, 0", "RETURNED, REQUEUE, 0", "RETURNED, RETURN, 1000"})
    void theTypeOfRetrySelectsTheOutcomesThatAreDelayed(RetrySettings.Type type, Settlement how, long delayMillis) {
        deliver(plain().retry(new RetrySettings(type, 1_000, 9_000, 2, false)), "a");

        test.settle(how, "a");

        assertThat(test.held().isEmpty() ? test.awaitDelivery() : 0).isEqualTo(delayMillis);
    }

    @Test
    void aMessageKeepsItsCountsAlthoughItIsPagedOutDuringItsDelay() {
        deliver(plain().elastic(buckets(1, null)), "a");
        test.settle(Settlement.RETURN, "a");
        test.awaitDelivery();
        test.settle(Settlement.RETURN, "a");

        test.queue.pageOut(0);
        test.awaitDelivery();

        assertThat(test.log.messagesRead).isPositive();
        assertThat(test.delivery("a").acquiredCount()).isEqualTo(2);
    }

    @Test
    void aPurgeDoesNotShortenTheDelaysOfAMessageThatIsBeingRetried() {
        deliver(elastic(), "a");
        failAndAwait("a");

        test.queue.purge();

        assertThat(failAndAwait("a")).isEqualTo(2_000);
    }

    @Test
    void aLowerMaximumShortensOnlyTheLongerDelays() {
        deliver(elastic(), "long", "short");
        failAndAwait("long");
        failAndAwait("long");
        test.fail("long", "short");

        test.update(elastic().retry(new RetrySettings(RetrySettings.Type.ALL, 1_000, 1_500, 2, false)));

        assertThat(test.awaitDelivery()).isEqualTo(1_000);
        assertThat(test.awaitDelivery()).isEqualTo(500);
    }

    @Test
    void aKeyKeepsTheDelayOfItsEarliestFailingMessage() {
        deliver(elastic().elastic(buckets(0, null)), "a#1", "a#2", "a#3");

        test.fail("a#2");
        test.pass(400);
        test.fail("a#1");
        test.pass(400);
        test.fail("a#3");

        assertThat(test.awaitDelivery()).isEqualTo(600);
        test.pass(0);
        assertThat(test.held()).containsExactly("a#1", "a#2", "a#3");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anEarlierMessageWithoutADelayDoesNotInheritThatOfALaterOne(boolean isRedelivered) {
        RetrySettings retry = new RetrySettings(RetrySettings.Type.RETURNED, 1_000, 9_000, 2, false);
        deliver(elastic().elastic(buckets(0, null)).retry(retry), "a#1");
        if (isRedelivered) {
            test.settle(Settlement.RELEASE, "a#1");
        }
        test.publish("a#2");
        test.settle(Settlement.RETURN, "a#2");

        test.fail("a#1");

        assertThat(test.held()).startsWith("a#1");
    }

    @Test
    void aLaterMessageIsDelayedWhileTheKeysEarlierOneIsBeingRetried() {
        deliver(elastic().elastic(buckets(0, null)), "a#1", "a#2");
        failAndAwait("a#1");

        assertThat(failAndAwait("a#2")).isEqualTo(1_000);
    }

    @Test
    void aReleasedMessageReturnsAtOnceAndAtNoCost() {
        deliver(elastic().deliveryLimit(0), "a");
        test.queue.takeMayPageOut();

        test.settle(Settlement.RELEASE, "a");

        assertThat(test.queue.takeMayPageOut()).isTrue();
        assertThat(test.delivery("a")).returns(true, Delivery::redelivered).returns(0, Delivery::deliveryCount);
        assertThat(test.failures().attempts()).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void withoutDelaysAKeyIsListedFromItsSecondRequeue(boolean isElastic) {
        deliver((isElastic ? elastic() : plain()).retry(RetrySettings.NONE), "a");

        test.fail("a");
        assertThat(test.stuckKeys()).isEmpty();

        test.fail("a");
        assertThat(test.stuck("a"))
                .returns(State.REDELIVERED, StuckKey::state)
                .returns(2, StuckKey::attempts)
                .returns(-1L, StuckKey::nextAttemptInMillis);
        assertThat(test.queue.keys().failedAttempts()).isEqualTo(2);
    }

    // Times that consumers choose.

    @Test
    void aChosenTimeReplacesOneDelay() {
        deliver(elastic(), "a");

        chooseTime("a", test.now + 100_000);
        test.fail("a");
        test.update(elastic());
        assertThat(test.awaitDelivery()).isEqualTo(100_000);

        assertThat(failAndAwait("a")).isEqualTo(1_000);
    }

    @Test
    void anAnnotationThatIsLeftFromAnEarlierAttemptIsNoChoice() {
        deliver(elastic(), "a");
        long chosenMillis = test.now + 100_000;
        chooseTime("a", chosenMillis);
        test.fail("a");
        test.queue.keys().retry(key("a"), test.now);

        chooseTime("a", chosenMillis);

        assertThat(failAndAwait("a")).isEqualTo(1_000);
    }

    @ParameterizedTest
    @CsvSource({"0, 1000", "1, 300", "301, 301"})
    void aChosenTimeMustBeInTheFutureAndRespectTheFloor(long inMillis, long delayMillis) {
        deliver(
                plain().retry(new RetrySettings(
                        RetrySettings.Type.ALL, 1_000, 9_000, 2, false, true, 300, Incidents.NONE)),
                "a");

        chooseTime("a", test.now + inMillis);

        assertThat(failAndAwait("a")).isEqualTo(delayMillis);
    }

    // Limits.

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void onlyFailuresCountTowardsTheDeliveryLimit(boolean isElastic) {
        deliver((isElastic ? elastic() : plain().quorum().deadLettering()).deliveryLimit(1), "a");
        failAndAwait("a");

        test.settle(Settlement.RETURN, "a");
        test.awaitDelivery();
        assertThat(test.delivery("a")).returns(2, Delivery::acquiredCount).returns(1, Delivery::deliveryCount);

        test.fail("a");
        assertThat(test.output.deadLetters).containsExactly("a delivery_limit");
        assertThat(test.stuckKeys()).isEmpty();
    }

    @Test
    void theSecondTimeoutDeadLettersAMessageAndFreesItsKey() {
        deliver(elastic(), "a#1", "a#2");
        failAndAwait("a#1");

        test.settle(Settlement.TIMEOUT, "a#1");
        test.awaitDelivery();
        test.settle(Settlement.TIMEOUT, "a#1");

        assertThat(test.output.deadLetters).containsExactly("a#1 delivery_limit");
        assertThat(test.held()).containsExactly("a#2");
        assertThat(test.output.events)
                .filteredOn(QueueEvent.DeliveryTimedOut.class::isInstance)
                .hasSize(2);
    }

    @Test
    void withoutADeadLetterExchangeTheSecondTimeoutPausesTheKey() {
        deliver(plain().elastic(buckets(1, null)).retry(retry(JITTER)), "a");

        test.settle(Settlement.TIMEOUT, "a");
        test.awaitDelivery();
        test.settle(Settlement.TIMEOUT, "a");

        assertThat(test.stuck("a").state()).isEqualTo(State.PAUSED);
        assertThat(test.queue.ready()).isOne();
    }

    @Test
    void withoutADeadLetterExchangeTheUsersOwnLimitDropsTheMessage() {
        deliver(plain().elastic(buckets(1, null)).deliveryLimit(0), "a");

        test.fail("a");

        assertThat(test.queue.ready()).isZero();
    }

    // Letting other keys go first.

    @Test
    void aMessageThatHasTimedOutYieldsToUntriedKeysWhileNothingSucceeds() {
        test = new ScriptedQueue(elastic());
        test.publish("a", "b", "c");
        test.consume("c", 1);
        test.settle(Settlement.TIMEOUT, "a");
        test.pass(1_000);

        test.settle(Settlement.TIMEOUT, "b");

        assertThat(test.held()).containsExactly("c");
    }

    @Test
    void afterASlowRestartAFatalMessageWaitsAsLongAgainButOnlyOnce() {
        deliver(elastic().retry(retry(JITTER)), "fatal");
        crashThreeTimes();
        test.pass(10_000);

        test.consume("c", 0);
        assertThat(test.awaitDelivery()).isBetween(10_000L, 12_500L);

        test.fail("fatal");
        test.crash("c");
        test.pass(10_000);
        test.consume("c", 0);
        assertThat(test.held()).containsExactly("fatal");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void itDoesNotWaitForTheRestartIfDelaysAreExactOrTurnedOff(boolean isTurnedOff) {
        deliver(isTurnedOff ? elastic().retry(retry(JITTER)) : elastic(), "fatal");
        crashThreeTimes();
        test.pass(10_000);
        if (isTurnedOff) {
            test.update(elastic().retry(new RetrySettings(RetrySettings.Type.DISABLED, 1_000, 9_000, 2, false)));
        }

        test.consume("c", 0);

        assertThat(test.held()).containsExactly("fatal");
    }

    @Test
    void itKeepsItsUsualDelayAfterAQuickRestart() {
        deliver(elastic().retry(retry(JITTER)), "fatal");
        crashThreeTimes();
        long delayMillis = test.stuck("fatal").nextAttemptInMillis();
        test.pass(100);

        test.consume("c", 0);

        assertThat(test.awaitDelivery()).isEqualTo(delayMillis - 100);
    }
}
