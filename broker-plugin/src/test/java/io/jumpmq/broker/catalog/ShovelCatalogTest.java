package io.jumpmq.broker.catalog;

import static io.jumpmq.broker.catalog.CatalogUnderTest.V;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.catalog.decision.ShovelBindings;
import io.jumpmq.broker.catalog.log.CatalogDifference;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.node.TestIds;
import io.jumpmq.value.FieldTable;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class ShovelCatalogTest {
    private final CatalogUnderTest node = new CatalogUnderTest();

    private static Shovel shovel(String name, String queue) {
        return new Shovel(
                V, name, "u", FieldTable.of(Map.of("src-uri", "amqp://", "dest-uri", "amqp://", "src-queue", queue)));
    }

    @Test
    void aSnapshotAddsReplacesAndDeletesShovelsOnAnotherNode() {
        CatalogUnderTest other = new CatalogUnderTest();
        for (Command command : List.of(
                new Command.SetShovel(shovel("a", "q")),
                new Command.SetShovel(shovel("b", "q")),
                new Command.SetShovel(shovel("a", "other")),
                new Command.DeleteShovel(V, "a"),
                new Command.DeleteVhost(V))) {
            assertThat(node.run(command)).isNotEmpty();
            CatalogDifference.between(other.catalog, node.catalog.snapshot()).forEach(other.catalog::apply);
            assertThat(other.catalog.shovels()).isEqualTo(node.catalog.shovels());
        }
    }

    @Test
    void deletingAVirtualHostDeletesItsShovels() {
        node.run(new Command.SetShovel(shovel("a", "q")));
        assertThat(node.run(new Command.DeleteVhost(V))).startsWith(new Change.ShovelDeleted(V, "a"));
        node.run(new Command.CreateVhost(V, "", Set.of()));
        assertThat(node.catalog.shovels()).isEmpty();
    }

    @Test
    void aFinishedShovelDoesNotDeleteItsReplacement() {
        node.run(new Command.SetShovel(shovel("a", "new")));
        assertThat(node.run(new Command.FinishShovel(shovel("a", "old")))).isEmpty();
        node.run(new Command.FinishShovel(shovel("a", "new")));
        assertThat(node.catalog.shovels()).isEmpty();
    }

    @Test
    void anOffsetLastsAsLongAsTheSourceAndIsNoPartOfTheDefinition() {
        Shovel shovel = shovel("a", "q");
        node.run(new Command.SetShovel(shovel));
        node.run(new Command.RecordShovelOffset(shovel, 7));
        assertThat(node.run(new Command.SetShovel(shovel))).isEmpty();
        assertThat(node.catalog.shovels().get(0).definition()).isEqualTo(shovel.value());
        node.run(new Command.SetShovel(shovel.discarding()));
        assertThat(node.catalog.shovels().get(0).offset()).hasValue(7);

        Shovel other = shovel("a", "other");
        node.run(new Command.SetShovel(other.withOffset(3)));
        assertThat(node.run(new Command.RecordShovelOffset(shovel, 8))).isEmpty();
        assertThat(node.catalog.shovels()).containsExactly(other);
        node.run(new Command.RecordShovelOffset(other, 9));
        node.run(new Command.FinishShovel(other));
        assertThat(node.catalog.shovels()).isEmpty();
    }

    @Test
    void anEmptyUserMeansTheDefaultLoginOnlyForAnUnrestrictedShovel() {
        Shovel restricted = shovel("a", "q");
        ShovelUri uri = ShovelUri.parse("src-uri", "amqp://@h.invalid", false);
        assertThat(restricted.loginAt(uri)).isEmpty();
        assertThat(new Shovel(V, "a", "", restricted.value()).loginAt(uri)).isNull();
    }

    @Test
    void anInvalidShovelAndAShovelBeyondTheLimitAreRefused() {
        assertThatThrownBy(() -> node.run(new Command.SetShovel(shovel("a", ""))))
                .hasMessageContaining("src-queue must not be empty");
        for (int i = 0; i < Shovel.MAX_COUNT; i++) {
            node.catalog.apply(new Change.ShovelSet(shovel("s" + i, "q")));
        }
        assertThatThrownBy(() -> node.run(new Command.SetShovel(shovel("a", "q"))))
                .hasMessageContaining("limit of 1000 shovels");
        assertThat(node.run(new Command.SetShovel(shovel("s0", "other")))).hasSize(1);
    }

    private static Shovel fromExchange(String key) {
        return new Shovel(
                V,
                "a",
                "",
                FieldTable.of(Map.of(
                        "src-uri",
                        "amqp:///" + V.replace("/", "%2F"),
                        "dest-uri",
                        "amqp://",
                        "src-exchange",
                        "amq.topic",
                        "src-exchange-key",
                        key)));
    }

    @Test
    void aClusterWithANodeOfCatalogVersion6DecidesAsThatNodeDoes() {
        OldClusters.founding(new UUID(1, 1), new Member(TestIds.NODE.node(), "n1", "one", 1, "new"))
                .forEach(node.catalog::apply);
        Command admitOlder = new Command.AdmitMember(new Member(NodeId.of(9, 9), "n2", "two", 1, "0.3.0"), 6);
        Command discarding = new Command.SetShovel(shovel("a", "q").discarding());
        node.run(discarding);
        assertThatThrownBy(() -> node.run(admitOlder)).hasMessageContaining("upgrade the node");

        Shovel first = fromExchange("first");
        List<Change> changes = node.run(new Command.SetShovel(first));
        node.run(admitOlder);
        assertThatThrownBy(() -> node.run(discarding)).hasMessageContaining("finish the upgrade");
        Command record = new Command.RecordShovelOffset(first, 1);
        assertThat(node.run(record)).isEmpty();
        assertThat(ShovelBindings.following(node.catalog, changes, () -> node.catalog, TestIds.NODE))
                .isEmpty();
        node.run(ShovelBuffer.of(first, node.catalog)
                .get(0)
                .declaration(node.catalog.cluster(), TestIds.NODE.operator()));
        assertThat(node.run(new Command.SetShovel(fromExchange("second"))))
                .containsExactly(
                        new Change.ShovelSet(fromExchange("second")), new Change.QueueDeleted(V, first.bufferName()));
    }

    @Test
    void aBufferKeepsItsBindingAndItsPlaceOnARingOnceAllNodesRefuseToRemoveThem() {
        OldClusters.founding(new UUID(1, 1), new Member(TestIds.NODE.node(), "n1", "one", 1, "new"))
                .forEach(node.catalog::apply);
        node.run(new Command.DeclareExchange(
                V, "ring", "x-consistent-hash", true, false, false, FieldTable.EMPTY, TestIds.NODE.operator()));
        Shovel shovel = new Shovel(V, "a", "", fromExchange("1").value().with("src-exchange", "ring"));
        node.run(new Command.SetShovel(shovel));
        ShovelBuffer buffer = ShovelBuffer.of(shovel, node.catalog).get(0);
        node.run(buffer.declaration(node.catalog.cluster(), TestIds.NODE.operator()));
        node.run(buffer.bind(TestIds.NODE.operator()));
        Command unbind = buffer.unbind(TestIds.NODE.operator());
        Command remove = new Command.SetWeights(
                V, "ring", List.of(new Command.Weight(DestinationKind.QUEUE, buffer.name(), 0)), OptionalLong.empty());

        assertThatThrownBy(() -> node.run(unbind)).hasMessageContaining("change or delete the shovel");
        assertThatThrownBy(() -> node.run(remove)).hasMessageContaining("change or delete the shovel");
        node.run(new Command.AdmitMember(new Member(NodeId.of(9, 9), "n2", "two", 1, "0.3.0"), 6));
        assertThat(node.run(unbind)).isNotEmpty();
    }

    @Test
    void aBufferHasTheNameThatRelease030GaveIt() {
        Shovel shovel = new Shovel("/", "s", "", fromExchange("#").value());
        assertThat(shovel.bufferName()).isEqualTo("shovel-68dfc7e0-bdb7-31d1-bc84-f35d17aecf8e");
        assertThat(ShovelBuffer.isName(shovel.bufferName())).isTrue();
    }

    static Stream<Arguments> valuesThatOlderNodesRefuse() {
        return Stream.of(
                Arguments.of("dest-uri", "amqps://h.invalid?depth=2"),
                Arguments.of("dest-uri", "amqp://h.invalid#x"),
                Arguments.of("dest-uri", Collections.nCopies(17, "amqp://")),
                Arguments.of("internal", false),
                Arguments.of("reconnect-delay", -1),
                Arguments.of("reconnect-delay", 5.0),
                Arguments.of("prefetch-count", 100_000L));
    }

    @ParameterizedTest
    @MethodSource("valuesThatOlderNodesRefuse")
    void aValueThatOlderNodesRefuseWaitsForTheirUpgrade(String key, Object given) {
        OldClusters.founding(new UUID(1, 1), new Member(TestIds.NODE.node(), "n1", "one", 1, "new"))
                .forEach(node.catalog::apply);
        Command admitOlder = new Command.AdmitMember(new Member(NodeId.of(9, 9), "n2", "two", 1, "old"), 6);
        FieldTable value = shovel("a", "q").value().with(key, given);
        Command declare = new Command.SetShovel(new Shovel(V, "a", "u", value));
        node.run(declare);
        assertThatThrownBy(() -> node.run(admitOlder)).hasMessageContaining("upgrade the node");

        node.run(new Command.DeleteShovel(V, "a"));
        node.run(admitOlder);
        assertThatThrownBy(() -> node.run(declare)).hasMessageContaining("finish the upgrade");
    }

    @Test
    void shovelsAndOlderNodesCannotBeInTheSameCluster() {
        OldClusters.founding(new UUID(1, 1), new Member(TestIds.NODE.node(), "n1", "one", 1, "new"))
                .forEach(node.catalog::apply);
        Command admitOlder = new Command.AdmitMember(new Member(NodeId.of(9, 9), "n2", "two", 1, "old"), 5);
        Command declare = new Command.SetShovel(shovel("a", "q"));
        node.run(declare);
        assertThatThrownBy(() -> node.run(admitOlder)).hasMessageContaining("upgrade the node");

        node.run(new Command.DeleteShovel(V, "a"));
        node.run(admitOlder);
        assertThatThrownBy(() -> node.run(declare)).hasMessageContaining("finish the upgrade");
    }
}
