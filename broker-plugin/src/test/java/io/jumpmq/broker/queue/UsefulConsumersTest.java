package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.ScriptedQueue.elastic;
import static io.jumpmq.broker.queue.ScriptedQueue.names;
import static io.jumpmq.broker.queue.ScriptedQueue.withTenants;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.settings.DeliveryLimits;
import io.jumpmq.broker.queue.settings.Rate;
import io.jumpmq.broker.queue.settings.TenantRules;
import io.jumpmq.broker.queue.stats.TenantFigures;
import io.jumpmq.broker.queue.stats.Verdict;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The number of needed consumers under limits that two consumers of five messages a second do not reach. */
class UsefulConsumersTest {
    private static final DeliveryLimits RATE = new DeliveryLimits(new Rate(20, 1_000), DeliveryLimits.UNLIMITED);

    private ScriptedQueue test = new ScriptedQueue(elastic());

    private Verdict work(Rules rules, int failOneIn) {
        test = new ScriptedQueue(rules);
        test.publish(names("t/k", 50_000));
        return test.work(failOneIn);
    }

    private int needed(Rules rules) {
        return work(rules, 1).neededConsumers();
    }

    @Test
    void withoutALimitTheBacklogAsksForMany() {
        assertThat(needed(elastic())).isGreaterThan(10);
        assertThat(needed(withTenants(Map.of()))).isGreaterThan(10);
    }

    @Test
    @Tag("slow")
    void theQueuesLimitsBoundIt() {
        assertThat(needed(elastic().limited("20/s", DeliveryLimits.UNLIMITED))).isEqualTo(5);
        assertThat(needed(elastic().limited(null, 4))).isEqualTo(4);
    }

    @Test
    void aTenantsRateBoundsIt() {
        assertThat(needed(withTenants(
                        Map.of("t", new TenantRules(1, RATE, DeliveryLimits.UNLIMITED, TenantRules.NOT_PAUSED)))))
                .isEqualTo(5);
    }

    @Test
    @Tag("slow")
    void aTenantThatFailsOftenIsNamedAndAsksForNone() {
        assertThat(work(withTenants(Map.of()), 2).neededConsumers()).isEqualTo(2);
        assertThat(failingTenant()).isEqualTo("t");
        work(withTenants(Map.of()), 20);
        assertThat(failingTenant()).isEmpty();
    }

    private String failingTenant() {
        TenantFigures.Backlog failing = test.queue
                .statistics()
                .tenants(0, List.of(), test.now)
                .figures()
                .failing();
        return failing == null ? "" : failing.tenant();
    }
}
