package io.jumpmq.cluster;

import static io.jumpmq.cluster.ReplicatedCluster.VHOST;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Five nodes have two faults: n2 is dead, and a link between two other nodes is cut. Each quorum queue whose remaining
 * replicas reach each other must serve. At first, n1 leads the catalog.
 */
@Tag("slow")
class DeadNodeAndCutLinkTest extends ReplicationScenario {
    /** The time within which the cluster has reacted to a fault. */
    private static final long REACTION_MILLIS = 8_000;

    private ClusteredNode node(int number) {
        return cluster.nodes().get(number - 1);
    }

    /** Declares a queue that n2 leads, and that has its other replicas on the given nodes. */
    private QueueHistory declare(int second, int third) {
        String name = "q" + second + third;
        QueueHistory declared =
                cluster.declare(node(2), name, Map.of("x-queue-type", "quorum", "x-quorum-initial-group-size", 1));
        for (int number : new int[] {second, third}) {
            cluster.command(
                    node(2), new Command.AddReplica(VHOST, name, node(number).id()));
            cluster.await("the new replica", () -> cluster.isSettled(declared));
        }
        return declared;
    }

    private void cut(int one, int other) {
        faults.cut(node(one), node(other));
        faults.cut(node(other), node(one));
        cluster.run(REACTION_MILLIS);
    }

    private void kill() {
        faults.crash(node(2));
        cluster.run(REACTION_MILLIS);
    }

    private List<ClusteredNode> serving() {
        return cluster.nodes().stream()
                .filter(node ->
                        node.isUp() && node.clusterNode().fitness().fault().isEmpty())
                .toList();
    }

    @ParameterizedTest
    @CsvSource({"1, 3, false", "1, 4, false", "1, 3, true", "3, 5, false", "3, 5, true"})
    void everyQueueWithTwoConnectedReplicasServes(int one, int other, boolean isCutFirst) throws IOException {
        cluster.start(5, node -> {});
        List<QueueHistory> queues = List.of(declare(3, 4), declare(1, 5), declare(4, 5));
        if (isCutFirst) {
            cut(one, other);
            kill();
        } else {
            kill();
            cut(one, other);
        }

        List<ClusteredNode> serving = serving();
        assertThat(serving).hasSize(3);
        for (QueueHistory each : queues) {
            queue = each;
            serving.forEach(node -> publish(node, 1));
            hold(serving.get(0), serving.size());
        }
        long versions = cluster.versions();
        cluster.run(REACTION_MILLIS);
        assertThat(serving()).isEqualTo(serving);
        assertThat(cluster.versions()).isEqualTo(versions);
    }
}
