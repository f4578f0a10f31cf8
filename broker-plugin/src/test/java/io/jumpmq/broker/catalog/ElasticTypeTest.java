package io.jumpmq.broker.catalog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.node.TestIds;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.DeduplicationSettings;
import io.jumpmq.broker.queue.settings.IdSource;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.settings.RetrySettings;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/**
 * The defaults of {@code x-queue-type=elastic}, what overrides them, and how the type is refused in a cluster with
 * older nodes.
 */
class ElasticTypeTest {
    private static final Member SECOND = new Member(NodeId.of(9, 9), "n2", "two", 1, "0.2.0");
    private static final Command ADMIT_OLD = new Command.AdmitMember(SECOND, 5);

    private final CatalogUnderTest catalog = new CatalogUnderTest();

    private QueueRecord declare(Map<String, Object> more) {
        Map<String, Object> arguments = new HashMap<>(more);
        arguments.put("x-queue-type", "elastic");
        return catalog.queue("q", arguments);
    }

    private void setPolicy(Policy.Target target, Map<String, Object> definition) {
        catalog.run(new Command.SetPolicy(CatalogUnderTest.V, Policy.of("p", "", target, 0, definition, false)));
    }

    private void foundCluster() {
        OldClusters.founding(new UUID(1, 1), new Member(TestIds.NODE.node(), "n1", "one", 1, "new"))
                .forEach(catalog.catalog::apply);
    }

    @Test
    void theQueueTypeElasticAloneEnablesAllItsDefaults() {
        QueueRecord queue = declare(Map.of());
        QueueSettings settings = queue.settings();

        assertThat(settings.quorum()).isTrue();
        assertThat(settings.elastic().balance()).isEqualTo(Balance.AUTO);
        assertThat(settings.retry())
                .isEqualTo(new RetrySettings(
                        RetrySettings.Type.ALL,
                        1_000,
                        300_000,
                        2,
                        true,
                        true,
                        0,
                        new RetrySettings.Incidents(true, true, true, true)));
        assertThat(settings.deliveryLimit()).hasValue(Integer.MAX_VALUE);
        assertThat(settings.overflow()).isEqualTo(QueueSettings.Overflow.REJECT_PUBLISH);
        assertThat(settings.deduplication())
                .isEqualTo(new DeduplicationSettings(300_000, new IdSource("x-deduplication-header")));
        assertThat(IgnoredSettings.of(queue)).isEmpty();
    }

    @Test
    void aQuorumQueueWithXElasticDoesNotGetTheDefaultsOfTheElasticType() {
        QueueSettings settings = catalog.queue(
                        "q", Map.of("x-queue-type", "quorum", "x-elastic", true, "x-dead-letter-exchange", "dead"))
                .settings();

        assertThat(settings.elastic().balance()).isEqualTo(Balance.KEYS);
        assertThat(settings.retry()).isEqualTo(RetrySettings.NONE);
        assertThat(settings.deliveryLimit()).isEmpty();
        assertThat(settings.deadLettersAtLeastOnce()).isFalse();
        assertThat(settings.deduplication()).isEqualTo(DeduplicationSettings.NONE);
    }

    @Test
    void theDeliveryLimitAppliesOnlyWhileAPolicySetsADeadLetterExchange() {
        QueueRecord queue = declare(Map.of());
        setPolicy(Policy.Target.QUORUM_QUEUES, Map.of("dead-letter-exchange", "dead"));
        assertThat(queue.settings().deliveryLimit()).hasValue(19);
        assertThat(queue.settings().deadLettersAtLeastOnce()).isTrue();
        assertThat(queue.settings().retry().pausesAtLimit()).isFalse();

        setPolicy(Policy.Target.CLASSIC_QUEUES, Map.of("dead-letter-exchange", "dead"));
        assertThat(queue.settings().deliveryLimit()).hasValue(Integer.MAX_VALUE);
    }

    @Test
    void aDeliveryLimitWithoutADeadLetterExchangePausesTheKeyByDefault() {
        QueueRecord queue = declare(Map.of("x-delivery-limit", 3));
        assertThat(queue.settings().retry().pausesAtLimit()).isTrue();

        setPolicy(Policy.Target.QUEUES, Map.of("on-delivery-limit", "dead-letter"));
        assertThat(queue.settings().retry().pausesAtLimit()).isFalse();
    }

