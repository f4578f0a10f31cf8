package io.jumpmq.broker.shovel;

import static io.jumpmq.simulation.SimulatedNode.VHOST;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.Simulation;
import io.jumpmq.store.SimulatedDisks;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * A shovel with {@code src-delete-after: queue-length} moves messages from queue a to b. It counts three of the five,
 * because the two oldest are unacknowledged, as if a stalled worker held them.
 */
class FiniteShovelTest {
    private static final String LOCAL = "amqp://";

    private final List<Delivery> held = new ArrayList<>();
    private final SimulatedNode node;
    private final Broker broker;
    private final Loop loop;
    private final QueuePort source;

    FiniteShovelTest() throws IOException {
        Simulation simulation = Simulation.inOrder(1_700_000_000_000L);
        node = new SimulatedNode(
                simulation, SimulatedDisks.empty().open(simulation), new SimulatedNode.Shape(1, 1 << 24, 1 << 24));
        broker = node.broker();
        loop = node.loops().get(0);
        for (String queue : List.of("a", "b")) {
            command(new Command.DeclareQueue(VHOST, queue, true, false, false, FieldTable.EMPTY, broker.operator()));
        }
        source = node.vhost().queue("a").port();
        publish(5);
        for (int i = 0; i < 2; i++) {
            loop.submit(
                    port -> port.get(
                            loop, false, reply -> held.add(reply.orThrow("a").delivery())),
                    source);
        }
        run(100);
    }

    private void run(long millis) {
        for (long passed = 0; passed < millis; passed += 100) {
            node.advance(100);
        }
        assertThat(node.failures()).isEmpty();
    }

    private void command(Command command) {
        CompletableFuture<?> done = broker.commands().administer(List.of(command));
        run(100);
        assertThat(done).isCompleted();
    }

    private void publish(int count) {
        Message message = BasicFormat.INSTANCE.message("", new byte[0], MessageProperties.NONE, new byte[0]);
        IntStream.range(0, count).forEach(i -> loop.submit(port -> port.publish(loop, message), source));
    }

    /** Lets the destination accept messages until it has this many. */
    private void admit(int messages) {
        Map<String, Object> limit = Map.of("max-length", messages, "overflow", "reject-publish");
        command(new Command.SetPolicy(VHOST, Policy.of("p", "^b$", Policy.Target.QUEUES, 0, limit, false)));
        run(2_000);
    }

    /** Starts a worker, and requeues the two oldest messages once it has counted the others. */
    private void start(String sourceUri, boolean takesOver) {
        admit(0);
        Shovel shovel = new Shovel(
                VHOST,
                "s",
                "",
                FieldTable.of(Map.of(
                        "src-uri",
                        sourceUri,
                        "src-queue",
                        "a",
                        "src-delete-after",
                        "queue-length",
                        "dest-uri",
                        LOCAL,
                        "dest-queue",
                        "b")));
        command(new Command.SetShovel(shovel));
        Shovels.Wiring wiring = new Shovels.Wiring(
                node.authenticator(), this::open, BasicFormat.INSTANCE, () -> "cluster", (logged, status) -> {});
        Worker worker = new Worker(broker, wiring, this::open, loop, shovel, node.nowMillis());
        loop.submit(worker::start, takesOver);
        run(4_000);
        assertThat(worker.status().remaining()).hasValue(3);
        loop.submit(port -> port.settle(loop, Settlement.RELEASE, held), source);
    }

    /** This node also plays the other broker. */
    private Endpoint open(Endpoint.Request request, Endpoint.Owner owner) {
        LocalEndpoint endpoint = new LocalEndpoint(broker, request, owner, "cluster");
        endpoint.open(node.authenticator());
        return endpoint;
    }

    private void assertEnded(int moved, int left) {
        assertThat(broker.catalog().shovels()).isEmpty();
        assertThat(node.vhost().queue("b").port().figures().ready()).isEqualTo(moved);
        assertThat(source.figures().ready()).isEqualTo(left);
    }

    @Test
    void afterATakeoverItAlsoMovesWhatWasRequeuedAfterItsCount() {
        start(LOCAL, true);
        admit(100);
        assertEnded(5, 0);
    }

    @Test
    void itCountsOnlyOnceMoreSoThatPublishersCannotKeepItRunning() {
        start(LOCAL, true);
        admit(4);

        publish(10);
        admit(100);

        assertEnded(5, 10);
    }

    @Test
    void withoutATakeoverItCountsOnce() {
        start(LOCAL, false);
        admit(100);
        assertEnded(3, 2);
    }

    @Test
    void aSourceInAnotherBrokerIsCountedOnce() {
        start("amqp://guest:guest@127.0.0.1", true);
        admit(100);
        assertEnded(3, 2);
    }
}
