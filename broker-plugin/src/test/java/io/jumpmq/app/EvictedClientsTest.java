package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.GetResponse;
import com.rabbitmq.client.amqp.Environment;
import com.rabbitmq.client.amqp.Management;
import com.rabbitmq.client.amqp.impl.AmqpEnvironmentBuilder;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.cluster.link.FaultProxy;
import io.jumpmq.management.Api;
import jakarta.jms.JMSException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.qpid.jms.JmsConnectionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * What real clients of both protocols see when their node is cut off for longer than {@code
 * cluster.exclusive_queue_timeout}. The other nodes then <i>evict</i> it: they delete its exclusive and other temporary
 * queues.
 */
@Tag("slow")
class EvictedClientsTest {

    private final List<JumpMq> nodes = new ArrayList<>();
    private final List<FaultProxy> proxies = new ArrayList<>();

    @BeforeEach
    void startThreeNodesBehindProxies(@TempDir Path folder) throws Exception {
        Path secret = Files.writeString(folder.resolve("secret"), "known to all of these nodes");
        for (int number = 1; number <= 3; number++) {
            int port = Ports.free();
            proxies.add(new FaultProxy(
                    new InetSocketAddress("127.0.0.2", port),
                    new InetSocketAddress(InetAddress.getLoopbackAddress(), port),
                    1));
            Map<String, String> settings = Map.of(
                    "cluster.port",
                    "127.0.0.1:" + port,
                    "cluster.host",
                    "127.0.0.2",
                    "cluster.secret_file",
                    secret.toString(),
                    "cluster.exclusive_queue_timeout",
                    "500");
            String contact =
                    number == 1 ? null : "127.0.0.1:" + proxies.get(0).address().getPort();
            nodes.add(EmbeddedCluster.startNode(number, folder, settings, contact));
        }
        await().untilAsserted(() -> assertThat(run("cluster status")).doesNotContain("learner"));
    }

    @AfterEach
    void stop() {
        nodes.forEach(JumpMq::close);
        proxies.forEach(FaultProxy::close);
    }

    private String run(String command) {
        CommandLineRun run = CommandLineRun.of(
                (command + " --uri http://127.0.0.1:" + nodes.get(0).managementPort()).split(" ", -1));
        assertThat(run.code()).as(run.toString()).isZero();
        return run.out();
    }

    private void cutOffThirdNode() {
        proxies.forEach(proxy -> proxy.cut("n3"));
        List.of("n1", "n2").forEach(proxies.get(2)::cut);
    }

    private void awaitQueues(int count) {
        await().untilAsserted(() ->
                assertThat(run("ctl list_queues --silent name").lines()).hasSize(count));
    }

    @Test
    void anAmqp10DeclarationWaitsForTheEvictionOfATemporaryQueue() {
        Api.of(nodes.get(2))
                .put("queues/%2F/replies", "{\"durable\":false,\"auto_delete\":true}")
                .expect(201);
        try (Environment environment = new AmqpEnvironmentBuilder().build()) {
            Management management = environment
                    .connectionBuilder()
                    .username("guest")
                    .password("guest")
                    .host("127.0.0.1")
                    .port(nodes.get(0).port())
                    .build()
                    .management();
            cutOffThirdNode();
            management.queue("replies").autoDelete(true).declare();
        }
        assertThat(run("ctl list_queues --silent name node")).isEqualTo("replies\tn1\n");
    }

    /**
     * The queue is on the same node as its consumer, so the delivery is requeued only because the eviction closes the
     * consumer's connection.
     */
    @Test
    void anEvictionDoesNotCountAsAFailedDelivery() throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(nodes.get(2).uri());
        factory.setAutomaticRecoveryEnabled(false);
        Connection owner = factory.newConnection();
        Channel channel = owner.createChannel();
        channel.queueDeclare();
        channel.queueDeclare(
                "work", true, false, false, Map.of("x-delayed-retry-type", "all", "x-delayed-retry-min", 600_000));
        channel.basicPublish("", "work", null, new byte[0]);
        CompletableFuture<Delivery> held = new CompletableFuture<>();
        channel.basicConsume("work", (tag, delivery) -> held.complete(delivery), tag -> {});
        await().until(held::isDone);
        awaitQueues(2);

        cutOffThirdNode();
        awaitQueues(1);
        proxies.forEach(FaultProxy::mend);
        await().until(() -> !owner.isOpen());
        assertThat(owner.getCloseReason()).hasMessageContaining("exclusive queues");

        try (Connection next = factory.newConnection()) {
            Channel reader = next.createChannel();
            GetResponse again = await().until(() -> reader.basicGet("work", true), Objects::nonNull);
            assertThat(again.getEnvelope().isRedeliver()).isTrue();
            assertThat(again.getProps().getHeaders().getOrDefault("x-delivery-count", 0L))
                    .isEqualTo(0L);
        }
    }

    @Test
    void onlyOwnersOfExclusiveQueuesAreClosedWithConnectionForced() throws Exception {
        JumpMq third = nodes.get(2);
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(third.uri());
        factory.setAutomaticRecoveryEnabled(false);
        Connection owner = factory.newConnection();
        Channel channel = owner.createChannel();
        AtomicBoolean cancelled = new AtomicBoolean();
        channel.basicConsume(channel.queueDeclare().getQueue(), (tag, message) -> {}, tag -> cancelled.set(true));
        try (Connection other = factory.newConnection();
                jakarta.jms.Connection jms = new JmsConnectionFactory("amqp://127.0.0.1:" + third.port())
                        .createConnection("guest", "guest")) {
            other.createChannel().queueDeclare("shared", false, false, false, Map.of());
            CompletableFuture<JMSException> jmsFailure = new CompletableFuture<>();
            jms.setExceptionListener(jmsFailure::complete);
            jms.createSession().createTemporaryQueue();
            awaitQueues(3);

            cutOffThirdNode();
            awaitQueues(1);
            assertThat(owner.isOpen()).isTrue();
            proxies.forEach(FaultProxy::mend);

            await().until(() -> !owner.isOpen() && jmsFailure.isDone());
            AMQP.Connection.Close close =
                    (AMQP.Connection.Close) owner.getCloseReason().getReason();
            assertThat(close.getReplyCode()).isEqualTo(320);
            assertThat(close.getReplyText()).contains("exclusive queues");
            assertThat(cancelled)
                    .as("a cancel would end the consumer before recovery begins")
                    .isFalse();
            assertThat(jmsFailure.get()).hasMessageContaining("amqp:connection:forced");
            assertThat(other.createChannel().queueDeclarePassive("shared").getQueue())
                    .isEqualTo("shared");
        }
        third.close();
        awaitQueues(0);
    }
}
