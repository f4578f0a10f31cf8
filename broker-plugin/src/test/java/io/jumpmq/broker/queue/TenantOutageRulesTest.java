package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.ScriptedQueue.key;
import static io.jumpmq.broker.queue.ScriptedQueue.names;
import static io.jumpmq.broker.queue.ScriptedQueue.retry;
import static io.jumpmq.broker.queue.ScriptedQueue.withTenants;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.port.KeyOperations.Outcome;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.settings.RetrySettings.Incidents;
import io.jumpmq.broker.queue.settings.TenantRules;
import io.jumpmq.broker.queue.stats.TenantFigures.Hold;
import io.jumpmq.metrics.QueueEvent;
import io.jumpmq.metrics.QueueEvent.TenantOutage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The rules of outages in a queue with tenants, one at a time. {@link TenantOutageTest} runs whole incidents. */
class TenantOutageRulesTest {
    private static final String[] KEYS = names("a/k", 5);
    private static final String[] OF_FIVE_TENANTS = {"b/k", "c/k", "d/k", "e/k", "f/k"};
    private static final TenantOutage BEGAN = new TenantOutage("a", false);
    private static final TenantOutage ENDED = new TenantOutage("a", true);

    private final ScriptedQueue test = new ScriptedQueue(rules(1));

    private static Rules rules(int deliveryLimit) {
        return withTenants(Map.of()).deliveryLimit(deliveryLimit);
    }

    @BeforeEach
    void consume() {
        test.consume("c", 0);
    }

    private void keepFailing(String... keys) {
        test.publish(keys);
        test.keepFailing(keys);
    }

    /** Fails this many new keys of a tenant. */
    private void failUntried(String tenant, int count) {
        test.publish(names(tenant + "/e", count));
        for (int i = 0; i < count && !test.held().isEmpty(); i++) {
            test.failHeld();
        }
    }

    /** Tenant a has an outage of its own, five other tenants fail too, and the queue's budget is empty. */
    private void beginBothOutages() {
        keepFailing(KEYS);
        test.publish(OF_FIVE_TENANTS);
        test.failHeld();
        for (int i = 0; i < 150 - 10; i++) {
            test.publish("t" + i + "/e");
            test.failHeld();
        }
        assertThat(test.hold("a")).isEqualTo(Hold.OUTAGE);
    }

    private List<QueueEvent> reports() {
        return test.output.events.stream()
                .filter(TenantOutage.class::isInstance)
                .toList();
    }

    private List<String> failProbes(int count) {
        List<String> probes = new ArrayList<>();
        while (probes.size() < count) {
            assertThat(test.awaitDelivery()).isBetween(0L, 5_000L);
            probes.addAll(test.failHeld());
        }
        return probes;
    }

    private void getAndFail(String... keys) {
        for (int i = 0; i < keys.length; i++) {
            test.fail(test.get());
        }
    }

    // One tenant.

    @Test
    void aFailingTenantGetsOneDeliveryAtATimeAndThenOnlyProbesWhateverTheOthersDo() {
        keepFailing(KEYS);
        test.publish("a/first", "a/second");
        assertThat(test.failHeld()).containsExactly("a/first");
        assertThat(test.failHeld()).containsExactly("a/second");
        failUntried("a", 150 - 7);
        test.publish("a/old", "a/new", "b/k");
        assertThat(test.held()).containsExactly("b/k");
        test.ack("b/k");

        assertThat(test.awaitDelivery()).isEqualTo(250);
        assertThat(test.failHeld()).containsExactly("a/new");
        assertThat(failProbes(2)).containsExactly("a/old", "a/k0");
        assertThat(test.output.deadLetters).isEmpty();
        assertThat(reports()).containsExactly(BEGAN);
    }

    @Test
    void aProbeThatTheBrokerTakesBackDoesNotKeepItsTenantWaiting() {
        keepFailing(KEYS);
        test.publish("a/probe");

        test.settle(Settlement.RELEASE, "a/probe");

        assertThat(test.held()).containsExactly("a/probe");
    }

    @Test
    void aTenantIsHeldBackOnlyOnceItsOutageHasBegun() {
        test.publish(KEYS);
        test.fail(KEYS);
        assertThat(test.hold("a")).isNull();

        test.pass(5_000);
        test.fail(KEYS);
        assertThat(test.hold("a")).isEqualTo(Hold.OUTAGE);
    }

