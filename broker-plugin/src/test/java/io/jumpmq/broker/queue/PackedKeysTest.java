package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.ScriptedQueue.PAUSED;
import static io.jumpmq.broker.queue.TimedWorkers.rules;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.broker.queue.backlog.SpreadLimits;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.DeliveryRequest.Verb;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.port.KeyOperations.Action;
import io.jumpmq.broker.queue.port.KeyOperations.Outcome;
import io.jumpmq.broker.queue.port.KeyRange;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.queue.stats.StuckFigures;
import io.jumpmq.broker.queue.stats.StuckKeys;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Keys that the queue has packed behave as the others do, and take little memory. */
class PackedKeysTest {
    private static final int KEYS = 500;
    private static final long HOUR = 3_600_000;
    private static final Capacities SMALL = new Capacities(100_000, 100, 100, 8, 8, 64, 4_096, SpreadLimits.DEFAULT);
    private static final RetrySettings HOURLY =
            new RetrySettings(RetrySettings.Type.ALL, HOUR, 10 * HOUR, 2, false, true, 0, RetrySettings.Incidents.NONE);

    private TimedWorkers test = new TimedWorkers(rules(Balance.AUTO, true).retry(HOURLY), SMALL);
    private final List<String> received = new ArrayList<>();

    /** Lets each key's first message wait for an hour. The workers acknowledge everything after that. */
    private List<String> park(boolean fails, String prefix) {
        test.handler = job -> {
            if (fails) {
                job.fail(1);
            } else {
                job.request(1, Verb.POSTPONE, HOUR);
            }
        };
        if (test.queue.figures().consumers() == 0) {
            test.join(2, 10);
        }
        List<String> names = test.publish(prefix, KEYS);
        test.pass(1_000);
        test.handler = job -> {
            received.add(job.name);
            job.ack(1);
        };
        return names;
    }

    private StuckFigures figures() {
        return test.queue.keys().figures();
    }

