package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.MeteredWorkload.FEW_LINES;
import static io.jumpmq.broker.queue.MeteredWorkload.Growth.BUCKETS;
import static io.jumpmq.broker.queue.MeteredWorkload.Growth.LINES;
import static io.jumpmq.broker.queue.MeteredWorkload.Growth.TENANTS;
import static io.jumpmq.broker.queue.MeteredWorkload.Growth.TENANTS_OF_ONE_BUCKET;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.MeteredWorkload.Growth;
import io.jumpmq.broker.queue.MeteredWorkload.Situation;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.testing.StepCounter;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * No call to an elastic queue blocks its loop: with 16 times as many lines or tenants, the costliest publish, settlement,
 * get and probe take at most three times as many {@linkplain StepCounter steps}. A heap's logarithm stays well below that,
 * and a scan does not.
 */
@Tag("slow")
class BoundedWorkTest {
    private static final int GROWTH = 16;
    private static final int ALLOWED_GROWTH = 3;
    private static final List<Balance> ALL_BALANCES = List.of(Balance.values());
    private static final List<String> USUAL_CALLS = List.of("publish", "acknowledgement", "nack", "get");
    private static final StepCounter COUNTER = new StepCounter(MessageQueue.class.getPackageName());

    @Test
    void aCallIsBoundedUnderABacklog() throws ReflectiveOperationException {
        assertBounded(Situation.STEADY, USUAL_CALLS, ALL_BALANCES, BUCKETS, LINES, TENANTS);
    }

    /**
     * With {@code x-balance=free}, a settlement looks at all lines of its bucket, which gets a new owner. A get looks at the
     * tenants that wait only in buckets with unsettled deliveries, which here are all.
     */
    @Test
    void aCallIsBoundedIfAllTenantsShareABucketThatHasAnOwner() throws ReflectiveOperationException {
        List<Balance> balances = List.of(Balance.KEYS, Balance.LOAD, Balance.AUTO);
        assertBounded(Situation.STEADY, List.of("publish", "acknowledgement", "nack"), balances, TENANTS_OF_ONE_BUCKET);
    }

    @Test
    void aCallIsBoundedAtTheQueuesLimits() throws ReflectiveOperationException {
        assertBounded(Situation.QUEUE_LIMITS, USUAL_CALLS, List.of(Balance.AUTO, Balance.FREE), BUCKETS, TENANTS);
    }

    @Test
    void aCallIsBoundedAtTheTenantsRates() throws ReflectiveOperationException {
        assertBounded(Situation.TENANT_RATE, USUAL_CALLS, ALL_BALANCES, LINES, TENANTS);
    }

    @Test
    void aCallIsBoundedAtTheTenantsLimitsOnUnsettledDeliveries() throws ReflectiveOperationException {
        assertBounded(Situation.TENANT_MAX_UNACKED, USUAL_CALLS, ALL_BALANCES, LINES, TENANTS);
    }

    @Test
    void aCallIsBoundedWhileSomeTenantsArePaused() throws ReflectiveOperationException {
        assertBounded(Situation.SOME_PAUSED, USUAL_CALLS, List.of(Balance.AUTO, Balance.FREE), LINES, TENANTS);
    }

    @Test
    void anEmptyGetIsBoundedWhileAllTenantsArePaused() throws ReflectiveOperationException {
        assertBounded(Situation.ALL_PAUSED, List.of("publish", "get"), ALL_BALANCES, LINES, TENANTS);
    }

    @Test
    void anEmptyGetIsBoundedWhileAllTenantsAreAtTheirRates() throws ReflectiveOperationException {
        assertBounded(Situation.ALL_AT_RATE, List.of("publish", "get"), ALL_BALANCES, LINES, TENANTS);
    }

    @Test
    void aCallIsBoundedBeyondTheLimitOnLines() throws ReflectiveOperationException {
        assertBounded(Situation.BEYOND_LINES, USUAL_CALLS, ALL_BALANCES, LINES, TENANTS);
    }

    @Test
    void aCallIsBoundedDuringAnOutageAndItsRecovery() throws ReflectiveOperationException {
        List<String> calls = List.of("publish", "acknowledgement", "nack", "get", "probe");
        assertBounded(Situation.OUTAGE, calls, ALL_BALANCES, BUCKETS, LINES, TENANTS);
    }

    /** @param calls the kinds of call that the workload must have measured */
    private static void assertBounded(
            Situation situation, List<String> calls, List<Balance> balances, Growth... growths)
            throws ReflectiveOperationException {
        List<String> grown = new ArrayList<>();
        for (Growth growth : growths) {
            for (Balance balance : balances) {
                Map<?, ?> few = mostSteps(growth, situation, balance, FEW_LINES);
                Map<?, ?> many = mostSteps(growth, situation, balance, GROWTH * FEW_LINES);
                for (String call : calls) {
                    Long before = (Long) few.get(call);
                    Long after = (Long) many.get(call);
                    assertThat(before)
                            .as("steps of a %s with few %s, %s", call, growth, balance)
                            .isPositive();
                    assertThat(after)
                            .as("steps of a %s with many %s, %s", call, growth, balance)
                            .isPositive();
                    if (after > ALLOWED_GROWTH * before) {
                        grown.add("%s, %s: %s from %d to %d steps".formatted(growth, balance, call, before, after));
                    }
                }
            }
        }
        assertThat(grown).as("calls whose work grows").isEmpty();
    }

    private static Map<?, ?> mostSteps(Growth growth, Situation situation, Balance balance, int lines)
            throws ReflectiveOperationException {
        Method method = COUNTER.loadClass(MeteredWorkload.class.getName())
                .getDeclaredMethod("mostSteps", String.class, String.class, String.class, int.class);
        method.setAccessible(true);
        return (Map<?, ?>) method.invoke(null, growth.name(), situation.name(), balance.name(), lines);
    }
}
