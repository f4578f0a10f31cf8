package io.jumpmq.session.amqp10;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.Firehose;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Fetched;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.session.amqp10.message.Amqp10Format;
import io.jumpmq.simulation.NodeStorage;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.Simulation;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

/** The firehose traces AMQP 1.0 messages in a form for AMQP 0-9-1 clients, with lists and tables in the headers. */
class TraceTest {
    @Test
    void theFirehoseTracesAllPartsOfAnAmqp10Message() throws Exception {
        SimulatedNode node = new SimulatedNode(
                Simulation.inOrder(0),
                new NodeStorage.Volatile(),
                new SimulatedNode.Shape(2, Long.MAX_VALUE, Long.MAX_VALUE));
        node.broker().traceIn(BasicFormat.INSTANCE);
        Loop loop = node.loops().get(1);
        for (Command command : List.of(
                new Command.DeclareQueue(
                        "/",
                        "told",
                        false,
                        false,
                        false,
                        FieldTable.EMPTY,
                        node.broker().operator()),
                new Command.Bind(
                        "/",
                        "amq.rabbitmq.trace",
                        DestinationKind.QUEUE,
                        "told",
                        "#",
                        FieldTable.EMPTY,
                        node.broker().operator()))) {
            loop.run(() -> node.broker()
                    .commands()
                    .submit(
                            loop,
                            command,
                            "",
                            false,
                            outcome -> assertThat(outcome.failure()).isNull()));
            node.settle();
        }
        Message message = Amqp10Format.INSTANCE.message(
                "orders", "key".getBytes(UTF_8), MessageProperties.ofHeaders(null), "hello".getBytes(UTF_8));
        AtomicReference<Fetched> fetched = new AtomicReference<>();
        loop.run(() -> {
            new Firehose(node.broker(), loop, node.vhost(), "client", 1, "guest").published(message, List.of("q"));
            Objects.requireNonNull(node.vhost().queue("told"))
                    .port()
                    .get(loop, true, reply -> fetched.set(reply.orThrow("told")));
        });
        node.settle();
        Message told = Objects.requireNonNull(
                        Objects.requireNonNull(fetched.get()).delivery())
                .message();
        assertThat(told.body()).asString(UTF_8).isEqualTo("hello");
        assertThat(told.headers())
                .containsEntry("routing_keys", List.of("key"))
                .containsEntry("routed_queues", List.of("q"))
                .containsKey("properties");
    }
}
