package io.jumpmq.broker.catalog;

import static io.jumpmq.broker.catalog.CatalogUnderTest.V;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.catalog.log.CatalogDifference;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.node.TestIds;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class DeletionProtectionTest {
    private static final Command PROTECT = new Command.SetVhostProtection(V, true);
    private static final Command UNPROTECT = new Command.SetVhostProtection(V, false);

    private final CatalogUnderTest node = new CatalogUnderTest();

    @Test
    void changingAVirtualHostsDescriptionKeepsItsProtection() {
        node.run(PROTECT);
        node.run(new Command.CreateVhost(V, "described", Set.of()));
        assertThatThrownBy(() -> node.run(new Command.DeleteVhost(V))).hasMessageContaining("protected from deletion");
    }

    @Test
    void anInstalledSnapshotTurnsProtectionOnAndOff() {
        CatalogUnderTest other = new CatalogUnderTest();
        for (boolean on : new boolean[] {true, false}) {
            node.run(on ? PROTECT : UNPROTECT);
            CatalogDifference.between(other.catalog, node.catalog.snapshot()).forEach(other.catalog::apply);
            assertThat(other.vhost().isProtected()).isEqualTo(on);
        }
    }

    @Test
    void deletionProtectionAndOlderNodesCannotBeInTheSameCluster() {
        OldClusters.founding(new UUID(1, 1), new Member(TestIds.NODE.node(), "n1", "one", 1, "new"))
                .forEach(node.catalog::apply);
        Command admitOlder = new Command.AdmitMember(new Member(NodeId.of(9, 9), "n2", "two", 1, "old"), 4);
        node.run(PROTECT);
        assertThatThrownBy(() -> node.run(admitOlder)).hasMessageContaining("upgrade the node");

        node.run(UNPROTECT);
        node.run(admitOlder);
        assertThatThrownBy(() -> node.run(PROTECT)).hasMessageContaining("finish the upgrade");
    }
}
