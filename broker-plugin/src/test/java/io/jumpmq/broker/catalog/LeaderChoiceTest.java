package io.jumpmq.broker.catalog;

import static io.jumpmq.broker.catalog.ReplicaRequest.Kind.ADD_IN_SYNC;
import static io.jumpmq.broker.catalog.ReplicaRequest.Kind.CANCEL_MOVE;
import static io.jumpmq.broker.catalog.ReplicaRequest.Kind.ELECT;
import static io.jumpmq.broker.catalog.ReplicaRequest.Kind.HAND_OVER;
import static io.jumpmq.broker.catalog.ReplicaRequest.Kind.NEW_EPOCH;
import static io.jumpmq.broker.catalog.ReplicaRequest.Kind.REMOVE_IN_SYNC;
import static io.jumpmq.broker.catalog.ReplicatedCatalog.V;
import static io.jumpmq.broker.catalog.ReplicatedCatalog.node;
import static io.jumpmq.broker.catalog.ReplicatedCatalog.nodes;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.replica.NodeAvailability.Cut;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.stored.Progress;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Which replica becomes the leader, and which replicas are kept, when failures, restarts and operators' commands
 * coincide. The queue "q" has replicas on nodes 1 to 3 of five. A candidate is a replica that was in sync when its node
 * restarted.
 */
class LeaderChoiceTest {
    private final ReplicatedCatalog cluster = new ReplicatedCatalog(5, ClusterRecord.CATALOG_VERSION);

    @BeforeEach
    void declare() {
        cluster.quorum("q", 1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void twoCandidatesReplaceALostLeaderUnlessBothAreFromBackups(boolean areBoth) {
        cluster.restart("q", 2, new Progress(1, 1), true);
        cluster.restart("q", 3, new Progress(1, 2), areBoth);
        cluster.down(1);

        assertThat(leader()).isEqualTo(node(areBoth ? 1 : 3));
        assertThat(set().isCandidate(node(3))).isEqualTo(areBoth);
    }

    @Test
    void aFormerLeaderIsElectedInANewEpoch() {
        cluster.down(3);
        restart(2);
        cluster.down(2);
        restart(1);
        cluster.ask("q", ELECT, 1);

        assertThat(set().leader()).isEqualTo(cluster.catalog.incarnation(node(1)));
        assertThat(set().epoch()).isEqualTo(2);
    }

    @Test
    void aReplicaStopsBeingACandidateWhenTheLeaderRemovesItFromTheInSyncSet() {
        restart(3);
        long version = set().version();
        cluster.ask("q", REMOVE_IN_SYNC, 3);

        assertThat(set().candidates()).isEmpty();
        assertThat(set().version()).isEqualTo(version + 1);
    }

    @Test
    void aForgottenNodesReplicaStopsBeingACandidate() {
        restart(3);
        cluster.run(new Command.ForgetMember(node(3)));

        assertThat(set().candidates()).isEmpty();
    }

    @Test
    void aQueuesOnlyReplicaStillLeadsAfterAStoreRepair() {
        cluster.quorum("one", 1, Map.of("x-quorum-initial-group-size", 1));
        cluster.run(new Command.RenewReplicas(node(1)));

        assertThat(cluster.set("one").hasLeader()).isTrue();
    }

    @Test
    void aLeaderThatIsCutOffIsReplacedOnlyByOneThatIsNot() {
        cluster.report(nodes(), List.of(cut(1, 2), cut(1, 3), cut(2, 3)));
        assertThat(set().epoch()).isOne();

        cluster.report(nodes(), List.of(cut(1, 2), cut(1, 3)));
        assertThat(set().inSync()).isEqualTo(nodes(2, 3));
    }

    @Test
    void aLeaderIsReplacedWhenANewReplicaLeavesItWithoutAReachableMajority() {
        cluster.report(nodes(), List.of(cut(1, 2), cut(1, 4)));
        cluster.run(new Command.AddReplica(V, "q", node(4)));
        cluster.ask("q", NEW_EPOCH, 1);

        assertThat(leader()).isEqualTo(node(2));
    }

    @Test
    void aFailoverPrefersAReplicaThatReachesAMajority() {
        cluster.quorum("five", 5, Map.of("x-quorum-initial-group-size", 5));
        cluster.report(nodes(5), List.of(cut(2, 3), cut(2, 4)));

        assertThat(cluster.set("five").leader().node()).isEqualTo(node(3));
        assertThat(cluster.set("five").inSync()).contains(node(2));
    }

    @Test
    void aFailoverPrefersTheTargetOfAPendingLeaderTransfer() {
        cluster.run(new Command.TransferLead(V, "q", node(3)));
        cluster.down(1);

        assertThat(leader()).isEqualTo(node(3));
    }

    @Test
    void aDrainedNodeDoesNotTransferLeadershipToAnotherDrainedNode() {
        nodes(3, 2, 1).forEach(node -> cluster.run(new Command.DrainNode(node, true)));

        assertThat(set().successor()).isNull();
    }

    @Test
    void aForcedLeaderStartsANewEpochAsTheOnlyReplicaInSync() {
        restart(2);
        cluster.down(2, 3);
        cluster.run(new Command.ForceLeader(V, "q", node(1)));

        assertThat(set().inSync()).isEqualTo(nodes(1));
        assertThat(set().candidates()).isEmpty();
        assertThat(set().epoch()).isEqualTo(2);
    }

    @Test
    void aCandidateThatIsBeingRemovedIsKeptButElectedLast() {
        cluster.run(new Command.RemoveReplica(V, "q", node(1)));
        restart(1);
        restart(2);
        cluster.down(3);

        assertThat(set().nodes()).isEqualTo(nodes(1, 2, 3));
        assertThat(leader()).isEqualTo(node(2));
    }

    @Test
    void aReplicaThatIsBeingRemovedIsKeptWhileTooFewOthersAreInSync() {
        cluster.run(new Command.RemoveReplica(V, "q", node(1)));
        cluster.ask("q", REMOVE_IN_SYNC, 3);
        cluster.ask("q", HAND_OVER, 2);
        assertThat(set().inSync()).isEqualTo(nodes(1, 2));

        cluster.ask("q", ADD_IN_SYNC, 3);
        assertThat(set().nodes()).isEqualTo(nodes(2, 3));
    }

    @Test
    void aLeaderThatIsBeingRemovedGetsANewSuccessorWhenTheFirstIsForgotten() {
        cluster.run(new Command.RemoveReplica(V, "q", node(1)));
        cluster.run(new Command.ForgetMember(node(2)));
        cluster.ask("q", HAND_OVER, 3);

        assertThat(set().nodes()).isEqualTo(nodes(3));
    }

    @Test
    void aRequestToCancelAMoveMustNameItsTargetNode() {
        cluster.run(new Command.MoveQueue(V, "q", node(4)));
        assertThat(cluster.ask("q", CANCEL_MOVE, 2)).isEmpty();

        cluster.ask("q", CANCEL_MOVE, 4);
        assertThat(set().nodes()).isEqualTo(nodes(1, 2, 3));
    }

    private static Cut cut(int one, int other) {
        return Cut.between(node(one), node(other));
    }

    private ReplicaSet set() {
        return cluster.set("q");
    }

    private NodeId leader() {
        return set().leader().node();
    }

    private void restart(int number) {
        cluster.restart("q", number, Progress.NONE, false);
    }
}
