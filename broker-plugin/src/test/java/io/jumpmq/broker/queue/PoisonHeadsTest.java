package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.queue.settings.RetrySettings.Incidents;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Under a delivery limit that the user has set, a queue tells poison at the head of every key from an outage. */
class PoisonHeadsTest {
    private static final Incidents OWN_LIMIT = new Incidents(true, false, true, false, true);
    private static final long HOUR = 3_600_000;

    private ScriptedQueue test = limited(3);
    private final List<String> delivered = new ArrayList<>();
    private final List<String> processed = new ArrayList<>();

    private static ScriptedQueue limited(int limit) {
        return start(
                ScriptedQueue.elastic().retry(ScriptedQueue.retry(OWN_LIMIT)).deliveryLimit(limit));
    }

    private static ScriptedQueue start(Rules rules) {
        ScriptedQueue queue = new ScriptedQueue(rules);
        queue.consume("c", 10);
        return queue;
    }

    /** Publishes a message with each suffix to each of this many keys. */
    private void publish(String prefix, int keys, String... suffixes) {
        for (String suffix : suffixes) {
            Stream.of(ScriptedQueue.names(prefix, keys)).forEach(key -> test.publish(key + "#" + suffix));
        }
    }

    /** Settles each delivery at once, until this time has passed or the queue delivers nothing more. */
    private void work(long millis, Predicate<String> fails) {
        for (long end = test.now + millis; test.now < end; ) {
            if (test.held().isEmpty()) {
                test.pass(50);
                continue;
            }
            String name = test.held().get(0);
            delivered.add(name);
            if (fails.test(name)) {
                test.fail(name);
            } else {
                processed.add(name);
                test.ack(name);
            }
        }
    }

    private void workOnPoison(long millis) {
        work(millis, name -> name.contains("poison"));
    }

    private void assertEachKeyInOrder(int keys, String... suffixes) {
        for (String key : ScriptedQueue.names("k", keys)) {
            assertThat(processed)
                    .filteredOn(name -> name.startsWith(key + "#"))
                    .isEqualTo(Stream.of(suffixes).map(one -> key + "#" + one).toList());
        }
    }

    /** The retries of these limits take 0 s, 7 s and 319 s. Recognising an outage takes up to 7 s. */
    @ParameterizedTest
    @CsvSource({"1, 3, 8", "5, 3, 8", "50, 3, 9", "5, 0, 8", "50, 0, 8", "5, 10, 330", "50, 10, 330", "1000, 3, 90"})
    void poisonAtTheHeadOfEveryKeyIsDeadLetteredAboutWhenItsRetriesEnd(int keys, int limit, int seconds) {
        test = limited(limit);
        publish("k", keys, "poison", "1", "2");

        workOnPoison(seconds * 1_000L);

        assertThat(test.output.deadLetters).hasSize(keys);
        assertEachKeyInOrder(keys, "1", "2");
        for (String key : ScriptedQueue.names("k", keys)) {
            assertThat(delivered).filteredOn((key + "#poison")::equals).hasSizeGreaterThan(limit);
        }
    }

    @Test
    void severalPoisonMessagesAtTheHeadOfEveryKeyAreDeadLettered() {
        publish("k", 20, "poison1", "poison2", "poison3", "poison4", "1", "2", "3", "4");

        workOnPoison(120_000);

        assertThat(test.output.deadLetters).hasSize(80);
        assertEachKeyInOrder(20, "1", "2", "3", "4");
    }

    @Test
    void aKeyWithOnlyPoisonDoesNotHideTheOtherKeysHealthyMessages() {
        test.publish(ScriptedQueue.names("bad#poison", 1_000));
        publish("k", 5, "poison", "1");

        workOnPoison(30_000);

        assertEachKeyInOrder(5, "1");
    }

    @Test
    void aTenantsPoisonIsDeadLetteredWhileOtherTenantsSucceed() {
        test = start(ScriptedQueue.withTenants(Map.of())
                .retry(ScriptedQueue.retry(OWN_LIMIT))
                .deliveryLimit(3));
        publish("t/k", 20, "poison", "1");

        for (int step = 0; step < 20; step++) {
            test.publish("other/x#" + step);
            workOnPoison(500);
        }

        assertThat(test.output.deadLetters).hasSize(20);
        assertThat(processed).hasSize(40);
    }

    @Test
    void theLaterMessagesMayBePagedOut() {
        publish("k", 20, "poison", "1", "2");
        workOnPoison(2_000);
        test.queue.pageOut(0);

        workOnPoison(7_000);

        assertThat(test.log.messagesRead).isPositive();
        assertEachKeyInOrder(20, "1", "2");
    }

    @ParameterizedTest
    @ValueSource(ints = {5, 50})
    void anOutageOfHoursDeadLettersNothingAndKeepsTheOrder(int keys) {
        publish("k", keys, "1", "2", "3");

        work(3 * HOUR, name -> true);
        work(60_000, name -> false);

        assertThat(test.output.deadLetters).isEmpty();
        assertEachKeyInOrder(keys, "1", "2", "3");
    }

    @Test
    void aRecoveryAtTheMomentOfTheLaterMessageReordersOnlyThatAndDeadLettersNothing() {
        publish("k", 50, "1", "2");

        work(60_000, name -> processed.isEmpty() && name.endsWith("#1"));

        assertThat(test.output.deadLetters).isEmpty();
        assertThat(processed).hasSize(100).first().asString().endsWith("#2");
        assertThat(processed.subList(1, 100))
                .filteredOn(name -> name.endsWith("#2"))
                .allMatch(name -> processed.indexOf(name.replace("#2", "#1")) < processed.indexOf(name));
    }

    @Test
    void noMessageIsPassedBeforeItsRetriesWouldHaveEnded() {
        test = limited(10);
        publish("k", 5, "poison", "1");

        workOnPoison(318_000);

        assertThat(delivered).allMatch(name -> name.contains("poison"));
    }

    @Test
    void aRealOutageSeesOneLaterMessageInEachSpanOfRetries() {
        publish("k", 50, "1", "2", "3");

        work(700_000, name -> true);

        assertThat(delivered).filteredOn(name -> !name.endsWith("#1")).hasSizeBetween(50, 100);
    }

    @Test
    void aNewLeaderLooksAheadToo() {
        publish("k", 20, "poison", "1", "2");
        workOnPoison(5_000);
        test.failOver();
        test.consume("c", 10);

        workOnPoison(15_000);

        assertThat(test.output.deadLetters).hasSize(20);
        assertEachKeyInOrder(20, "1", "2");
    }

    @Test
    void noMessagePassesTheGate() {
        publish("k", 5, "poison");
        test.queue.gate().moveTo(test.queue.nextPosition(), 0, test.now);
        publish("k", 5, "1");

        workOnPoison(600_000);

        assertThat(delivered).isNotEmpty().allMatch(name -> name.contains("poison"));
    }

    @Test
    void noMessageIsPassedIfTheLimitPausesKeysOrIsNotTheUsers() {
        RetrySettings pausing = new RetrySettings(RetrySettings.Type.ALL, 1_000, 64_000, 2, true, true, 0, OWN_LIMIT);
        for (Rules rules :
                List.of(ScriptedQueue.elastic(), ScriptedQueue.elastic().retry(pausing))) {
            test = start(rules.deliveryLimit(3));
            publish("k", 5, "poison", "1");

            workOnPoison(600_000);

            assertThat(delivered).isNotEmpty().allMatch(name -> name.contains("poison"));
        }
    }
}
