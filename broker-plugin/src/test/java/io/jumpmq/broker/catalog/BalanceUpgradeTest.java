package io.jumpmq.broker.catalog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.node.TestIds;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.Weights;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Log entries from a cluster with a node of release 0.2.0 replay as they were decided. */
class BalanceUpgradeTest {
    private static final Member SECOND = new Member(NodeId.of(9, 9), "n2", "two", 1, "0.2.0");
    private static final Command ADMIT_OLD = new Command.AdmitMember(SECOND, 5);
    private static final Command UPGRADE = new Command.AdmitMember(SECOND, ClusterRecord.CATALOG_VERSION);
    private static final Map<String, Object> AUTO = Map.of("x-elastic", true, "x-balance", "auto");
    private static final Command AUTO_POLICY = new Command.SetPolicy(
            CatalogUnderTest.V, Policy.of("p", "", Policy.Target.QUEUES, 0, Map.of("balance", "auto"), false));

    private final CatalogUnderTest catalog = new CatalogUnderTest();

    @BeforeEach
    void foundCluster() {
        OldClusters.founding(new UUID(1, 1), new Member(TestIds.NODE.node(), "n1", "one", 1, "new"))
                .forEach(catalog.catalog::apply);
    }

    @Test
    void balanceAutoIsRefusedUntilAllNodesAreUpgraded() {
        catalog.run(ADMIT_OLD);
        assertThatThrownBy(() -> catalog.queue("q", AUTO)).hasMessageContaining("finish the upgrade");

        catalog.run(UPGRADE);

        assertThat(catalog.queue("q", AUTO).settings().elastic().balance()).isEqualTo(Balance.AUTO);
    }

    @Test
    void anOlderNodeCannotJoinOnceAQueueUsesBalanceAuto() {
        catalog.queue("q", AUTO);
        assertThatThrownBy(() -> catalog.run(ADMIT_OLD)).hasMessageContaining("upgrade the node");
    }

    @Test
    void aWeightBelowOneKeepsOlderNodesOut() {
        int half = Weights.of(new BigDecimal("0.5")).orElseThrow();
        Command weigh = new Command.SetMemberWeights(CatalogUnderTest.V, "q", List.of(new MemberWeight("a", half)));
        catalog.queue("q", Map.of("x-elastic", true));
        catalog.run(weigh);
        assertThatThrownBy(() -> catalog.run(ADMIT_OLD)).hasMessageContaining("upgrade the node");
    }

    @Test
    void anOlderNodeCannotJoinOnceAPolicyUsesBalanceAuto() {
        catalog.run(AUTO_POLICY);
        assertThatThrownBy(() -> catalog.run(ADMIT_OLD)).hasMessageContaining("upgrade the node");
    }
}
