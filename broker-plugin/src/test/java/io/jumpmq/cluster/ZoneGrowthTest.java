package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.replica.NodeTags;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests that new replicas are placed by the zone tags that the nodes of a simulated cluster report. */
class ZoneGrowthTest {
    private static final int QUEUES = 6;

    @Test
    void newReplicasWaitForTheOtherZoneAlthoughANodeInTheLeadersZoneIsIdle() throws IOException {
        ClusterOfBrokers cluster = new ClusterOfBrokers(new SplittableRandom(1), Flaw.none());
        ClusteredNode leader = cluster.addThree();
        ClusteredNode remote = cluster.nodes().get(2);
        for (ClusteredNode node : cluster.nodes()) {
            node.clusterNode().controller().tag(NodeTags.of(Map.of("az", node == remote ? "b" : "a"), "az"));
        }
        cluster.run(2_000);

        Broker broker = leader.broker().broker();
        FieldTable growing = FieldTable.of(
                Map.of("x-queue-type", "quorum", "x-quorum-initial-group-size", 1, "x-quorum-target-group-size", 2));
        leader.owes(broker.commands()
                .administer(IntStream.range(0, QUEUES)
                        .<Command>mapToObj(i ->
                                new Command.DeclareQueue("/", "q" + i, true, false, false, growing, broker.operator()))
                        .toList()));
        cluster.run(10_000);

        Collection<QueueRecord> queues = leader.broker().vhost().queues();
        assertThat(queues)
                .hasSize(QUEUES)
                .map(queue -> queue.replicas().inSync())
                .containsOnly(List.of(leader.id(), remote.id()));
    }
}
