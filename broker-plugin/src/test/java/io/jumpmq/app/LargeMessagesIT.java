package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.GetResponse;
import com.rabbitmq.client.MessageProperties;
import io.jumpmq.testing.BrokerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Processes with a real heap limit, and the largest messages that it allows. */
@Tag("slow")
class LargeMessagesIT {
    private static final int BODY_BYTES = 128 << 20;
    private static final String SETTING = "max_message_size=" + BODY_BYTES;

    @TempDir
    private Path folder = Path.of("");

    private final List<NodeProcess> nodes = new ArrayList<>();

    @AfterEach
    void killNodes() throws InterruptedException {
        for (NodeProcess node : nodes) {
            node.kill();
        }
    }

    private NodeProcess node(String name, String heap) {
        NodeProcess node = new NodeProcess(name, folder, "127.0.0.1", heap);
        nodes.add(node);
        return node;
    }

    private static Connection connect(NodeProcess node) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setPort(node.amqpPort());
        factory.setMaxInboundMessageBodySize(BODY_BYTES + 1);
        return factory.newConnection();
    }

    @Test
    void aMessageOf128MibPassesThroughAnotherNodeAndARestartWithAHeapOf1Gb() throws Exception {
        NodeProcess leader = node("n1", "-Xmx1g").start("--set", SETTING).awaitReady();
        NodeProcess other = node("n2", "-Xmx1g")
                .start("--set", SETTING, "--join", "127.0.0.1:" + leader.clusterPort)
                .awaitReady();
        byte[] body = new byte[BODY_BYTES];
        new SplittableRandom(1).nextBytes(body);
        try (Connection first = connect(leader);
                Connection second = connect(other)) {
            first.createChannel()
                    .queueDeclare("q", true, false, false, Map.of("x-queue-type", "quorum", "x-await", "all"));
            Channel channel = second.createChannel();
            channel.confirmSelect();
            channel.basicPublish("", "q", MessageProperties.PERSISTENT_BASIC, body);
            channel.waitForConfirmsOrDie();
        }

        leader.kill();
        leader.start("--set", SETTING).awaitReady();
        NodeProcess.await(
                "the queue is back",
                () -> other.get("queues/%2F/q").path("messages").asInt() == 1);

        for (NodeProcess node : nodes) {
            try (Connection connection = connect(node)) {
                Channel channel = connection.createChannel();
                GetResponse got = channel.basicGet("q", false);
                assertThat(Arrays.equals(got.getBody(), body))
                        .as("the body through %s", node.name)
                        .isTrue();
                channel.close();
            }
            assertThat(node.log()).doesNotContain("max_message_size", "OutOfMemoryError");
        }
    }

    @Test
    void theStartAndTheCheckWarnOfAHeapThatIsTooSmall() throws Exception {
        String warning = "max_message_size = 134217728 is too large for the JVM heap";
        NodeProcess node =
                node("n1", "-Xmx256m").startWith(List.of("--set", SETTING)).awaitReady();

        assertThat(node.log()).contains(warning);

        Path log = folder.resolve("check.log");
        ProcessBuilder check = BrokerProcess.withOutputInLog(ServerJar.process(log, List.of("-Xmx256m"), "config"));
        check.command()
                .addAll(List.of(
                        "check",
                        Files.writeString(folder.resolve("jumpmq.conf"), SETTING)
                                .toString()));
        check.start().waitFor();
        assertThat(Files.readString(log)).contains("warning: " + warning);
    }
}
