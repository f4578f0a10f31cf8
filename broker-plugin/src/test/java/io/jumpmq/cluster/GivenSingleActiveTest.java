package io.jumpmq.cluster;

import static io.jumpmq.cluster.RingClient.RING;
import static io.jumpmq.simulation.SimulatedNode.VHOST;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The key {@code spread-consumers} on queues that were declared without a single active consumer. */
class GivenSingleActiveTest extends SimulatedRing {
    private final List<RingClient> workers = new ArrayList<>();

    private void declare(String exchangeType, Map<String, Object> arguments) throws IOException {
        boot();
        command(RingCatalogCommands.declareExchange(node, RING, exchangeType));
        QUEUES.forEach(queue -> command(RingCatalogCommands.declareQueue(node, queue, arguments)));
        bind("a");
    }

    private void spread() {
        Map<String, Object> definition = Map.of("spread-consumers", true);
        command(new Command.SetPolicy(VHOST, Policy.of("p", RING, Policy.Target.EXCHANGES, 0, definition, false)));
    }

    private void startWorkers(String queue) {
        workers.clear();
        workers.add(connect().consume(queue, 10));
        workers.add(connect().consume(queue, 10));
        run(20);
    }

    /** The number of workers that get some of four new messages. */
    private long servedOf(String queue) {
        for (int i = 0; i < 4; i++) {
            publisher.publish("", queue, "m", 0);
        }
        run(50);
        long served =
                workers.stream().filter(worker -> !worker.held().isEmpty()).count();
        for (RingClient worker : workers) {
            worker.held().forEach(body -> worker.ack());
        }
        run(20);
        return served;
    }

    @ParameterizedTest
    @CsvSource({"x-consistent-hash, classic", "x-consistent-hash, quorum", "x-modulus-hash, classic"})
    void aQueueHasOneWhileThePolicyApplies(String exchangeType, String queueType) throws IOException {
        Map<String, Object> arguments = Map.of("x-queue-type", queueType);
        declare(exchangeType, arguments);
        startWorkers("a");
        assertThat(servedOf("a")).isEqualTo(2);

        spread();
        assertThat(servedOf("a")).isEqualTo(1);
        command(RingCatalogCommands.declareQueue(node, "a", arguments));

        command(new Command.DeletePolicy(VHOST, "p", false));
        run(500);
        assertThat(servedOf("a")).isEqualTo(2);
    }

    @Test
    void theConsumerThatHoldsDeliveriesStaysActive() throws IOException {
        declare("x-consistent-hash", Map.of());
        RingClient oldest = consume("a");
        RingClient holder = connect().consume("a", 10);
        run(200);
        publish("first");
        publish("second");
        ack(oldest, "first");

        spread();
        publish("third");

        assertThat(holder.held()).containsExactly("second", "third");
    }

    @Test
    void aNewlyBoundQueueHasOneBeforeItsFirstMessage() throws IOException {
        declare("x-consistent-hash", Map.of());
        spread();
        run(500);
        startWorkers("b");

        bind("b");

        assertThat(servedOf("b")).isEqualTo(1);
    }

    @Test
    void aQueueBehindAnExchangeHasOne() throws IOException {
        declare("x-consistent-hash", Map.of());
        spread();
        command(RingCatalogCommands.bind(node, RING, DestinationKind.EXCHANGE, "amq.fanout", "1"));
        command(RingCatalogCommands.bind(node, "amq.fanout", DestinationKind.QUEUE, "b", ""));
        run(500);
        startWorkers("b");

        assertThat(servedOf("b")).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aQueueThatLeavesTheRingKeepsItForItsBacklog(boolean restarts) throws IOException {
        declare("x-consistent-hash", Map.of());
        Map<String, Object> definition = Map.of("spread-consumers", true, "ordered", restarts);
        command(new Command.SetPolicy(VHOST, Policy.of("p", RING, Policy.Target.EXCHANGES, 0, definition, false)));
        publish("first");
        publish("second");
        bind("b");
        command(RingCatalogCommands.unbind(node, "a"));
        if (restarts) {
            crash();
        }
        run(500);

        startWorkers("a");

        assertThat(servedOf("a")).isEqualTo(1);
    }

    @Test
    void aRestartedNodeGivesItAtOnce() throws IOException {
        declare("x-consistent-hash", Map.of());
        spread();

        crash();
        startWorkers("a");

        assertThat(servedOf("a")).isEqualTo(1);
    }

    @Test
    void anExclusiveConsumerKeepsItsQueueToItself() throws IOException {
        declare("x-consistent-hash", Map.of());
        spread();
        List<Method> answers = new ArrayList<>();
        SimulatedClient owner =
                new SimulatedClient(node, 100, node.loops().get(0), (channel, method, content) -> answers.add(method));
        owner.send(1, new Method.ChannelOpen());
        owner.send(1, new Method.BasicConsume("a", "c", false, false, true, false, FieldTable.EMPTY));
        run(100);
        owner.listen();

        assertThat(answers).last().isInstanceOf(Method.BasicConsumeOk.class);
        assertThat(consume("a").isOpen()).isFalse();
    }
}
