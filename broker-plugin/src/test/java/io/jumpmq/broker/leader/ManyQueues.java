package io.jumpmq.broker.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.flow.MemoryBudget;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.Simulation;
import io.jumpmq.store.SimulatedDisk;
import io.jumpmq.store.SimulatedStore;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A simulated node with a store, whose queues are all bound to {@code amq.fanout}, and one client. */
final class ManyQueues {
    /** A message that a consumer or a get has received. */
    record Received(long tag, String body) {}

    static final String FANOUT = "amq.fanout";

    final SimulatedNode node;
    final MemoryBudget memory;
    final SimulatedClient client;
    final List<Received> received = new ArrayList<>();
    private final int count;

    ManyQueues(Simulation simulation, long limitBytes, int count, Map<String, ?> arguments) throws IOException {
        this.count = count;
        this.node = new SimulatedNode(
                simulation,
                new SimulatedStore(simulation, new SimulatedDisk(), new SimulatedDisk()),
                SimulatedStore.shape(limitBytes));
        node.settle();
        this.memory = node.broker().memory();
        this.client = new SimulatedClient(node, 1, node.loops().get(1), this::receive);
        send(new Method.ChannelOpen());
        forEach(queue -> {
            declare(name(queue), arguments);
            send(new Method.QueueBind(name(queue), FANOUT, "", false, FieldTable.EMPTY));
        });
    }

    ManyQueues(long limitBytes, int count) throws IOException {
        this(Simulation.inOrder(1_700_000_000_000L), limitBytes, count, Map.of());
    }

    private void receive(int channel, Method method, SimulatedClient.@Nullable Content content) {
        assertThat(method).isNotInstanceOfAny(Method.ChannelClose.class, Method.ConnectionClose.class);
        if (content != null && method instanceof Method.BasicDeliver delivery) {
            received.add(new Received(delivery.deliveryTag(), content.body()));
        } else if (content != null && method instanceof Method.BasicGetOk delivery) {
            received.add(new Received(delivery.deliveryTag(), content.body()));
        }
    }

    static String name(int queue) {
        return "q" + queue;
    }

    QueuePort port(int queue) {
        return node.vhost().requireQueue(name(queue)).port();
    }

    void forEach(IntConsumer action) {
        IntStream.range(0, count).forEach(action);
    }

    void declare(String queue, Map<String, ?> arguments) {
        send(new Method.QueueDeclare(queue, false, true, false, false, false, FieldTable.of(arguments)));
    }

    void send(Method method) {
        client.send(1, method);
        settle();
    }

    void publish(String exchange, String key, String body) {
        client.publish(1, exchange, key, MessageProperties.NONE, body);
        settle();
    }

    void consume(int queue) {
        send(new Method.BasicConsume(name(queue), name(queue), false, false, false, false, FieldTable.EMPTY));
    }

    /** Runs the node until it is idle, and its client has read all output. */
    void settle() {
        int before;
        do {
            before = received.size();
            node.settle();
            client.listen();
        } while (received.size() > before);
        assertThat(node.failures()).isEmpty();
    }
}
