package io.jumpmq.broker.catalog;

import static io.jumpmq.broker.catalog.CatalogUnderTest.CONNECTION;
import static io.jumpmq.broker.catalog.CatalogUnderTest.V;
import static io.jumpmq.broker.catalog.DestinationKind.QUEUE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.catalog.log.CatalogDifference;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.node.TestIds;
import io.jumpmq.ring.hash.HashAlgorithm;
import io.jumpmq.value.FieldTable;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Operators' weights and pins in the catalog. The ordered ring {@code x} has the queues a and b, bound with weight 1. */
class OperatorWeightTest {
    private static final Command ADMIT_OLDER =
            new Command.AdmitMember(new Member(NodeId.of(9, 9), "n2", "two", 1, "0.4.0"), 7);

    private final CatalogUnderTest node = new CatalogUnderTest();

    @BeforeEach
    void declare() {
        node.run(new Command.DeclareExchange(
                V, "x", "x-consistent-hash", true, false, false, FieldTable.of(Map.of("x-ordered", true)), CONNECTION));
        for (String queue : List.of("a", "b")) {
            node.queue(queue, Map.of());
            bind(queue, "1");
        }
    }

    private List<Change> bind(String queue, String key) {
        return node.run(new Command.Bind(V, "x", QUEUE, queue, key, FieldTable.EMPTY, CONNECTION));
    }

    private void unbind(String key) {
        node.run(new Command.Unbind(V, "x", QUEUE, "a", key, FieldTable.EMPTY, CONNECTION));
    }

    private static List<Command.Weight> weightOfA(int weight) {
        return List.of(new Command.Weight(QUEUE, "a", weight));
    }

    private List<Change> set(int weight) {
        return node.run(new Command.SetWeights(V, "x", weightOfA(weight), OptionalLong.empty()));
    }

    private void pin(int weight) {
        set(weight);
        node.run(new Command.PinWeights(V, "x", weightOfA(weight)));
    }

    private int weight() {
        return Rings.require(node.vhost(), "x")
                .state()
                .weights()
                .getOrDefault(new RingMember(node.vhost().requireQueue("a")), 0);
    }

    private List<Command.Weight> pins() {
        return node.vhost().ringWeights().pins("x");
    }

    private void found() {
        OldClusters.founding(new UUID(1, 1), new Member(TestIds.NODE.node(), "n1", "one", 1, "new"))
                .forEach(node.catalog::apply);
    }

    @Test
    void aBindUndoesAWeightThatIsNotPinnedUntilTheOperatorAcceptsIt() {
        set(3);
        bind("a", "1");
        assertThat(weight()).isEqualTo(1);
        assertThat(node.vhost().ringWeights().of("x")).singleElement().matches(set -> set.isUndoneAt(1));
        set(1);
        assertThat(node.vhost().ringWeights().of("x")).isEmpty();
    }

    @Test
    void aPinHoldsAgainstBindsWhichBeginNoWait() {
        set(2);
        pin(3);
        assertThat(bind("a", "1")).as("the application's usual bind").isEmpty();
        assertThat(bind("a", "7")).singleElement().isInstanceOf(Change.OperatorWeightSet.class);
        assertThat(weight()).isEqualTo(3);
        assertThatThrownBy(() -> bind("a", "many")).hasMessageContaining("must be an integer");
        node.run(new Command.UnpinWeight(V, "x", QUEUE, "a"));
        assertThat(weight()).isEqualTo(3);
        bind("a", "7");
        assertThat(weight()).isEqualTo(7);
        assertThatThrownBy(() -> node.run(new Command.UnpinWeight(V, "x", QUEUE, "a")))
                .hasMessageContaining("is not pinned");
    }

