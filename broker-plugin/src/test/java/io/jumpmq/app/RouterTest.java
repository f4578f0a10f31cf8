package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.MessageProperties;
import io.jumpmq.broker.runtime.MessageStore;
import io.jumpmq.cli.CommandLineRun;
import jakarta.jms.JMSContext;
import java.net.URLEncoder;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.qpid.jms.JmsConnectionFactory;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What clients and operators see of routers. */
@Tag("slow")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class RouterTest extends RouterScenario {
    @Test
    void aClientDeclaresPublishesAndConsumesThroughARouter() throws Exception {
        Channel channel = channel(router);
        channel.queueDeclare("plain", true, false, false, null);
        channel.queueBind("plain", "amq.direct", "plain");
        channel.basicPublish("amq.direct", "plain", MessageProperties.PERSISTENT_BASIC, "hello".getBytes(UTF_8));
        channel.waitForConfirmsOrDie();
        assertThat(get(node, "queues/%2F/plain").path("node").asText()).isIn("n1", "n2", "n3");

        CompletableFuture<String> received = new CompletableFuture<>();
        channel.basicConsume(
                "plain", true, (tag, delivery) -> received.complete(new String(delivery.getBody(), UTF_8)), tag -> {});

        await().until(received::isDone);
        assertThat(received.get()).isEqualTo("hello");
        assertThatThrownBy(() -> channel.queueDeclare("plain", false, false, false, null))
                .rootCause()
                .hasMessageContaining("inequivalent arg 'durable'");
    }

    @Test
    void nodesAndRoutersAllCountAMessageFromARoutersClientOnce() throws Exception {
        declareRing("counted", "classic");
        Channel channel = channel(router);
        Channel direct = channel(node);
        for (int i = 0; i < 2_000; i++) {
            channel.basicPublish("counted", "hot", null, new byte[1]);
            // A new binding changes the catalog, so the router and the node check the routes of the messages in flight
            // again. That must not count those messages twice.
            if (i % 200 == 0) {
                direct.queueBind("counted0", "amq.direct", "counted" + i);
            }
        }
        channel.waitForConfirmsOrDie();
        for (JumpMq at : List.of(node, router, otherRouter)) {
            await().untilAsserted(() -> {
                JsonNode ring = get(at, "rings/%2F/counted");
                assertThat(ring.get("unanswered_nodes")).isEmpty();
                assertThat(ring.path("routed").asInt()).isEqualTo(2_000);
                assertThat(ring.at("/hot_keys/0/key").asText()).isEqualTo("hot");
                assertThat(get(at, "exchanges/%2F/counted")
                                .at("/message_stats/publish_in")
                                .asInt())
                        .isEqualTo(2_000);
            });
        }
        assertThat(get(node, "nodes")).hasSize(3);
        assertThat(get(node, "vhosts/%2F").path("cluster_state")).hasSize(3);
        assertThat(get(node, "overview").path("listeners").findValuesAsText("node"))
                .containsOnly("n1", "n2", "n3");
    }

    @Test
    void aNodeListsAndClosesTheClientsOfARouter() throws Exception {
        Channel channel = channel(router);
        channel.queueDeclare("listed", true, false, false, null);
        channel.basicConsume("listed", true, (tag, delivery) -> {}, tag -> {});
        await().until(() -> get(node, "overview").at("/object_totals/consumers").asInt() == 1);
        JsonNode consumers =
                await().until(() -> get(node, "queues/%2F/listed").path("consumer_details"), all -> all.size() == 1);
        String name = consumers.at("/0/channel_details/connection_name").asText();
        String path = "connections/" + URLEncoder.encode(name, UTF_8).replace("+", "%20");
        assertThat(get(node, path).path("node").asText()).isEqualTo("r1");
        assertThat(api(node, "DELETE", path, "").statusCode()).isEqualTo(204);
        await().until(() -> !channel.isOpen());
    }

    @Test
    void aRoutersMetricsStateItsRole() throws Exception {
        assertThat(ask(router.prometheusPort(), "GET", "/metrics", "").body())
                .contains("rabbitmq_identity_info{jumpmq_role=\"router\"");
    }

    @Test
    void amqp10WorksThroughARouter() throws Exception {
        channel(router).queueDeclare("jms", true, false, false, null);
        try (JMSContext jms =
                new JmsConnectionFactory("amqp://127.0.0.1:" + router.port()).createContext("guest", "guest")) {
            jms.createProducer().send(jms.createQueue("/queues/jms"), "hello");

            assertThat(jms.createConsumer(jms.createQueue("/queues/jms")).receiveBody(String.class, 60_000))
                    .isEqualTo("hello");
        }
    }

    @Test
    void anExclusiveQueueLivesOnANodeAndEndsWithItsConnection() throws Exception {
        Channel owner = channel(router);
        String queue = owner.queueDeclare().getQueue();
        owner.queueBind(queue, "amq.fanout", "");
        owner.basicPublish("", queue, null, new byte[1]);
        owner.waitForConfirmsOrDie();
        assertThat(owner.basicGet(queue, true)).isNotNull();
        for (JumpMq other : List.of(router, node)) {
            assertThatThrownBy(() -> channel(other).basicGet(queue, true))
                    .rootCause()
                    .hasMessageContaining("RESOURCE_LOCKED");
        }

        owner.getConnection().close();

        await().until(() -> api(node, "GET", "queues/%2F/" + queue, "").statusCode() == 404);
    }

    @Test
    void aDirectReplyReachesAClientOfARouter() throws Exception {
        for (JumpMq at : List.of(node, otherRouter)) {
            Channel server = channel(at);
            String requests = server.queueDeclare("", false, false, true, null).getQueue();
            server.basicConsume(
                    requests,
                    true,
                    (tag, request) ->
                            server.basicPublish("", request.getProperties().getReplyTo(), null, new byte[1]),
                    tag -> {});
            Channel client = channel(router);
            client.queueDeclare("sync", false, false, false, null);
            CompletableFuture<Void> reply = new CompletableFuture<>();
            client.basicConsume("amq.rabbitmq.reply-to", true, (tag, delivery) -> reply.complete(null), tag -> {});

            client.basicPublish(
                    "",
                    requests,
                    MessageProperties.BASIC
                            .builder()
                            .replyTo("amq.rabbitmq.reply-to")
                            .build(),
                    new byte[1]);

            await().until(reply::isDone);
        }
    }

    @Test
    void theRingSetCommandWaitsForRoutersAndNamesThoseThatLackTheNewEpoch() throws Exception {
        declareRing("awaited", "classic");
        assertThat(run("ring", "set", "awaited", "awaited0=2", "--yes", "--await-routers", "all")
                        .out())
                .contains("2 of 2 routers have epoch");

        freezeCatalog();
        CommandLineRun half = run("ring", "set", "awaited", "awaited0=3", "--yes", "--await-routers", "50%");
        CommandLineRun all =
                run("ring", "set", "awaited", "awaited0=3", "--await-routers", "all", "--await-timeout", "0");

        assertThat(half.code()).isZero();
        assertThat(half.out()).contains("1 of 2 routers", "missing on r1");
        assertThat(all.code()).isEqualTo(1);
        assertThat(all.err()).contains("timed out", "missing on r1");
        assertThat(run("ring", "set", "awaited", "awaited0=4", "--await-routers", "101%")
                        .code())
                .isEqualTo(2);
    }

    @Test
    void aRouterThatIsCutOffBlocksPublishersFailsItsHealthCheckAndRecovers() throws Exception {
        CapturedLog log = new CapturedLog("jumpmq.cluster");
        Channel channel = channel(router);
        channel.queueDeclare("blocked", true, false, false, null);
        CompletableFuture<String> reason = new CompletableFuture<>();
        channel.getConnection().addBlockedListener(reason::complete, () -> {});
        freezeCatalog();

        await().until(() ->
                api(router, "GET", "health/checks/ready-to-serve-clients", "").statusCode() == 503);
        channel.basicPublish("", "blocked", null, new byte[1]);
        await().until(reason::isDone);
        assertThat(reason.get()).contains("cannot reach a cluster node");
        await().until(() -> !get(node, "routers").get(0).path("state").asText().equals("alive"));
        assertThat(get(node, "overview").path("unanswered_nodes"))
                .map(JsonNode::asText)
                .contains("r1");
        try (log) {
            await().until(() -> log.lines().stream().anyMatch(line -> line.matches("WARN Router 'r1' at .* is down")));
        }

        thaw.complete(null);
        channel.waitForConfirmsOrDie();
        assertThat(drain(channel, "blocked")).hasSize(1);
        await().untilAsserted(() -> assertThat(api(router, "GET", "health/checks/ready-to-serve-clients", "")
                        .statusCode())
                .isEqualTo(200));
        await().until(() -> get(node, "routers").findValuesAsText("state").equals(List.of("alive", "alive")));
    }

    @Test
    void aNodesAlarmBlocksItsPublishersAndFailsTheRoutersHealthCheck() throws Exception {
        channel(node).queueDeclare("alarmed", true, false, false, null);
        Channel channel = channel(router);
        channel.queueDeclare("alarmed", true, false, false, null);
        CompletableFuture<String> reason = new CompletableFuture<>();
        channel.getConnection().addBlockedListener(reason::complete, () -> {});
        MessageStore store = node.running().node().broker().store();

        store.limitDisk(1L << 60);
        try {
            await().until(() -> api(router, "GET", "health/checks/alarms", "").statusCode() == 503);
            assertThat(get(router, "health/checks/alarms").path("alarms").findValuesAsText("node"))
                    .containsExactly("n1");
            await().until(() -> {
                channel.basicPublish("", "alarmed", null, new byte[1]);
                return reason.isDone();
            });
            assertThat(reason.get()).isEqualTo("low on disk on node n1");
        } finally {
            store.limitDisk(1);
        }

        channel.waitForConfirmsOrDie();
        await().until(() -> api(router, "GET", "health/checks/alarms", "").statusCode() == 200);
    }

    @Test
    void usersAndPermissionsAreThoseOfTheCluster() throws Exception {
        api(node, "PUT", "users/app", "{\"password\":\"guest\",\"tags\":\"\"}");
        api(router, "PUT", "permissions/%2F/app", "{\"configure\":\"\",\"write\":\"\",\"read\":\".*\"}");
        Channel channel = channel(router, "app");
        Connection connection = channel.getConnection();
        assertThatThrownBy(() -> channel.queueDeclare("refused", true, false, false, null))
                .rootCause()
                .hasMessageContaining("ACCESS_REFUSED");

        api(node, "DELETE", "users/app", "");

        await().until(() -> !connection.isOpen());
    }

    @Test
    void operatorsSeeTheRoutersButNotOneThatHasStopped() throws Exception {
        try (JumpMq third = startRouter("r3")) {
            for (JumpMq at : List.of(nodes.get(1), third)) {
                await().untilAsserted(() -> assertThat(get(at, "routers"))
                        .extracting(one -> Stream.of("name", "state", "region", "lag")
                                .map(field -> one.path(field).asText())
                                .toList())
                        .containsExactly(
                                List.of("r1", "alive", "site", "0"),
                                List.of("r2", "alive", "site", "0"),
                                List.of("r3", "alive", "site", "0")));
            }
            assertThat(get(node, "nodes")).hasSize(3);
            await().untilAsserted(() -> assertThat(
                            ask(node.prometheusPort(), "GET", "/metrics", "").body())
                    .contains("jumpmq_routers{state=\"alive\"} 3", "jumpmq_gossip_backlog"));
        }

        await().until(() -> get(node, "routers").findValuesAsText("name").equals(List.of("r1", "r2")));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"overview", "nodes", "queues", "connections", "exchanges", "rings", "cluster", "definitions"})
    void aRouterServesTheApi(String path) throws Exception {
        assertThat(api(router, "GET", path, "").statusCode()).isEqualTo(200);
    }

    @Test
    void aChangeTooLargeForADatagramReachesTheRouters() throws Exception {
        channel(node).exchangeDeclare("large", "fanout", true, false, Map.of("note", "x".repeat(5_000)));

        await().until(() ->
                otherRouter.running().node().broker().catalog().vhost("/").exchange("large") != null);
    }

    @Test
    void aRouterLoadsACatalogSnapshotIfTheNodesNoLongerHaveTheChangesItMissed() throws Exception {
        Channel direct = channel(node);
        direct.exchangeDeclare("replaced", "fanout", true);
        channel(router).exchangeDeclare("replaced", "fanout", true);
        freezeCatalog();
        direct.exchangeDelete("replaced");
        for (int i = 0; i < 24; i++) {
            direct.exchangeDeclare("filler" + i, "fanout", true, false, Map.of("note", "x".repeat(100_000)));
        }
        thaw.complete(null);

        await().until(() -> api(router, "GET", "exchanges/%2F/filler23", "").statusCode() == 200);
        assertThat(api(router, "GET", "exchanges/%2F/replaced", "").statusCode())
                .isEqualTo(404);
    }

    @Test
    @Order(Order.DEFAULT + 1) // This test runs last, because the node that it stops stays down.
    void whenItsUplinkNodeStopsARouterClosesOnlyConnectionsWithExclusiveQueues() throws Exception {
        Channel owner = channel(router);
        String exclusive = owner.queueDeclare().getQueue();
        Channel publisher = channel(router);
        publisher.queueDeclare("survivor", true, false, false, Map.of("x-queue-type", "quorum"));
        await().until(() -> get(router, "queues/%2F/survivor").path("in_sync").size() == 3);
        String uplink = get(node, "queues/%2F/" + exclusive).path("node").asText();
        CompletableFuture<Void> stopped =
                CompletableFuture.runAsync(nodes.get(Integer.parseInt(uplink.substring(1)) - 1)::close);

        int published = 0;
        for (; !stopped.isDone() || published < 10; published++) {
            publisher.basicPublish("", "survivor", MessageProperties.PERSISTENT_BASIC, new byte[1]);
            publisher.waitForConfirmsOrDie();
        }

        await().until(() -> !owner.isOpen());
        assertThat(publisher
                        .queueDeclare("survivor", true, false, false, Map.of("x-queue-type", "quorum"))
                        .getMessageCount())
                .isEqualTo(published);
    }
}
