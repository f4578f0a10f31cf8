package io.jumpmq.broker.catalog;

import static io.jumpmq.broker.catalog.CatalogUnderTest.CONNECTION;
import static io.jumpmq.broker.catalog.CatalogUnderTest.V;
import static io.jumpmq.broker.catalog.DestinationKind.QUEUE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.catalog.decision.Decisions;
import io.jumpmq.broker.catalog.log.Authors;
import io.jumpmq.broker.catalog.log.CatalogDifference;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.node.TestIds;
import io.jumpmq.value.FieldTable;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The authors of weights in the catalog. The ring {@code x} has the queues a and b, bound with weight 1. */
class AuthoredWeightTest {
    private static final Member OLDER = new Member(NodeId.of(9, 9), "n2", "two", 1, "1.0.0");
    private static final Command RETIRE = new Command.RetireQueues(V, "x", List.of("a"), OptionalLong.empty());

    private final CatalogUnderTest node = new CatalogUnderTest();

    @BeforeEach
    void declare() {
        node.run(new Command.DeclareExchange(
                V, "x", "x-consistent-hash", true, false, false, FieldTable.EMPTY, CONNECTION));
        bind("a", 1);
        bind("b", 1);
    }

    private List<Change> run(String user, Command command) {
        List<Change> changes = Decisions.decide(node.catalog, command, Authors.of(user));
        node.catalog.applyAll(Rings.noted(changes, node.catalog, 1, user));
        return changes;
    }

    private List<Change> bind(String queue, int weight) {
        node.queue(queue, Map.of());
        return run("shop", new Command.Bind(V, "x", QUEUE, queue, "" + weight, FieldTable.EMPTY, CONNECTION));
    }

    private List<Change> set(String queue, int weight) {
        return run(
                "ann",
                new Command.SetWeights(
                        V, "x", List.of(new Command.Weight(QUEUE, queue, weight)), OptionalLong.empty()));
    }

    private void delete(String queue) {
        run(
                "ann",
                new Command.DeleteQueue(
                        V, queue, node.vhost().requireQueue(queue).id()));
    }

    private static Command fileWeight(int weight) {
        return new Command.RecordWeight(V, "x", new Command.Weight(QUEUE, "a", weight), Author.FILE);
    }

    private List<RingWeight> records() {
        return node.vhost().ringWeights().of("x");
    }

    private RingWeight record() {
        assertThat(records()).hasSize(1);
        return records().get(0);
    }

    private void found() {
        OldClusters.founding(new UUID(1, 1), new Member(TestIds.NODE.node(), "n1", "one", 1, "new"))
                .forEach(node.catalog::apply);
    }

    @Test
    void aRecordOutlastsItsQueueAndEndsWhenTheOperatorAcceptsTheBind() {
        set("a", 0);
        delete("a");
        bind("a", 1);
        assertThat(record().isUndoneAt(1)).isTrue();
        assertThat(record()).extracting("author.name", "binder").containsExactly("ann", "shop");
        assertThat(bind("a", 1)).as("a repeated bind").isEmpty();

        set("a", 1);
        assertThat(records()).isEmpty();
    }

    @Test
    void aFileReplacesTheRecordOfAFileButNotThatOfAnOperator() {
        run(Authors.STARTUP, fileWeight(2));
        run("bob", fileWeight(3));
        assertThat(record().author()).isEqualTo(new Author(Author.Role.FILE, "bob"));

        set("a", 4);
        assertThat(run(Authors.STARTUP, fileWeight(2))).isEmpty();
    }

    @Test
    void aBindEndsAnAutomaticRetirementWithoutUndoingAnyWeight() {
        set("a", 3);
        run(Authors.RETIRE_AFTER, RETIRE);
        assertThat(record().isRetiredByBroker()).isTrue();

        bind("a", 1);
        assertThat(record().isRetiredByBroker()).isFalse();
        assertThat(record().isUndoneAt(1)).isFalse();
    }

    @Test
    void movingTheLateMessagesOfADrainedQueueKeepsItsAuthor() {
        set("a", 0);
        run(Authors.RETIRE_AFTER, RETIRE);
        assertThat(record().author().name()).isEqualTo("ann");
    }

    @Test
    void aDeferredBindKeepsItsAuthorInTheHistory() {
        run("ann", RETIRE);
        bind("a", 1);
        for (int phase = 0; phase < 2; phase++) {
            Retirement running = node.vhost().retirements().of("x").get(0);
            run("", new Command.AdvanceRetirement(V, running.withoutBinds(), false));
        }

        assertThat(Rings.require(node.vhost(), "x").history())
                .extracting("user")
                .startsWith("shop", "ann");
        assertThat(record().isUndoneAt(1)).isTrue();
    }

    @Test
    @Tag("slow")
    void aRingWhoseQueuesComeAndGoForgetsTheOldestDeletedOnes() {
        set("a", 0);
        int queues = AuthoredWeightRules.MAX_DELETED + 50;
        for (int i = 0; i < queues; i++) {
            bind("q" + i, 1);
            set("q" + i, 0);
            delete("q" + i);
            assertThat(records()).hasSizeLessThan(AuthoredWeightRules.MAX_DELETED + 5);
        }

        assertThat(records())
                .extracting(RingWeight::destination)
                .contains("a", "q50", "q" + (queues - 1))
                .doesNotContain("q0");
    }

    @Test
    void aNodeThatCatchesUpByASnapshotGetsTheRecords() {
        CatalogUnderTest behind = new CatalogUnderTest();
        List<Runnable> steps = List.of(
                () -> set("a", 0),
                () -> delete("a"),
                () -> bind("a", 1),
                () -> set("a", 1),
                () -> set("a", 2),
                () -> run("ann", new Command.DeleteExchange(V, "x", false)));
        for (Runnable step : steps) {
            step.run();
            behind.catalog.applyAll(CatalogDifference.between(behind.catalog, node.catalog.snapshot()));
            assertThat(behind.vhost().ringWeights().of("x")).isEqualTo(records());
        }
        assertThat(records()).isEmpty();
    }

    @Test
    void whileAnOlderNodeIsAMemberAnOperatorsWeightHasNoAuthor() {
        found();
        node.run(new Command.AdmitMember(OLDER, 9));

        assertThat(set("a", 3)).hasExactlyElementsOfTypes(Change.WeightsSet.class, Change.OperatorWeightSet.class);
        assertThat(bind("a", 1)).hasExactlyElementsOfTypes(Change.BindingAdded.class);
        assertThat(record().author()).isEqualTo(Author.OPERATOR);
        assertThatThrownBy(() -> run("ann", fileWeight(2))).hasMessageContaining("finish the upgrade");

        node.run(new Command.AdmitMember(OLDER, CatalogFeature.AUTHORED_WEIGHTS.version()));
        assertThat(record().isUndoneAt(1)).isTrue();
        set("a", 1);
        assertThat(records()).isEmpty();
    }

    @Test
    void anOlderNodeCannotJoinAClusterWithAuthors() {
        run(Authors.STARTUP, fileWeight(1));
        found();
        assertThatThrownBy(() -> node.run(new Command.AdmitMember(OLDER, 9))).hasMessageContaining("who has set");
    }
}
