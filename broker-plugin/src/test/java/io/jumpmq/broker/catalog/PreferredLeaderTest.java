package io.jumpmq.broker.catalog;

import static io.jumpmq.broker.catalog.ReplicaRequest.Kind.ADD_IN_SYNC;
import static io.jumpmq.broker.catalog.ReplicaRequest.Kind.HAND_OVER;
import static io.jumpmq.broker.catalog.ReplicaRequest.Kind.RETURN_LEAD;
import static io.jumpmq.broker.catalog.ReplicatedCatalog.V;
import static io.jumpmq.broker.catalog.ReplicatedCatalog.node;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.codec.ChangeCodec;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.queue.stored.Progress;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A queue's preferred leader, to which the leadership returns after a failover or a drain. The queue "q" has replicas
 * on nodes 1 to 3 of four, and node 1 leads it at first.
 */
class PreferredLeaderTest {

    private final ReplicatedCatalog cluster = new ReplicatedCatalog(4, CatalogFeature.PREFERRED_LEADERS.version());

    @BeforeEach
    void declare() {
        cluster.quorum("q", 1);
    }

    private ReplicaSet set() {
        return cluster.set("q");
    }

    private void failOverAndRejoin(int number) {
        cluster.down(number);
        cluster.down();
        cluster.ask("q", ADD_IN_SYNC, number);
    }

    @Test
    void theFirstLeaderStaysPreferredThroughFurtherFailovers() {
        failOverAndRejoin(1);
        cluster.run(new Command.DrainNode(node(1), true));
        failOverAndRejoin(2);

        assertThat(set().leader().node()).isEqualTo(node(3));
        assertThat(set().preferred()).isEqualTo(node(1));
    }

    @Test
    void leadershipReturnsOnlyToThePreferredReplicaAndOnlyWhenItIsInSync() {
        cluster.down(1);
        cluster.down();
        assertThat(cluster.ask("q", RETURN_LEAD, 1)).isEmpty();
        assertThat(cluster.ask("q", RETURN_LEAD, 3)).isEmpty();

        cluster.ask("q", ADD_IN_SYNC, 1);
        cluster.ask("q", RETURN_LEAD, 1);

        assertThat(set().successor()).isEqualTo(node(1));
    }

    @Test
    void aDrainedLeaderStaysPreferred() {
        cluster.run(new Command.DrainNode(node(1), true));
        cluster.ask("q", HAND_OVER, 2);

        assertThat(set().preferred()).isEqualTo(node(1));
    }

    @Test
    void aLeaderThatLeavesBecauseOfItsDiskIsNotPreferred() {
        cluster.ask("q", HAND_OVER, 2);

        assertThat(set().leader().node()).isEqualTo(node(2));
        assertThat(set().preferred()).isNull();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anOperatorKeepsTheCurrentLeaderByChoosingIt(boolean isMove) {
        failOverAndRejoin(1);

        cluster.run(isMove ? new Command.MoveQueue(V, "q", node(2)) : new Command.TransferLead(V, "q", node(2)));

        assertThat(set().preferred()).isNull();
        assertThat(set().successor()).isNull();
    }

    @Test
    void aMoveReplacesThePreferredLeader() {
        failOverAndRejoin(1);

        cluster.run(new Command.MoveQueue(V, "q", node(4)));
        cluster.ask("q", ADD_IN_SYNC, 4);
        cluster.ask("q", HAND_OVER, 4);

        assertThat(set().leader().node()).isEqualTo(node(4));
        assertThat(set().preferred()).isNull();
    }

    @Test
    void forcingALeaderClearsThePreferredLeader() {
        cluster.down(1);
        cluster.down(1, 2);

        cluster.run(new Command.ForceLeader(V, "q", node(3)));

        assertThat(set().preferred()).isNull();
    }

    @Test
    void aRemovedReplicaIsNotPreferred() {
        cluster.down(1);

        cluster.run(new Command.ForgetMember(node(1)));

        assertThat(set().preferred()).isNull();
    }

    @Test
    void aClusterWithOlderNodesRecordsNoPreferredLeader() {
        ReplicatedCatalog older = new ReplicatedCatalog(3, CatalogFeature.PREFERRED_LEADERS.version() - 1);
        older.quorum("q", 1);

        older.down(1);

        assertThat(older.set("q").preferred()).isNull();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void thePreferredLeaderIsEncodedAfterTheFieldsThatOlderReleasesRead(boolean hasCandidate) {
        failOverAndRejoin(1);
        if (hasCandidate) {
            cluster.restart("q", 3, new Progress(1, 1), false);
        }
        Change change = new Change.ReplicasChanged(V, "q", set());
        byte[] bytes = ChangeCodec.encode(change);
        int start = bytes.length - 18;

        assertThat(ChangeCodec.decode(ByteBuffer.wrap(bytes))).isEqualTo(change);
        assertThat(bytes[start]).isZero();
        assertThat(((Change.ReplicasChanged) ChangeCodec.decode(ByteBuffer.wrap(Arrays.copyOf(bytes, start))))
                        .replicas()
                        .candidates())
                .hasSize(hasCandidate ? 1 : 0);
    }
}
