package io.jumpmq.broker.catalog;

import static io.jumpmq.broker.catalog.ReplicaRequest.Kind.ADD_IN_SYNC;
import static io.jumpmq.broker.catalog.ReplicaRequest.Kind.ELECT;
import static io.jumpmq.broker.catalog.ReplicaRequest.Kind.REMOVE_IN_SYNC;
import static io.jumpmq.broker.catalog.ReplicatedCatalog.node;
import static io.jumpmq.broker.catalog.ReplicatedCatalog.nodes;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.replica.NodeAvailability.Cut;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.queue.stored.Progress;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Leader elections among candidates, which are replicas that were in sync when their nodes restarted. The queue has
 * five replicas; the first three were in sync, and have lost power.
 */
class CandidateElectionTest {
    private final ReplicatedCatalog cluster = new ReplicatedCatalog(5, ClusterRecord.CATALOG_VERSION);

    @BeforeEach
    void losePower() {
        cluster.quorum("q", 1, Map.of("x-quorum-initial-group-size", 5));
        cluster.down(4, 5);
        cluster.down(1, 2, 3);
    }

    @Test
    void aLeaderIsElectedAtOnceOnlyWhenAMajorityOfCandidatesIsUp() {
        restart(2, 7, false);
        restart(3, 6, false);
        assertThat(set().inSync()).isEqualTo(nodes(1));

        restart(1, 5, false);
        assertThat(set().inSync()).isEqualTo(nodes(2));
    }

    @Test
    void aSingleCandidateThatIsNotFromABackupBecomesLeaderWhenItRequestsAnElection() {
        long epoch = set().epoch();
        restart(2, 7, false);
        cluster.ask("q", ELECT, 2);

        assertThat(set().leader()).isEqualTo(cluster.catalog.incarnation(node(2)));
        assertThat(set().epoch()).isGreaterThan(epoch);
        assertThat(set().hasLeader()).isTrue();
        assertThat(set().minimum()).isEqualTo(3);
    }

    @Test
    void theCandidateWithTheMostProgressWinsWhoeverRequestsTheElection() {
        restart(2, 6, false);
        restart(3, 7, false);
        cluster.ask("q", ELECT, 2);

        assertThat(set().leader().node()).isEqualTo(node(3));
    }

    @Test
    void aCandidateThatIsDownAgainIsNotElected() {
        restart(1, 9, false);
        restart(2, 8, false);
        cluster.down(1, 2, 3);
        restart(3, 7, false);
        assertThat(set().hasLeader()).isFalse();

        cluster.ask("q", ELECT, 3);
        assertThat(set().inSync()).isEqualTo(nodes(3));
    }

    @Test
    void aRestoredRepairedOrOutOfSyncReplicaCannotRequestAnElection() {
        restart(2, 7, true);
        restart(2, 7, false); // Node 2 is no longer marked as a backup, but has not caught up.
        restart(3, 7, false);
        cluster.run(new Command.RenewReplicas(node(3)));
        restart(4, 7, false);

        for (int number = 2; number <= 4; number++) {
            assertThat(cluster.ask("q", ELECT, number)).isEmpty();
            assertThat(set().isComplete(node(number))).isFalse();
        }
    }

    @Test
    void aCandidateThatReachesNoMajorityCannotRequestAnElection() {
        restart(2, 7, false);
        cluster.down(1, 3, 4);

        assertThat(cluster.ask("q", ELECT, 2)).isEmpty();
        assertThat(set().isComplete(node(2))).isTrue();
    }

    @Test
    void aCandidateReplacesOnlyALeaderThatIsCutOff() {
        restart(2, 7, false);
        cluster.down(3);
        assertThat(cluster.ask("q", ELECT, 2)).isEmpty();

        cluster.report(nodes(3), List.of(Cut.between(node(1), node(4)), Cut.between(node(1), node(5))));
        cluster.ask("q", ELECT, 2);
        assertThat(set().leader().node()).isEqualTo(node(2));
    }

    @Test
    void candidatesAreKeptUntilTheMinimumOfReplicasIsInSync() {
        restart(2, 7, false);
        restart(3, 7, false);
        cluster.down();
        cluster.ask("q", ADD_IN_SYNC, 4);
        cluster.ask("q", REMOVE_IN_SYNC, 2);
        assertThat(set().candidates()).hasSize(2);

        cluster.ask("q", ADD_IN_SYNC, 5);
        assertThat(set().candidates()).isEmpty();
    }

    private ReplicaSet set() {
        return cluster.set("q");
    }

    private void restart(int number, long step, boolean isRestored) {
        cluster.restart("q", number, new Progress(1, step), isRestored);
    }
}