    private void assertNothingIsLeft() {
        test.queue.pageOut(0);
        assertThat(test.queue.statistics().footprint()).isZero();
        assertThat(test.output.keyBytes).isLessThan(8 << 10);
        assertThat(figures()).isEqualTo(new StuckFigures(0, 0, false, null, 0, false, 0, 0, 0, 0, 0, Long.MAX_VALUE));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theyWaitUntilTheyAreDueAndStayInOrder(boolean fails) {
        List<String> first = park(fails, "t/k");
        List<String> second = first.stream().map(name -> name + "#2").toList();
        assertThat(test.output.keyBytes).isBetween(100L * KEYS, 170L * KEYS);
        second.forEach(test::publish);

        test.pass(HOUR - 2_000);
        assertThat(received).isEmpty();
        assertThat(List.of(figures().parkedKeys(), (int) figures().parkedMessages()))
                .containsExactly(KEYS, 2 * KEYS);
        assertThat(fails ? figures().stuckKeys() : figures().postponedKeys()).isEqualTo(KEYS);

        assertThat(test.awaitDone(second, 10_000)).isLessThan(10_000);
        assertThat(received).hasSize(2 * KEYS);
        first.forEach(name -> assertThat(received).containsSubsequence(name, name + "#2"));
        assertNothingIsLeft();
    }

    @Test
    void aRetryOfAllKeysEndsTheDelaysThatANewLeaderHasNotRestoredYet() {
        List<String> names = park(true, "t/k");
        test.failOver();

        test.queue.keys().actOnAll(Action.RETRY, test.now);
        test.join(2, 10);

        assertThat(test.awaitDone(names, 10_000)).isLessThan(10_000);
    }

    @Test
    void aNewLeaderCountsTheLostDelaysFromItsStartAndNotFromTheFirstOffer() {
        park(true, "t/k");
        test.failOver();
        test.pass(HOUR + 5_000);

        for (int i = 0; i < KEYS; i++) {
            test.pass(5);
            test.queue.awaitsLoad(false, test.now);
            test.pass(5);
            Delivery delivery = test.queue.get(false, test.now);
            assertThat(delivery).as("get %d", i).isNotNull();
            test.queue.acknowledge(delivery, test.now);
        }
    }

    @Test
    void aBacklogOfManyTenantsOpensFewLinesWhileTheMemoryForKeysIsUsedUp() {
        test.output.keyMemory = () -> false;
        for (int i = 0; i < 30_000; i++) {
            test.publish("t" + i % 30 + "/k" + i);
        }
        test.pass(2_500);

        assertThat(test.output.keyBytes).as("a line takes about 400 bytes").isBetween(400L * 3_000, 400L * 8_000);
    }

    /** The earlier keys fill the limit on due keys, and cannot leave before the later keys that stop their lines. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aKeyThatStopsItsLineDoesNotWaitForTheDueKeysBehindIt(boolean fails) {
        List<String> names = new ArrayList<>(park(fails, "t/early"));
        test.output.keyMemory = () -> false;
        names.addAll(park(fails, "t/late"));
        assertThat(figures().heldBuckets()).isGreaterThan(SMALL.dueKeys());

        test.pass(HOUR + 10_000);

        assertThat(received).containsExactlyInAnyOrderElementsOf(names);
        assertNothingIsLeft();
    }

    @Test
    void aFailingKeyKeepsItsCountsAndItsGrowingDelay() {
        park(true, "t/k");
        List<Delivery> retries = new ArrayList<>();
        test.handler = job -> {
            retries.add(job.delivery);
            job.fail(1);
        };

        test.pass(3 * HOUR - 10_000);
        assertThat(retries).hasSize(KEYS).allMatch(retry -> retry.deliveryCount() == 1 && retry.redelivered());
        test.pass(20_000);

        assertThat(retries.subList(KEYS, retries.size())).hasSize(KEYS).allMatch(retry -> retry.deliveryCount() == 2);
    }

    @Test
    void dueKeysStayPackedUntilConsumersTakeThemAndAPausedTenantsDelayNoOthers() {
        park(false, "paused/k");
        List<String> others = park(false, "t/k");
        test.queue.update(
                rules(Balance.AUTO, true)
                        .retry(HOURLY)
                        .elastic(TimedWorkers.settings(Balance.AUTO, Map.of("paused", PAUSED), 0))
                        .settings(),
                test.now);

        assertThat(test.awaitDone(others, 2 * HOUR)).isLessThan(HOUR + 5_000);

        assertThat(figures().parkedKeys()).isBetween(KEYS - 8, KEYS - 1);
        assertThat(test.output.keyBytes).isLessThan(170L * KEYS);
    }

    @Test
    void theDueKeysOfAConsumerThatHangsDelayNoOthersForLong() {
        test = new TimedWorkers(rules(Balance.KEYS, false).retry(HOURLY), SMALL);
        park(false, "k");
        test.handler = job -> {
            if (job.consumer.tag().equals("w0")) {
                job.ack(1);
            }
        };

        test.pass(HOUR + 30_000);

        assertThat(test.queue.statistics().snapshot(test.now).members())
                .extracting(member -> member.ready() > 0)
                .containsExactly(false, true);
        assertThat(figures().parkedKeys()).isZero();
    }

    @Test
    void operatorsSeeTheOldestAndActOnOneOrAll() {
        List<String> names = park(true, "t/old");
        park(true, "t/new");
        KeyControl keys = test.queue.keys();

        StuckKeys oldest = keys.stuck(Long.MAX_VALUE, 10, test.now);
        assertThat(oldest.total()).isEqualTo(2 * KEYS);
        assertThat(oldest.oldestFirst())
                .hasSize(10)
                .allMatch(key -> new String(key.key(), UTF_8).startsWith("t/old") && key.attempts() == 1);
        assertThat(figures().oldestAgeMillis(test.now))
                .isEqualTo(oldest.oldestFirst().get(0).ageMillis());
        assertThat(keys.affected(Action.RETRY, 2 * KEYS - 3, 10, test.now).oldestFirst())
                .hasSize(3);

        assertThat(keys.retry(ScriptedQueue.key("t/old77"), test.now)).isEqualTo(Outcome.DONE);
        keys.find(ScriptedQueue.key("t/old78"), KeyOperations.ANY_POSITION, found -> keys.skip(found, test.now));
        test.pass(100);
        assertThat(received).containsExactly("t/old77");
        assertThat(test.output.deadLetters).containsExactly("t/old78 rejected");

        assertThat(keys.matching(key -> key[2] == 'o').actOnAll(Action.RETRY, test.now))
                .isEqualTo(KEYS - 2);
        test.pass(40_000);
        assertThat(received).hasSize(KEYS - 1).isSubsetOf(names);
        assertThat(figures().oldestAgeMillis(test.now))
                .isEqualTo(keys.stuck(Long.MAX_VALUE, 1, test.now)
                        .oldestFirst()
                        .get(0)
                        .ageMillis());
    }

    @Test
    void aLowerMaximumShortensTheirDelays() {
        List<String> names = park(true, "t/k");

        test.queue.update(rules(Balance.AUTO, true).settings(), test.now);

        assertThat(test.awaitDone(names, HOUR)).isBetween(64_000L, 66_000L);
    }

    @Test
    void aPurgeLeavesNothingButPauses() {
        park(true, "t/k");
        test.queue.keys().pause(ScriptedQueue.key("t/k7"), test.now);
        test.pass(1);

        assertThat(test.queue.purge()).isEqualTo(KEYS);
        test.publish("t/k", 9);
        test.pass(100);

        assertThat(received).hasSize(8).doesNotContain("t/k7");
        test.queue.keys().resume(ScriptedQueue.key("t/k7"), test.now);
        test.pass(100);
        assertNothingIsLeft();
    }

    @Test
    void aTenantsPurgeFindsItsMessages() {
        park(false, "a/k");
        park(false, "b/k");
        KeyRange range = KeyRange.ofTenant("b", 0, Long.MAX_VALUE);
        int[] purged = {0};

        for (int pages = 0; pages < 100 && test.queue.ready() > KEYS; pages++) {
            KeyBacklog backlog = test.queue.keys().backlog(range);
            backlog.read(
                    page -> purged[0] += backlog.purge(page, null, test.now).ready());
        }

        assertThat(purged[0]).isEqualTo(KEYS);
        assertThat(figures().postponedKeys()).isEqualTo(KEYS);
    }

    @Test
    void theLengthLimitDropsTheirMessagesInOrder() {
        List<String> names = park(true, "t/k");

        test.queue.update(rules(Balance.AUTO, true).retry(HOURLY).maxLength(10).settings(), test.now);
        test.pass(100);

        assertThat(test.output.deadLetters)
                .containsExactlyElementsOf(names.stream()
                        .limit(KEYS - 10)
                        .map(name -> name + " maxlen")
                        .toList());
        assertThat(figures().stuckKeys()).isEqualTo(10);
    }

    @Test
    void aRingWaitSeesThem() {
        park(false, "t/k");

        assertThat(test.queue.keys().parkedBefore(Long.MAX_VALUE).map(key -> new String(key, UTF_8)))
                .containsExactlyInAnyOrder(ScriptedQueue.names("t/k", KEYS));
        assertThat(test.queue.oldestPosition()).isEqualTo(test.log.kept.firstKey());
    }

    /** Most failures in a row do not count while the queue detects outages. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNewLeaderRetriesAFewAtOnceAndDelaysTheOthersAgain(boolean detectsOutages) {
        RetrySettings.Incidents incidents = new RetrySettings.Incidents(true, true, detectsOutages, false);
        test = new TimedWorkers(
                rules(Balance.AUTO, true)
                        .retry(new RetrySettings(RetrySettings.Type.ALL, HOUR, HOUR, 2, false, true, 0, incidents)),
                SMALL);
        test.handler = job -> {
            if (job.name.startsWith("t/bad")) {
                job.fail(1);
            } else {
                job.ack(1);
            }
        };
        test.join(1, 1);
        for (int i = 0; i < KEYS; i++) {
            test.publish("t/bad" + i);
            test.publish("t/good" + i + "#", i % 50 == 0 ? 1 : 0);
            test.pass(10);
        }
        test.failOver();
        test.deliveries = 0;
        test.join(2, 100);

        assertThat(test.awaitDone(test.publish("t/healthy", 100), HOUR)).isLessThan(100);
        test.pass(HOUR - 1_000);
        assertThat(test.deliveries - 100).isBetween(16, 32);
        assertThat(figures().stuckKeys()).isEqualTo(KEYS);
        test.handler = job -> job.ack(1);

        assertThat(test.awaitDone(List.of(ScriptedQueue.names("t/bad", KEYS)), HOUR))
                .isLessThan(10_000);
    }

    @Test
    void aQueueThatStopsReturnsTheMemoryOfItsKeys() {
        park(true, "t/k");
        assertThat(test.output.keyBytes).isPositive();

        test.queue.abandon();

        assertThat(test.output.keyBytes).isZero();
    }

    @Test
    void aPausedKeyIsNeverPackedAndSoStaysPausedAfterItsDelay() {
        List<String> names = park(true, "t/k");
        test.queue.keys().pause(ScriptedQueue.key("t/k499"), test.now);
        test.handler = job -> job.request(1, Verb.POSTPONE, HOUR / 2);
        test.publish("t/more", 100);
        test.pass(1_000);
        test.handler = job -> job.ack(1);

        test.pass(2 * HOUR);

        assertThat(test.doneMillis.keySet())
                .containsAll(names.subList(0, KEYS - 1))
                .doesNotContain("t/k499");
        assertThat(figures().pausedKeys()).isOne();
    }

    @Test
    void aPostponedKeyStillCountsAfterAnOperatorHasLookedAtIt() {
        park(false, "t/k");

        assertThat(test.queue.keys().resume(ScriptedQueue.key("t/k400"), test.now))
                .isEqualTo(Outcome.NOT_PARKED);

        assertThat(figures().postponedKeys()).isEqualTo(KEYS);
    }
}
