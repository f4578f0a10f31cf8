package io.jumpmq.broker.catalog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.catalog.log.CatalogDifference;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.node.TestIds;
import io.jumpmq.value.FieldTable;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** What the catalog of a cluster deletes when a node stays unreachable, stops, restarts or is forgotten. */
class NodeLifecycleTest {
    private static final String V = CatalogUnderTest.V;
    private static final Incarnation STAYING = TestIds.NODE;
    private static final Incarnation ABSENT = new Incarnation(NodeId.of(9, 9), 7);
    private static final ConnectionId OWNER = new ConnectionId(ABSENT, 1);

    private final CatalogUnderTest catalog = new CatalogUnderTest();

    private void formCluster(int secondNodesVersion) {
        OldClusters.founding(new UUID(1, 1), new Member(STAYING.node(), "n1", "one", 1, "test"))
                .forEach(catalog.catalog::apply);
        catalog.run(new Command.AdmitMember(new Member(ABSENT.node(), "n2", "two", 1, "test"), secondNodesVersion));
        catalog.run(new Command.ReleaseNode(STAYING));
        catalog.run(new Command.ReleaseNode(ABSENT));
        catalog.run(new Command.DeclareQueue(V, "q", false, true, false, FieldTable.EMPTY, OWNER));
    }

    private void boundExchange(String name, boolean durable, boolean autoDelete) {
        catalog.run(
                new Command.DeclareExchange(V, name, "fanout", durable, autoDelete, false, FieldTable.EMPTY, OWNER));
        catalog.run(new Command.Bind(V, name, DestinationKind.QUEUE, "q", "", FieldTable.EMPTY, OWNER));
    }

    private List<String> exchanges() {
        return catalog.vhost().exchanges().stream()
                .map(ExchangeRecord::name)
                .filter(name -> !name.isEmpty() && !name.startsWith("amq."))
                .toList();
    }

    static Stream<Command> absences() {
        return Stream.of(
                new Command.EvictConnection(OWNER),
                new Command.StopNode(ABSENT),
                new Command.ReleaseNode(ABSENT.next(0)));
    }

    @ParameterizedTest
    @MethodSource("absences")
    void whenAnAbsentNodesQueuesAreDeletedOnlyTransientAutoDeleteExchangesGoWithThem(Command absence) {
        formCluster(ClusterRecord.CATALOG_VERSION);
        boundExchange("transient", false, false);
        boundExchange("transient auto-delete", false, true);
        boundExchange("durable auto-delete", true, true);
        catalog.run(absence);
        assertThat(catalog.vhost().queues()).isEmpty();
        assertThat(exchanges()).containsExactlyInAnyOrder("transient", "durable auto-delete");
    }

    @Test
    void withAnOlderNodeARestartStillDeletesTransientAndUnusedAutoDeleteExchanges() {
        formCluster(CatalogFeature.SHARED_EXCHANGES.version() - 1);
        boundExchange("transient", false, false);
        boundExchange("durable auto-delete", true, true);
        catalog.run(new Command.ReleaseNode(ABSENT.next(0)));
        assertThat(exchanges()).isEmpty();
    }

    @Test
    void aTransientExchangeOutlivesAForgottenNodeAndTheOnlyNodesRestart() {
        formCluster(ClusterRecord.CATALOG_VERSION);
        boundExchange("transient", false, false);
        catalog.run(new Command.ForgetMember(ABSENT.node()));
        assertThat(exchanges()).containsExactly("transient");
        catalog.run(new Command.ReleaseNode(STAYING.next(0)));
        assertThat(exchanges()).containsExactly("transient");
    }

    @Test
    void theLogOfAnEarlierReleaseStillDeletesTransientExchangesAtTheOnlyNodesRestart() {
        Member only = new Member(STAYING.node(), "n1", "one", 1, "test");
        formCluster(CatalogFeature.LASTING_EXCHANGES.version() - 1);
        catalog.run(new Command.AdmitMember(only, CatalogFeature.LASTING_EXCHANGES.version() - 1));
        boundExchange("transient", false, false);
        catalog.run(new Command.ForgetMember(ABSENT.node()));
        catalog.run(new Command.ReleaseNode(STAYING.next(0)));
        assertThat(exchanges()).isEmpty();
    }

    @Test
    void anOlderNodeCannotJoinANodeThatHasKeptATransientExchange() {
        OldClusters.founding(new UUID(1, 1), new Member(STAYING.node(), "n1", "one", 1, "test"))
                .forEach(catalog.catalog::apply);
        catalog.run(new Command.ReleaseNode(STAYING));
        catalog.run(new Command.DeclareExchange(
                V, "x", "fanout", false, false, false, FieldTable.EMPTY, STAYING.operator()));
        catalog.run(new Command.ReleaseNode(STAYING.next(0)));
        Member joining = new Member(ABSENT.node(), "n2", "two", 1, "test");

        assertThatThrownBy(() ->
                        catalog.run(new Command.AdmitMember(joining, CatalogFeature.LASTING_EXCHANGES.version() - 1)))
                .hasMessageContaining("transient exchanges");
        assertThat(catalog.run(new Command.AdmitMember(joining, CatalogFeature.LASTING_EXCHANGES.version())))
                .isNotEmpty();
    }

    @Test
    void aLateStopCommandDoesNotDeleteTheQueuesOfTheNextIncarnation() {
        formCluster(ClusterRecord.CATALOG_VERSION);
        Incarnation next = ABSENT.next(0);
        catalog.run(new Command.ReleaseNode(next));
        catalog.run(new Command.DeclareQueue(V, "q", false, false, false, FieldTable.EMPTY, next.operator()));
        assertThat(catalog.run(new Command.StopNode(ABSENT))).isEmpty();
    }

    static Stream<Command> endsOfAnEviction() {
        return Stream.of(
                new Command.ReleaseConnection(OWNER),
                new Command.ReleaseNode(ABSENT.next(0)),
                new Command.ForgetMember(ABSENT.node()));
    }

    @ParameterizedTest
    @MethodSource("endsOfAnEviction")
    void aConnectionThatLostItsExclusiveQueuesIsRememberedUntilItIsGone(Command end) {
        formCluster(ClusterRecord.CATALOG_VERSION);
        catalog.run(new Command.EvictConnection(OWNER));
        Catalog lagging = new Catalog(catalog.catalog.exchangeTypes(), CatalogObserver.NONE);
        catalog.catalog.snapshot().forEach(lagging::apply);
        assertThat(lagging.cluster().evicted(ABSENT)).containsExactly(OWNER);
        catalog.run(end);
        assertThat(catalog.catalog.cluster().evicted(ABSENT)).isEmpty();
        CatalogDifference.between(lagging, catalog.catalog.snapshot()).forEach(lagging::apply);
        assertThat(lagging.snapshot()).isEqualTo(catalog.catalog.snapshot());
    }
}
