package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.ScriptedQueue.PAUSED;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.queue.settings.TenantRules;
import io.jumpmq.broker.queue.settings.TenantSettings;
import io.jumpmq.broker.queue.stats.TenantFigures;
import io.jumpmq.metrics.QueueEvent.TenantOutage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** One tenant whose keys all fail has an outage of its own. The queue has one while no tenant succeeds. */
@Tag("slow")
class TenantOutageTest {
    private static final int MINUTE = 60_000;
    private static final Predicate<String> NONE = body -> false;
    private static final Predicate<String> ALL = NONE.negate();
    private static final Predicate<String> NOT_BROKEN = body -> !body.startsWith("broken");

    private final BucketLog log = new BucketLog();
    private final List<String> failed = new ArrayList<>();
    private final List<String> done = new ArrayList<>();
    private QueueUnderTest test = new QueueUnderTest(rules(true), log);
    private QueueConsumer consumer = test.consume("c", 10);

    private static Rules rules(boolean probes) {
        return rules(probes, Map.of());
    }

    private static Rules rules(boolean probes, Map<String, TenantRules> overridden) {
        TenantSettings tenants = new TenantSettings("account", 0, TenantRules.DEFAULT, overridden);
        RetrySettings.Incidents incidents = new RetrySettings.Incidents(true, true, probes, true);
        return Rules.plain()
                .durable()
                .elastic(new ElasticSettings(
                        4096, null, null, ElasticSettings.PER_KEY, 0, 0, Map.of(), Balance.KEYS, tenants))
                .retry(new RetrySettings(RetrySettings.Type.ALL, 1_000, 8_000, 2, false, true, 0, incidents))
                .deliveryLimit(19);
    }

    private void publish(String tenant, int keys) {
        publish(tenant, "key", keys);
    }

    /** Publishes one message for each key. Its body has the tenant and the key. */
    private void publish(String tenant, String prefix, int keys) {
        for (int i = 0; i < keys; i++) {
            Message plain = Letter.of(tenant + " " + prefix + i)
                    .key(prefix + i)
                    .persistent()
                    .message();
            test.queue.publish(plain.with(plain.header().with("account", tenant)), null, false, null, test.now);
        }
    }

    private void publishForTenants(int tenants, int keys) {
        IntStream.range(0, tenants).forEach(i -> publish("t" + i, keys));
    }

    private void settle(Delivery delivery, Predicate<String> succeeds) {
        String body = RecordingChannel.body(delivery);
        (succeeds.test(body) ? done : failed).add(body);
        test.queue.settle(succeeds.test(body) ? Settlement.ACK : Settlement.NACK, List.of(delivery), test.now);
    }

    private void pass(int millis) {
        while (!log.answers.isEmpty()) {
            test.queue.loaded(log.answers.remove(), test.now);
        }
        test.pass(millis);
    }

    /** Settles the consumer's deliveries every 10 ms, which is up to 1,000 a second. */
    private void work(int millis, Predicate<String> succeeds) {
        for (int passed = 0; passed < millis; passed += 10) {
            for (Delivery delivery : test.channel.taken()) {
                test.queue.written(consumer, delivery.message().footprint(), test.now);
                settle(delivery, succeeds);
            }
            pass(10);
        }
    }

    /** Polls every 10 ms, as a client that works with basic.get does. */
    private void poll(int millis, Predicate<String> succeeds) {
        for (int passed = 0; passed < millis; passed += 10) {
            Delivery delivery = test.queue.get(false, test.now);
            if (delivery != null) {
                settle(delivery, succeeds);
            }
            pass(10);
        }
    }

    private void workBesideHealthyTenant(int seconds) {
        for (int second = 0; second < seconds; second++) {
            publish("healthy", 20);
            work(1_000, NOT_BROKEN);
        }
    }

    private int remaining() {
        return test.queue.ready() + test.queue.unacknowledged();
    }

    private boolean queueHasOutage() {
        return test.queue.statistics().elasticFigures().failures().outageSinceMillis() != Long.MAX_VALUE;
    }

    private TenantFigures.Hold holdOf(String tenant) {
        return test.queue
                .statistics()
                .tenants(0, List.of(tenant), test.now)
                .backlogs()
                .get(0)
                .hold();
    }

    private List<?> reported() {
        return test.output.events.stream()
                .filter(TenantOutage.class::isInstance)
                .toList();
    }

    private void publishSuspect(String tenant) {
        publish(tenant, 1);
        test.queue.settle(Settlement.DEPARTURE, test.channel.taken(), test.now);
        test.queue.settle(Settlement.DEPARTURE, test.channel.taken(), test.now);
    }

