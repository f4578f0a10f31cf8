package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.ScriptedQueue.elastic;
import static io.jumpmq.broker.queue.ScriptedQueue.key;
import static io.jumpmq.broker.queue.ScriptedQueue.message;
import static io.jumpmq.broker.queue.ScriptedQueue.names;
import static io.jumpmq.broker.queue.ScriptedQueue.plain;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.queue.settings.RetrySettings.Incidents;
import io.jumpmq.broker.queue.stats.StuckKey;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How a queue finds the message that ends its consumers. The queue is classic, so it delivers in order. */
class TrialTest {
    private ScriptedQueue test = new ScriptedQueue(plain());

    /** Makes suspects of these messages, and leaves the queue without consumers. */
    private void suspect(String... suspects) {
        test.publish(suspects);
        test.consume("c", suspects.length);
        test.restart("c");
        test.crash("c");
    }

    /** Makes a suspect of "s" while the consumer "busy" has these messages, and no capacity for more. */
    private void suspectBeside(String... others) {
        test.publish(others);
        test.consume("busy", others.length);
        suspect("s");
        test.queue.setPrefetch(test.consumer("busy"), 0, test.now);
    }

    /** Ends consumers during the trials of "s", each after it has finished this many other messages. */
    private int trialsUntilFailure(Settlement how, int... shares) {
        for (int trials = 1; trials <= 20; trials++) {
            int share = shares[Math.min(trials, shares.length) - 1];
            QueueConsumer worker = new QueueConsumer(test, "c", false, false, 0, false, 0);
            IntStream.range(0, share).forEach(i -> worker.countDelivery());
            test.add(worker);
            assertThat(test.held()).containsExactly("s");
            test.crash("c", how);
            if (!test.stuckKeys().isEmpty() || !test.output.deadLetters.isEmpty()) {
                return trials;
            }
        }
        return Integer.MAX_VALUE;
    }

    // Suspects and their trials.

    @Test
    void aFatalMessageWithoutRetryDelaysLetsOtherKeysGoFirstAndIsGivenUp() {
        Incidents incidents = new Incidents(true, true, true, false);
        test = new ScriptedQueue(elastic()
                .deliveryLimit(2)
                .retry(new RetrySettings(RetrySettings.Type.DISABLED, 0, 0, 2, false, true, 0, incidents)));
        test.publish("fatal");
        test.publish(names("k", 60));
        test.consume("c", 1);
        int crashes = 0;
        for (int step = 0; step < 100; step++) {
            if (test.held().contains("fatal")) {
                crashes++;
                test.restart("c");
            } else {
                test.ack(test.held().toArray(String[]::new));
            }
            test.pass(50);
        }

        assertThat(test.output.deadLetters).hasSize(1);
        assertThat(crashes).isLessThanOrEqualTo(7);
    }

    @Test
    void aMessageIsASuspectFromItsSecondDepartureAndFailsOnlyInItsTrial() {
        test.publish("a", "b");
        test.consume("c", 0);

        test.restart("c");
        assertThat(test.held()).containsExactly("a", "b");
        assertThat(test.queue.moves().isSuspect(test.delivery("a"))).isFalse();

        test.restart("c");
        assertThat(test.held()).containsExactly("a");
        assertThat(test.queue.moves().isSuspect(test.delivery("a"))).isTrue();
        assertThat(test.delivery("a").deliveryCount()).isZero();

        test.restart("c");
        assertThat(test.stuck("a").exemption()).isNull();
    }

    @Test
    void aFailedTrialEndsTheSearchButNotTheTrialsOfItsMessage() {
        suspect("a", "b", "c");
        test.consume("c", 0);

        test.restart("c");
        assertThat(test.held()).containsExactly("b", "c");
        test.ack("b", "c");

        assertThat(test.awaitDelivery()).isEqualTo(1_000);
        test.publish("d");
        assertThat(test.held()).containsExactly("a");
        assertThat(test.delivery("a").deliveryCount()).isOne();
    }

    @Test
    void onlyASecondDepartureBeginsANewSearch() {
        suspect("a", "b", "c");
        test.consume("c", 0);
        test.restart("c");
        test.crash("c", Settlement.RELEASE);
        test.publish("d");
        test.get();
        test.get();
        test.settle(Settlement.DEPARTURE, test.get());
        test.settle(Settlement.RELEASE, "c", "b");

        test.consume("c", 0);
        assertThat(test.held()).containsExactly("b", "c", "d");

        test.restart("c");
        assertThat(test.held()).containsExactly("b");
    }

    @Test
    void onlyTheOldest256DeliveriesBecomeSuspects() {
        suspect(names("m", 257));
        List<Boolean> suspected = new ArrayList<>();

        for (int i = 0; i < 257; i++) {
            suspected.add(test.queue.moves().isSuspect(test.delivery(test.get())));
        }

        assertThat(suspected.indexOf(false)).isEqualTo(256);
    }

