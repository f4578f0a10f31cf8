package io.jumpmq.broker.catalog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.catalog.codec.ChangeCodec;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.node.TestIds;
import io.jumpmq.broker.queue.settings.DeliveryLimits;
import io.jumpmq.broker.queue.settings.Rate;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The arguments and policy keys for tenants and for limits on deliveries. */
class LimitDeclarationTest {
    private static final Member SECOND = new Member(NodeId.of(9, 9), "n2", "two", 1, "0.3.0");
    private static final Command ADMIT_OLD = new Command.AdmitMember(SECOND, 6);
    private static final Command UPGRADE = new Command.AdmitMember(SECOND, ClusterRecord.CATALOG_VERSION);
    private static final Map<String, Object> ELASTIC = Map.of("x-queue-type", "elastic");
    private static final Map<String, Object> TENANTS = with(ELASTIC, "x-tenant-header", "account");

    private final CatalogUnderTest catalog = new CatalogUnderTest();

    @BeforeEach
    void foundCluster() {
        OldClusters.founding(new UUID(1, 1), new Member(TestIds.NODE.node(), "n1", "one", 1, "new"))
                .forEach(catalog.catalog::apply);
    }

    private static Map<String, Object> with(Map<String, Object> arguments, String name, Object value) {
        Map<String, Object> all = new HashMap<>(arguments);
        all.put(name, value);
        return all;
    }

    private static Command policy(Map<String, Object> definition, boolean operator) {
        return new Command.SetPolicy(
                CatalogUnderTest.V, Policy.of("p", "", Policy.Target.QUEUES, 0, definition, operator));
    }

