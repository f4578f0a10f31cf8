package io.jumpmq.broker.catalog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.node.TestIds;
import io.jumpmq.broker.queue.settings.RetrySettings;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How the retry options are declared, combined with policies, and handled in a cluster with older nodes. */
class RetryArgumentsTest {
    private static final Member SECOND = new Member(NodeId.of(9, 9), "n2", "two", 1, "old");

    private final CatalogUnderTest catalog = new CatalogUnderTest();

    private static Command policy(Map<String, Object> definition) {
        return new Command.SetPolicy(
                CatalogUnderTest.V, Policy.of("p", "", Policy.Target.QUEUES, 0, definition, false));
    }

    private void foundCluster() {
        OldClusters.founding(new UUID(1, 1), new Member(TestIds.NODE.node(), "n1", "one", 1, "new"))
                .forEach(catalog.catalog::apply);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            delayed-retry-type       | always       | one of disabled, all, failed, returned
            delayed-retry-min        | -1           | an integer from 0 to 315360000000
            delayed-retry-min        | 1.5          | an integer from 0 to 315360000000
            delayed-retry-max        | 315360000001 | an integer from 0 to 315360000000
            delayed-retry-multiplier | 0.5          | a number from 1 to 1000
            delayed-retry-multiplier | NaN          | a number from 1 to 1000
            on-delivery-limit        | drop         | one of dead-letter, pause
            on-reject                | requeue      | one of dead-letter, retry
            """)
    void anInvalidValueIsRefusedWithTheAllowedRange(String key, String value, String range) {
        assertThatThrownBy(() -> catalog.queue("q", Map.of("x-" + key, value))).hasMessageContaining(range);
        assertThatThrownBy(() -> policy(Map.of(key, value))).hasMessageContaining(range);
    }

    @Test
    void thePolicysRetryTypeOverridesTheArgumentAndTheLowerOfEachDelayWins() {
        QueueRecord queue = catalog.queue(
                "q",
                Map.of("x-delayed-retry-type", "failed", "x-delayed-retry-min", "100", "x-delayed-retry-max", 900));
        catalog.run(policy(Map.of("delayed-retry-type", "all", "delayed-retry-min", 200, "delayed-retry-max", "800")));

        assertThat(queue.settings().retry())
                .isEqualTo(new RetrySettings(RetrySettings.Type.ALL, 100, 800, RetrySettings.LINEAR, false));
        assertThat(IgnoredSettings.of(queue)).isEmpty();
    }

    @Test
    void theMaximumDelayDefaultsToTheMinimumOrToAnHourWithAMultiplier() {
        QueueRecord queue = catalog.queue("q", Map.of("x-delayed-retry-min", 100));
        assertThat(queue.settings().retry().maxMillis()).isEqualTo(100);
        assertThat(IgnoredSettings.of(queue)).singleElement().asString().contains("needs delayed-retry-type");

        catalog.run(policy(Map.of("delayed-retry-multiplier", "1.5")));
        assertThat(queue.settings().retry().maxMillis()).isEqualTo(3_600_000);
    }

    @Test
    void aMaximumDelayOfZeroIsReplacedByTheMinimumDelay() {
        QueueRecord queue = catalog.queue("q", Map.of("x-delayed-retry-min", 100, "x-delayed-retry-max", 0));
        assertThat(queue.settings().retry().maxMillis()).isEqualTo(100);
    }

    @Test
    void noArgumentOrUserPolicyCanLowerAnOperatorPolicysMinimumDelay() {
        QueueRecord queue = catalog.queue("q", Map.of("x-delayed-retry-min", 2, "x-delayed-retry-max", 3));
        catalog.run(policy(Map.of("delayed-retry-min", 1)));
        catalog.run(new Command.SetPolicy(
                CatalogUnderTest.V,
                Policy.of("floor", "", Policy.Target.QUEUES, 0, Map.of("delayed-retry-min", 5_000), true)));

        assertThat(queue.policy().definition()).containsEntry("delayed-retry-min", 5_000L);
        assertThat(queue.settings().retry().delayMillis(1, 0)).isEqualTo(5_000);
    }

    @Test
    void aMaximumBelowTheMinimumIsReported() {
        QueueRecord queue = catalog.queue("q", Map.of("x-delayed-retry-type", "all", "x-delayed-retry-min", 1_000));
        assertThat(IgnoredSettings.of(queue)).isEmpty();

        catalog.run(policy(Map.of("delayed-retry-max", 10)));
        assertThat(IgnoredSettings.of(queue)).singleElement().asString().contains("every delay is 10 ms");
    }

    @Test
    void aRejectIsRetriedOnlyOnRequestAndThePolicyWins() {
        QueueRecord unset = catalog.queue("unset", Map.of("x-queue-type", "elastic"));
        QueueRecord set = catalog.queue("set", Map.of("x-queue-type", "elastic", "x-on-reject", "retry"));
        assertThat(unset.settings().retriesRejects()).isFalse();
        assertThat(set.settings().retriesRejects()).isTrue();
        assertThat(IgnoredSettings.of(set)).isEmpty();

        catalog.run(policy(Map.of("on-reject", "dead-letter")));
        assertThat(set.settings().retriesRejects()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"disabled, 100", "returned, 100", "all, 0"})
    void retryingRejectsIsIgnoredAndReportedUnlessFailuresAreDelayed(String type, int min) {
        QueueRecord queue = catalog.queue(
                "q", Map.of("x-on-reject", "retry", "x-delayed-retry-type", type, "x-delayed-retry-min", min));

        assertThat(queue.settings().retriesRejects()).isFalse();
        assertThat(IgnoredSettings.of(queue).toString()).contains("x-on-reject", "needs delayed retry for failures");
    }

    @Test
    void onRejectIsUncheckedBesideAnOlderNode() {
        Map<String, Object> arguments = Map.of("x-queue-type", "elastic", "x-on-reject", "ignore");
        foundCluster();
        catalog.run(new Command.AdmitMember(SECOND, 7));
        catalog.queue("q", arguments);

        catalog.run(new Command.AdmitMember(SECOND, ClusterRecord.CATALOG_VERSION));
        QueueRecord queue = catalog.queue("q", arguments);
        assertThat(queue.settings().retriesRejects()).isFalse();
        assertThat(IgnoredSettings.of(queue)).singleElement().asString().contains("got ignore");
    }

    @Test
    void aSecondDeclarationMayOmitAnOptionButNotChangeIt() {
        catalog.queue("q", Map.of("x-delayed-retry-min", 100));
        catalog.queue("q", Map.of("x-delayed-retry-min", "100"));
        catalog.queue("q", Map.of());
        assertThatThrownBy(() -> catalog.queue("q", Map.of("x-delayed-retry-min", 200)))
                .hasMessageContaining("inequivalent arg 'x-delayed-retry-min'");
    }

    @Test
    void anInvalidValueFromBeforeTheUpgradeStaysAndIsReported() {
        Map<String, Object> arguments = Map.of("x-delayed-retry-min", "soon");
        foundCluster();
        catalog.run(new Command.AdmitMember(SECOND, 4));
        catalog.queue("q", arguments);
        catalog.run(new Command.AdmitMember(SECOND, ClusterRecord.CATALOG_VERSION));

        QueueRecord queue = catalog.queue("q", arguments);
        assertThat(queue.settings().retry()).isEqualTo(RetrySettings.NONE);
        assertThat(IgnoredSettings.of(queue)).singleElement().asString().contains("got soon");
    }

    @Test
    void eachOptionIsValidatedOnlyOnceAllNodesSupportIt() {
        foundCluster();
        catalog.run(new Command.AdmitMember(SECOND, 5));

        catalog.queue("unchecked", Map.of("x-deduplication-header", ""));
        assertThatThrownBy(() -> catalog.queue("q", Map.of("x-deduplication-window", 0)))
                .hasMessageContaining("x-deduplication-window");
    }

    @Test
    void aClassicQueueWithADeliveryLimitIsRefusedUntilTheUpgrade() {
        Map<String, Object> limited = Map.of("x-elastic", true, "x-delivery-limit", 3);
        foundCluster();
        catalog.run(new Command.AdmitMember(SECOND, 4));
        assertThatThrownBy(() -> catalog.queue("q", limited)).hasMessageContaining("finish the upgrade");

        catalog.run(new Command.AdmitMember(SECOND, ClusterRecord.CATALOG_VERSION));
        assertThat(catalog.queue("q", limited).settings().deliveryLimit()).hasValue(3);
    }

    @Test
    void anOlderNodeCannotJoinANodeWithARetryPolicy() {
        foundCluster();
        catalog.run(policy(Map.of("delayed-retry-min", 1)));
        assertThatThrownBy(() -> catalog.run(new Command.AdmitMember(SECOND, 4)))
                .hasMessageContaining("upgrade the node");
    }
}
