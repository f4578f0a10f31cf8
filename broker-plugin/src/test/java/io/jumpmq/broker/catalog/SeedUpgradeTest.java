package io.jumpmq.broker.catalog;

import static io.jumpmq.broker.catalog.CatalogUnderTest.CONNECTION;
import static io.jumpmq.broker.catalog.CatalogUnderTest.V;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.node.TestIds;
import io.jumpmq.value.FieldTable;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Earlier releases store the argument {@code hash-seed} and ignore it. */
class SeedUpgradeTest {
    private static final Command ADMIT_OLDER =
            new Command.AdmitMember(new Member(NodeId.of(9, 9), "n2", "two", 1, "0.4.0"), 7);

    private final CatalogUnderTest node = new CatalogUnderTest();

    private static Command.DeclareExchange ring(Object seed) {
        return new Command.DeclareExchange(
                V, "x", "x-consistent-hash", true, false, false, FieldTable.of(Map.of("hash-seed", seed)), CONNECTION);
    }

    private void found() {
        OldClusters.founding(new UUID(1, 1), new Member(TestIds.NODE.node(), "n1", "one", 1, "new"))
                .forEach(node.catalog::apply);
    }

    @ParameterizedTest
    @ValueSource(strings = {"7", "nonsense"})
    void aStoredSeedStaysIgnoredAndMayBeDeclaredAgain(String seed) {
        node.catalog.apply(new Change.ExchangeDeclared(
                V,
                "x",
                "x-consistent-hash",
                true,
                false,
                false,
                FieldTable.of(Map.of("hash-seed", seed)),
                TestIds.NODE));
        ExchangeRecord stored = node.vhost().requireExchange("x");
        assertThat(stored.seed()).isZero();
        assertThat(IgnoredSettings.of(stored)).singleElement().asString().contains("before seeds existed");
        assertThat(node.run(ring(seed))).isEmpty();
        assertThat(node.run(ring(8))).isEmpty();
    }

    @Test
    void aSeedIsIgnoredWhileAnOlderNodeIsAMember() {
        found();
        node.run(ADMIT_OLDER);
        node.run(ring(7));
        assertThat(node.vhost().requireExchange("x").seed()).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"7", "nonsense"})
    void anImportCanDeclareAnIgnoredSeed(String seed) {
        Command imported = ring(seed).ignoringSeed();
        found();
        node.run(imported);
        assertThat(node.vhost().requireExchange("x").ignoresSeed()).isTrue();
        assertThat(node.run(ring(seed))).isEmpty();
    }

    @Test
    void anOlderNodeCannotJoinAClusterWithASeed() {
        node.run(ring(7));
        found();
        assertThatThrownBy(() -> node.run(ADMIT_OLDER)).hasMessageContaining("hash-seed");
    }
}
