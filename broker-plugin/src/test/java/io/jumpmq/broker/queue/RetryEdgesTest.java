package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.ScriptedQueue.elastic;
import static io.jumpmq.broker.queue.ScriptedQueue.key;
import static io.jumpmq.broker.queue.ScriptedQueue.names;
import static io.jumpmq.broker.queue.ScriptedQueue.plain;
import static io.jumpmq.broker.queue.ScriptedQueue.withTenants;
import static io.jumpmq.broker.queue.port.DeliveryRequest.Verb.POSTPONE;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.log.StateSlot;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.KeyOperations.Outcome;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.queue.stats.StuckFigures;
import io.jumpmq.broker.queue.stored.LogListener;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Where retries meet postponements, restarts of consumers, the limit on parked keys and the end of a queue. */
class RetryEdgesTest {
    private ScriptedQueue test = new ScriptedQueue(withTenants(Map.of()));

    private void deliver(Rules rules, String... messages) {
        test = new ScriptedQueue(rules);
        test.consume("c", 0);
        test.publish(messages);
    }

    // The head start of the other tenants after a restart.

    @Test
    void theTenantWithMostDeliveriesAtACrashWaitsTwoSecondsOrUntilTheOthersAreDone() {
        deliver(withTenants(Map.of()), "a/1", "a/2", "b/1");
        test.restart("c");
        assertThat(test.awaitDelivery()).isEqualTo(2_000);

        deliver(withTenants(Map.of()), "a/1", "a/2", "b/1");
        test.restart("c");
        test.ack("b/1");
        assertThat(test.held()).containsExactlyInAnyOrder("a/1", "a/2");
    }

    @Test
    void noTenantWaitsIfNoneHadMoreThanHalfOfTheDeliveries() {
        deliver(withTenants(Map.of()), "a/1", "a/2", "b/1", "b/2");

        test.restart("c");

        assertThat(test.held()).hasSize(4);
    }

    @Test
    void onlyTheLastCrashDecidesWhichTenantWaits() {
        deliver(withTenants(Map.of()), "a/1", "a/2");
        test.settleTogether(Settlement.DEPARTURE, List.of("a/1", "a/2"));
        test.ack("a/1", "a/2");
        test.publish("a/3", "b/1");

        test.restart("c");

        assertThat(test.held()).hasSize(2);
    }

    @Test
    void aTenantWaitsOnlyOnceForEachCrash() {
        deliver(withTenants(Map.of()), "a/1", "a/2", "b/1");
        test.restart("c");
        test.pass(2_000);
        test.ack("a/1", "a/2", "b/1");
        test.crash("c");
        test.publish("a/3", "b/2");

        test.consume("c", 0);

        assertThat(test.held()).hasSize(2);
    }

    // Postponed messages.

    @Test
    void newSettingsDoNotShortenAPostponementButShortenALaterRetryDelay() {
        deliver(elastic(), "a");
        test.request(POSTPONE, "a", 600_000);
        test.update(elastic());
        assertThat(test.awaitDelivery()).isEqualTo(600_000);
        test.fail("a");
        test.awaitDelivery();
        test.request(POSTPONE, "a", 5_000);
        test.awaitDelivery();
        test.fail("a");

        test.update(elastic().retry(RetrySettings.NONE));
        test.pass(0);

        assertThat(test.held()).containsExactly("a");
    }

    @Test
    void aReturnWithAChosenTimeIsAPostponement() {
        deliver(elastic(), "a");
        Delivery delivery = test.delivery("a");
        MessageHeader header = delivery.message().header().with(RetrySettings.DELIVERY_TIME, test.now + 90_000);
        test.queue.annotate(delivery, header, test.now);

        test.settle(Settlement.RETURN, "a");

        assertThat(test.stuckKeys()).isEmpty();
        assertThat(test.queue.keys().figures().postponedKeys()).isOne();
        assertThat(test.awaitDelivery()).isEqualTo(90_000);
        assertThat(test.delivery("a").redelivered()).isTrue();
        assertThat(test.output.deadLetters).isEmpty();
    }

    @Test
    void aPostponementClearsAMessageOfSuspicion() {
        deliver(elastic(), "a");
        test.restart("c");
        test.restart("c");

        test.request(POSTPONE, "a", 1_000);
        test.publish("b");

        assertThat(test.awaitDelivery()).isEqualTo(1_000);
        assertThat(test.held()).containsExactly("b", "a");
    }

    @Test
    void keysThatArePostponedNoLongerKeepAnOutageGoing() {
        String[] keys = names("k", 5);
        deliver(elastic(), keys);
        test.keepFailing(keys);
        assertThat(test.hasOutage()).isTrue();
        assertThat(test.failures().outages()).isOne();

        test.awaitDelivery();
        test.request(POSTPONE, test.held().get(0), 600_000);
        test.pass(1_000);

        assertThat(test.hasOutage()).isFalse();
    }

    // Pauses.

    @Test
    void withoutMemoryOnlyAKeyThatIsParkedAlreadyCanBePaused() {
        test = new ScriptedQueue(elastic());
        test.limitParkedKeys(2);
        test.consume("c", 0);
        test.publish("retried");
        test.fail("retried");
        test.awaitDelivery();
        test.publish("delayed");
        test.fail("delayed");
        assertThat(test.queue.keys().pause(key("first"), test.now)).isEqualTo(Outcome.DONE);

        assertThat(test.queue.keys().pause(key("second"), test.now)).isEqualTo(Outcome.TOO_MANY_KEYS);
        assertThat(test.queue.keys().pause(key("retried"), test.now)).isEqualTo(Outcome.TOO_MANY_KEYS);
        assertThat(test.queue.keys().pause(key("delayed"), test.now)).isEqualTo(Outcome.DONE);
    }

    @Test
    void aDurableQueueStoresAKeysPauseSoThatItSurvivesARestart() {
        deliver(elastic());

        test.queue.keys().pause(key("a"), test.now);

        assertThat(test.log.states.values())
                .filteredOn(StateSlot.PAUSES::has)
                .singleElement()
                .matches(LogListener.Stored::persistent);
    }

    // Trials.

    @Test
    void theSearchForSuspectsEndsIfNoConsumerBecomesIdle() {
        deliver(plain(), "slow", "x", "y");
        test.settleTogether(Settlement.DEPARTURE, List.of("x", "y"));
        test.settleTogether(Settlement.DEPARTURE, List.of("x", "y"));
        assertThat(test.held()).containsExactly("slow");

        test.pass(6_000);

        assertThat(test.held()).containsExactlyInAnyOrder("slow", "x", "y");
    }

    // The end of a queue.

    @Test
    void aDeletedQueueKeepsNoKeysAndHoldsNoConsumerBack() {
        deliver(withTenants(Map.of()), "a/failing", "a/postponed", "b/suspect");
        test.fail("a/failing");
        test.request(POSTPONE, "a/postponed", 5_000);
        test.queue.keys().pause(key("a/paused"), test.now);
        test.settle(Settlement.DEPARTURE, "b/suspect", "b/suspect");
        assertThat(test.consumer("c").isHeldBack()).isTrue();

        test.queue.delete();

        StuckFigures figures = test.queue.keys().figures();
        assertThat(List.of(figures.stuckKeys(), figures.pausedKeys(), figures.postponedKeys()))
                .containsOnly(0);
        assertThat(figures.oldestAgeMillis(test.now + 1_000)).isZero();
        assertThat(test.queue.nextDeadline()).isEqualTo(QueueEntry.NEVER);
        assertThat(test.consumer("c").isHeldBack()).isFalse();
    }
}