    @Test
    void aSuspectWhoseTenantMayNotDeliverDoesNotDelayOtherTrials() {
        publish("other", 1);
        Delivery other = test.channel.taken().get(0);
        publishSuspect("stopped");
        test.queue.update(rules(true, Map.of("stopped", PAUSED)).settings(), test.now);
        test.acknowledge(other);

        publishSuspect("healthy");

        assertThat(test.channel.bodies()).containsExactly("healthy key0");
    }

    @Test
    void probesThatEndTheirWorkerStayRare() {
        publish("broken", 5_000);
        workBesideHealthyTenant(100);

        int departures = 0;
        for (int passed = 0; passed < MINUTE; passed += 100) {
            List<Delivery> held = test.channel.taken();
            if (!held.isEmpty()) {
                held.forEach(one -> test.queue.written(consumer, one.message().footprint(), test.now));
                test.queue.settle(Settlement.DEPARTURE, held, test.now);
                departures++;
            }
            pass(100);
        }

        assertThat(departures).isBetween(10, 13);
        work(15_000, ALL);
        assertThat(remaining()).isZero();
    }

    @ParameterizedTest
    @ValueSource(ints = {5, 5_000})
    void aFailingTenantGetsOnlyProbesAndLosesNothingWhileOthersSucceed(int keys) {
        publish("broken", keys);
        workBesideHealthyTenant(300);
        assertThat(done).hasSize(6_000);
        assertThat(remaining()).isEqualTo(keys);
        assertThat(failed).hasSizeBetween(60, 290);
        for (int step = 0; step < 60; step++) {
            work(100, NOT_BROKEN);
            assertThat(holdOf("broken")).isEqualTo(TenantFigures.Hold.OUTAGE);
        }

        work(7_000 + keys, ALL);
        assertThat(remaining()).isZero();
        work(4_000, ALL);
        assertThat(reported()).isEqualTo(List.of(new TenantOutage("broken", false), new TenantOutage("broken", true)));
        test.queue.pageOut(0); // Forgets the idle tenants.
        assertThat(test.queue.statistics().footprint()).isZero();
    }

    @Test
    void aLoneFailingTenantDoesNotStopTheQueue() {
        publish("broken", 5_000);
        work(MINUTE, NOT_BROKEN);
        publishForTenants(4, 1);
        work(10_000, NONE);
        assertThat(queueHasOutage()).isTrue();

        publish("healthy", 1_000);
        work(1_050, body -> body.startsWith("healthy"));
        assertThat(done).hasSize(1_000);
    }

    @Test
    void tenantsThatHaveFailedBesideOthersAreNoOutageOfTheQueueWhenItBecomesQuiet() {
        IntStream.range(0, 8).forEach(i -> publish("broken" + i, 300));
        workBesideHealthyTenant(30);
        work(5 * MINUTE, NOT_BROKEN);

        assertThat(queueHasOutage()).isFalse();
        assertThat(remaining()).isEqualTo(2_400);
    }

    @ParameterizedTest
    @CsvSource({"500, 1", "500, 3", "200, 8", "6, 250", "3, 500"})
    void anOutageOfAllTenantsCostsFewAttemptsAndNoMessageAndEndsWithinTenSeconds(int tenants, int keys) {
        publishForTenants(tenants, keys);
        work(10 * MINUTE, NONE);
        assertThat(queueHasOutage()).isTrue();
        assertThat(remaining()).isEqualTo(tenants * keys);
        // Until five tenants have spent their part of the queue's budget, each can spend all of its own.
        assertThat(failed).hasSizeLessThan(tenants < 5 ? tenants * 350 : keys < 150 ? 380 : 950);
        assertThat(reported()).as("each tenant is named once at most").doesNotHaveDuplicates();

        work(10_000, ALL);
        assertThat(remaining()).isZero();
        work(4_000, ALL);
        test.queue.pageOut(0); // Forgets the idle tenants.
        assertThat(test.queue.statistics().footprint()).isZero();
    }

    @Test
    void aTenantThatStaysBrokenDoesNotTakeAllProbesOfTheQueue() {
        publishForTenants(20, 2);
        work(1_000, NONE);
        for (int second = 0; second < 120; second++) {
            publish("broken", second + "-", 10);
            work(1_000, NONE);
        }
        assertThat(queueHasOutage()).isTrue();

        work(13_000, NOT_BROKEN);
        assertThat(done).hasSize(40);
        work(10 * MINUTE, NOT_BROKEN);
        assertThat(remaining()).isEqualTo(1_200);
        assertThat(reported()).isEqualTo(List.of(new TenantOutage("broken", false)));
    }

