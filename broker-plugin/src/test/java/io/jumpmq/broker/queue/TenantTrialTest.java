package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.ScriptedQueue.PAUSED;
import static io.jumpmq.broker.queue.ScriptedQueue.retry;
import static io.jumpmq.broker.queue.ScriptedQueue.withTenants;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.settings.RetrySettings.Incidents;
import io.jumpmq.broker.queue.settings.TenantRules;
import io.jumpmq.broker.queue.stats.TenantFigures.Hold;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The rules for a tenant whose messages end consumers, one at a time. {@link FatalTenantTest} runs whole incidents. */
class TenantTrialTest {

    private final ScriptedQueue test = new ScriptedQueue(rules(Map.of()));

    /** Failed messages leave at once, so that only the tenant's other messages remain. */
    private static Rules rules(Map<String, TenantRules> overridden) {
        return withTenants(overridden).deliveryLimit(0).retry(retry(Incidents.NONE));
    }

    /** Lets a message end three consumers, the last in its trial. Leaves the queue without consumers. */
    private void failTrial(String fatal, String... waiting) {
        test.publish(fatal);
        test.consume("c", 1);
        test.restart("c");
        test.restart("c");
        test.publish(waiting);
        assertThat(test.held()).containsExactly(fatal);
        test.crash("c");
    }

    /** Tenant a is suspected, and waits for a consumer that has the messages "b/x" and "b/y". */
    private void awaitBusyConsumer() {
        failTrial("a/fatal");
        test.consume("c", 0);
        test.publish("b/x", "b/y", "a/1", "a/2", "b/later");
        assertThat(test.held()).containsExactly("b/x", "b/y");
    }

    @Test
    void aFailedTrialMakesItsTenantsMessagesSuspectsUntilOneIsSettled() {
        failTrial("a/fatal", "a/1", "a/2", "a/3");
        test.consume("c", 0);
        assertThat(test.held()).hasSize(1);

        test.settle(Settlement.REJECT, test.held().get(0));

        assertThat(test.held()).hasSize(2);
    }

    @Test
    void aTenantThatOnlyLetsOthersGoFirstIsNotListedAsHeldBack() {
        test.consume("c", 0);
        test.publish("a/1", "a/2", "b/1");
        test.restart("c");

        assertThat(test.held()).containsExactly("b/1");
        assertThat(test.queue.statistics().tenants(0, List.of("a"), test.now).backlogs())
                .singleElement()
                .matches(backlog -> backlog.ready() == 2 && backlog.hold() == null, "waits without a hold");
    }

    @Test
    void aConsumerThatDoesNotAcknowledgeGetsThemWithoutTrials() {
        failTrial("a/fatal", "a/1", "a/2", "a/3");
        test.consume("c", 0);
        test.crash("c");

        test.consumeWithoutAck("auto");
        test.pass(1_000);

        assertThat(test.held()).hasSize(2);
    }

    @Test
    void theTenantWaitsAsAWholeUntilTheConsumerHasSettledEverythingElse() {
        awaitBusyConsumer();
        assertThat(test.hold("a")).isEqualTo(Hold.TRIAL);
        assertThat(test.stuckKeys()).isEmpty();

        test.ack("b/x", "b/y");

        assertThat(test.held()).containsExactly("a/1");
    }

    @Test
    void anIdleConsumerTakesTheTrialThatWaitsForABusyOne() {
        awaitBusyConsumer();
        test.consume("idle", 0);
        test.publish(ScriptedQueue.names("a/more", 20));
        test.heldBy("idle").forEach(test::ack);

        test.pass(2_000);

        assertThat(test.heldBy("idle")).singleElement().asString().startsWith("a/");
    }

    @Test
    void itIsServedAsUsualIfTheConsumerSettlesNothingForFiveSeconds() {
        awaitBusyConsumer();

        assertThat(test.awaitDelivery()).isEqualTo(5_000);

        assertThat(test.held()).contains("a/1", "a/2", "b/later");
    }

