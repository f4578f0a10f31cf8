package io.jumpmq.docs;

import static com.rabbitmq.client.MessageProperties.PERSISTENT_BASIC;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.CancelCallback;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.DeliverCallback;
import io.jumpmq.app.JumpMq;
import io.jumpmq.cli.CommandLineRun;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Runs the examples of the pages on elastic queues. Unlike those of {@link ReadmeIT}, their commands need consumers. */
class ElasticPageTest {
    private static final String PAGE = "docs/elastic/keys-and-order.md";

    private static final Pattern WORD = Pattern.compile("'([^']*)'|\\S+");

    private static void declare(Channel channel) throws Exception {
        channel.queueDeclare("jobs", true, false, false, Map.of("x-queue-type", "elastic", "x-tenant-word", 1));
        channel.exchangeDeclare("jobs", "fanout", true);
        channel.queueBind("jobs", "jobs", "");
    }

    private static void consume(Channel channel, String id, DeliverCallback onDelivery, CancelCallback onCancel)
            throws Exception {
        declare(channel);
        channel.basicQos(20);
        channel.basicConsume("jobs", false, Map.of("x-member-id", id), onDelivery, onCancel);
    }

    @Test
    void theJavaExampleOnThePageMatchesTheCodeOfThisTest() throws Exception {
        List<String> shown = Files.readAllLines(Path.of("..", PAGE)).stream()
                .filter(line -> line.startsWith("channel."))
                .toList();
        assertThat(shown).isNotEmpty();
        assertThat(Path.of("src/test/java/io/jumpmq/docs/ElasticPageTest.java"))
                .content()
                .contains(shown);
    }

    @Test
    void theJavaExampleUsesTheOrderAsTheMessageKey() throws Exception {
        try (JumpMq broker = JumpMq.builder().host("127.0.0.1").port(0).start()) {
            ConnectionFactory factory = new ConnectionFactory();
            factory.setUri(broker.uri());
            try (Connection connection = factory.newConnection()) {
                Channel channel = connection.createChannel();
                declare(channel);
                publish(channel, new byte[] {1});
                publish(channel, new byte[] {2});
                channel.basicPublish("jobs", "acme.order-18", PERSISTENT_BASIC, new byte[] {3});
                BlockingQueue<byte[]> bodies = new LinkedBlockingQueue<>();
                consume(channel, "worker", (tag, delivery) -> bodies.add(delivery.getBody()), tag -> {});

                assertThat(bodies.poll(30, TimeUnit.SECONDS)).containsExactly(1);
                assertThat(bodies.poll(30, TimeUnit.SECONDS))
                        .as("another order passes the one whose message is unacknowledged")
                        .containsExactly(3);
            }
        }
    }

    private static void publish(Channel channel, byte[] body) throws Exception {
        channel.basicPublish("jobs", "acme.order-17", PERSISTENT_BASIC, body);
    }

    @Test
    void everyCommandPrintsWhatThePageShows() throws Exception {
        try (JumpMq broker =
                JumpMq.builder().host("127.0.0.1").port(0).management(0).start()) {
            ConnectionFactory factory = new ConnectionFactory();
            factory.setUri(broker.uri());
            try (Connection connection = factory.newConnection()) {
                for (int i = 0; i < 3; i++) {
                    consume(connection.createChannel(), "worker-" + i, (tag, delivery) -> {}, tag -> {});
                }
                assertThat(ReadmeIT.examples(PAGE)).hasSizeGreaterThan(4).allSatisfy(example -> run(example, broker));
            }
        }
    }

    private static void run(ReadmeIT.Example example, JumpMq broker) {
        Stream<String> words = WORD.matcher(example.command())
                .results()
                .skip(1)
                .map(word -> word.group(1) == null ? word.group() : word.group(1));
        CommandLineRun run = CommandLineRun.of(
                Stream.concat(words, Stream.of("--uri", "http://127.0.0.1:" + broker.managementPort()))
                        .toArray(String[]::new));
        assertThat(run.code()).as(run.err()).isZero();
        ReadmeIT.compare(example, run.out().lines().map(String::strip).toList());
    }
}
