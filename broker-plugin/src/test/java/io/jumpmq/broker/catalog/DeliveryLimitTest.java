package io.jumpmq.broker.catalog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.catalog.decision.Decisions;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.node.TestIds;
import io.jumpmq.value.FieldTable;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalInt;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How an argument, a policy and an operator policy combine into one delivery limit or consumer timeout. */
class DeliveryLimitTest {
    private static final String V = CatalogUnderTest.V;

    private final CatalogUnderTest catalog = new CatalogUnderTest();

    private static Command policy(long limit, boolean operator) {
        return policy("delivery-limit", limit, operator);
    }

    private static Command policy(String key, long limit, boolean operator) {
        return new Command.SetPolicy(V, Policy.of("p", "", Policy.Target.QUEUES, 0, Map.of(key, limit), operator));
    }

    private static Command declaration(Long limit) {
        Map<String, Object> arguments = new HashMap<>(Map.of("x-queue-type", "quorum"));
        if (limit != null) {
            arguments.put("x-delivery-limit", limit);
        }
        return new Command.DeclareQueue(
                V, "q", true, false, false, FieldTable.of(arguments), new ConnectionId(TestIds.NODE, 1));
    }

    /** In the result column, 2147483647 means unlimited, and an empty value means that the server's default applies. */
    @ParameterizedTest
    @CsvSource(textBlock = """
            # argument, policy, operator policy, result
                      ,       ,    ,
                    -1,       ,    , 2147483647
                    -7,       ,    , 2147483647
                      ,     -1,    , 2147483647
                      ,       ,  -1, 2147483647
                    -1,     -1,  -1, 2147483647
                    -1,      5,    , 5
                    -1,      0,    , 0
                     5,     -1,    , 5
                     3,      5,    , 3
                     5,      3,    , 3
                      ,     -1,   4, 4
                      ,      4,  -1, 4
                    -1,      6,   4, 4
            4294967296,       ,    , 2147483647
            """)
    void theLowestNonNegativeLimitApplies(Long argument, Long policy, Long operator, Integer result) {
        if (policy != null) {
            catalog.run(policy(policy, false));
        }
        catalog.run(declaration(argument));
        if (operator != null) {
            catalog.run(policy(operator, true));
        }
        assertThat(catalog.vhost().requireQueue("q").settings().deliveryLimit())
                .isEqualTo(result == null ? OptionalInt.empty() : OptionalInt.of(result));
    }

    @Test
    void aNegativeLimitIsRefusedUntilAllNodesAreUpgraded() {
        OldClusters.founding(new UUID(1, 1), new Member(TestIds.NODE.node(), "n1", "one", 1, "new"))
                .forEach(catalog.catalog::apply);
        assertThat(Decisions.decide(catalog.catalog, policy(-1, false)))
                .as("in a new cluster, it keeps older nodes out")
                .contains(new Change.CatalogVersionRaised(3));
        Member second = new Member(NodeId.of(9, 9), "n2", "two", 1, "any");
        catalog.run(new Command.AdmitMember(second, 2));
        assertThatThrownBy(() -> catalog.run(declaration(-1L))).hasMessageContaining("finish the upgrade");
        assertThatThrownBy(() -> catalog.run(policy(-1, false))).hasMessageContaining("finish the upgrade");
        catalog.run(policy(0, false));

        catalog.run(new Command.AdmitMember(second, ClusterRecord.CATALOG_VERSION));
        catalog.run(policy(-1, false));
        assertThat(catalog.run(declaration(-1L))).isNotEmpty();
    }

    /** A timeout of 0 means no limit. */
    @ParameterizedTest
    @CsvSource(textBlock = """
            # argument, policy, operator policy, result
                     0,       ,    , 0
                     0,      0,   0, 0
                      ,      0,    , 0
                     0,    300,    , 300
                     0,       , 300, 300
                      ,      0, 300, 300
                   300,       ,   0, 300
                      ,    300,   0, 300
                   200,    400, 300, 200
                   500,    400, 300, 300
            """)
    void theTightestConsumerTimeoutApplies(Long argument, Long policy, Long operator, long result) {
        if (policy != null) {
            catalog.run(policy("consumer-timeout", policy, false));
        }
        catalog.queue("q", argument == null ? Map.of() : Map.of("x-consumer-timeout", argument));
        if (operator != null) {
            catalog.run(policy("consumer-timeout", operator, true));
        }
        assertThat(catalog.vhost().requireQueue("q").settings().consumerTimeoutMillis())
                .hasValue(result);
    }

    @Test
    void aPolicyCannotMakeTheConsumerTimeoutOverflow() {
        catalog.run(new Command.SetPolicy(
                V, Policy.of("p", "", Policy.Target.QUEUES, 0, Map.of("consumer-timeout", Long.MAX_VALUE), false)));
        assertThat(catalog.queue("q", Map.of()).settings().consumerTimeoutMillis())
                .hasValue(315_360_000_000L);
    }
}
