package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.MemberOptions;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** All state of an elastic queue that grows with its keys or tenants counts in the node's memory budget. */
class ElasticFootprintTest {
    // Lower bounds: the objects' headers and fields alone take more.
    private static final int TENANT_BYTES = 200;
    private static final int LINE_BYTES = 100;

    private static final int COUNT = 200;
    private static final int HOT_KEYS = 8;

    @Test
    void idleTenantsCountUntilMemoryIsShort() {
        KeyedQueue test = withTenants();
        test.join("worker", 1);
        IntStream.range(0, COUNT).forEach(tenant -> test.publish("t" + tenant));
        assertThat(test.workOff()).hasSize(COUNT);

        assertThat(footprint(test)).isGreaterThanOrEqualTo(COUNT * TENANT_BYTES);
        assertNothingCountsOnceDrained(test);
    }

    @Test
    void eachBucketInWhichATenantHasMessagesCounts() {
        KeyedQueue spread = withTenants();
        KeyedQueue together = withTenants();
        String[] keys = ScriptedQueue.names("t.k", COUNT);
        together.shareBucket("t.k0", keys);
        spread.publish(keys);
        together.publish(keys);

        assertThat(footprint(spread) - footprint(together)).isGreaterThanOrEqualTo((COUNT - 1) * LINE_BYTES);
        spread.join("worker", 1);
        assertNothingCountsOnceDrained(spread);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void eachHotKeyThatLetsAnotherKeyPassCounts(boolean hasTenants) {
        KeyedQueue test = hasTenants ? withTenants() : new KeyedQueue(KeyedQueue.elastic());
        for (int key = 0; key < HOT_KEYS; key++) {
            String hot = "t.hot" + key;
            test.shareBucket(hot, "t.quiet" + key);
            test.publish(hot + ":1", hot + ":2", "t.quiet" + key);
        }
        long before = footprint(test);
        MemberOptions pool = new MemberOptions("worker", 1, 0, false, 2 * HOT_KEYS);
        test.join(new Subscription("worker", false, false, 2 * HOT_KEYS, false, 0, pool));
        assertThat(test.received()).hasSize(2 * HOT_KEYS);

        assertThat(footprint(test) - before).isGreaterThanOrEqualTo(HOT_KEYS * LINE_BYTES);
        assertNothingCountsOnceDrained(test);
    }

    private static KeyedQueue withTenants() {
        return new KeyedQueue(KeyedQueue.withTenants(Balance.KEYS, Map.of()));
    }

    private static long footprint(KeyedQueue test) {
        return test.queue.statistics().footprint();
    }

    private static void assertNothingCountsOnceDrained(KeyedQueue test) {
        test.workOff();
        test.queue.pageOut(0);

        assertThat(test.queue.statistics().messages()).isZero();
        assertThat(footprint(test)).isZero();
    }
}
