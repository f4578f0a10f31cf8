package io.jumpmq.cluster;

import static io.jumpmq.cluster.RingClient.RING;
import static io.jumpmq.simulation.SimulatedNode.VHOST;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/**
 * Each new binding takes keys from all queues of an ordered ring, but the work of many bindings must not grow
 * quadratically.
 */
class OrderedBindsTest extends SimulatedRing {
    private static final int COUNT = 400;

    @Test
    void bindingOneByOneTakesAFixedAmountOfWorkForEachQueue() throws IOException {
        boot();
        command(RingCatalogCommands.declareRing(node, 0));
        for (int i = 0; i < COUNT; i++) {
            command(RingCatalogCommands.declareQueue(node, "q" + i, Map.of()));
        }
        long messagesBefore = loopMessages();

        long changes = 0;
        for (int i = 0; i < COUNT; i++) {
            CompletableFuture<List<Change>> done = node.broker()
                    .commands()
                    .administer(List.of(new Command.Bind(
                            VHOST,
                            RING,
                            DestinationKind.QUEUE,
                            "q" + i,
                            "1",
                            FieldTable.EMPTY,
                            node.broker().operator())));
            node.advance(10);
            changes += done.getNow(List.of()).size();
        }
        run(2_000);

        assertThat(node.vhost().ringWaits().all()).isEmpty();
        assertThat(changes).as("an unordered bind is one change").isBetween((long) COUNT, 5L * COUNT);
        assertThat(records()).as("state records in the queues' logs").isLessThan(6L * COUNT);
        assertThat(loopMessages() - messagesBefore)
                .as("messages between loops, among them all catalog commands")
                .isLessThan(20L * COUNT);
    }

    private long loopMessages() {
        return node.loops().stream().mapToLong(Loop::received).sum()
                + node.broker().commands().loop().received();
    }

    private long records() {
        return node.vhost().queues().stream()
                .mapToLong(
                        queue -> node.broker().queues().localQueue(queue.id()).nextPosition())
                .sum();
    }
}