    /**
     * A value for each default. The lower of an argument and a policy applies, but even a value above the default must
     * override it.
     */
    private static final Map<String, Object> OVERRIDES = Map.of(
            "balance",
            "keys",
            "delayed-retry-type",
            "failed",
            "delayed-retry-min",
            2_000,
            "delayed-retry-max",
            900_000,
            "delayed-retry-multiplier",
            3,
            "delivery-limit",
            50,
            "dead-letter-exchange",
            "dead",
            "dead-letter-strategy",
            "at-most-once",
            "deduplication-window",
            600_000,
            "deduplication-header",
            "id");

    private static void assertOverridden(QueueSettings settings) {
        assertThat(settings.elastic().balance()).isEqualTo(Balance.KEYS);
        assertThat(settings.retry())
                .isEqualTo(new RetrySettings(
                        RetrySettings.Type.FAILED,
                        2_000,
                        900_000,
                        3,
                        false,
                        false,
                        0,
                        new RetrySettings.Incidents(true, false, true, true, true)));
        assertThat(settings.deliveryLimit()).hasValue(50);
        assertThat(settings.deadLettersAtLeastOnce()).isFalse();
        assertThat(settings.deduplication()).isEqualTo(new DeduplicationSettings(600_000, new IdSource("id")));
    }

    @Test
    void argumentsOverrideEachDefault() {
        Map<String, Object> arguments = new HashMap<>();
        OVERRIDES.forEach((key, value) -> arguments.put("x-" + key, value));
        assertOverridden(declare(arguments).settings());
    }

    @Test
    void aPolicyOverridesEachDefault() {
        setPolicy(Policy.Target.QUEUES, OVERRIDES);
        assertOverridden(declare(Map.of()).settings());
    }

    @Test
    void aFirstRetryDelayAboveTheDefaultMaximumRaisesThatMaximum() {
        assertThat(declare(Map.of("x-delayed-retry-min", 600_000))
                        .settings()
                        .retry()
                        .maxMillis())
                .isEqualTo(600_000);
    }

    @Test
    void aRedeclarationMustNameTheTypeButMayOmitWhatItImplies() {
        declare(Map.of("x-hash-header", "customer"));
        declare(Map.of());
        declare(Map.of("x-elastic", true));
        declare(Map.of("x-elastic", true, "x-hash-header", "customer"));

        assertThatThrownBy(() -> declare(Map.of("x-hash-header", "other"))).hasMessageContaining("x-hash-header");
        assertThatThrownBy(() -> catalog.queue("q", Map.of())).hasMessageContaining("inequivalent arg 'x-queue-type'");
        assertThatThrownBy(() -> catalog.queue("q", Map.of("x-queue-type", "quorum", "x-elastic", true)))
                .hasMessageContaining("received 'quorum' but current is 'elastic'");
    }

    @Test
    void argumentsThatContradictTheTypeAreRefused() {
        assertThatThrownBy(() -> declare(Map.of("x-elastic", false))).hasMessageContaining("x-elastic");
        assertThatThrownBy(() -> declare(Map.of("x-max-priority", 3))).hasMessageContaining("x-max-priority");
        assertThatThrownBy(() -> declare(Map.of("x-single-active-consumer", true)))
                .hasMessageContaining("x-single-active-consumer");
    }

    @Test
    void theElasticTypeIsRefusedUntilAllNodesAreUpgraded() {
        foundCluster();
        catalog.run(ADMIT_OLD);
        assertThatThrownBy(() -> declare(Map.of())).hasMessageContaining("finish the upgrade");

        catalog.run(new Command.AdmitMember(SECOND, ClusterRecord.CATALOG_VERSION));
        assertThat(declare(Map.of()).isElastic()).isTrue();
    }

    @Test
    void anOlderNodeCannotJoinOnceAQueueHasTheType() {
        foundCluster();
        declare(Map.of());
        assertThatThrownBy(() -> catalog.run(ADMIT_OLD)).hasMessageContaining("upgrade the node");
    }
}
