package io.jumpmq.broker.catalog;

import static io.jumpmq.broker.catalog.CatalogUnderTest.CONNECTION;
import static io.jumpmq.broker.catalog.CatalogUnderTest.V;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.node.TestIds;
import io.jumpmq.value.FieldTable;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Nodes and routers of release 0.2.0 can read neither a retirement (a queue that leaves its ring and moves its backlog
 * to the other queues) nor the policy key {@code retire-after}.
 */
class RetirementUpgradeTest {
    private static final Command RETIRE = new Command.RetireQueues(V, "x", List.of("a"), OptionalLong.empty());
    private static final Command ADMIT_OLDER =
            new Command.AdmitMember(new Member(NodeId.of(9, 9), "n2", "two", 1, "old"), 5);

    private static final Command ADMIT_VERSION_6 =
            new Command.AdmitMember(new Member(NodeId.of(9, 9), "n2", "two", 1, "0.3.0"), 6);

    private final CatalogUnderTest node = new CatalogUnderTest();

    @BeforeEach
    void declare() {
        node.run(new Command.DeclareExchange(
                V, "x", "x-consistent-hash", true, false, false, FieldTable.EMPTY, CONNECTION));
        for (String queue : List.of("a", "b")) {
            node.queue(queue, Map.of());
            node.run(new Command.Bind(V, "x", DestinationKind.QUEUE, queue, "1", FieldTable.EMPTY, CONNECTION));
        }
        OldClusters.founding(new UUID(1, 1), new Member(TestIds.NODE.node(), "n1", "one", 1, "new"))
                .forEach(node.catalog::apply);
    }

    @Test
    void anOlderNodeCannotJoinDuringARetirement() {
        node.run(RETIRE);
        assertThatThrownBy(() -> node.run(ADMIT_OLDER)).hasMessageContaining("retiring queues");
    }

    private void finishRetirement() {
        node.run(RETIRE);
        while (!node.vhost().retirements().isEmpty()) {
            node.run(new Command.AdvanceRetirement(
                    V, node.vhost().retirements().of("x").get(0), false));
        }
    }

    @Test
    void aNodeOfVersion6CannotJoinWhileTheCatalogKeepsAFinishedRetirement() {
        finishRetirement();
        assertThatThrownBy(() -> node.run(ADMIT_VERSION_6)).hasMessageContaining("retiring queues");
    }

    @Test
    void whileANodeOfVersion6IsAMemberCommandsAreDecidedAsItDecidesThem() {
        node.run(ADMIT_VERSION_6);
        node.run(RETIRE);
        node.run(new Command.Bind(V, "x", DestinationKind.EXCHANGE, "amq.fanout", "1", FieldTable.EMPTY, CONNECTION));
        node.run(new Command.Unbind(V, "x", DestinationKind.EXCHANGE, "amq.fanout", "1", FieldTable.EMPTY, CONNECTION));
        finishRetirement();
        assertThat(node.vhost().retirements().allOf("x")).isEmpty();
    }
}