    @Test
    void theApplicationUnbindsWithItsOwnKeyAndReturnsWithThePinnedWeight() {
        pin(3);
        unbind("1");
        assertThat(weight()).isZero();
        bind("a", "2");
        assertThat(weight()).isEqualTo(3);
        unbind("1");
        assertThat(weight()).as("after a stale unbind").isEqualTo(3);
        unbind("2");
        assertThat(weight()).isZero();
    }

    @Test
    void theApplicationsUnbindAlsoWorksWithoutAPinUnlessItHasBoundWithAnotherKeySince() {
        set(3);
        unbind("1");
        assertThat(weight()).isZero();

        for (String key : List.of("2", "3")) {
            bind("a", "1");
            set(3);
            bind("a", key);
            unbind("1");
            assertThat(weight()).hasToString(key);
        }
    }

    @Test
    void aPinAtZeroKeepsAQueueOffTheRing() {
        pin(0);
        bind("a", "1");
        assertThat(weight()).isZero();
    }

    @Test
    void aPinFollowsAnOperatorsLaterChanges() {
        pin(3);
        set(5);
        assertThat(pins()).isEqualTo(weightOfA(5));
        node.run(new Command.RestoreRing(
                V, "x", new Command.RingArray(HashAlgorithm.JUMP, 0, weightOfA(2)), OptionalLong.empty()));
        assertThat(pins()).isEqualTo(weightOfA(2));
        assertThatThrownBy(() -> node.run(new Command.PinWeights(V, "x", weightOfA(9))))
                .hasMessageContaining("cannot pin");
    }

    @Test
    void aRetiredQueueReturnsWithItsPinnedWeight() {
        pin(3);
        node.run(new Command.RetireQueues(V, "x", List.of("a"), OptionalLong.empty()));
        bind("a", "1");
        assertThat(weight()).isZero();
        assertThat(node.vhost()
                        .retirements()
                        .withDeferredBindings(node.vhost(), "x")
                        .bucketCount())
                .isEqualTo(4);
        node.run(new Command.CancelRetirement(V, "x", "a"));
        assertThat(weight()).isEqualTo(3);
    }

    @Test
    void aPinEndsWithItsQueueOrItsRing() {
        pin(0);
        node.run(new Command.DeleteQueue(V, "a", node.vhost().requireQueue("a").id()));
        assertThat(pins()).isEmpty();
        node.queue("a", Map.of());
        pin(2);
        node.run(new Command.DeleteExchange(V, "x", false));
        assertThat(pins()).isEmpty();
    }

    @Test
    void aNodeThatCatchesUpByASnapshotGetsThePins() {
        CatalogUnderTest behind = new CatalogUnderTest();
        List<Runnable> steps = List.of(
                () -> pin(3),
                () -> {
                    node.run(new Command.DeleteQueue(
                            V, "a", node.vhost().requireQueue("a").id()));
                    node.queue("a", Map.of());
                    bind("a", "1");
                    pin(3);
                },
                () -> {
                    node.run(new Command.UnpinWeight(V, "x", QUEUE, "a"));
                    set(1);
                });
        for (Runnable step : steps) {
            step.run();
            behind.catalog.applyAll(CatalogDifference.between(behind.catalog, node.catalog.snapshot()));
            assertThat(behind.vhost().ringWeights().of("x"))
                    .isEqualTo(node.vhost().ringWeights().of("x"));
        }
    }

    @Test
    void whileAnOlderNodeIsAMemberNothingIsRecordedAndPinsAreRefused() {
        found();
        node.run(ADMIT_OLDER);
        assertThat(set(3)).noneMatch(Change.OperatorWeightSet.class::isInstance);
        assertThatThrownBy(() -> node.run(new Command.PinWeights(V, "x", weightOfA(3))))
                .hasMessageContaining("finish the upgrade");
    }

    @Test
    void anOlderNodeCannotJoinAClusterWithPins() {
        pin(3);
        found();
        assertThatThrownBy(() -> node.run(ADMIT_OLDER)).hasMessageContaining("pinned");
    }
}
