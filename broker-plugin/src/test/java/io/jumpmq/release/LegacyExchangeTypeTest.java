package io.jumpmq.release;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.amqp.Environment;
import com.rabbitmq.client.amqp.Publisher;
import com.rabbitmq.client.amqp.impl.AmqpEnvironmentBuilder;
import io.jumpmq.app.JumpMq;
import java.io.ByteArrayOutputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * An exchange type that was compiled against the release at commit 755b374 works on the class path of an embedded
 * broker.
 */
@Tag("slow")
class LegacyExchangeTypeTest {
    private static final Path RELEASES = Path.of("src/test/resources/releases");
    private static final List<String> QUEUES = List.of("a", "b");

    @TempDir
    static Path plugin;

    @TempDir
    Path data;

    private final ClassLoader original = Thread.currentThread().getContextClassLoader();
    private URLClassLoader classPath;
    private JumpMq broker;
    private Connection connection;
    private Channel channel;

    @BeforeAll
    static void compileAgainstTheRelease() throws Exception {
        compile(RELEASES.resolve("755b374-api.jar").toString(), plugin);
        Path services = Files.createDirectories(plugin.resolve("META-INF/services"));
        Files.writeString(services.resolve("io.jumpmq.broker.exchange.ExchangeType"), "com.example.RegionExchange");
    }

    private static void compile(String against, Path into) throws Exception {
        Path source = Files.copy(RELEASES.resolve("RegionExchange.java.txt"), into.resolve("RegionExchange.java"));
        ByteArrayOutputStream errors = new ByteArrayOutputStream();
        int code = ToolProvider.getSystemJavaCompiler()
                .run(null, errors, errors, "-proc:none", "-cp", against, "-d", into.toString(), source.toString());
        assertThat(code).as(errors.toString(StandardCharsets.UTF_8)).isZero();
    }

    @BeforeEach
    void declare() throws Exception {
        classPath = new URLClassLoader(new URL[] {plugin.toUri().toURL()}, original);
        Thread.currentThread().setContextClassLoader(classPath);
        start();
        channel.exchangeDeclare("regions", "x-region", true, false, Map.of("header", "region"));
        for (String queue : QUEUES) {
            channel.queueDeclare(queue, true, false, false, Map.of());
        }
        channel.queueBind("a", "regions", "north");
        channel.queueBind("b", "regions", "south", Map.of("also", List.of("north", "east")));
    }

    private void start() throws Exception {
        broker = JumpMq.builder().host("127.0.0.1").port(0).dataDirectory(data).start();
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(broker.uri());
        factory.setAutomaticRecoveryEnabled(false);
        connection = factory.newConnection();
        channel = connection.createChannel();
        channel.confirmSelect();
    }

    @AfterEach
    void stop() throws Exception {
        Thread.currentThread().setContextClassLoader(original);
        connection.abort();
        broker.close();
        classPath.close();
    }

    private List<String> destinations(String region) throws Exception {
        AMQP.BasicProperties properties = new AMQP.BasicProperties.Builder()
                .headers(Map.of("region", region))
                .build();
        channel.basicPublish("regions", "", properties, new byte[0]);
        channel.waitForConfirmsOrDie();
        return queuesWithAMessage();
    }

    private List<String> queuesWithAMessage() throws Exception {
        List<String> found = new ArrayList<>();
        for (String queue : QUEUES) {
            if (channel.basicGet(queue, true) != null) {
                found.add(queue);
            }
        }
        return found;
    }

    @Test
    void aLegacyTypeRoutesByHeadersAndBindingArguments() throws Exception {
        assertThat(destinations("north")).containsExactly("a", "b");
        assertThat(destinations("east")).containsExactly("b");
        assertThat(destinations("west")).isEmpty();
    }

    @Test
    void aLegacyTypeReadsTheHeadersOfAnAmqp10Message() throws Exception {
        try (Environment environment = new AmqpEnvironmentBuilder().build();
                com.rabbitmq.client.amqp.Connection sender = environment
                        .connectionBuilder()
                        .host("127.0.0.1")
                        .port(broker.port())
                        .username("guest")
                        .password("guest")
                        .build()) {
            Publisher publisher = sender.publisherBuilder().exchange("regions").build();
            CompletableFuture<Publisher.Status> settled = new CompletableFuture<>();
            publisher.publish(
                    publisher.message(new byte[1]).property("region", "east"),
                    context -> settled.complete(context.status()));
            assertThat(settled.get()).isEqualTo(Publisher.Status.ACCEPTED);
        }
        assertThat(queuesWithAMessage()).containsExactly("b");
    }

    @Test
    void aLegacyTypesErrorsReachTheClientWithTheirReplyCodes() throws Exception {
        assertThatThrownBy(() -> connection.createChannel().exchangeDeclare("other", "x-region"))
                .rootCause()
                .hasMessageContaining("PRECONDITION_FAILED - the argument 'header' is missing");
        assertThatThrownBy(() -> connection.createChannel().queueBind("a", "regions", ""))
                .rootCause()
                .hasMessageContaining("NOT_FOUND - no such region");
        assertThatThrownBy(() -> {
                    channel.basicPublish("regions", "key", null, new byte[0]);
                    channel.waitForConfirms();
                })
                .hasMessageContaining("PRECONDITION_FAILED - no region in key");
    }

    @Test
    void aLegacyTypeRoutesByTheNewestBindingOfEachDestination() throws Exception {
        channel.queueBind("a", "regions", "west");
        channel.queueBind("a", "regions", "centre");
        channel.queueUnbind("a", "regions", "west");
        assertThat(destinations("centre")).containsExactly("a");
        assertThat(destinations("north")).containsExactly("b");

        channel.queueUnbind("a", "regions", "centre");
        assertThat(destinations("north")).containsExactly("a", "b");
        assertThat(destinations("centre")).isEmpty();
    }

    @Test
    void aLegacyTypesSnapshotSurvivesRestarts() throws Exception {
        channel.queueUnbind("a", "regions", "north");
        // The first restart replays the journal, and the second reads the snapshot.
        for (int restart = 0; restart < 2; restart++) {
            connection.close();
            broker.close();
            start();
            assertThat(destinations("west")).containsExactly("a");
            assertThat(destinations("south")).containsExactly("b");
        }
    }

    @Test
    void aLegacyTypesSourceStillCompiles(@TempDir Path classes) throws Exception {
        compile(System.getProperty("java.class.path"), classes);
    }
}
