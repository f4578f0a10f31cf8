package io.jumpmq.management;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.GetResponse;
import io.jumpmq.app.JumpMq;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.testing.Timeouts;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** The base of tests in which an operator works on the queues of a broker with a data directory. */
abstract class KeyScenario {
    static JumpMq broker;
    static Api api;

    Connection connection;
    Channel channel;

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        broker = JumpMq.builder()
                .host("127.0.0.1")
                .port(0)
                .management(0)
                .prometheus(0)
                .messageMemory(8 << 20)
                .dataDirectory(folder)
                .start();
        api = Api.of(broker);
    }

    @AfterAll
    static void stop() {
        broker.close();
    }

    @BeforeEach
    void connect() throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(broker.uri());
        connection = factory.newConnection();
        channel = connection.createChannel();
        channel.confirmSelect();
        channel.queueDeclare("dead", true, false, false, null);
    }

    @AfterEach
    void tidyUp() {
        connection.abort();
        api.get("queues")
                .json()
                .forEach(queue -> api.delete("queues/%2F/" + queue.path("name").asText()));
    }

    /** Declares a queue whose dead letters go to the queue {@code dead}. */
    void declare(String queue, Map<String, ?> more) throws Exception {
        Map<String, Object> arguments =
                new HashMap<>(Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", "dead"));
        arguments.putAll(more);
        channel.queueDeclare(queue, true, false, false, arguments);
    }

    void publish(String exchange, String routingKey, Map<String, Object> headers, String... bodies) throws Exception {
        for (String body : bodies) {
            AMQP.BasicProperties properties =
                    new AMQP.BasicProperties.Builder().headers(headers).build();
            channel.basicPublish(exchange, routingKey, properties, body.getBytes(UTF_8));
        }
        channel.waitForConfirmsOrDie(Timeouts.MILLIS);
    }

    List<String> drain(String queue) throws Exception {
        List<String> bodies = new ArrayList<>();
        for (GetResponse got = channel.basicGet(queue, true); got != null; got = channel.basicGet(queue, true)) {
            bodies.add(new String(got.getBody(), UTF_8).strip());
        }
        return bodies;
    }

    /** Runs {@code jumpmq queues}, expects an exit code, and returns all output. */
    static String queues(int code, String line) {
        CommandLineRun run = CommandLineRun.of(("queues " + line + " --uri " + api.base()).split(" ", -1));
        assertThat(run.code()).as("%s: %s%s", line, run.out(), run.err()).isEqualTo(code);
        return run.out() + run.err();
    }

    /** The API for a user with these permissions. */
    static Api user(String read, String write) {
        api.put("users/limited", "{\"password\":\"p\",\"tags\":\"monitoring\"}");
        api.put(
                "permissions/%2F/limited",
                "{\"configure\":\"\",\"read\":\"%s\",\"write\":\"%s\"}".formatted(read, write));
        return api.as("limited", "p");
    }
}
