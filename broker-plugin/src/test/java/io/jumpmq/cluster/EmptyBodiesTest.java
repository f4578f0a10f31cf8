package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.io.IOException;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Messages are paged out by their whole size, so those without a body raise no memory alarm. */
class EmptyBodiesTest {
    private static final int CHANNEL = 1;
    private static final int MESSAGES = 1_000;
    private static final long WATERMARK_BYTES = 1 << 20;

    static Stream<Map<String, Object>> queues() {
        return Stream.of(Map.of(), Map.of("x-queue-type", "quorum"), Map.of("x-elastic", true));
    }

    @ParameterizedTest
    @MethodSource("queues")
    void headersBeyondTheWatermarkArePagedOutAndReadOnce(Map<String, Object> arguments) throws IOException {
        ClusterOfBrokers cluster = new ClusterOfBrokers(new SplittableRandom(1), Flaw.none());
        SimulatedNode node = cluster.addThree().broker();
        node.broker().memory().limit(WATERMARK_BYTES);
        SimulatedClient client = new SimulatedClient(node, 1, node.loops().get(0), (channel, method, content) -> {});
        client.send(CHANNEL, new Method.ChannelOpen());
        client.send(CHANNEL, new Method.QueueDeclare("q", false, true, false, false, false, FieldTable.of(arguments)));
        cluster.run(1_000);
        QueuePort queue = node.vhost().queue("q").port();

        MessageProperties large = SimulatedClient.PERSISTENT.with(FieldTable.of(Map.of("event", "x".repeat(2_000))));
        for (int i = 0; i < MESSAGES; i++) {
            client.publish(CHANNEL, "", "q", large, "");
        }
        cluster.await("all publishes", 10_000, () -> queue.figures().ready() == MESSAGES);
        cluster.run(1_000);
        assertThat(node.broker().memory().heldBytes()).isLessThan(WATERMARK_BYTES / 2);

        client.send(CHANNEL, new Method.BasicConsume("q", "c", false, true, false, false, FieldTable.EMPTY));
        cluster.await("all deliveries", 10_000, () -> {
            client.listen();
            return queue.figures().counters().deliveredNoAck() == MESSAGES;
        });
        assertThat(node.broker().store().figures().messages().read()).isLessThan(MESSAGES * 3L / 2);
    }
}
