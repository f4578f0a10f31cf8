package io.jumpmq.app;

import static io.jumpmq.app.WaitDrainedTest.setAndCheck;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.MessageProperties;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.management.Api;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code ring set --wait-drained} on three nodes and a router. {@code DrainProbeTest} simulates crashes. */
@Tag("slow")
class WaitDrainedClusterTest {
    @TempDir
    Path folder;

    private final List<JumpMq> brokers = new ArrayList<>();
    private final List<Connection> connections = new ArrayList<>();
    private final CompletableFuture<Void> thaw = new CompletableFuture<>();

    @AfterEach
    void stop() {
        thaw.complete(null);
        connections.forEach(Connection::abort);
        brokers.forEach(JumpMq::close);
    }

    @Test
    void waitDrainedWorksDespiteAStaleRouterAndALeaderChangeButFailsIfANodeIsDown() throws Exception {
        Path secret = folder.resolve("secret");
        brokers.addAll(EmbeddedCluster.start(3, folder, Map.of("cluster.secret_file", secret.toString())));
        JumpMq asked = brokers.get(0);
        JumpMq leader = brokers.get(2);
        JumpMq router = EmbeddedRouter.builder("r1", EmbeddedCluster.address(asked), secret)
                .management(0)
                .start();
        brokers.add(0, router);
        Channel atLeader = channel(leader);
        atLeader.exchangeDeclare("x", "x-consistent-hash", true);
        atLeader.queueDeclare("old", true, false, false, Map.of("x-queue-type", "quorum"));
        atLeader.queueDeclare("stranded", true, false, false, null);
        atLeader.queueBind("old", "x", "1");
        Channel direct = channel(asked);
        direct.queueDeclare("new", true, false, false, null);
        Channel viaRouter = channel(router);
        // The reply to this declaration brings the router's copy of the catalog up to date.
        viaRouter.exchangeDeclare("x", "x-consistent-hash", true);
        publish(viaRouter, 3);
        publish(direct, 2);

        router.running().node().broker().commands().loop().submit(CompletableFuture::join, thaw);
        assertThat(setAndCheck(asked, "x", "old=0", "new=1").err()).contains("timed out", "up to 5 in queue old");
        String marks =
                Api.of(asked).get("rings/%2F/x/history/3/marks").expect(200).text();
        viaRouter.basicPublish("x", "routed by the old ring", null, new byte[0]);
        thaw.complete(null);
        viaRouter.waitForConfirmsOrDie();
        assertThat(direct.messageCount("old")).isEqualTo(5);
        assertThat(setAndCheck(router, "x", "old=0", "new=1").err()).contains("timed out", "up to 5 in queue old");

        leader.close();
        await().until(() -> drained(asked, marks).contains("\"messages\":5"));
        direct.queuePurge("old");
        await().untilAsserted(() -> assertThat(drained(asked, marks)).contains("\"drained\":true"));

        assertThat(drained(asked, "{\"queues\": [{\"name\": \"stranded\", \"position\": 0}]}"))
                .contains("unreachable", "\"drained\":false");
        CommandLineRun repeated = setAndCheck(asked, "x", "old=0", "new=1");
        assertThat(repeated.code()).isEqualTo(3);
        assertThat(repeated.err()).contains("node 'n3' is not responding", "The change is in effect");
        CommandLineRun another = setAndCheck(asked, "x", "old=1");
        assertThat(another.code()).isEqualTo(3);
        assertThat(another.err()).contains("node 'n3' is not responding", "the ring is unchanged");
    }

    private static String drained(JumpMq at, String marks) {
        return Api.of(at).post("rings/%2F/x/drained", marks).expect(200).text();
    }

    private Channel channel(JumpMq at) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(at.uri());
        factory.setAutomaticRecoveryEnabled(false);
        Connection connection = factory.newConnection();
        connections.add(connection);
        Channel channel = connection.createChannel();
        channel.confirmSelect();
        return channel;
    }

    private static void publish(Channel channel, int count) throws Exception {
        for (int i = 0; i < count; i++) {
            channel.basicPublish("x", "key-" + i, MessageProperties.PERSISTENT_BASIC, new byte[0]);
        }
        channel.waitForConfirmsOrDie();
    }
}
