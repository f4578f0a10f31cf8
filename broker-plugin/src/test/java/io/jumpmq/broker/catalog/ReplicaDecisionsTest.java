package io.jumpmq.broker.catalog;

import static io.jumpmq.broker.catalog.ReplicaRequest.Kind.ADD_IN_SYNC;
import static io.jumpmq.broker.catalog.ReplicaRequest.Kind.GROW;
import static io.jumpmq.broker.catalog.ReplicaRequest.Kind.HAND_OVER;
import static io.jumpmq.broker.catalog.ReplicaRequest.Kind.NEW_EPOCH;
import static io.jumpmq.broker.catalog.ReplicaRequest.Kind.REMOVE_IN_SYNC;
import static io.jumpmq.broker.catalog.ReplicatedCatalog.V;
import static io.jumpmq.broker.catalog.ReplicatedCatalog.node;
import static io.jumpmq.broker.catalog.ReplicatedCatalog.nodes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.catalog.decision.Decisions;
import io.jumpmq.broker.catalog.replica.NodeAvailability.Cut;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.stored.Progress;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * How catalog commands change a queue's replicas. The quorum queue "q" is declared on the first of five nodes, and has
 * its replicas on the first three. A candidate is a replica that was in sync when its node restarted.
 */
class ReplicaDecisionsTest {
    private final ReplicatedCatalog cluster = new ReplicatedCatalog(5);

    @BeforeEach
    void declare() {
        cluster.quorum("q", 1);
    }

    private ReplicaSet set() {
        return cluster.set("q");
    }

    private NodeId leader() {
        return set().leader().node();
    }

    // Placement.

    @Test
    void followersGoToTheNodesWithTheFewestReplicas() {
        cluster.quorum("second", 1);
        assertThat(set().nodes()).isEqualTo(nodes(1, 2, 3)).isEqualTo(set().inSync());
        assertThat(set().minimum()).isEqualTo(2);
        assertThat(cluster.set("second").nodes()).isEqualTo(nodes(1, 4, 5));
    }

    @Test
    void theInitialGroupSizeIsLimitedByTheNumberOfNodes() {
        cluster.quorum("one", 2, Map.of("x-quorum-initial-group-size", 1));
        cluster.quorum("seven", 2, Map.of("x-quorum-initial-group-size", 7));
        assertThat(cluster.set("one").nodes()).isEqualTo(nodes(2));
        assertThat(cluster.set("seven").nodes()).hasSize(5);
        assertThat(cluster.set("seven").minimum()).isEqualTo(3);
        assertThat(cluster.queue("seven").targetReplicas()).isEqualTo(7);
    }

    @Test
    void theDeclaringNodeGivesTheDefaultGroupSize() {
        var declare = (Command.DeclareQueue) cluster.declaration("five", 1, Map.of("x-queue-type", "quorum"));
        cluster.run(declare.withGroupSize(5));
        assertThat(cluster.set("five").nodes()).hasSize(5);
    }

    @Test
    void theTargetGroupSizeIsTheLargerOfArgumentAndPolicy() {
        cluster.quorum("four", 1, Map.of("x-quorum-target-group-size", 4));
        assertThat(cluster.catalog.replicas().belowTarget(node(1))).containsExactly(cluster.queue("four"));
        cluster.run(new Command.SetPolicy(V, policy(5)));
        assertThat(cluster.queue("four").targetReplicas()).isEqualTo(5);
        assertThat(cluster.catalog.replicas().belowTarget(node(1))).hasSize(2);
    }

    @Test
    void aGroupSizeMustBeAPositiveInteger() {
        assertThatThrownBy(() -> cluster.quorum("zero", 1, Map.of("x-quorum-initial-group-size", 0)))
                .hasMessageContaining("expected at least 1, got 0");
        assertThatThrownBy(() -> cluster.quorum("text", 1, Map.of("x-quorum-target-group-size", "3")))
                .hasMessageContaining("expected integer, got longstr");
        assertThatThrownBy(() -> cluster.run(new Command.SetPolicy(V, policy("many"))))
                .hasMessageContaining("many is not a valid target group size");
    }