    @Test
    void withoutDetectionItsFailuresCountAndItsOutageIsOnlyReported() {
        test.update(rules(1).retry(retry(Incidents.NONE)));
        test.publish(KEYS);
        test.fail(KEYS);
        test.pass(5_000);

        test.fail(KEYS);

        assertThat(test.output.deadLetters).hasSize(5);
        assertThat(reports()).containsExactly(BEGAN, ENDED);
    }

    @Test
    void itsOutageIsReportedAsOverOnceItsRecoveryHasEnded() {
        keepFailing(KEYS);
        test.awaitDelivery();

        test.ack("a/k0");
        assertThat(test.held()).hasSize(4);
        assertThat(reports()).containsExactly(BEGAN);

        test.pass(1_000);
        assertThat(reports()).containsExactly(BEGAN, ENDED);
    }

    @Test
    void itsRecoveryBringsOnlyItsOwnRetriesForward() {
        test.publish(KEYS);
        test.fail(KEYS);
        test.pass(4_500);
        test.publish("a/late", "b/bad", "b/good");
        test.pass(499);
        test.fail("a/late", "b/bad");
        test.pass(1);
        test.ack("b/good");
        test.fail(KEYS);
        test.awaitDelivery();

        test.ack("a/k0");
        test.pass(100);

        assertThat(test.held()).contains("a/late").doesNotContain("b/bad");
    }

    @Test
    void aPurgeEndsItsOutageAlsoWhileItsProbeHangs() {
        test.publish(KEYS);
        test.fail(KEYS);
        test.pass(100_000);
        test.fail(KEYS);
        test.crash("c");
        test.consume("c", 1);
        test.publish("a/hangs");
        test.pass(100_000);
        assertThat(test.hold("a")).isEqualTo(Hold.OUTAGE);

        test.queue.purge();
        test.publish("a/next#1", "a/next#2");
        test.ack("a/hangs");
        test.pass(5_000);

        assertThat(test.hold("a")).isNull();
    }

    @Test
    void tenantsWhoseOutagesBeginTogetherAllGetProbes() {
        keepFailing(Stream.of(KEYS, names("b/k", 5)).flatMap(Stream::of).toArray(String[]::new));

        assertThat(failProbes(2)).containsExactlyInAnyOrder("a/k0", "b/k0");
    }

    @Test
    void theRareProbesOfALongOutageDoNotDelayThoseOfAnotherTenant() {
        String[] others = names("b/k", 5);
        keepFailing(KEYS);
        failProbes(40);

        test.publish("c/good");
        test.ack("c/good");
        test.publish(others);
        test.pass(5_000);
        test.fail(others);
        test.publish("c/good");
        test.ack("c/good");
        test.pass(1_000);
        test.publish("c/good");
        test.ack("c/good");
        test.pass(4_000);
        test.fail(others);

        test.pass(250);

        assertThat(test.held()).contains("b/k0");
    }

    @Test
    void aRejectedProbeIsAnAnswer() {
        keepFailing(KEYS);
        failUntried("a", 150 - 5);
        test.publish(names("a/n", 30));

        for (int i = 0; i < 20; i++) {
            assertThat(test.awaitDelivery()).isGreaterThanOrEqualTo(250);
            test.settle(Settlement.REJECT, test.held().get(0));
            assertThat(test.held()).isEmpty();
        }
    }

    @Test
    void anAcknowledgedGetFreesOneOfItsKeys() {
        keepFailing(KEYS);
        test.crash("c");
        test.publish("a/moved");

        test.ack(test.get());

        assertThat(test.get()).isEqualTo("a/k0");
        assertThat(test.get()).isNull();
    }

    @Test
    void anOperatorsRetryIsSentAtOnce() {
        keepFailing(KEYS);

        test.queue.keys().retry(key("a/k3"), test.now);

        assertThat(test.held()).containsExactly("a/k3");
    }

    @Test
    void turningDetectionOffResumesItAndCountsItsFailures() {
        keepFailing(KEYS);

        test.update(rules(1).retry(retry(Incidents.NONE)));

        assertThat(test.hold("a")).isNull();
        assertThat(test.failHeld()).containsExactlyInAnyOrder(KEYS);
        assertThat(test.output.deadLetters)
                .as("the fifth key has had no failure counted")
                .hasSize(4);
    }

    @Test
    void aPurgeEndsItsOutage() {
        keepFailing(KEYS);

        test.queue.purge();
        test.pass(250);
        test.publish(KEYS);

        assertThat(test.held()).containsExactly(KEYS);
        assertThat(reports()).containsExactly(BEGAN, ENDED);
    }

