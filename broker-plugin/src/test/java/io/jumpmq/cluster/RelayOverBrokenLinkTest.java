package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The retiring queue a relays its messages to the consumer of b, which is on another node. */
class RelayOverBrokenLinkTest extends ReplicationScenario {
    @Test
    void aMessageWhoseSettlementIsUnknownComesAgainAsRedeliveredBeforeTheRestOfItsKey() throws IOException {
        cluster.start(2, node -> {});
        ClusteredNode ofA = cluster.nodes().get(0);
        ClusteredNode ofB = cluster.nodes().get(1);
        cluster.command(ofA, RingCatalogCommands.declareRing(ofA.broker(), 0));
        cluster.command(ofA, RingCatalogCommands.declareQueue(ofA.broker(), "a", Map.of()));
        cluster.command(ofB, RingCatalogCommands.declareQueue(ofB.broker(), "b", Map.of()));
        cluster.command(ofA, RingCatalogCommands.moveTo(List.of("a", "b"), "a"));
        RingClient publisher = new RingClient(ofA.broker(), 1);
        List.of("1", "2").forEach(body -> publisher.publish("key", body));
        cluster.run(200);
        cluster.command(ofA, RingCatalogCommands.moveTo(List.of("a", "b"), "b"));
        cluster.command(ofA, RingCatalogCommands.retire("a"));
        RingClient consumer = new RingClient(ofB.broker(), 2).consume("b", 1);
        awaitDelivery(consumer);

        faults.breakLanes(ofA, ofB);

        List<String> processed = new ArrayList<>();
        while (processed.size() < 3) {
            awaitDelivery(consumer);
            processed.add(consumer.ack());
        }
        assertThat(processed).containsExactly("1", "1", "2");
        assertThat(consumer.redelivered).startsWith("1");
    }

    private void awaitDelivery(RingClient consumer) {
        cluster.await("a delivery", 10_000, () -> {
            consumer.listen();
            return !consumer.held().isEmpty();
        });
    }
}