    private static Policy policy(Object size) {
        return Policy.of("p", "", Policy.Target.QUEUES, 0, Map.of("target-group-size", size), false);
    }

    @Test
    void aNewQueueAvoidsNodesThatAreDownOrDrained() {
        cluster.down(4, 5);
        cluster.run(new Command.DrainNode(node(1), true));
        cluster.quorum("new", 1, Map.of("x-quorum-initial-group-size", 4));
        assertThat(cluster.set("new").nodes()).isEqualTo(nodes(2, 3, 1, 4));
        assertThat(cluster.set("new").inSync()).isEqualTo(nodes(2, 3, 1));
    }

    // The leader's requests.

    @Test
    void slownessNeverShrinksTheInSyncSetBelowTheMinimum() {
        cluster.ask("q", REMOVE_IN_SYNC, 3);
        assertThat(cluster.ask("q", REMOVE_IN_SYNC, 2)).isEmpty();
        cluster.down(2, 3);
        assertThat(set().inSync()).isEqualTo(nodes(1, 2));
    }

    @Test
    void aRequestForAnOutdatedReplicaSetIsSkippedAndTheRestOfItsBatchApplies() {
        cluster.quorum("other", 1);
        ReplicaRequest stale = ReplicaRequest.of(cluster.queue("q"), set(), REMOVE_IN_SYNC, node(2));
        cluster.ask("q", NEW_EPOCH, 1);
        ReplicaRequest current = ReplicaRequest.of(cluster.queue("other"), cluster.set("other"), NEW_EPOCH, node(1));
        assertThat(cluster.run(new Command.ChangeReplicas(List.of(stale, current, current))))
                .containsExactly(new Change.ReplicasChanged(V, "other", cluster.set("other")));
    }

