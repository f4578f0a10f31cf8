package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.ScriptedQueue.PAUSED;
import static io.jumpmq.broker.queue.TimedWorkers.JOB_MILLIS;
import static io.jumpmq.broker.queue.TimedWorkers.rules;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.DeliveryRequest.Verb;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.queue.settings.TenantRules;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Crosses each of the {@link Capacities} at its real value, with 20 handlers and jobs of 100 ms. In each case, 300 jobs of
 * healthy keys need 1.5 s if they have the handlers to themselves.
 */
@Tag("slow")
class CapacitiesTest {
    private static final Capacities LIMITS = Capacities.DEFAULT;
    private static final long HOUR = 3_600_000;
    private static final long ALONE_MILLIS = 2_000;

    private TimedWorkers test = new TimedWorkers(rules(Balance.AUTO, true));

    @SuppressWarnings("SystemOut")
    private long healthyMillis(String situation, String prefix) {
        long millis = test.awaitDone(test.publish(prefix, 300), 120_000);
        System.out.println(situation + ": 300 healthy jobs in " + millis + " ms");
        return millis;
    }

    private static Rules withPausedTenants(int count, int keyChanges) {
        Map<String, TenantRules> overrides = new HashMap<>();
        IntStream.range(0, count).forEach(tenant -> overrides.put("t" + tenant, PAUSED));
        return ScriptedQueue.elastic().elastic(TimedWorkers.settings(Balance.AUTO, overrides, keyChanges));
    }

    @Test
    void eachLimitHasACase() {
        assertThat(Capacities.class.getRecordComponents())
                .allSatisfy(limit -> assertThat(getClass().getDeclaredMethods())
                        .anyMatch(method -> method.getName().equalsIgnoreCase("beyond" + limit.getName())));
    }

    /** A tenant that is added to the queue's backlog gets an equal share of the handlers, or all if the others are paused. */
    @ParameterizedTest
    @CsvSource({"36, false", "36, true", "40, true"})
    void beyondLines(int paused, boolean isChanged) {
        test = new TimedWorkers(isChanged ? rules(Balance.AUTO, false) : withPausedTenants(paused, 0));
        IntStream.range(0, 2 * LIMITS.lines()).forEach(i -> test.publish("t" + i % 40 + "/k" + i));
        if (isChanged) {
            test.change(withPausedTenants(paused, 1));
        }
        test.join(2, 10);

        assertThat(healthyMillis("lines, " + paused + " of 40 tenants paused", "small/k"))
                .isLessThan((41 - paused) * ALONE_MILLIS);
        assertThat(test.awaitDone(test.publish("other/k", 1), 10_000)).isLessThan(1_000);
    }

    @Test
    void beyondTenantNumbers() {
        int tenants = LIMITS.tenantNumbers() + 5_000;
        test = new TimedWorkers(withPausedTenants(tenants, 0));
        IntStream.range(0, 2 * tenants).forEach(i -> test.publish("t" + i % tenants + "/k" + i));
        test.failOver();
        test.join(2, 10);

        assertThat(healthyMillis("tenant numbers", "healthy/k")).isLessThan(ALONE_MILLIS + 1_000);
    }

    @Test
    void beyondRememberedTenants() {
        test.join(2, 10);
        List<String> names = IntStream.range(0, LIMITS.rememberedTenants() + 2_000)
                .mapToObj(tenant -> "t" + tenant + "/k")
                .toList();
        for (String name : names) {
            test.publish(name);
            test.pass(10);
        }

        assertThat(healthyMillis("remembered tenants", "t0/k")).isLessThan(ALONE_MILLIS);
        assertThat(test.doneMillis).containsKeys(names.toArray(String[]::new));
    }

    private void parkOrders(int count, boolean fails, long delayMillis) {
        RetrySettings retry = new RetrySettings(
                RetrySettings.Type.ALL,
                delayMillis,
                delayMillis,
                2,
                false,
                true,
                0,
                new RetrySettings.Incidents(true, true, true, false));
        test = new TimedWorkers(rules(Balance.AUTO, false).retry(retry));
        test.handler = job -> {
            if (!job.name.startsWith("order")) {
                job.ack(JOB_MILLIS);
            } else if (fails) {
                job.fail(JOB_MILLIS);
            } else {
                job.request(JOB_MILLIS, Verb.POSTPONE, delayMillis);
            }
        };
        test.join(2, 10);
        for (int i = 0; i < count; i++) {
            test.publish("order" + i);
            test.publish("good" + i % 10 + "#" + i); // Without any success, the failures would be an outage.
            test.pass(15);
        }
        test.pass(5_000);
        assertThat(test.queue.keys().figures().parkedKeys()).isEqualTo(count);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void beyondUnpackedKeys(boolean fails) {
        parkOrders(10 * LIMITS.unpackedKeys(), fails, HOUR);
        int before = test.deliveries;
        assertThat(healthyMillis("unpacked keys", "healthy")).isLessThan(ALONE_MILLIS);
        assertThat(test.deliveries - before).as("deliveries, without repeats").isEqualTo(300);

        test.failOver();
        test.join(2, 10);

        assertThat(healthyMillis("unpacked keys, after a failover", "later")).isLessThan(ALONE_MILLIS + 1_000);
    }

    /** Due keys alternate with the others, and a healthy key may wait for the turn of a due key in its bucket. */
    @Test
    void beyondDueKeys() {
        parkOrders(5 * LIMITS.dueKeys(), false, HOUR);
        test.queue.pause(Long.MAX_VALUE, test.now);
        test.pass(HOUR);
        assertThat(test.queue.keys().figures().parkedKeys()).isEqualTo(4 * LIMITS.dueKeys());
        test.queue.resume(test.now);

        assertThat(healthyMillis("due keys", "healthy")).isLessThan(5 * ALONE_MILLIS);
    }

    /** A consumer has any number of deliveries of one key from before a change. */
    @Test
    void beyondKeysInFlight() {
        test = new TimedWorkers(ScriptedQueue.plain().deadLettering());
        List<Delivery> held = new ArrayList<>();
        test.handler = job -> held.add(job.delivery);
        QueueConsumer greedy = test.join(1, 30_000).get(0);
        IntStream.range(0, 500 * LIMITS.keysInFlight()).forEach(i -> test.publish("one#" + i));
        test.change(ScriptedQueue.elastic().elastic(TimedWorkers.settings(Balance.AUTO, null, 1)));
        test.handler = job -> job.ack(JOB_MILLIS);
        test.join(2, 10);

        test.queue.remove(List.of(greedy), held, test.now);

        assertThat(healthyMillis("keys in flight", "healthy")).isLessThan(ALONE_MILLIS + 1_000);
    }

    /** With more pairs of a queue and a worker than the limit, the shares are even only on average, but they still come to rest. */
    @Test
    void beyondSpread() {
        int workers = 10;
        SpreadScene ring = new SpreadScene(100, LIMITS.spread().pairs() / workers + 1, true);
        ring.start(workers);
        ring.run(30_000);
        assertThat(ring.shares()).allSatisfy(share -> assertThat(share).isBetween(3, 20));

        List<Long> owners = ring.owners();
        ring.run(30_000);
        assertThat(ring.owners()).isEqualTo(owners);
    }

    @Test
    void beyondLoadMessages() {
        IntStream.range(0, 20 * LIMITS.loadMessages()).forEach(i -> test.publish("t/hot" + i % 2 + "#" + i));
        test.failOver();
        test.join(2, 10);

        assertThat(healthyMillis("messages in a load", "t/healthy")).isLessThan(ALONE_MILLIS + 1_000);
    }
}