    @ParameterizedTest
    @CsvSource({"50/s,50,1000", "600/m,600,60000", "1000/h,1000,3600000"})
    void aRateIsReadAndPrinted(String text, long count, long periodMillis) {
        assertThat(Rate.parse(text)).isEqualTo(new Rate(count, periodMillis)).hasToString(text);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "50",
                "0/s",
                "-1/s",
                "0.5/s",
                "50/d",
                "50/S",
                "50 / s",
                "/s",
                "1000000001/s",
                "99999999999999999999/s"
            })
    void anInvalidRateIsRefused(String text) {
        assertThatThrownBy(() -> catalog.queue("q", Map.of("x-delivery-rate", text)))
                .hasMessageContaining("invalid arg 'x-delivery-rate'")
                .hasMessageContaining("a rate such as 50/s");
        assertThatThrownBy(() -> policy(Map.of("tenant-rate", text), false))
                .hasMessageContaining("invalid tenant-rate: expected a rate such as 50/s");
    }

    @ParameterizedTest
    @CsvSource({"max-unacked,0", "max-unacked,many", "tenant-max-unacked,1000000001", "tenant-max-length,-1"})
    void anInvalidCountIsRefused(String key, String value) {
        assertThatThrownBy(() -> catalog.queue("q", with(TENANTS, "x-" + key, value)))
                .hasMessageContaining("expected an integer from");
        assertThatThrownBy(() -> policy(Map.of(key, value), true)).hasMessageContaining("expected an integer from");
    }

    @Test
    void argumentsThatCouldHaveNoEffectAreRefused() {
        assertThatThrownBy(() -> catalog.queue("q", Map.of("x-tenant-word", 1)))
                .hasMessageContaining("only elastic queues have tenants");
        assertThatThrownBy(() -> catalog.queue("q", with(TENANTS, "x-tenant-word", 1)))
                .hasMessageContaining("mutually exclusive");
        assertThatThrownBy(() -> catalog.queue("q", with(ELASTIC, "x-tenant-word", 0)))
                .hasMessageContaining("from 1 to 255");
        assertThatThrownBy(() -> catalog.queue("q", with(ELASTIC, "x-tenant-rate", "1/s")))
                .hasMessageContaining("only to queues with tenants");
        assertThatThrownBy(() -> policy(Map.of("tenant-header", "account"), false))
                .hasMessageContaining("not recognised");
    }

    @Test
    void aTenantLimitInAPolicyIsReportedOnAQueueWithoutTenants() {
        catalog.run(policy(Map.of("tenant-rate", "1/s", "delivery-rate", "1/s"), false));
        assertThat(IgnoredSettings.of(catalog.queue("plain", ELASTIC)))
                .containsExactly(new IgnoredSetting("tenant-rate", "p", SettingRule.Fit.TENANTS.reason()));
        assertThat(IgnoredSettings.of(catalog.queue("shared", TENANTS))).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"1/s,61/m,3601/h,1/s,ARGUMENT", "2/s,61/m,3661/h,61/m,POLICY", "2/s,61/m,3601/h,3601/h,OPERATOR_POLICY"
    })
    void theSlowestRateWins(
            String argument, String user, String operator, String expected, EffectiveSetting.Source source) {
        catalog.run(policy(Map.of("delivery-rate", user, "max-unacked", 7), false));
        catalog.run(policy(Map.of("delivery-rate", operator, "max-unacked", 9), true));
        QueueRecord queue = catalog.queue("q", with(with(ELASTIC, "x-max-unacked", "8"), "x-delivery-rate", argument));
        assertThat(queue.settings().limits()).isEqualTo(new DeliveryLimits(Rate.parse(expected), 7));
        assertThat(EffectiveSetting.of(queue, 20))
                .contains(new EffectiveSetting(
                        "delivery-rate", expected, source, source == EffectiveSetting.Source.ARGUMENT ? null : "p"));
    }

    @Test
    void aRedeclarationMayOmitTheArgumentsButNotChangeThem() {
        catalog.queue("q", with(TENANTS, "x-tenant-rate", "5/s"));
        assertThat(catalog.queue("q", ELASTIC).hasTenants()).isTrue();
        assertThatThrownBy(() -> catalog.queue("q", with(ELASTIC, "x-tenant-header", "other")))
                .hasMessageContaining("inequivalent arg 'x-tenant-header'");
        assertThatThrownBy(() -> catalog.queue("q", with(TENANTS, "x-tenant-rate", "6/s")))
                .hasMessageContaining("inequivalent arg 'x-tenant-rate'");
        catalog.queue("plain", ELASTIC);
        assertThatThrownBy(() -> catalog.queue("plain", TENANTS))
                .hasMessageContaining("inequivalent arg 'x-tenant-header'");
    }

    @Test
    void aQueueThatAnOlderReleaseDeclaredHasNoTenantsAndCanBeRedeclared() {
        Map<String, Object> arguments = with(with(TENANTS, "x-tenant-rate", "1/s"), "x-delivery-rate", "fast");
        catalog.run(ADMIT_OLD);
        catalog.queue("q", arguments);

        catalog.run(UPGRADE);

        QueueRecord queue = catalog.queue("q", arguments);
        assertThat(queue.settings().elastic().tenants()).isNull();
        assertThat(queue.settings().limits()).isEqualTo(DeliveryLimits.NONE);
        assertThat(IgnoredSettings.of(queue))
                .extracting(IgnoredSetting::key)
                .containsExactly("x-delivery-rate", "x-tenant-header", "x-tenant-rate");
    }

    @ParameterizedTest
    @CsvSource({"x-tenant-word,1", "x-delivery-rate,1/s"})
    void anOlderNodeCannotJoinOnceAQueueHasTenantsOrLimits(String name, String value) {
        catalog.queue("q", with(ELASTIC, name, value));
        assertThatThrownBy(() -> catalog.run(ADMIT_OLD)).hasMessageContaining("upgrade the node");
    }

    @Test
    void theJournalRecordsThatAQueueHasTenants() {
        catalog.queue("q", TENANTS);
        assertThat(catalog.catalog.snapshot())
                .map(change -> ChangeCodec.decode(ByteBuffer.wrap(ChangeCodec.encode(change))))
                .anyMatch(change -> change instanceof Change.QueueDeclared queue && queue.tenants());
    }
}