    @Test
    void oneSuspectIsTriedAtATimeWhileOtherConsumersGetTheOtherMessages() {
        suspect("a", "b");
        test.publish("healthy");
        test.consume("first", 0);
        test.consume("second", 0);
        assertThat(test.heldBy("first")).containsExactly("a");
        assertThat(test.heldBy("second")).containsExactly("healthy");
        assertThat(test.stuck("b").awaitsTrial()).isTrue();

        test.ack("healthy", "a");

        assertThat(test.held()).containsExactly("b");
        assertThat(test.stuckKeys()).isEmpty();
    }

    @Test
    void theSearchEndsFiveSecondsAfterItsFirstTrial() {
        suspect("a", "b", "c", "d");
        test.pass(60_000);
        test.consume("c", 0);

        test.pass(4_999);
        test.ack("a");
        assertThat(test.held()).containsExactly("b");

        test.pass(1);
        test.ack("b");
        assertThat(test.held()).containsExactly("c", "d");
    }

    @Test
    void aConsumerThatDoesNotAcknowledgeGetsSuspectsWithoutTrials() {
        suspect("a", "b");

        test.consumeWithoutAck("auto");

        assertThat(test.held()).containsExactly("a", "b");
    }

    @ParameterizedTest
    @CsvSource({"REQUEUE, false", "RETURN, false", "RELEASE, true"})
    void aConsumerThatSettlesASuspectAndStaysAcquitsIt(Settlement how, boolean staysSuspect) {
        suspect("s");
        test.consume("c", 0);

        test.settle(how, "s");
        test.pass(1_000);
        test.publish("other");

        assertThat(test.queue.moves().isSuspect(test.delivery("s"))).isEqualTo(staysSuspect);
        assertThat(test.held()).hasSize(staysSuspect ? 1 : 2);
    }

    // Waiting for a consumer.

    @Test
    void aBusyConsumerGetsNothingUntilItHasSettledEverythingAndThenOnlyTheSuspect() {
        suspectBeside("x", "y");
        test.publish("later");

        test.ack("x");
        assertThat(test.held()).containsExactly("y");
        test.ack("y");
        assertThat(test.held()).containsExactly("s");
        test.ack("s");
        assertThat(test.held()).containsExactly("later");
    }

    @Test
    void anIdleConsumerTakesTheTrialOverWithinASecondAndFreesTheBusyOne() {
        suspectBeside("x");
        test.consume("idle", 1);

        assertThat(test.awaitDelivery()).isEqualTo(1_000);
        test.publish("later");

        assertThat(test.heldBy("idle")).containsExactly("s");
        assertThat(test.heldBy("busy")).containsExactly("x", "later");
    }

    @Test
    void aConsumerThatSettlesNothingForFiveSecondsGetsTheSuspectAmongOthers() {
        suspectBeside("x", "y");
        test.publish("later");
        test.pass(500);
        test.ack("x");

        assertThat(test.awaitDelivery()).isEqualTo(9_500);

        assertThat(test.held()).containsExactlyInAnyOrder("y", "s", "later");
    }

    @Test
    void theWaitEndsWhenTheSuspectExpires() {
        test = new ScriptedQueue(plain().messageTtl(2_000));
        suspectBeside("x");
        test.pass(1_500);
        test.publish("later");

        assertThat(test.awaitDelivery()).isEqualTo(500);
        assertThat(test.held()).containsExactly("x", "later");
    }

    @Test
    void theConsumerOfAnEarlierTrialDoesNotProlongTheWait() {
        test.consume("earlier", 1);
        test.publish("tried");
        test.settle(Settlement.DEPARTURE, "tried", "tried");
        test.ack("tried");
        test.publish("y");
        suspectBeside("x");

        test.queue.remove(test.consumer("earlier"), test.now);
        test.ack("y");

        assertThat(test.awaitDelivery()).isEqualTo(5_000);
    }

    @Test
    void aPurgeEndsTheWaitForATrial() {
        suspectBeside("x");

        test.queue.purge();
        test.publish("later");

        assertThat(test.held()).containsExactly("x", "later");
    }

    @Test
    void aPurgeLeavesARunningTrialAlone() {
        suspect("s");
        test.consume("c", 0);

        test.queue.purge();
        test.publish("later");

        assertThat(test.held()).containsExactly("s");
        assertThat(test.queue.moves().isSuspect(test.delivery("s"))).isTrue();
    }

    // Slow trials.

    @Test
    void eachDepartureGivesTheTrialMoreTimeAndTheSixthIsAFailure() {
        suspect("s");
        test.publish("other");
        test.consume("c", 0);

        for (long limitMillis : List.of(5_000L, 20_000L, 80_000L, 300_000L)) {
            assertThat(test.held()).containsExactly("s");
            assertThat(test.awaitDelivery()).isEqualTo(limitMillis);
            test.restart("c");
        }

        assertThat(test.stuck("s").lastOutcome()).isEqualTo(StuckKey.Outcome.CONSUMER_WENT_AWAY);
        assertThat(test.stuck("s").exemption()).isNull();
    }