    @Test
    void afterASlowTrialTheNextDepartureResumesTheTrialsWithMoreTime() {
        failTrial("a/fatal");

        for (long limitMillis : List.of(5_000L, 20_000L, 80_000L, 300_000L, 300_000L)) {
            test.publish("a/1", "a/2");
            test.consume("c", 0);
            assertThat(test.held()).hasSize(1);
            assertThat(test.awaitDelivery()).isEqualTo(limitMillis);
            test.crash("c");
            test.queue.purge();
        }
    }

    @Test
    void aSuccessOfTheTenantEndsTheWaitForItsTrial() {
        test.consume("c", 0);
        test.publish("a/fatal");
        test.settle(Settlement.DEPARTURE, "a/fatal", "a/fatal");
        test.pass(5_000);
        test.publish("a/slow", "b/slow");
        test.settle(Settlement.DEPARTURE, "a/fatal");
        test.publish("a/1", "b/later");
        assertThat(test.held()).containsExactly("a/slow", "b/slow");

        test.ack("a/slow");

        assertThat(test.held()).containsExactlyInAnyOrder("b/slow", "a/1", "b/later");
    }

    @Test
    void aGetDoesNotAcquitTheTenant() {
        failTrial("a/fatal", "a/1", "a/2", "a/3", "a/4");
        test.ack(test.get());
        test.settle(Settlement.RETURN, test.get());

        test.consume("c", 0);

        assertThat(test.held()).hasSize(1);
    }

    @Test
    void aSuspectedTenantsMessageFailsOnceItsTrialHasBeenRepeated() {
        failTrial("a/fatal", "a/1");
        test.consume("c", 0);

        test.restart("c", Settlement.BUSY_DEPARTURE);
        for (int repeats = 0; repeats < 2; repeats++) {
            test.awaitDelivery();
            test.restart("c", Settlement.BUSY_DEPARTURE);
        }

        assertThat(test.output.deadLetters).containsExactly("a/fatal delivery_limit", "a/1 delivery_limit");
    }

    @Test
    void theSameKeyDoesNotSpaceTheTrialsOut() {
        failTrial("a/fatal#1", "a/fatal#2", "a/1");
        test.consume("c", 0);

        test.restart("c");

        assertThat(test.held()).containsExactly("a/1");
    }

    @ParameterizedTest
    @CsvSource({"0, 5000", "1000, 4000", "10000, 10000", "600000, 64000"})
    void afterASecondFatalKeyTheTenantRestsFiveSecondsOrAsLongAsTheRestartTook(long restartMillis, long restMillis) {
        failTrial("a/fatal", "a/1", "a/2");
        test.consume("c", 0);
        test.crash("c");
        test.pass(restartMillis);

        test.consume("c", 0);

        assertThat(test.awaitDelivery()).isEqualTo(restMillis);
    }

    @Test
    void aTenantWithoutMessagesIsForgottenWhenAnotherFailsATrial() {
        failTrial("a/fatal");
        failTrial("b/fatal", "b/1");
        test.publish("a/1", "a/2");
        test.update(rules(Map.of("b", PAUSED)));

        test.consume("c", 0);

        assertThat(test.held()).containsExactlyInAnyOrder("a/1", "a/2");
    }

    @Test
    void aSuspectWhoseTenantIsPausedDoesNotDelayOtherTrials() {
        test.consume("c", 0);
        test.publish("b/busy", "a/s", "b/s");
        test.settle(Settlement.DEPARTURE, "a/s", "b/s", "a/s");
        test.update(rules(Map.of("a", PAUSED)));
        test.ack("b/busy");
        test.settle(Settlement.DEPARTURE, "b/s");

        assertThat(test.held()).containsExactly("b/s");
    }

    @Test
    void noTenantIsSuspectedDuringAnOutageOfTheQueue() {
        String[] others = {"b/k", "c/k", "d/k", "e/k", "f/k"};
        failTrial("a/fatal", "a/1");
        test.consume("c", 0);
        test.crash("c");
        test.pass(60_000);
        test.update(withTenants(Map.of()).deliveryLimit(0));
        test.consume("c", 0);
        test.publish("a/2", "a/3");
        test.publish(others);
        test.fail(others);
        assertThat(test.hasOutage()).isTrue();
        assertThat(test.hold("a")).isEqualTo(Hold.TRIAL);
        test.awaitDelivery();

        test.restart("c");

        assertThat(test.held()).contains("a/2", "a/3");
    }
}
