package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.TimedWorkers.settings;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.DeliveryRequest.Verb;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.port.Resumption;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.DeliveryLimits;
import io.jumpmq.broker.queue.settings.TenantRules;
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
                TimedWorkers.rules(Balance.AUTO, false), new Capacities(16, 100, 100, 100, 100, 64, 100));
        small.publish("paused/k", 1_000);
        TenantRules paused = new TenantRules(1, DeliveryLimits.NONE, DeliveryLimits.UNLIMITED, Long.MAX_VALUE);
        small.change(ScriptedQueue.elastic().elastic(settings(Balance.AUTO, Map.of("paused", paused), 1)));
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
}
