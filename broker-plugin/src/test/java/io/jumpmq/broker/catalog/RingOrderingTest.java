package io.jumpmq.broker.catalog;

import static io.jumpmq.broker.catalog.CatalogUnderTest.CONNECTION;
import static io.jumpmq.broker.catalog.CatalogUnderTest.V;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.node.TestIds;
import io.jumpmq.ring.hash.HashAlgorithm;
import io.jumpmq.value.FieldTable;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** The arguments and policy keys of ordered rings. */
class RingOrderingTest {
    private final CatalogUnderTest catalog = new CatalogUnderTest();

    private static Command declaration(Map<String, ?> arguments) {
        return new Command.DeclareExchange(
                V, "x", "x-consistent-hash", true, false, false, FieldTable.of(arguments), CONNECTION);
    }

    private static Command policy(Map<String, Object> definition, boolean operator) {
        return new Command.SetPolicy(V, Policy.of("p", "", Policy.Target.EXCHANGES, 0, definition, operator));
    }

    private static Command bindExchange(String name) {
        return new Command.Bind(V, "x", DestinationKind.EXCHANGE, name, "1", FieldTable.EMPTY, CONNECTION);
    }

    private ExchangeRecord declare(Map<String, ?> arguments) {
        catalog.run(declaration(arguments));
        return catalog.vhost().requireExchange("x");
    }

    @Test
    void argumentsMayBeTextAndARedeclarationMayOmitButNotChangeThem() {
        ExchangeRecord ring = declare(Map.of("x-ordered", "True", "x-ordered-timeout", "0"));
        declare(Map.of("x-ordered", true, "x-ordered-timeout", 0));
        declare(Map.of());

        assertThat(ring.ordering()).isEqualTo(new RingOrdering(true, OptionalLong.of(0)));
        assertThat(IgnoredSettings.of(ring)).isEmpty();
        assertThatThrownBy(() -> declare(Map.of("x-ordered", false)))
                .hasMessageContaining("inequivalent arg 'x-ordered'");
    }

    @ParameterizedTest
    @CsvSource({"ordered, yes", "ordered-timeout, -1", "ordered-timeout, 30s", "ordered-timeout, 2147483648"})
    void anInvalidValueIsRefused(String key, String value) {
        assertThatThrownBy(() -> declare(Map.of("x-" + key, value))).hasMessageContainingAll("x-" + key, "expected");
        assertThatThrownBy(() -> policy(Map.of(key, value), false)).hasMessageContainingAll(key, "expected");
    }

    @Test
    void aPolicyMakesARingOrderedAndAnOperatorPolicyLimitsItsTimeout() {
        ExchangeRecord ring = declare(Map.of());

        catalog.run(policy(Map.of("ordered", "true", "ordered-timeout", 0), false));
        catalog.run(policy(Map.of("ordered-timeout", "5000"), true));

        assertThat(ring.ordering()).isEqualTo(new RingOrdering(true, OptionalLong.of(5_000)));
        assertThat(IgnoredSettings.of(ring)).isEmpty();
        assertThat(IgnoredSettings.of(catalog.vhost().requireExchange("amq.direct"))
                        .toString())
                .contains("only to consistent-hash exchanges");
    }

    @Test
    void aRingIsOrderedUnlessASettingSaysOtherwise() {
        ExchangeRecord ring = declare(Map.of());
        assertThat(ring.ordering()).isEqualTo(RingOrdering.DEFAULT);

        catalog.run(policy(Map.of("ordered-timeout", 5), false));
        assertThat(ring.ordering()).isEqualTo(new RingOrdering(false, OptionalLong.of(5)));
        assertThat(IgnoredSettings.of(ring)).isEmpty();

        catalog.run(policy(Map.of("ordered", false), false));
        assertThat(ring.ordering()).isNull();
    }

    @Test
    void inAClusterTheDefaultBeginsOnceAllNodesAreUpgraded() {
        foundClusterAndAdmit(ClusterRecord.OLDEST_PEER);
        ExchangeRecord ring = declare(Map.of());
        swapKeys(1);
        assertThat(ring.ordering()).isNull();
        assertThat(catalog.vhost().ringWaits().all()).isEmpty();
        long routingVersion = catalog.catalog.routingVersion();

        admitSecondNode(ClusterRecord.CATALOG_VERSION);

        assertThat(catalog.catalog.routingVersion())
                .as("publishers drop their unordered routes")
                .isGreaterThan(routingVersion);
        catalog.run(giveAllKeysTo("a", "b"));
        assertThat(catalog.vhost().ringWaits().all())
                .extracting(RingWait::queue)
                .containsExactly("b");
    }

    @ParameterizedTest
    @CsvSource({
        "x-other,   x-other,                  false",
        "x-ordered, x-other,                  true",
        "x-other,   x-single-active-consumer, true",
        "x-other,   x-elastic,                true"
    })
    void theRingOrTheQueueAsksForOrder(String ofRing, String ofQueue, boolean isRequested) {
        declare(Map.of(ofRing, true));
        QueueRecord queue = catalog.queue("a", Map.of(ofQueue, true));
        catalog.queue("b", Map.of());

        catalog.run(giveAllKeysTo("a", "b"));
        assertThat(catalog.vhost().hasOrderedKeys(queue)).isEqualTo(isRequested);

        catalog.run(giveAllKeysTo("b", "a"));
        assertThat(catalog.vhost().hasOrderedKeys(queue))
                .as("while the ring waits for it")
                .isEqualTo(isRequested);
    }

