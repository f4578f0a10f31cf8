package io.jumpmq.broker.catalog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.catalog.log.CatalogDifference;
import io.jumpmq.broker.catalog.replica.QueueMove;
import io.jumpmq.broker.catalog.replica.QueueMove.Step;
import io.jumpmq.broker.catalog.replica.QueueSite;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.value.FieldTable;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the way in which releases without replication move a queue: the source node forwards the messages to the target
 * node, and in the last step publishers wait until all have arrived. The queue starts on the first of three nodes.
 */
class QueueMovesTest {
    private static final String V = CatalogUnderTest.V;

    private final CatalogUnderTest catalog = new CatalogUnderTest();

    private static Incarnation node(int number) {
        return new Incarnation(NodeId.of(0, number), 5);
    }

    private static Member member(int number) {
        return new Member(node(number).node(), "n" + number, "localhost", number, "1");
    }

    @BeforeEach
    void declare() {
        catalog.catalog.apply(new Change.ClusterFounded(new UUID(1, 1), node(1).node()));
        for (int number = 1; number <= 3; number++) {
            catalog.run(new Command.AdmitMember(member(number), CatalogFeature.REPLICATION.version() - 1));
            catalog.run(new Command.ReleaseNode(node(number)));
        }
        declare("q", true, false);
    }

    private void declare(String name, boolean durable, boolean exclusive) {
        catalog.run(new Command.DeclareQueue(
                V, name, durable, exclusive, false, FieldTable.EMPTY, new ConnectionId(node(1), 1)));
    }

    private QueueRecord queue() {
        return catalog.vhost().requireQueue("q");
    }

    private void move(String name, int to) {
        catalog.run(new Command.MoveQueue(V, name, node(to).node()));
    }

    private void step(Step step, int by) {
        catalog.run(new Command.StepMove(V, "q", queue().site().id(), step, node(by)));
    }

    @Test
    void aMoveEndsWhenNoMessageIsLeftAtTheSource() {
        long id = queue().id();
        move("q", 2);
        QueueSite before = new QueueSite(node(1), id);
        assertThat(queue().leaderNode()).isEqualTo(node(2));
        assertThat(queue().id()).isEqualTo(id);
        assertThat(queue().move()).isEqualTo(new QueueMove(before, false, List.of()));
        step(Step.END, 1);
        assertThat(queue().move()).as("not before publishers wait").isNotNull();
        step(Step.HOLD, 1);
        step(Step.LEAVE, 3);
        step(Step.LEAVE, 1);
        assertThat(queue().move()).isEqualTo(new QueueMove(before, true, List.of(node(1).node(), node(3).node())));
        step(Step.END, 3);
        assertThat(queue().move()).as("only its old home knows").isNotNull();
        step(Step.END, 1);
        assertThat(queue().move()).isNull();
        assertThat(catalog.catalog.queuesAt(node(1).node())).isZero();
        assertThat(catalog.catalog.queuesAt(node(2).node())).isEqualTo(1);
    }

    @Test
    void publishersReturnToTheSourceIfTheLastStepTakesTooLong() {
        move("q", 2);
        step(Step.HOLD, 1);
        step(Step.LEAVE, 3);
        step(Step.RESUME, 1);
        assertThat(queue().move()).isEqualTo(new QueueMove(new QueueSite(node(1), queue().id()), false, List.of()));
    }

    @Test
    void aStepOfAnEarlierMoveIsIgnored() {
        move("q", 2);
        long first = queue().site().id();
        step(Step.HOLD, 1);
        step(Step.END, 1);
        move("q", 1);
        catalog.run(new Command.StepMove(V, "q", first, Step.HOLD, node(1)));
        assertThat(queue().move()).isEqualTo(new QueueMove(new QueueSite(node(2), first), false, List.of()));
    }

    @Test
    void anImpossibleMoveIsRefusedWithTheReason() {
        declare("mine", true, true);
        assertThatThrownBy(() -> move("mine", 2)).hasMessageContaining("it stays on the node of its connection");
        assertThatThrownBy(() -> move("q", 4)).hasMessageContaining("is not a member");
        assertThatThrownBy(() -> move("none", 2)).hasMessageContaining("no queue 'none'");
        move("q", 1);
        assertThat(queue().move()).as("it is there").isNull();
        move("q", 2);
        move("q", 2);
        assertThatThrownBy(() -> move("q", 3)).hasMessageContaining("is already being moved");
    }

    @Test
    void aQueueStaysAtTheSourceWhenTheTargetIsForgotten() {
        long id = queue().id();
        move("q", 2);
        catalog.run(new Command.ForgetMember(node(2).node()));
        assertThat(queue().site()).isEqualTo(new QueueSite(node(1), id));
        assertThat(queue().move()).isNull();
    }

    @Test
    void aQueueStaysAtTheTargetWhenTheSourceIsForgotten() {
        move("q", 2);
        catalog.run(new Command.ForgetMember(node(1).node()));
        assertThat(queue().leaderNode()).isEqualTo(node(2));
        assertThat(queue().move()).isNull();
    }

    /** Deleting the queue would delete its messages, so it must not be deleted even briefly. */
    @Test
    void aLaggingNodeThatInstallsASnapshotMovesTheQueueWithoutDeletingIt() {
        List<Change> before = catalog.catalog.snapshot();
        move("q", 2);
        step(Step.HOLD, 1);
        CatalogUnderTest behind = new CatalogUnderTest();
        before.forEach(behind.catalog::apply);
        assertThat(CatalogDifference.between(behind.catalog, catalog.catalog.snapshot()))
                .filteredOn(change -> change instanceof Change.QueueDeleted
                        || change instanceof Change.QueueDeclared
                        || change instanceof Change.QueuePlaced)
                .containsExactly(new Change.QueuePlaced(V, "q", queue().site(), queue().move()));
    }
}
