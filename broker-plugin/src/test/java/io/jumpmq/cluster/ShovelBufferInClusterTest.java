package io.jumpmq.cluster;

import static io.jumpmq.cluster.ReplicatedCluster.VHOST;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.broker.catalog.ShovelBuffer;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The catalog alone creates the buffer of a shovel: no node of this cluster runs shovels. */
class ShovelBufferInClusterTest extends ReplicationScenario {
    @Test
    void allNodesPlaceTheSameReplicatedBufferAndBindItToALaterRing() throws IOException {
        cluster.start(3, node -> {});
        Map<String, String> keys = Map.of(
                "src-uri", "amqp://", "dest-uri", "amqp://", "src-exchange", RingClient.RING, "src-exchange-key", "1");
        Shovel shovel = new Shovel(VHOST, "s", "", FieldTable.of(keys));
        cluster.command(cluster.nodes().get(1), new Command.SetShovel(shovel));
        ClusteredNode last = cluster.nodes().get(2);
        cluster.command(last, RingCatalogCommands.declareRing(last.broker(), 0));
        cluster.run(1_000);

        Set<Object> placements = new HashSet<>();
        for (ClusteredNode node : cluster.nodes()) {
            Catalog catalog = node.broker().broker().catalog();
            QueueRecord queue = shovel.buffers(catalog).get(0);
            assertThat(ShovelBuffer.of(shovel, catalog)).noneMatch(ShovelBuffer::isUnbound);
            assertThat(queue.targetReplicas()).isEqualTo(3);
            placements.add(queue.replicas());
        }
        assertThat(placements).hasSize(1);
    }
}