    @Test
    void anOverriddenPolicyAndATimeoutWithoutOrderAreReported() {
        ExchangeRecord ring = declare(Map.of("x-ordered", false, "x-ordered-timeout", 5));

        catalog.run(policy(Map.of("ordered", true), false));

        assertThat(IgnoredSettings.of(ring))
                .extracting(IgnoredSetting::reason)
                .containsExactly("the ring is not ordered (x-ordered)", "the argument x-ordered overrides it");
    }

    @Test
    void aDeclarationFromBeforeOrderedRingsReplaysUnchecked() {
        foundClusterAndAdmitOlderNode();
        assertThat(declare(Map.of("x-ordered", "invalid")).ordering())
                .as("decided as the older node does")
                .isNull();
    }

    @Test
    void anOlderNodeCannotJoinANodeWithAnOrderedRing() {
        declare(Map.of("x-ordered", true));

        assertThatThrownBy(this::foundClusterAndAdmitOlderNode).hasMessageContaining("ordered rings: upgrade the node");
    }

    private void foundClusterAndAdmitOlderNode() {
        foundClusterAndAdmit(CatalogFeature.ORDERED_RINGS.version() - 1);
    }

    private void foundClusterAndAdmit(int catalogVersion) {
        OldClusters.founding(new UUID(1, 1), new Member(TestIds.NODE.node(), "n1", "one", 1, "new"))
                .forEach(catalog.catalog::apply);
        admitSecondNode(catalogVersion);
    }

    private void admitSecondNode(int catalogVersion) {
        catalog.run(new Command.AdmitMember(new Member(NodeId.of(9, 9), "n2", "two", 1, "old"), catalogVersion));
    }

    /** A bind, a change of weights and a restored ring that each add an exchange to the ring. */
    static List<Command> additionsOfAnExchange() {
        var weights = List.of(new Command.Weight(DestinationKind.EXCHANGE, "amq.direct", 1));
        return List.of(
                bindExchange("amq.direct"),
                new Command.SetWeights(V, "x", weights, OptionalLong.empty()),
                new Command.RestoreRing(
                        V, "x", new Command.RingArray(HashAlgorithm.JUMP, 9, weights), OptionalLong.empty()));
    }

    @ParameterizedTest
    @MethodSource("additionsOfAnExchange")
    void anExchangeMayJoinAnOrderedRingAndTheRequestForOrderIsReported(Command addition) {
        ExchangeRecord ring = declare(Map.of("x-ordered", true));

        catalog.run(addition);

        assertThat(ring.bindings).hasSize(1);
        assertThat(IgnoredSettings.of(ring).toString()).contains("bind only queues");
    }

    @ParameterizedTest
    @MethodSource("additionsOfAnExchange")
    void anExchangeIsRefusedAsBeforeUntilAllNodesAreUpgraded(Command addition) {
        foundClusterAndAdmit(ClusterRecord.OLDEST_PEER);
        declare(Map.of("x-ordered", true));

        assertThatThrownBy(() -> catalog.run(addition))
                .hasMessageContaining("cannot bind exchange 'amq.direct' to ordered exchange 'x'");
    }

    @Test
    void theChangeAfterAThousandUnfinishedOnesEndsTheOldestWait() {
        declare(Map.of("x-ordered", true));

        swapKeys(2_000);
        RingWaits waits = catalog.vhost().ringWaits();
        RingWait oldest = waits.all().get(0);
        assertThat(waits.lostOrders("x")).isEmpty();
        catalog.run(giveAllKeysTo("b", "a"));

        assertThat(waits.all()).hasSize(2_000).doesNotContain(oldest);
        assertThat(waits.lostOrders("x"))
                .extracting(LostOrder::ringEpoch, LostOrder::queue, LostOrder::cause)
                .containsExactly(tuple(oldest.ringEpoch(), "a", LostOrder.Cause.LIMIT));
    }

    @Test
    void thatChangeIsRefusedAsBeforeUntilAllNodesAreUpgraded() {
        foundClusterAndAdmit(ClusterRecord.OLDEST_PEER);
        declare(Map.of("x-ordered", true));

        swapKeys(2_000);

        assertThatThrownBy(() -> catalog.run(giveAllKeysTo("b", "a")))
                .hasMessageContaining("queue 'a' has not drained after 1000 earlier changes");
        assertThat(catalog.run(new Command.DeleteQueue(
                        V, "a", catalog.vhost().requireQueue("a").id())))
                .contains(new Change.QueueDeleted(V, "a"));
    }

    /** Gives all keys to the new queue {@code a}, and then moves them to {@code b} and back, for this many changes. */
    private void swapKeys(int changes) {
        List.of("a", "b").forEach(name -> catalog.queue(name, Map.of()));
        for (int i = 0; i <= changes; i++) {
            catalog.run(i % 2 == 0 ? giveAllKeysTo("a", "b") : giveAllKeysTo("b", "a"));
        }
    }

    private static Command giveAllKeysTo(String gaining, String losing) {
        List<Command.Weight> weights = List.of(
                new Command.Weight(DestinationKind.QUEUE, gaining, 1),
                new Command.Weight(DestinationKind.QUEUE, losing, 0));
        return new Command.SetWeights(V, "x", weights, OptionalLong.empty());
    }
}
