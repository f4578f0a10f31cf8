package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.TimedWorkers.rules;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.broker.queue.backlog.SpreadLimits;
import io.jumpmq.broker.queue.port.DeliveryRequest.Verb;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.stats.LateMessage;
import io.jumpmq.broker.queue.stats.Obstacle;
import io.jumpmq.broker.queue.stats.Verdict.Kind;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a new leader says about the backlog that it has found in its log. */
class InheritedBacklogTest {
    private static final int KEYS = 400;

    private TimedWorkers test = new TimedWorkers(rules(Balance.AUTO, false));

    private void assertNeverKeepsUp(long millis) {
        assertThat(test.await(() -> test.verdict().kind() != Kind.BEHIND, millis))
                .as("the time until %s", test.verdict())
                .isGreaterThan(millis);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void itSaysHowFarItHasLoadedThePostponedKeys(boolean hasTenants) {
        test = new TimedWorkers(
                rules(Balance.AUTO, hasTenants),
                new Capacities(1_000, 100, 100, 100, 100, 64, 32, SpreadLimits.DEFAULT));
        test.handler = job -> job.request(0, Verb.POSTPONE, 3_600_000);
        test.join(1, 10);
        test.publish("t/later", KEYS);
        test.pass(1_000);
        test.failOver();
        assertThat(test.verdict().late().loading()).isEqualTo(new LateMessage.Loading(0, KEYS));

        test.handler = job -> job.ack(10);
        test.join(1, 10);
        for (int least = 50; least < KEYS - 50; least += 100) {
            int awaited = least;
            test.await(() -> test.queue.keys().figures().postponedKeys() >= awaited, 1_000);
            int found = test.queue.keys().figures().postponedKeys();
            test.queue.reviewConsumers(test.now);

            assertThat(test.verdict().kind()).isEqualTo(Kind.BEHIND);
            assertThat(test.verdict().late().waitsFor()).isEqualTo(Obstacle.SORTING);
            assertThat(test.verdict().late().loading()).isEqualTo(new LateMessage.Loading(found, KEYS - found));
        }

        List<String> jobs = test.publish("t/job", 5);
        assertThat(test.awaitDone(jobs, 1_000)).isLessThan(1_000);
        test.pass(2_000);
        assertThat(test.verdict().kind()).isEqualTo(Kind.KEEPS_UP);
    }

    @Test
    void itCountsEachTenantsMessagesAlthoughABackOffAddsATenantToAFullTable() {
        test = new TimedWorkers(
                rules(Balance.AUTO, true), new Capacities(1_000, 2, 2, 100, 100, 64, 32, SpreadLimits.DEFAULT));
        test.handler = job -> {
            if (job.name.startsWith("unnumbered")) {
                job.request(0, Verb.BACK_OFF, 3_600_000);
            }
        };
        test.join(1, 3);
        List.of("a/k", "b/k", "unnumbered/k").forEach(test::publish);
        test.pass(1_000);
        test.publish("a/more", 4);
        test.publish("b/more", 4);

        test.failOver();

        assertThat(test.queue.statistics().tenants(3, List.of(), test.now).backlogs())
                .filteredOn(tenant -> tenant.ready() == 5)
                .hasSize(2);
    }

    @Test
    void itDoesNotKeepUpWhileALongJobKeepsTheBacklogWaiting() {
        test.publish("t/k", 50);
        test.failOver();
        test.handler = job -> job.request(0, Verb.EXTEND, 600_000);
        test.join(1, 1);

        assertNeverKeepsUp(20_000);
        assertThat(test.verdict().late().isPresumed()).isTrue();
        assertThat(test.verdict().late().waitsFor()).isEqualTo(Obstacle.CONSUMER);
        assertNeverKeepsUp(20_000);
        assertThat(test.verdict().late().isPresumed()).isFalse();
    }

    @Test
    void newMessagesThatPassDoNotShowThatTheBacklogMoves() {
        test.publish("t/hung#1");
        test.publish("t/hung#2");
        test.failOver();
        test.handler = job -> {
            if (job.name.startsWith("t/hung")) {
                job.request(0, Verb.EXTEND, 600_000);
            } else {
                job.ack(10);
            }
        };
        test.join(1, 4);

        for (int i = 0; i < 20; i++) {
            test.publish("t/k" + i);
            assertNeverKeepsUp(1_000);
        }
        assertThat(test.doneMillis).hasSize(20);
    }

    @Test
    void aChangeOfTheKeyDoesNotShowThatTheBacklogMoves() {
        test.publish("t/k", 50);
        test.failOver();
        test.pass(1_000);
        test.publish("t/new");
        assertThat(test.queue.changeKeys(
                        rules(Balance.AUTO, true).settings(),
                        test.log.recovered(-1),
                        test.queue.prepareKeyChange(),
                        test.now))
                .isTrue();
        test.handler = job -> job.request(0, Verb.EXTEND, 600_000);
        test.join(1, 1);
        test.queue.reviewConsumers(test.now);

        assertNeverKeepsUp(20_000);
    }

    @Test
    void itKeepsUpOnceAConsumerHasFinishedOneOfThoseMessages() {
        test.publish("t/k", 4);
        test.failOver();
        test.handler = job -> job.ack(5_000);
        test.join(1, 1);

        assertNeverKeepsUp(4_900);
        test.pass(2_200);

        assertThat(test.queue.ready()).isPositive();
        assertThat(test.verdict().kind()).isEqualTo(Kind.KEEPS_UP);
    }
}