    @Test
    void aLowLimitGivesNoMessageUpWhileOtherKeysOfTheTenantAreUndecided() {
        test.update(rules(0));
        test.publish(KEYS);

        for (String name : KEYS) {
            test.fail(name);
            test.publish("b/k");
            test.ack("b/k");
        }

        assertThat(test.output.deadLetters).isEmpty();
    }

    @Test
    void messagesThatWereGivenUpAreNoEvidenceAgainstTheirTenant() {
        test.update(rules(0));

        for (String name : KEYS) {
            test.publish(name, "b/k");
            test.ack("b/k");
            test.fail(name);
        }

        assertThat(test.output.deadLetters).hasSize(5);
    }

    @Test
    void aDeletedQueueKeepsNoTimer() {
        beginBothOutages();

        test.queue.delete();

        assertThat(test.queue.nextDeadline()).isEqualTo(Long.MAX_VALUE);
    }

    // The whole queue.

    @Test
    void fiveTenantsWithOneKeyEachAreAnOutageOfTheQueueAndTakeTurnsAsProbes() {
        keepFailing(OF_FIVE_TENANTS);

        assertThat(failProbes(6)).containsExactly("b/k", "c/k", "d/k", "e/k", "f/k", "b/k");
        assertThat(test.hasOutage()).isTrue();
        assertThat(test.output.deadLetters).isEmpty();
        assertThat(reports()).isEmpty();
    }

    @Test
    void aTenantWhoseKeyIsPausedPassesItsTurnOn() {
        keepFailing(OF_FIVE_TENANTS);

        test.queue.keys().pause(key("b/k"), test.now);

        assertThat(test.awaitDelivery()).isEqualTo(250);
        assertThat(test.held()).containsExactly("c/k");
    }

    @ParameterizedTest
    @CsvSource({"4, true", "5, false"})
    void aTenantWhoseOutageLastsWhileOthersSucceedIsNoEvidenceForTheQueue(int successes, boolean hasOutage) {
        keepFailing(KEYS);
        failProbes(1);
        test.publish(names("b/k", successes));
        test.ack(names("b/k", successes));

        for (int i = 0; i < 10; i++) {
            test.publish("a/n" + i);
            test.pass(1_000);
            test.failHeld();
        }

        assertThat(test.hasOutage()).isEqualTo(hasOutage);
    }

    @Test
    void aTenantThatIsIdleBetweenItsFailuresDelaysNoOther() {
        test.update(rules(0));
        for (String name : names("a/k", 1_000)) {
            test.publish(name);
            test.failHeld();
            test.pass(1_000);
        }

        test.publish(names("b/k", 10));

        assertThat(test.held()).contains(names("b/k", 10));
    }

    @Test
    void oneSuccessReleasesAllTenants() {
        keepFailing(OF_FIVE_TENANTS);
        test.awaitDelivery();

        test.ack("b/k");
        test.pass(200);

        assertThat(test.held()).containsExactlyInAnyOrder("c/k", "d/k", "e/k", "f/k");
    }

    @Test
    void theQueuesOutageEndsOnceFewerThanFiveFailingKeysAreLeft() {
        keepFailing(OF_FIVE_TENANTS);
        test.awaitDelivery();

        test.settle(Settlement.REJECT, "b/k");
        test.awaitDelivery();

        assertThat(test.hasOutage()).isFalse();
        assertThat(test.held()).hasSize(4);
    }

    @Test
    void theUntriedKeysOfATenantWithAnOutageDoNotTakeAllProbes() {
        beginBothOutages();
        test.publish(names("a/n", 50));

        assertThat(failProbes(18)).filteredOn(name -> name.startsWith("a/")).hasSizeBetween(1, 12);
    }

    @Test
    void aRejectedProbeOfTheQueueIsAnAnswer() {
        beginBothOutages();
        failProbes(150);
        test.publish(names("g/n", 5));
        test.awaitDelivery();

        test.settle(Settlement.REJECT, test.held().get(0));

        assertThat(test.awaitDelivery()).isEqualTo(5_000);
    }

    @Test
    void aTenantKeepsItsOwnOutageWhenTheQueueRecovers() {
        beginBothOutages();
        failProbes(12);
        test.publish("g/k");
        test.awaitDelivery();

        test.ack("g/k");
        for (int step = 0; step < 20; step++) {
            assertThat(test.held()).filteredOn(name -> name.startsWith("a/")).hasSizeLessThan(2);
            test.held().stream().filter(name -> !name.startsWith("a/")).forEach(test::ack);
            test.pass(100);
        }

        assertThat(test.queue.ready() + test.held().size()).isEqualTo(KEYS.length);
        assertThat(test.hold("a")).isEqualTo(Hold.OUTAGE);
    }

