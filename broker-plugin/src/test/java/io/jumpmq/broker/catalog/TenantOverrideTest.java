package io.jumpmq.broker.catalog;

import static io.jumpmq.broker.catalog.CatalogUnderTest.V;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.catalog.TenantOverride.Rule;
import io.jumpmq.broker.catalog.codec.ChangeCodec;
import io.jumpmq.broker.catalog.log.CatalogDifference;
import io.jumpmq.broker.queue.settings.DeliveryLimits;
import io.jumpmq.broker.queue.settings.Rate;
import io.jumpmq.broker.queue.settings.TenantRules;
import io.jumpmq.broker.queue.settings.TenantSettings;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How the catalog keeps what operators have set for tenants. */
class TenantOverrideTest {
    private final CatalogUnderTest catalog = new CatalogUnderTest();

    TenantOverrideTest() {
        catalog.queue("q", Map.of("x-elastic", true, "x-tenant-word", 1, "x-tenant-rate", "5/s"));
    }

    private static Command override(String tenant, Rule rule, String value) {
        return new Command.OverrideTenants(V, "q", List.of(new TenantOverride(tenant, rule, value)), 0);
    }

    private static TenantSettings tenants(CatalogUnderTest catalog) {
        return TenantOverride.requireTenants(catalog.vhost().requireQueue("q"));
    }

    @Test
    void aTenantKeepsTheQueuesValueForEachRuleThatIsNotOverridden() {
        catalog.run(override("a", Rule.WEIGHT, "0.5"));
        catalog.run(override("", Rule.RATE, "unlimited"));
        catalog.run(override("", Rule.MAX_LENGTH, "7"));
        assertThat(catalog.run(override("a", Rule.WEIGHT, "0.5"))).isEmpty();
        assertThat(catalog.told).containsExactly("changed q", "changed q", "changed q");
        catalog.run(new Command.SetPolicy(
                V, Policy.of("p", "", Policy.Target.QUEUES, 0, Map.of("tenant-max-unacked", 3L), false)));

        assertThat(tenants(catalog).overridden())
                .isEqualTo(Map.of(
                        "a",
                                new TenantRules(
                                        0.5,
                                        new DeliveryLimits(new Rate(5, 1_000), 3),
                                        DeliveryLimits.UNLIMITED,
                                        TenantRules.NOT_PAUSED),
                        "", new TenantRules(1, new DeliveryLimits(null, 3), 7, TenantRules.NOT_PAUSED)));
        catalog.run(override("a", Rule.WEIGHT, TenantOverride.UNSET));
        assertThat(tenants(catalog).overridden()).containsOnlyKeys("");
    }

    @Test
    void aSnapshotSetsAndClearsOverridesBesideMemberWeights() {
        catalog.run(override("a", Rule.PAUSE, "99"));
        catalog.run(new Command.SetMemberWeights(V, "q", List.of(new MemberWeight("m", 2))));
        catalog.run(override("b", Rule.RATE, "1/h"));
        CatalogUnderTest follower = new CatalogUnderTest();
        catalog.catalog.snapshot().stream()
                .map(change -> ChangeCodec.decode(ByteBuffer.wrap(ChangeCodec.encode(change))))
                .forEach(follower.catalog::apply);
        assertThat(tenants(follower).overridden()).containsOnlyKeys("a", "b");
        assertThat(follower.vhost().requireQueue("q").memberWeights()).containsOnlyKeys("m");

        catalog.run(new Command.SetMemberWeights(V, "q", List.of(new MemberWeight("m", MemberWeight.UNSET))));
        catalog.run(override("a", Rule.PAUSE, TenantOverride.UNSET));
        catalog.run(override("b", Rule.RATE, TenantOverride.UNSET));
        follower.catalog.applyAll(CatalogDifference.between(follower.catalog, catalog.catalog.snapshot()));
        assertThat(tenants(follower).overridden()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "WEIGHT,0",
        "WEIGHT,1.5",
        "WEIGHT,10001",
        "WEIGHT,1e3",
        "WEIGHT,unlimited",
        "RATE,50",
        "RATE,0/s",
        "MAX_UNACKED,0",
        "MAX_UNACKED,1000000001",
        "MAX_LENGTH,-1",
        "MAX_LENGTH,99999999999999999999",
        "PAUSE,9223372036854775808"
    })
    void anInvalidValueIsRefused(Rule rule, String value) {
        assertThatThrownBy(() -> catalog.run(override("a", rule, value)))
                .hasMessageContainingAll("the " + rule.field() + " of tenant 'a' must be", "not '" + value + "'");
    }

    @Test
    void theNumberOfTenantsIsLimitedAndEndedPausesDoNotCount() {
        List<TenantOverride> pauses = IntStream.range(0, 1_000)
                .mapToObj(i -> new TenantOverride("t" + i, Rule.PAUSE, "50"))
                .toList();
        catalog.run(new Command.OverrideTenants(V, "q", pauses, 0));
        catalog.run(override("t0", Rule.WEIGHT, "2"));
        List<TenantOverride> another = List.of(new TenantOverride("another", Rule.WEIGHT, "2"));
        assertThatThrownBy(() -> catalog.run(new Command.OverrideTenants(V, "q", another, 49)))
                .hasMessageContaining("at most 1000 tenants");
        catalog.run(new Command.OverrideTenants(V, "q", another, 50));
        assertThat(tenants(catalog).overridden()).containsOnlyKeys("t0", "another");
    }
}
