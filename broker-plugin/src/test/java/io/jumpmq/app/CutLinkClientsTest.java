package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.cluster.link.FaultProxy;
import io.jumpmq.management.Api;
import jakarta.jms.JMSException;
import jakarta.jms.MessageProducer;
import jakarta.jms.Session;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.qpid.jms.JmsConnectionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what real clients and health checks see while the links between nodes are cut. */
@Tag("slow")
class CutLinkClientsTest {
    private static final String ISOLATED = "links to most of its cluster are down";

    private final List<JumpMq> nodes = new ArrayList<>();
    private final List<FaultProxy> proxies = new ArrayList<>();
    private final List<Connection> connections = new ArrayList<>();
    private Path secret;

    @BeforeEach
    void startThreeNodesBehindProxies(@TempDir Path folder) throws Exception {
        secret = folder.resolve("secret");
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
                    secret.toString());
            nodes.add(EmbeddedCluster.startNode(
                    number, folder, settings, number == 1 ? null : EmbeddedCluster.address(nodes.get(0))));
        }
        EmbeddedCluster.awaitVoters(nodes);
    }

    @AfterEach
    void stop() {
        proxies.forEach(FaultProxy::mend);
        connections.forEach(Connection::abort);
        nodes.forEach(JumpMq::close);
        proxies.forEach(FaultProxy::close);
    }

    private Channel channel(JumpMq at) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(at.uri());
        factory.setAutomaticRecoveryEnabled(false);
        Connection connection = factory.newConnection();
        connections.add(connection);
        return connection.createChannel();
    }

    private void cut(int one, int other) {
        proxies.get(one - 1).cut("n" + other);
        proxies.get(other - 1).cut("n" + one);
    }

    private static int readiness(JumpMq of) throws Exception {
        return RouterScenario.ask(of.prometheusPort(), "GET", "/health/ready", "")
                .statusCode();
    }

    private static void expectClose(Channel channel, String reason) {
        Connection connection = channel.getConnection();
        await().until(() -> !connection.isOpen());
        AMQP.Connection.Close close =
                (AMQP.Connection.Close) connection.getCloseReason().getReason();
        assertThat(close.getReplyCode()).isEqualTo(320);
        assertThat(close.getReplyText()).contains(reason, "connect to another node");
    }

    @Test
    void aNodeThatIsCutOffFromTheLeaderClosesItsClientsUntilTheLinkHeals() throws Exception {
        Channel cutOff = channel(nodes.get(1));
        Channel bystander = channel(nodes.get(0));
        cut(1, 2);
        expectClose(cutOff, "link to node 'n1' is down");
        assertThat(readiness(nodes.get(1))).isEqualTo(503);
        assertThat(readiness(nodes.get(0))).isEqualTo(200);

        proxies.forEach(FaultProxy::mend);
        await().until(() -> readiness(nodes.get(1)) == 200);
        assertThat(bystander.isOpen()).isTrue();
    }

    /** The queue fails over to n2, and n3 cannot follow n2 until a new catalog leader has told it of the failover. */
    @Test
    void aQueueIsShownAsRunningOnlyOnceItsLastFollowerCanLearnOfTheNewLeader() throws Exception {
        channel(nodes.get(2))
                .queueDeclare(
                        "q", true, false, false, Map.of("x-queue-type", "quorum", "x-quorum-initial-group-size", 1));
        Api api = Api.of(nodes.get(1));
        api.post("queues/quorum/%2F/q/replicas/add", "{\"node\":\"n2\"}").expect(204);
        await().until(() -> api.get("queues/%2F/q").json().path("in_sync").size() == 2);

        cut(1, 3);
        await().until(() -> {
            JsonNode queue = api.get("queues/%2F/q").json();
            return queue.path("node").asText().equals("n2")
                    && queue.path("state").asText().equals("running");
        });

        assertThat(api.get("cluster").json().path("nodes"))
                .filteredOn(member -> member.path("role").asText().equals("leader"))
                .extracting(member -> member.path("name").asText())
                .containsExactly("n2");
        Channel publisher = channel(nodes.get(1));
        publisher.confirmSelect();
        publisher.basicPublish("", "q", null, new byte[0]);
        publisher.waitForConfirmsOrDie(30_000);
    }

    @Test
    void aNodeClosesTheClientsOfAClassicQueueWhoseNodeItCannotReach() throws Exception {
        channel(nodes.get(1)).queueDeclare("q", true, false, false, Map.of());
        Channel consumer = channel(nodes.get(0));
        CompletableFuture<String> cancel = new CompletableFuture<>();
        consumer.basicConsume("q", (tag, message) -> {}, cancel::complete);
        Channel publisher = channel(nodes.get(0));
        publisher.confirmSelect();
        Channel withoutConfirms = channel(nodes.get(0));
        try (jakarta.jms.Connection jms = new JmsConnectionFactory(
                        "amqp://127.0.0.1:" + nodes.get(0).port())
                .createConnection("guest", "guest")) {
            List<JMSException> failures = new CopyOnWriteArrayList<>();
            jms.setExceptionListener(failures::add);
            Session session = jms.createSession();
            session.createConsumer(session.createQueue("/queues/q"));
            cut(1, 2);
            publisher.basicPublish("", "q", null, new byte[0]);

            expectClose(consumer, "link to node 'n2' is down");
            expectClose(publisher, "link to node 'n2' is down");
            withoutConfirms.basicPublish("", "q", null, new byte[0]);
            expectClose(withoutConfirms, "link to node 'n2' is down");
            await().until(() -> failures.toString().contains("link to node 'n2' is down"));
        }
        assertThat(cancel).as("a cancelled consumer would not be recovered").isNotDone();
        channel(nodes.get(2)).queueDeclarePassive("q");
    }

    @Test
    void aRouterThatCannotReachARunningNodeClosesItsClientsUntilTheLinkHeals() throws Exception {
        channel(nodes.get(1)).queueDeclare("q", true, false, false, Map.of("x-queue-type", "quorum"));
        try (JumpMq router = EmbeddedRouter.builder("r", EmbeddedCluster.address(nodes.get(0)), secret)
                .prometheus(0)
                .start()) {
            Channel client = channel(router);
            proxies.get(1).cut("r");
            expectClose(client, "link to node 'n2' is down");
            assertThat(readiness(router)).isEqualTo(503);

            proxies.get(1).mend();
            await().until(() -> readiness(router) == 200);
            channel(router).queueDeclarePassive("q");
        }
    }

    /**
     * Declares a quorum queue with this boolean argument set to true, and returns a channel that holds one
     * unacknowledged delivery from that queue.
     */
    private Channel holder(JumpMq at, String argument) throws Exception {
        Channel holder = channel(at);
        holder.queueDeclare(argument, true, false, false, Map.of("x-queue-type", "quorum", argument, true));
        CompletableFuture<Object> delivery = new CompletableFuture<>();
        holder.basicConsume(argument, (tag, message) -> delivery.complete(message), tag -> {});
        holder.basicPublish("", argument, null, new byte[0]);
        await().until(delivery::isDone);
        return holder;
    }

    @Test
    void anIsolatedNodeClosesTheClientsOfReplicatedQueuesAndStillServesItsClassicQueue() throws Exception {
        Channel local = channel(nodes.get(2));
        local.queueDeclare("own", true, false, false, Map.of());
        local.confirmSelect();
        Channel holder = holder(nodes.get(2), "x-elastic");
        Channel active = holder(nodes.get(2), "x-single-active-consumer");
        Channel publisher = channel(nodes.get(2));
        publisher.basicPublish("", "x-elastic", null, new byte[0]);
        try (jakarta.jms.Connection jms = new JmsConnectionFactory(
                        "amqp://127.0.0.1:" + nodes.get(2).port())
                .createConnection("guest", "guest")) {
            List<JMSException> failures = new CopyOnWriteArrayList<>();
            jms.setExceptionListener(failures::add);
            Session session = jms.createSession();
            session.createConsumer(session.createQueue("/queues/x-single-active-consumer"));

            cut(1, 3);
            cut(2, 3);
            expectClose(holder, "cluster"); // Its keys may be in doubt before its node counts as isolated.
            expectClose(active, "cluster");
            expectClose(publisher, ISOLATED);
            await().until(() -> failures.toString().contains(ISOLATED));
        }
        Channel late = channel(nodes.get(2));
        late.basicPublish("", "x-elastic", null, new byte[0]);
        expectClose(late, ISOLATED);
        try (jakarta.jms.Connection jms = new JmsConnectionFactory(
                        "amqp://127.0.0.1:" + nodes.get(2).port())
                .createConnection("guest", "guest")) {
            Session session = jms.createSession();
            MessageProducer anonymous = session.createProducer(null);
            assertThatThrownBy(() ->
                            anonymous.send(session.createQueue("/queues/x-elastic"), session.createTextMessage("late")))
                    .hasMessageContaining(ISOLATED);
        }
        local.basicPublish("", "own", null, new byte[0]);
        local.waitForConfirmsOrDie();
        assertThat(channel(nodes.get(2)).basicGet("own", true)).isNotNull();
        assertThat(readiness(nodes.get(2))).isEqualTo(200);
    }

    @Test
    void anIsolatedNodeWithoutAClassicQueueIsOutOfServiceUntilALinkHeals() throws Exception {
        Channel idle = channel(nodes.get(2));
        cut(1, 3);
        cut(2, 3);
        expectClose(idle, ISOLATED);
        assertThat(readiness(nodes.get(2))).isEqualTo(503);

        proxies.forEach(FaultProxy::mend);
        await().until(() -> readiness(nodes.get(2)) == 200);
    }
}