    @Test
    void anOperatorsRetryPassesBothOutages() {
        beginBothOutages();
        failProbes(170);

        test.queue.keys().retry(key("a/k0"), test.now);

        assertThat(test.held()).containsExactly("a/k0");
    }

    /** Both outages have slowed to their longest interval, and untried keys wait for the probes. */
    private void beginBothOutagesWithUntriedKeys() {
        beginBothOutages();
        failProbes(170);
        test.publish(names("a/n", 20));
        test.publish(names("b/n", 20));
        test.failHeld();
    }

    @ParameterizedTest
    @CsvSource({"0, a/k0", "0, b/k", "3, a/k0", "3, b/k"})
    void anOperatorsRetryGoesBeforeTheUntriedKeysOfAllTenants(int moreConsumers, String name) {
        beginBothOutagesWithUntriedKeys();
        Stream.of(names("other", moreConsumers)).forEach(tag -> test.consume(tag, 0));

        assertThat(test.queue.keys().retry(key(name), test.now)).isEqualTo(Outcome.DONE);

        assertThat(test.held()).containsExactly(name);
        assertThat(test.queue.keys().retry(key(name), test.now)).isEqualTo(Outcome.NOT_PARKED);
    }

    @Test
    void anOperatorsRetryGoesFirstOnceItsConsumerHasCapacity() {
        beginBothOutagesWithUntriedKeys();
        test.crash("c");
        test.consume("c", 1);
        test.awaitDelivery();

        assertThat(test.queue.keys().retry(key("a/k0"), test.now)).isEqualTo(Outcome.DONE);
        assertThat(test.queue.keys().retry(key("a/k0"), test.now)).isEqualTo(Outcome.DONE);
        test.failHeld();

        assertThat(test.held()).containsExactly("a/k0");
    }

    @Test
    void anOperatorsRetryWaitsForTheEndOfItsTenantsPause() {
        beginBothOutagesWithUntriedKeys();
        TenantRules paused = ScriptedQueue.pausedUntil(test.now + 1);
        test.update(withTenants(Map.of("a", paused)).deliveryLimit(1));

        test.queue.keys().retry(key("a/k0"), test.now);
        assertThat(test.failHeld()).doesNotContain("a/k0");

        test.awaitDelivery();
        assertThat(test.held()).containsExactly("a/k0");
    }

    // Gets.

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void whileAllGetsOfOneTenantOrOfFiveFailOneRetryComesEarly(boolean isOneTenant) {
        String[] keys = isOneTenant ? KEYS : OF_FIVE_TENANTS;
        test.crash("c");
        test.publish(keys);
        for (long delayMillis : List.of(1_000L, 2_000L, 4_000L)) {
            getAndFail(keys);
            test.pass(delayMillis);
        }

        getAndFail(keys);

        assertThat(Stream.of(keys).map(name -> test.stuck(name).nextAttemptInMillis()))
                .containsExactlyInAnyOrder(5_000L, 8_000L, 8_000L, 8_000L, 8_000L);

        test.pass(5_000);
        test.ack(test.get());
        assertThat(test.get()).isNotNull();
    }

    @Test
    void turningDetectionOffEndsATenantsHoldAtOnce() {
        keepFailing(KEYS);

        test.update(rules(1).retry(retry(Incidents.NONE)));

        assertThat(test.hold("a")).isNull();
    }

    @Test
    void aDeliveryWithoutAcknowledgementEndsATenantsOutage() {
        keepFailing(KEYS);
        test.crash("c");
        test.consumeWithoutAck("auto");

        test.publish("a/untried");

        assertThat(reports()).containsExactly(BEGAN, ENDED);
        test.pass(1_000);
        assertThat(test.held()).contains(KEYS);
    }

    @Test
    void twoTenantsWhoseOutagesBeginTogetherBothGetProbes() {
        String[] both =
                Stream.concat(Stream.of(KEYS), Stream.of(names("b/j", 5))).toArray(String[]::new);
        keepFailing(both);
        test.publish("c/good");
        test.ack("c/good");

        assertThat(failProbes(8)).contains("a/k1", "b/j1");
    }
}
