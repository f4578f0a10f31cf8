package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.ScriptedQueue.NOTHING;
import static io.jumpmq.broker.queue.ScriptedQueue.elastic;
import static io.jumpmq.broker.queue.ScriptedQueue.key;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.log.StateSlot;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.port.KeyOperations.Outcome;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.queue.stats.StuckFigures;
import io.jumpmq.broker.queue.stats.StuckKey;
import io.jumpmq.broker.queue.stats.StuckKey.State;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The pauses of an elastic queue's keys, by an operator or at the delivery limit, and what a new leader keeps of them. */
class KeyPauseTest {
    private final ScriptedQueue test = new ScriptedQueue(
            elastic().deliveryLimit(1).retry(new RetrySettings(RetrySettings.Type.ALL, 1_000, 1_000, 2, true)));

    @BeforeEach
    void consume() {
        test.consume("c", 0);
    }

    private Outcome pause(String name) {
        return test.queue.keys().pause(key(name), test.now);
    }

    private void pauseFor(String name, long millis) {
        test.queue.keys().pause(key(name), test.now + millis, test.now);
    }

    private Outcome resume(String name) {
        return test.queue.keys().resume(key(name), test.now);
    }

    private Outcome retryNow(String name) {
        return test.queue.keys().retry(key(name), test.now);
    }

    private void reachLimit() {
        test.publish("a#1", "a#2");
        test.fail("a#1");
        test.awaitDelivery();
        test.fail("a#1");
    }

    private void failOver() {
        test.failOver();
        test.consume("c", 0);
    }

    @Test
    void aPausedKeyWaitsUntilItIsResumedWhileOthersPass() {
        assertThat(pause("a")).isEqualTo(Outcome.DONE);
        test.publish("a", "b");
        assertThat(retryNow("a")).isEqualTo(Outcome.PAUSED);
        assertThat(test.held()).containsExactly("b");
        assertThat(test.stuck("a").nextAttemptInMillis()).isEqualTo(-1);

        assertThat(resume("a")).isEqualTo(Outcome.DONE);

        assertThat(test.held()).containsExactly("b", "a");
        assertThat(test.stuckKeys()).isEmpty();
        assertThat(test.log.states).isEmpty();
    }

    @Test
    void aDelayedKeyCanBeRetriedButNotResumed() {
        test.publish("a");
        assertThat(retryNow("a")).isEqualTo(Outcome.NOT_PARKED);
        test.fail("a");

        assertThat(resume("a")).isEqualTo(Outcome.NOT_PARKED);
        assertThat(retryNow("a")).isEqualTo(Outcome.DONE);

        assertThat(test.held()).containsExactly("a");
        assertThat(retryNow("a")).isEqualTo(Outcome.NOT_PARKED);
    }

    @Test
    void retryingAllKeysLeavesThePausedOnesOut() {
        reachLimit();
        test.publish("b", "c");
        test.fail("c");
        test.awaitDelivery();
        test.fail("b");

        assertThat(test.queue.keys().actOnAll(KeyOperations.Action.RETRY, test.now))
                .isOne();

        assertThat(test.held()).containsExactly("c", "b");
    }

    @Test
    void skippingAllKeysLeavesOutAPausedKeyWithoutAFailingMessage() {
        reachLimit();
        pause("b");
        test.publish("b");

        assertThat(test.queue
                        .keys()
                        .affected(KeyOperations.Action.SKIP, 0, 10, test.now)
                        .oldestFirst())
                .extracting(StuckKey::key)
                .containsExactly(key("a"));
    }

    @ParameterizedTest
    @CsvSource({"300, 1000", "1700, 1700"})
    void aKeyWaitsForBothItsDelayAndItsPause(long pauseMillis, long waitMillis) {
        test.publish("a");
        test.fail("a");

        pauseFor("a", pauseMillis);

        assertThat(test.stuck("a").nextAttemptInMillis()).isEqualTo(waitMillis);
        assertThat(test.awaitDelivery()).isEqualTo(waitMillis);
    }