    @Test
    void aSuspectThatIsStillAloneAfterItsTimeLimitFailsAtADeparture() {
        suspect("s");
        test.consume("c", 0);
        test.pass(60_000);

        test.restart("c");

        assertThat(test.awaitDelivery()).isEqualTo(1_000);
    }

    @Test
    void aCountdownThatItsWorkerHasPassedDoesNotFailAtADeployment() {
        suspect("s");
        test.consume("c", 0);
        test.pass(60_000);
        test.publish("later");
        test.ack("later");

        test.restart("c");

        assertThat(test.stuckKeys()).isEmpty();
        assertThat(test.held()).containsExactly("s");
    }

    // Repeated trials.

    @Test
    void theTrialOfAWorkerWithoutOtherWorkIsNotRepeated() {
        suspect("s");
        assertThat(trialsUntilFailure(Settlement.DEPARTURE, 0)).isOne();
    }

    @Test
    void aTrialIsRepeatedOnceIfItsWorkerHadFinishedOtherMessages() {
        suspect("s");
        assertThat(trialsUntilFailure(Settlement.DEPARTURE, 3, 4)).isEqualTo(2);
    }

    @Test
    void aTrialIsRepeated16TimesIfTheWorkersHadFinishedEqualNumbers() {
        suspect("s");
        assertThat(trialsUntilFailure(Settlement.DEPARTURE, 3)).isEqualTo(17);
    }

    @ParameterizedTest
    @CsvSource({"1, 2", "0, 3"})
    void aTrialBesideAnotherQueuesWorkIsRepeatedOnceOrTwiceAtTheLimit(int deliveryLimit, int trials) {
        test = new ScriptedQueue(plain().quorum().deliveryLimit(deliveryLimit).deadLettering());
        suspect("s");

        assertThat(trialsUntilFailure(Settlement.BUSY_DEPARTURE, 0)).isEqualTo(trials);
    }

    @Test
    void aTrialThatWasSharedWithAnotherQueuesSuspectIsAlwaysRepeatedAfterAGrowingRandomTime() {
        suspect("s");
        test.consume("c", 0);
        Set<Long> waits = new HashSet<>();

        for (long limitMillis : List.of(5_000L, 20_000L, 80_000L, 300_000L, 300_000L, 300_000L, 300_000L)) {
            test.crash("c", Settlement.SHARED_DEPARTURE);
            test.pass(limitMillis);
            test.consume("c", 0);
            long waitMillis = test.awaitDelivery();
            assertThat(waitMillis).isBetween(1L, limitMillis);
            waits.add(waitMillis);
        }

        assertThat(waits).hasSize(7).anyMatch(millis -> millis > 80_000);
        assertThat(test.delivery("s").deliveryCount()).isZero();
    }

    @Test
    void anOperatorsRetryEndsThatWait() {
        suspect("s");
        test.consume("c", 0);
        test.restart("c", Settlement.SHARED_DEPARTURE);
        assertThat(test.held()).isEmpty();

        test.queue.keys().retry(key("s"), test.now);

        assertThat(test.held()).containsExactly("s");
    }

    // Gets and relays.

    @Test
    void aFetchedSuspectFailsIfItsClientGoesAwayWithItAlone() {
        test.publish("s");
        test.settle(Settlement.DEPARTURE, test.get());
        test.settle(Settlement.DEPARTURE, test.get());
        assertThat(test.stuckKeys()).isEmpty();

        test.settle(Settlement.DEPARTURE, test.get());

        assertThat(test.stuck("s").nextAttemptInMillis()).isEqualTo(1_000);
    }

    @Test
    void aGetThatRequeuesASuspectAcquitsIt() {
        suspect("s");

        test.fail(test.get());
        test.pass(1_000);

        assertThat(test.queue.moves().isSuspect(test.delivery(test.get()))).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"true, false, DEPARTURE", "true, true, DEPARTURE", "false, false, DEPARTURE", "true, false, REQUEUE"})
    void aRelayedSuspectGetsATrialAndItsOwnQueueLearnsTheResult(boolean isSuspect, boolean isSlow, Settlement how) {
        List<Optional<Settlement>> answers = new ArrayList<>();
        test.consume("c", 0);
        test.queue.moves().relay(new Delivery(message("s"), 7, 1, 0, 0), isSuspect, answers::add, test.now);
        test.publish("own");
        test.pass(isSlow ? 300_000 : 299_999);
        Delivery relayed = test.delivery("s");
        assertThat(test.held()).hasSize(isSuspect && !isSlow ? 1 : 2);

        test.settle(how, "s");

        assertThat(answers).containsExactly(Optional.of(how));
        assertThat(test.held()).containsExactly("own");
        assertThat(test.queue.moves().isSuspect(relayed)).isFalse();
    }

    @Test
    void aDeletedQueueKeepsNoTimerForATrial() {
        suspect("s");
        test.consume("c", 0);

        test.queue.delete();

        assertThat(test.queue.nextDeadline()).isEqualTo(Long.MAX_VALUE);
    }
}