    @Test
    void aLeaderTransferRecordsTheLastDeliveredPosition() {
        long last = set().lastPosition();
        cluster.run(new Command.ChangeReplicas(
                List.of(new ReplicaRequest(V, "q", cluster.queue("q").id(), set().version(), HAND_OVER, node(3), 42))));
        assertThat(leader()).isEqualTo(node(3));
        assertThat(set().seen()).isEqualTo(42);
        assertThat(set().firstPosition()).isEqualTo(last + 1);
        cluster.down(3);
        assertThat(set().seen()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void aDeposedLeaderCannotDeleteItsQueue() {
        Command delete = new Command.DeleteLedQueue(V, "q", cluster.queue("q").id(), set().epoch());
        assertThat(Decisions.decide(cluster.catalog, delete)).containsExactly(new Change.QueueDeleted(V, "q"));
        cluster.down(1);
        assertThatThrownBy(() -> cluster.run(delete)).hasMessageContaining("changed during its deletion");
    }

    // Failures.

    @Test
    void onlyAReplicaInSyncMayLead() {
        cluster.ask("q", REMOVE_IN_SYNC, 2);
        assertThat(cluster.ask("q", HAND_OVER, 2)).isEmpty();
        cluster.down(1, 3);
        assertThat(leader()).isEqualTo(node(1));
        cluster.down(1);
        assertThat(leader()).isEqualTo(node(3));
        assertThat(set().inSync()).as("the minimum needs the old leader").isEqualTo(nodes(1, 3));
    }

    @Test
    void theQueuesOfALostNodeSpreadOverTheOthers() {
        ReplicatedCatalog three = new ReplicatedCatalog(3);
        IntStream.range(0, 10).forEach(number -> three.quorum("q" + number, 1));
        three.down(1);
        assertThat(three.catalog.queuesAt(node(2))).isEqualTo(5);
        assertThat(three.catalog.queuesAt(node(3))).isEqualTo(5);
        assertThat(three.set("q0").inSync()).isEqualTo(nodes(2, 3));
    }

    @Test
    void aBrokenLinkCausesAFailoverOnlyIfTheLeaderLosesItsMajority() {
        cluster.report(List.of(), List.of(Cut.between(node(1), node(2))));
        assertThat(set().epoch()).isEqualTo(1);
        List<Cut> both = List.of(Cut.between(node(1), node(2)), Cut.between(node(1), node(3)));
        cluster.report(List.of(), both);
        cluster.report(List.of(), both);
        assertThat(leader()).isEqualTo(node(2));
        assertThat(set().epoch()).isEqualTo(2);
    }

    @Test
    void aFormerCatalogLeadersReportOfUnreachableNodesIsSkipped() {
        Command late =
                new Command.ReportReach(cluster.catalog.cluster().availability().version(), nodes(1), List.of());
        cluster.down(5);
        assertThat(cluster.run(late)).isEmpty();
    }

    @Test
    void aRestartOfTheLeaderStartsANewEpoch() {
        cluster.quorum("one", 1, Map.of("x-quorum-initial-group-size", 1));
        cluster.start(1);
        assertThat(set().leader()).isEqualTo(cluster.catalog.incarnation(node(1)));
        assertThat(set().epoch()).isEqualTo(2);
        assertThat(set().restartEpoch()).isZero();
        assertThat(cluster.set("one").restartEpoch()).isEqualTo(2);
    }

    @Test
    void aReplicaThatMayHaveLostDataLeavesTheInSyncSetEvenBelowTheMinimum() {
        cluster.ask("q", REMOVE_IN_SYNC, 3);
        cluster.run(new Command.RenewReplicas(node(1)));
        assertThat(set().inSync()).isEqualTo(nodes(2));
        assertThat(leader()).isEqualTo(node(2));
        assertThat(set().replicaOn(node(1)).generation()).isEqualTo(2);
        assertThat(set().minimum()).isEqualTo(2);
    }

    @Test
    void aRestartedReplicaLeadsOnlyIfNoneIsInSyncAndItHasTheNewestLog() {
        restart(1, new Progress(1, 9));
        restart(2, new Progress(2, 1));
        assertThat(set().inSync()).isEqualTo(nodes(3));
        restart(3, new Progress(1, 8));
        assertThat(set().inSync()).isEqualTo(nodes(2));
        assertThat(leader()).isEqualTo(node(2));

        cluster.ask("q", ADD_IN_SYNC, 3);
        assertThat(set().candidates()).isEmpty();
    }

    @Test
    void aCandidateIsNotRemovedWhileTheQueueMayNeedIt() {
        restart(1, Progress.NONE);
        restart(2, Progress.NONE);
        assertThatThrownBy(() -> cluster.run(new Command.RemoveReplica(V, "q", node(1))))
                .hasMessageContaining("wait until the others are in sync");
    }

    @Test
    void theOnlyCandidateLeadsWhenTheLastInSyncReplicaLosesData() {
        cluster.ask("q", REMOVE_IN_SYNC, 3);
        restart(1, Progress.NONE);
        assertThat(set().inSync()).isEqualTo(nodes(2));
        cluster.run(new Command.RenewReplicas(node(2)));
        assertThat(set().inSync()).isEqualTo(nodes(1));
    }

    private void restart(int number, Progress progress) {
        cluster.restart("q", number, progress, false);
    }

    @Test
    void aQueueWithoutAReplicaInSyncIsDownUntilALeaderIsForced() {
        Command force = new Command.ForceLeader(V, "q", node(3));
        assertThatThrownBy(() -> cluster.run(force)).hasMessageContaining("no leader needs to be forced");
        cluster.ask("q", REMOVE_IN_SYNC, 3);
        cluster.run(new Command.RenewReplicas(node(1)));
        assertThatThrownBy(() -> cluster.run(force)).hasMessageContaining("'n2' is online and has every confirmed");
        cluster.run(new Command.ForgetMember(node(2)));
        cluster.start(1);
        assertThat(set().hasLeader()).isFalse();
        cluster.run(force);
        assertThat(set().inSync()).containsExactly(leader()).isEqualTo(nodes(3));
        assertThat(set().minimum()).isEqualTo(1);
    }

    @Test
    void forgettingANodeDeletesOnlyTheQueuesThatHaveNoOtherReplica() {
        cluster.quorum("one", 1, Map.of("x-quorum-initial-group-size", 1));
        cluster.run(new Command.ForgetMember(node(1)));
        assertThat(cluster.catalog.requireVhost(V).queues()).containsExactly(cluster.queue("q"));
        assertThat(set().nodes()).isEqualTo(nodes(2, 3)).contains(leader());
        assertThat(cluster.catalog.replicas().belowTarget(leader())).containsExactly(cluster.queue("q"));
    }

    // Operators.

    @Test
    void theRequiredNumberOfInSyncReplicasRisesOnlyAsNewReplicasCatchUp() {
        cluster.run(new Command.AddReplica(V, "q", node(4)));
        cluster.run(new Command.AddReplica(V, "q", node(5)));
        assertThat(set().minimum()).isEqualTo(3);
        cluster.quorum("one", 1, Map.of("x-quorum-initial-group-size", 1, "x-quorum-target-group-size", 3));
        IntStream.of(2, 3, 4).forEach(number -> cluster.ask("one", GROW, number));
        assertThat(cluster.set("one").nodes()).isEqualTo(nodes(1, 2, 3));
        assertThat(cluster.set("one").minimum()).isEqualTo(1);
        cluster.ask("one", ADD_IN_SYNC, 3);
        assertThat(cluster.set("one").minimum()).isEqualTo(2);
    }

    @Test
    void atMostTwoNewReplicasCatchUpOnANodeAtATime() {
        for (String name : List.of("a", "b", "c")) {
            cluster.quorum(name, 1, Map.of("x-quorum-initial-group-size", 1, "x-quorum-target-group-size", 2));
            cluster.ask(name, GROW, 5);
        }
        assertThat(cluster.set("c").nodes()).isEqualTo(nodes(1));
        cluster.ask("a", ADD_IN_SYNC, 5);
        cluster.ask("c", GROW, 5);
        assertThat(cluster.set("c").nodes()).isEqualTo(nodes(1, 5));
    }

    @Test
    void aReplicaIsNotRemovedIfTooFewWouldStayInSync() {
        cluster.ask("q", REMOVE_IN_SYNC, 3);
        assertThatThrownBy(() -> cluster.run(new Command.RemoveReplica(V, "q", node(2))))
                .hasMessageContaining("would have 1 replica online and in sync, and it needs 2");
        cluster.run(new Command.RemoveReplica(V, "q", node(3)));
        assertThat(cluster.catalog.replicas().belowTarget(node(1))).isEmpty();
        cluster.run(new Command.RemoveReplica(V, "q", node(2)));
        assertThatThrownBy(() -> cluster.run(new Command.RemoveReplica(V, "q", node(1))))
                .hasMessageContaining("has the only replica");
    }

    @Test
    void theLeadersReplicaIsRemovedAfterALeaderTransfer() {
        cluster.run(new Command.RemoveReplica(V, "q", node(1)));
        assertThat(set().successor()).isEqualTo(node(2));
        cluster.ask("q", HAND_OVER, 2);
        assertThat(set().nodes()).isEqualTo(nodes(2, 3));
        assertThat(set().leaving()).isNull();
    }

    @Test
    void aLeaderTransferIsCancelledWhenItsTargetGoesDown() {
        cluster.run(new Command.TransferLead(V, "q", node(3)));
        assertThat(set().successor()).isEqualTo(node(3));
        cluster.down(3);
        assertThat(set().successor()).isNull();
        assertThatThrownBy(() -> cluster.run(new Command.TransferLead(V, "q", node(3))))
                .hasMessageContaining("'n3' is down");
    }

    @Test
    void aDrainedNodeTransfersItsLeadersAndGetsNoNewOnes() {
        cluster.run(new Command.DrainNode(node(2), true));
        cluster.run(new Command.DrainNode(node(1), true));
        assertThat(set().successor()).isEqualTo(node(3));
        assertThat(cluster.ask("q", HAND_OVER, 2)).isEmpty();
        cluster.start(2);
        assertThat(cluster.catalog.cluster().availability().drained()).isEqualTo(nodes(1));
    }

    // Moves.

    @Test
    void aMoveAddsAReplicaTransfersTheLeadershipAndDropsTheOldReplica() {
        cluster.classic("c", 1);
        for (String name : List.of("q", "c")) {
            int minimum = name.equals("q") ? 2 : 1;
            cluster.run(new Command.MoveQueue(V, name, node(4)));
            assertThat(cluster.ask(name, HAND_OVER, 4)).as("not in sync").isEmpty();
            cluster.ask(name, ADD_IN_SYNC, 4);
            assertThat(cluster.set(name).minimum()).isEqualTo(minimum);
            cluster.ask(name, HAND_OVER, 4);
            assertThat(cluster.queue(name).leaderNode().node()).isEqualTo(node(4));
            assertThat(cluster.queue(name).site().id()).isEqualTo(cluster.catalog.highestQueueId());
            assertThat(cluster.set(name).isMove()).isFalse();
        }
        assertThat(set().nodes()).isEqualTo(nodes(2, 3, 4));
        assertThat(cluster.set("c").nodes()).isEqualTo(nodes(4));
    }

    @Test
    void aMovingClassicQueueDoesNotFailOverAndARestartedTargetMustCatchUpAgain() {
        cluster.classic("c", 1);
        cluster.run(new Command.MoveQueue(V, "c", node(2)));
        cluster.ask("c", ADD_IN_SYNC, 2);
        cluster.down(1);
        assertThat(cluster.queue("c").leaderNode().node()).isEqualTo(node(1));
        cluster.start(2);
        assertThat(cluster.set("c").inSync()).isEqualTo(nodes(1));
        assertThat(cluster.set("c").replicaOn(node(2)).generation()).isEqualTo(2);
    }

    @Test
    void aMoveBackToTheSourceCancelsTheMove() {
        cluster.classic("c", 1);
        cluster.run(new Command.MoveQueue(V, "c", node(2)));
        assertThatThrownBy(() -> cluster.run(new Command.MoveQueue(V, "c", node(3))))
                .hasMessageContaining("is already being moved");
        cluster.run(new Command.MoveQueue(V, "c", node(1)));
        assertThat(cluster.set("c").nodes()).isEqualTo(nodes(1));
        assertThat(cluster.set("c").successor()).isNull();
    }

    @Test
    void aClassicQueueKeepsWhatWasCopiedWhenItsSourceIsForgotten() {
        cluster.classic("c", 1);
        cluster.run(new Command.MoveQueue(V, "c", node(2)));
        cluster.run(new Command.ForgetMember(node(1)));
        assertThat(cluster.set("c").hasLeader()).isTrue();
        assertThat(cluster.set("c").nodes()).isEqualTo(nodes(2));
    }

    @Test
    void aMoveEndsWhenItsTargetIsForgotten() {
        cluster.run(new Command.MoveQueue(V, "q", node(4)));
        cluster.run(new Command.ForgetMember(node(4)));
        assertThat(set().nodes()).isEqualTo(nodes(1, 2, 3));
        assertThat(set().successor()).isNull();
        assertThat(set().leaving()).isNull();
        assertThat(set().isMove()).isFalse();
    }

    @Test
    void aQueueWithoutALeaderGrantsNoRequestOfItsFormerLeader() {
        cluster.ask("q", REMOVE_IN_SYNC, 3);
        cluster.run(new Command.RenewReplicas(node(1)));
        cluster.run(new Command.ForgetMember(node(2)));
        cluster.start(1);
        assertThat(set().hasLeader()).isFalse();
        assertThat(cluster.ask("q", ADD_IN_SYNC, 3)).isEmpty();
    }
}
