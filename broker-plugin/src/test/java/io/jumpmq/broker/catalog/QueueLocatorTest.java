package io.jumpmq.broker.catalog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.catalog.decision.Decisions;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The choice of a new queue's leader, in a cluster of three nodes. All clients are connected to the first node. */
class QueueLocatorTest {
    private static final String V = CatalogUnderTest.V;

    private final CatalogUnderTest catalog = new CatalogUnderTest();
    private int queues;

    private static Incarnation node(int number) {
        return new Incarnation(NodeId.of(0, number), 5);
    }

    private static Member member(int number) {
        return new Member(node(number).node(), "n" + number, "localhost", number, "1");
    }

    @BeforeEach
    void found() {
        Decisions.found(catalog.catalog, new UUID(1, 1), member(1)).forEach(catalog.catalog::apply);
        for (int number = 1; number <= 3; number++) {
            catalog.run(new Command.AdmitMember(member(number), ClusterRecord.CATALOG_VERSION));
            catalog.run(new Command.ReleaseNode(node(number)));
        }
    }

    private Incarnation homeOf(Map<String, ?> arguments, boolean exclusive) {
        String name = "q" + ++queues;
        catalog.run(new Command.DeclareQueue(
                V, name, true, exclusive, false, FieldTable.of(arguments), new ConnectionId(node(1), 1)));
        return catalog.vhost().requireQueue(name).leaderNode();
    }

    private List<Incarnation> homesOf(int count, Map<String, ?> arguments) {
        List<Incarnation> homes = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            homes.add(homeOf(arguments, false));
        }
        return homes;
    }

    @Test
    void byDefaultTheDeclaringNodeLeadsANewQueue() {
        assertThat(homesOf(3, Map.of())).containsOnly(node(1));
        assertThat(homesOf(3, Map.of("x-queue-leader-locator", "client-local"))).containsOnly(node(1));
    }

    @ParameterizedTest
    @CsvSource({"x-queue-master-locator, min-masters", "x-queue-leader-locator, balanced"})
    void queuesWithABalancedLocatorAreSpreadOverTheNodes(String argument, String word) {
        homesOf(2, Map.of());
        assertThat(homesOf(5, Map.of(argument, word))).containsExactly(node(2), node(3), node(2), node(3), node(1));
        catalog.run(new Command.DeleteQueue(
                V, "q3", catalog.vhost().requireQueue("q3").id()));
        assertThat(homesOf(1, Map.of(argument, word))).containsExactly(node(2));
    }

    @Test
    void aPolicySpreadsQueuesWithoutALocatorArgument() {
        catalog.run(new Command.SetPolicy(
                V,
                Policy.of("p", ".*", Policy.Target.QUEUES, 0, Map.of("queue-master-locator", "min-masters"), false)));
        assertThat(homesOf(3, Map.of())).containsExactly(node(1), node(2), node(3));
        assertThat(homesOf(2, Map.of("x-queue-master-locator", "client-local"))).containsOnly(node(1));
    }

    @Test
    void theConfiguredDefaultLocatorAppliesToQueuesWithoutAnArgumentOrPolicy() {
        homesOf(2, Map.of());
        for (String locator : List.of("", "client-local")) {
            FieldTable arguments =
                    FieldTable.of(locator.isEmpty() ? Map.of() : Map.of("x-queue-master-locator", locator));
            catalog.run(new Command.DeclareQueue(
                            V, "q" + locator, true, false, false, arguments, new ConnectionId(node(1), 1))
                    .spread());
            assertThat(catalog.vhost().requireQueue("q" + locator).leaderNode())
                    .isEqualTo(node(locator.isEmpty() ? 2 : 1));
        }
    }

    @Test
    void anExclusiveQueueStaysOnItsConnectionsNode() {
        homesOf(2, Map.of());
        assertThat(homeOf(Map.of("x-queue-leader-locator", "balanced"), true)).isEqualTo(node(1));
    }

    @Test
    void anUnknownLocatorIsRefused() {
        assertThatThrownBy(() -> homeOf(Map.of("x-queue-leader-locator", "nearest"), false))
                .isInstanceOf(AmqpException.class)
                .hasMessageContaining("invalid_queue_locator_arg");
    }
}
