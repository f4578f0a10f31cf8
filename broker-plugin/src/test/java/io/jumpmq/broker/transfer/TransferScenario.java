package io.jumpmq.broker.transfer;

import static io.jumpmq.simulation.SimulatedNode.VHOST;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Fetched;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.Simulation;
import io.jumpmq.store.SimulatedDisks;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;

/** The fixture of tests that run a part of a {@link Transfer} on a simulated node. A message is named by its body. */
abstract class TransferScenario implements Transfer.Target, Transfer.Listener {
    /** The source of a transfer to which the test itself offers the messages. */
    static final Transfer.Source IDLE_SOURCE = new Transfer.Source() {
        @Override
        public void start(Transfer transfer) {}

        @Override
        public void request() {}

        @Override
        public void acknowledge(Delivery delivery) {}

        @Override
        public void stop(List<Delivery> kept, Runnable stopped) {
            stopped.run();
        }
    };

    SimulatedNode node;

    /** The queue "q". */
    QueueRecord queue;

    /** The transfer's loop, which is not that of {@link #queue}. */
    Loop loop;

    /** The messages that the transfer has sent to this target, and that the test has not answered. */
    final Map<String, Transfer.Answer> inFlight = new LinkedHashMap<>();

    /** What the transfer has told its listener. */
    final List<String> events = new ArrayList<>();

    @BeforeEach
    void boot() throws IOException {
        Simulation simulation = Simulation.inOrder(1_700_000_000_000L);
        node = new SimulatedNode(
                simulation, SimulatedDisks.empty().open(simulation), new SimulatedNode.Shape(2, 1 << 26, 1 << 24));
    }

    void declare(Map<String, Object> arguments) {
        queue = declare("q", arguments);
        loop = node.loops().get(1 - node.broker().queues().loopOf(queue).index());
    }

    QueueRecord declare(String name, Map<String, Object> arguments) {
        command(new Command.DeclareQueue(
                VHOST,
                name,
                true,
                false,
                false,
                FieldTable.of(arguments),
                node.broker().operator()));
        return node.vhost().queue(name);
    }

    void deleteQueue() {
        command(new Command.DeleteQueue(VHOST, "q", queue.id()));
    }

    void command(Command command) {
        CompletableFuture<?> done = node.broker().commands().administer(List.of(command));
        node.advance(10);
        assertThat(done).isCompleted();
    }

    /** Runs an action on the transfer's loop, and then all work that follows from it at once. */
    void run(Runnable action) {
        loop.submit(Runnable::run, action);
        node.settle();
        assertThat(node.failures()).isEmpty();
    }

    /** Stops or continues the queue's loop. */
    void stallQueue(boolean on) {
        node.pause(node.broker().queues().loopOf(queue), on);
        run(() -> {});
    }

    /** Makes the queue's leader resign, as in a leader transfer. */
    void resign() {
        node.broker()
                .queues()
                .loopOf(queue)
                .submit(QueueLeader::resign, node.broker().queues().localQueue(queue.id()));
        run(() -> {});
    }

    /** A message whose routing key is the first letter of its body. */
    static Message message(String body) {
        return BasicFormat.INSTANCE.message(
                "", body.substring(0, 1).getBytes(UTF_8), MessageProperties.NONE, body.getBytes(UTF_8));
    }

    /** The body without its padding. */
    static String nameOf(Message message) {
        return new String(message.body(), UTF_8).trim();
    }

    void publish(String... bodies) {
        run(() -> Stream.of(bodies).forEach(body -> queue.port().publish(loop, message(body))));
    }

    /** Fetches the next message as a client does; null if there is none. */
    Delivery get(boolean noAck) {
        List<Fetched> answers = new ArrayList<>();
        run(() -> queue.port().get(loop, noAck, reply -> answers.add(reply.orThrow(queue))));
        return answers.get(0).delivery();
    }

    /** Removes all messages from the queue, which must have no unacknowledged ones. */
    List<String> drain() {
        assertThat(queue.port().figures().unacknowledged()).isZero();
        List<String> names = new ArrayList<>();
        for (Delivery next = get(true); next != null; next = get(true)) {
            names.add(nameOf(next.message()));
        }
        return names;
    }

    void accept(String name) {
        run(inFlight.remove(name)::accepted);
    }

    void refuse(String name) {
        run(() -> inFlight.remove(name).failed(PublishOutcome.REFUSED, name + " refused"));
    }

    @Override
    public Transfer.Sending send(Delivery delivery, Transfer.Answer answer) {
        inFlight.put(nameOf(delivery.message()), answer);
        return Transfer.Sending.SENT;
    }

    @Override
    public void failed(PublishOutcome outcome, String reason) {
        events.add(reason);
    }

    @Override
    public void ended(AmqpException problem) {
        events.add(problem == null ? "ended" : "ended: " + problem.getMessage());
    }
}