    @Test
    void badMessagesOfManyTenantsAreGivenUpAmongHealthyOnes() {
        IntStream.range(0, 50).forEach(i -> publish("t" + i, "bad", 1));
        work(200, NONE);
        publishForTenants(50, 1);
        work(3 * MINUTE, body -> !body.contains("bad"));

        assertThat(done).hasSize(50);
        assertThat(remaining()).isZero();
        test.queue.pageOut(0); // Forgets the idle tenants.
        assertThat(test.queue.statistics().footprint()).isZero();
    }

    @Test
    void aLongRunOfBadMessagesDoesNotStopTheTenantsHealthyOnes() {
        publish("t", "bad", 1_000);
        publish("t", "good", 200);
        work(20_000, body -> body.contains("good"));

        assertThat(done).hasSize(200);
    }

    @ParameterizedTest
    @CsvSource({"1, 8", "100, 1"})
    void aClientThatWorksWithGetsLosesNoMessageAndRecoversWithinTenSeconds(int tenants, int keys) {
        test = new QueueUnderTest(rules(true), log);
        publishForTenants(tenants, keys);
        for (int second = 0; second < 600; second++) {
            publish("healthy", tenants == 1 ? 1 : 0);
            poll(1_000, body -> body.startsWith("healthy"));
        }
        assertThat(remaining()).isEqualTo(tenants * keys);

        poll(10_000, ALL);
        assertThat(remaining()).isZero();
    }

    @Test
    void getsCanEmptyATenantDuringItsOutage() {
        publish("broken", 300);
        work(MINUTE + 1_000, NONE);
        publish("broken", "new", 1);

        for (Delivery next = test.queue.get(false, test.now); next != null; next = test.queue.get(false, test.now)) {
            settle(next, ALL);
        }
        assertThat(test.queue.ready()).isZero();
    }

    @Test
    void eachNewLeaderRecognisesTheOutageAgain() {
        publish("broken", 8);
        for (int leaders = 0; leaders < 25; leaders++) {
            workBesideHealthyTenant(20);
            long next = test.queue.nextPosition();
            long now = test.now;
            test.queue.abandon();
            log.answers.clear();
            test = new QueueUnderTest(rules(true), log);
            test.now = now;
            test.queue.recover(log.recovered(-1), test.now, () -> {});
            test.queue.publishFrom(next);
            consumer = test.consume("c", 10);
        }

        work(1_000, ALL);
        assertThat(done).filteredOn(NOT_BROKEN.negate()).hasSize(8);
    }

    @Test
    void withoutDetectionEveryFailureCountsAndTheOutageIsOnlyReported() {
        test.queue.update(rules(false).settings(), test.now);
        publish("broken", 200);
        work(3 * MINUTE, NONE);

        assertThat(failed).hasSize(200 * 20);
        assertThat(reported()).isEqualTo(List.of(new TenantOutage("broken", false), new TenantOutage("broken", true)));
        test.queue.pageOut(0); // Forgets the idle tenants.
        assertThat(test.queue.statistics().footprint()).isZero();
    }

    @Test
    void turningDetectionOffResumesTheTenant() {
        publish("broken", 500);
        work(MINUTE, NONE);

        test.queue.update(rules(false).settings(), test.now);
        work(1_000, ALL);
        assertThat(done).hasSize(500);
    }

    @Test
    void aPurgeEndsTheOutage() {
        publish("broken", 500);
        work(MINUTE + 1_000, NONE);
        test.queue.purge();
        work(6_000, NONE);
        test.queue.pageOut(0); // Forgets the idle tenants.
        assertThat(test.queue.statistics().footprint()).isZero();

        publish("broken", 10);
        assertThat(test.channel.taken()).hasSize(10);
    }

    @Test
    void anOperatorsRetryIsSentAtOnce() {
        publish("broken", 500);
        work(MINUTE + 1_000, NONE);

        test.queue.keys().retry("broken/key40".getBytes(UTF_8), test.now);
        assertThat(test.channel.bodies()).containsExactly("broken key40");
    }

    @Test
    void theTimeOfAFailedAttemptCountsAgainstItsOwnTenant() {
        test.queue.update(rules(false).settings(), test.now);
        publish("broken", 100);
        IntStream.range(0, 100).forEach(unused -> publish("healthy", 50));
        ArrayDeque<Delivery> buffer = new ArrayDeque<>();
        for (long end = test.now + MINUTE; test.now < end; ) {
            for (Delivery delivery : test.channel.taken()) {
                test.queue.written(consumer, delivery.message().footprint(), test.now);
                buffer.add(delivery);
            }
            pass(NOT_BROKEN.test(RecordingChannel.body(buffer.element())) ? 10 : 100);
            settle(buffer.remove(), NOT_BROKEN);
            test.queue.statistics().reviewConsumers(test.now);
        }

        assertThat(done.size())
                .as("successes, of which half of the time allows 3,000")
                .isGreaterThan(2_000);
    }
}
