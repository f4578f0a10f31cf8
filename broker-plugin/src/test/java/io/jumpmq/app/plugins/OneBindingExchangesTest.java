package io.jumpmq.app.plugins;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.app.JumpMq;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * x-modulus-hash and x-random. The expected queues are Erlang's {@code phash2(Keys, 134217728)}, modulo the number of
 * bindings.
 */
class OneBindingExchangesTest {
    private static final List<String> QUEUES = List.of("e", "d", "c", "b", "a");

    @TempDir
    private Path directory;

    private JumpMq broker;
    private Channel channel;

    @BeforeEach
    void start() throws Exception {
        broker = JumpMq.builder()
                .host("127.0.0.1")
                .port(0)
                .threads(1)
                .dataDirectory(directory.resolve("data"))
                .pluginsDirectory(Files.createDirectories(directory.resolve("plugins")))
                .start();
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(broker.uri());
        factory.setAutomaticRecoveryEnabled(false);
        Connection connection = factory.newConnection();
        channel = connection.createChannel();
    }

    @AfterEach
    void stop() {
        broker.close();
    }

    private void restart() throws Exception {
        stop();
        start();
    }

    private void declare(String type) throws IOException {
        channel.exchangeDeclare("x", type, true);
        for (String queue : QUEUES) {
            channel.queueDeclare(queue, true, false, false, null);
            channel.queueBind(queue, "x", "ignored");
        }
    }

    /** The queues that a message reaches. */
    private List<String> route(String key, Map<String, Object> headers) throws IOException {
        channel.basicPublish(
                "x", key, new AMQP.BasicProperties.Builder().headers(headers).build(), new byte[0]);
        List<String> reached = new ArrayList<>();
        for (String queue : QUEUES) {
            if (channel.basicGet(queue, true) != null) {
                reached.add(queue);
            }
        }
        return reached;
    }

    @Test
    void modulusHashChoosesRabbitMqsBindingAlsoAfterARestart() throws Exception {
        declare("x-modulus-hash");
        assertThat(route("", Map.of())).containsExactly(QUEUES.get(38_220_213 % 5));
        assertThat(route("order-2", Map.of())).containsExactly(QUEUES.get(13_633_627 % 5));
        assertThat(route("order-1", Map.of())).containsExactly(QUEUES.get(26_672_245 % 5));
        assertThat(route("order-1", Map.of("CC", List.of("cc"), "BCC", List.of("bcc"))))
                .containsExactly(QUEUES.get(100_064_887 % 5));

        channel.queueUnbind("d", "x", "ignored");
        List<String> left = List.of("e", "c", "b", "a");
        assertThat(route("order-1", Map.of())).containsExactly(left.get(26_672_245 % 4));
        restart();
        assertThat(route("order-1", Map.of())).containsExactly(left.get(26_672_245 % 4));
        assertThat(route("customer.4711.created.eu", Map.of())).containsExactly(left.get(23_594_632 % 4));
    }

    /** The chance that 200 messages miss one of five queues is below 1e-18. */
    @Test
    void randomSendsEachMessageToOneQueueAndUsesAllQueues() throws Exception {
        declare("x-random");
        AMQP.BasicProperties copied = new AMQP.BasicProperties.Builder()
                .headers(Map.of("CC", List.of("key", "other")))
                .build();
        for (int i = 0; i < 220; i++) {
            channel.basicPublish("x", "key", i < 200 ? null : copied, new byte[0]);
        }

        List<Long> counts = new ArrayList<>();
        for (String queue : QUEUES) {
            counts.add(channel.messageCount(queue));
        }
        assertThat(counts).doesNotContain(0L).allMatch(count -> count < 200);
        assertThat(counts.stream().mapToLong(Long::longValue).sum()).isEqualTo(220);
    }

    @Test
    void withoutBindingsAMessageGoesToTheAlternateExchange() throws Exception {
        declare("fanout");
        for (String type : List.of("x-random", "x-modulus-hash")) {
            channel.exchangeDeclare(type, type, false, false, Map.of("alternate-exchange", "x"));
            channel.basicPublish(type, "key", null, new byte[0]);
        }
        assertThat(channel.messageCount("a")).isEqualTo(2);
    }

    @Test
    @Tag("slow")
    void aPluginWithTheSameNameKeepsItsRoutingUntilItIsRemoved() throws Exception {
        PluginJars jars = new PluginJars(directory);
        Path jar = PluginJars.jar(
                directory.resolve("plugins/own.jar"),
                PluginJars.manifest(),
                PluginJars.MODULUS,
                jars.compiled("ModulusHashExchange", PluginJars.example().replace("x-modulus-crc", "x-modulus-hash")));
        restart();
        declare("x-modulus-hash");
        restart();
        assertThat(route("a", Map.of())).as("by CRC-32").containsExactly(QUEUES.get((int) (0xe8b7be43L % 5)));

        Files.delete(jar);
        restart();
        assertThat(route("a", Map.of())).containsExactly(QUEUES.get(53_691_870 % 5));
    }
}
