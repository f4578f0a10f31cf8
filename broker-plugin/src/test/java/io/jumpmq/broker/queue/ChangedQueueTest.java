package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.ScriptedQueue.PAUSED;
import static io.jumpmq.broker.queue.TimedWorkers.settings;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.broker.queue.backlog.SpreadLimits;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.DeliveryRequest.Verb;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.port.Resumption;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.settings.Balance;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A change of the key or tenant together with skips, postponements, back-offs and failovers. */
class ChangedQueueTest {
    private final TimedWorkers test = new TimedWorkers(TimedWorkers.rules(Balance.AUTO, true));
    private final List<TimedWorkers.Job> jobs = new ArrayList<>();

    private void change(int number) {
        test.change(ScriptedQueue.elastic().elastic(settings(Balance.AUTO, Map.of(), number)));
    }

    private void skip(String key) {
        KeyControl keys = test.queue.keys();
        keys.find(ScriptedQueue.key(key), KeyOperations.ANY_POSITION, found -> keys.skip(found, test.now));
        test.output.target.confirm(test.output.deadEntries.get(0), test.now);
    }

    @ParameterizedTest
    @ValueSource(strings = {"change deliver skip", "deliver change skip", "deliver skip change"})
    void nothingWaitsForASkippedDeliveryAtTheNextLeader(String steps) {
        test.handler = jobs::add;
        test.publish("t/bad");
        for (String step : steps.split(" ", -1)) {
            switch (step) {
                case "change" -> change(1);
                case "deliver" -> test.join(1, 1);
                default -> skip("t/bad");
            }
            test.pass(10);
        }
        Delivery hung = jobs.get(0).delivery;
        test.failOver();
        test.queue
                .claims()
                .holdBucket(
                        new Resumption.Claim(1, hung.position(), Resumption.Claim.NO_CONSUMER, hung.bucket()), null);
        test.handler = job -> job.ack(1);
        test.join(1, 10);

        assertThat(test.awaitDone(test.publish("u/k", 100), 30_000)).isLessThan(100);
    }

    @Test
    void onlyTheMessagesThatWereDeliveredAreFlaggedAsRedelivered() {
        test.handler = jobs::add;
        test.queue.pause(Long.MAX_VALUE, test.now);
        List<String> older = test.publish("t/k", 100);
        older.forEach(name -> test.queue.keys().pause(ScriptedQueue.key(name), test.now));
        test.queue.resume(test.now);
        test.publish("t/newer");
        test.join(1, 200);
        jobs.remove(0).request(0, Verb.POSTPONE, 1_000);
        test.pass(10);
        test.queue.pause(Long.MAX_VALUE, test.now);

        for (int number = 1; number <= 2; number++) {
            change(number);
            test.pass(10);
            test.queue.pageOut(0);
        }
        test.queue.resume(test.now);
        test.pass(2_000);

        assertThat(jobs)
                .hasSize(101)
                .filteredOn(job -> job.delivery.redelivered())
                .extracting(job -> job.name)
                .containsExactly("t/newer");
    }

    @Test
    void aTenantsBackOffOutlastsTheChange() {
        test.handler = job -> job.request(0, Verb.BACK_OFF, 30_000);
        test.join(1, 1);
        test.publish("t/k");
        test.pass(0);
        test.handler = job -> job.ack(0);

        change(1);

        assertThat(test.awaitDone(List.of("t/k"), 60_000)).isEqualTo(30_000);
    }

    @Test
    void tenantsThatWaitForLinesDoNotStopTheSort() {
        TimedWorkers small = new TimedWorkers(
                TimedWorkers.rules(Balance.AUTO, false),
                new Capacities(16, 100, 100, 100, 100, 64, 100, SpreadLimits.DEFAULT));
        small.publish("paused/k", 1_000);
        small.change(ScriptedQueue.elastic().elastic(settings(Balance.AUTO, Map.of("paused", PAUSED), 1)));
        small.join(1, 1);

        assertThat(small.awaitDone(small.publish("t/k", 1), 30_000)).isLessThan(2_000);
        assertThat(small.figures().keyChange()).isNull();
        assertThat(small.queue
                        .statistics()
                        .tenants(1, List.of(), small.now)
                        .backlogs()
                        .get(0)
                        .ready())
                .isEqualTo(1_000);
    }

    /** Of three messages, only the second has been delivered and returned. The key then changes this often. */
    private static TimedWorkers changeAfterOneDelivery(int changes) {
        TimedWorkers changed = new TimedWorkers(TimedWorkers.rules(Balance.KEYS, false));
        changed.queue.keys().pause(ScriptedQueue.key("a"), changed.now);
        changed.handler = job -> changed.after(1, () -> {
            changed.queue.remove(job.consumer, changed.now);
            changed.queue.settle(Settlement.RELEASE, List.of(job.delivery), changed.now);
        });
        changed.publish("a");
        changed.publish("b");
        changed.join(1, 1);
        changed.pass(10);
        changed.publish("c");
        for (int change = 1; change <= changes; change++) {
            changed.change(ScriptedQueue.elastic().elastic(TimedWorkers.settings(Balance.KEYS, null, change)));
        }
        return changed;
    }

    @Test
    void aMessageThatWasReturnedWithoutAFailureIsFlaggedToo() {
        TimedWorkers changed = changeAfterOneDelivery(1);
        changed.handler = jobs::add;

        changed.join(1, 3);
        changed.pass(10_000);

        assertThat(jobs)
                .hasSize(3)
                .filteredOn(job -> job.delivery.redelivered())
                .extracting(job -> job.name)
                .containsExactly("b");
    }

    @Test
    void theNextLeaderLearnsWhichMessagesWereDeliveredBeforeAChange() {
        TimedWorkers changed = changeAfterOneDelivery(2);

        assertThat(changed.queue.noteSeen()).isEqualTo(changed.log.kept.lowerKey(changed.log.kept.lastKey()));
    }

    @Test
    void theNextLeaderAlsoLearnsOfADeliveryThatWasUnsettledAtTheChange() {
        TimedWorkers changed = new TimedWorkers(TimedWorkers.rules(Balance.KEYS, false));
        changed.handler = job -> {};
        changed.publish("a");
        long position = changed.log.kept.lastKey();
        changed.join(1, 1);
        changed.pass(10);

        changed.change(ScriptedQueue.elastic().elastic(TimedWorkers.settings(Balance.KEYS, null, 1)));

        assertThat(changed.queue.noteSeen()).isGreaterThanOrEqualTo(position);
    }

    @Test
    void aPurgeForgetsThem() {
        TimedWorkers changed = changeAfterOneDelivery(1);

        changed.queue.purge();

        assertThat(changed.queue.noteSeen()).isEqualTo(-1);
    }

    @Test
    void theyAreForgottenOnceOnlyLaterMessagesAreLeft() {
        TimedWorkers changed = changeAfterOneDelivery(1);
        changed.handler = job -> job.ack(1);
        changed.join(1, 1);
        changed.pass(10_000);
        changed.queue.pause(Long.MAX_VALUE, changed.now);
        changed.publish("later");
        changed.queue.pageOut(0);

        changed.queue.resume(changed.now);
        changed.pass(10_000);

        assertThat(changed.queue.noteSeen()).isEqualTo(-1);
    }
}