    @Test
    void pausesEndInTheOrderOfTheirLatestDurationsAlsoUnderANewLeader() {
        pauseFor("a", 1_000);
        pauseFor("b", 2_000);
        pauseFor("c", 2_000);
        pauseFor("d", 500);
        pauseFor("a", 3_000);
        pause("d");
        test.publish("a", "b", "c", "d");
        assertThat(test.log.states).hasSize(4);
        failOver();

        assertThat(test.awaitDelivery()).isEqualTo(2_000);
        assertThat(test.held()).containsExactlyInAnyOrder("b", "c");
        assertThat(test.awaitDelivery()).isEqualTo(1_000);
        assertThat(test.awaitDelivery()).isEqualTo(NOTHING);
    }

    @Test
    void thePauseAtTheLimitOutlastsAnOperatorsPauseAndTheLeader() {
        reachLimit();
        pauseFor("a", 1_000);
        test.pass(500);

        failOver();

        assertThat(test.awaitDelivery()).isEqualTo(NOTHING);
        assertThat(test.stuck("a"))
                .returns(State.PAUSED, StuckKey::state)
                .returns(2, StuckKey::attempts)
                .returns(test.now - ScriptedQueue.START, StuckKey::ageMillis);
        assertThat(resume("a")).isEqualTo(Outcome.DONE);
        assertThat(test.delivery("a#1").deliveryCount()).isEqualTo(2);
    }

    @Test
    void pausesWithoutADurationAreStoredOnceAndInTheFormatOfEarlierReleases() {
        reachLimit();
        pause("a");
        Set<Long> records = Set.copyOf(test.log.states.keySet());

        failOver();

        assertThat(test.log.states).hasSize(2).containsOnlyKeys(records);
        assertThat(test.log.states.values()).allMatch(StateSlot.PAUSES::has);
    }

    @Test
    void aNewLeaderEndsThePauseOfAMessageThatHasLeft() {
        reachLimit();
        test.log.kept.pollFirstEntry();

        failOver();

        assertThat(test.held()).containsExactly("a#2");
        assertThat(test.stuckKeys()).isEmpty();
        assertThat(test.log.states).isEmpty();
    }

    @Test
    void aRecordThatOutlivedItsReplacementDoesNotPauseAResumedKeyAgain() {
        pauseFor("a", 1_000);
        var replaced = Map.copyOf(test.log.states);
        pause("a");
        test.log.states.putAll(replaced);
        failOver();

        resume("a");

        assertThat(test.log.states).isEmpty();
    }

    @Test
    void aPurgeEndsOnlyThePauseAtTheLimit() {
        reachLimit();
        pause("b");

        test.queue.purge();
        test.publish("a#3", "b");

        assertThat(test.held()).containsExactly("a#3");
    }

    @Test
    void theStatisticsFollowThePauses() {
        long startMillis = test.now;
        pause("a");
        test.pass(10);
        pause("b");
        assertThat(test.queue.keys().figures())
                .isEqualTo(new StuckFigures(2, 0, false, null, 0, false, 2, 2, 0, 0, 0, startMillis));

        resume("a");
        assertThat(test.queue.keys().figures())
                .isEqualTo(new StuckFigures(1, 0, false, null, 0, false, 1, 1, 0, 0, 0, startMillis + 10));

        resume("b");
        assertThat(test.queue.keys().figures())
                .isEqualTo(new StuckFigures(0, 0, false, null, 0, false, 0, 0, 0, 0, 0, Long.MAX_VALUE));
    }

    @Test
    void aDeletedQueueKeepsNoTimerForAPause() {
        pauseFor("a", 1_000);

        test.queue.delete();

        assertThat(test.queue.nextDeadline()).isEqualTo(Long.MAX_VALUE);
    }
}
