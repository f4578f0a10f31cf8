package io.jumpmq.cluster;

import static io.jumpmq.cluster.ReplicatedCluster.VHOST;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.broker.shovel.Shovels;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An operator restarts a shovel while one loop of its destination's node stalls with the shovel's message. */
class ShovelRestartTest extends ReplicationScenario {
    private static final Shovel SHOVEL = shovel("from", "to");

    private static Shovel shovel(String from, String to) {
        Map<String, String> keys =
                Map.of("src-uri", "amqp://", "src-queue", from, "dest-uri", "amqp://", "dest-queue", to);
        return new Shovel(VHOST, "s", "", FieldTable.of(keys));
    }

    private static Shovels startShovels(ClusteredNode node) {
        Shovels.Wiring wiring = new Shovels.Wiring(
                node.broker().authenticator(),
                (request, owner) -> {
                    throw new AssertionError("a local shovel connects");
                },
                BasicFormat.INSTANCE,
                () -> "cluster",
                (shovel, status) -> {});
        Shovels shovels = Shovels.attach(node.broker().broker(), wiring);
        shovels.startAfter(CompletableFuture.completedFuture(null));
        return shovels;
    }

    private void declare(ClusteredNode node, String name) {
        cluster.command(node, RingCatalogCommands.declareQueue(node.broker(), name, Map.of()));
    }

    /** @param earlierQueues decides on which loop the destination runs */
    @ParameterizedTest
    @CsvSource({"0, 0", "0, 1", "1, 0", "1, 1"})
    void aRepeatIsFlaggedAsRedelivered(int stalledLoop, int earlierQueues) throws IOException {
        cluster.start(3, node -> node.loops(2));
        List<Shovels> all =
                cluster.nodes().stream().map(ShovelRestartTest::startShovels).toList();
        // The shovel declares its queues, so one with other queues first shows which node runs it.
        cluster.command(cluster.nodes().get(0), new Command.SetShovel(shovel("x", "y")));
        cluster.run(100);
        Shovels running = all.stream()
                .filter(shovels -> shovels.status(SHOVEL) != null)
                .findAny()
                .orElseThrow();
        ClusteredNode source = cluster.nodes().get(all.indexOf(running));
        ClusteredNode target = cluster.nodes().get((all.indexOf(running) + 1) % all.size());
        for (int i = 0; i < earlierQueues; i++) {
            declare(target, "other" + i);
        }
        declare(target, "to");
        declare(source, "from");
        cluster.command(source, new Command.SetShovel(SHOVEL));
        cluster.run(5_000);
        for (int loop = 0; loop < 2; loop++) { // This opens the lanes of both loops.
            RingClient client = new RingClient(source.broker(), 10 + loop);
            client.publish("", "to", "first", 0);
            client.get("to");
            cluster.run(100);
            client.listen();
            client.ack();
        }
        cluster.run(100);

        faults.stall(target, target.broker().loops().get(stalledLoop), 2_900);
        new RingClient(source.broker(), 1).publish("", "from", "m", 0);
        cluster.run(100);
        running.restart(SHOVEL);
        cluster.run(6_000);

        RingClient consumer = new RingClient(target.broker(), 2).consume("to", 1);
        cluster.run(100);
        consumer.listen();
        assertThat(consumer.held()).containsExactly("m");
        consumer.redelivered.clear();
        consumer.ack();
        cluster.run(100);
        consumer.listen();
        assertThat(consumer.redelivered).as("the flagged repeats").isEqualTo(consumer.held());
    }
}
