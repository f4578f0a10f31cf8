package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.assertj.core.api.Assertions.within;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.app.EmbeddedCluster;
import io.jumpmq.app.JumpMq;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.testing.Timeouts;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.ClassOrderer;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestClassOrder;
import org.junit.jupiter.api.io.TempDir;

/** A ring over three nodes, before and after n3 stops: q1 on n1 and q2 on n2 have weight 1, q3 on n3 has weight 2. */
@TestClassOrder(ClassOrderer.OrderAnnotation.class)
@Tag("slow")
class RingOutageTest {
    private static final String RING = "rings/%2F/orders";
    private static final List<JumpMq> NODES = new ArrayList<>();
    private static final List<Channel> CHANNELS = new ArrayList<>();

    /**
     * Starts the cluster, and publishes the keys 0 to 999 through n1, the keys 500 to 1499 through n2, and one key
     * 2,000 times through n3.
     */
    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        NODES.addAll(EmbeddedCluster.start(
                3,
                folder,
                Map.of("cluster.secret_file", folder.resolve("secret").toString(), "cluster.await", "all")));
        for (JumpMq node : NODES) {
            ConnectionFactory factory = new ConnectionFactory();
            factory.setUri(node.uri());
            factory.setAutomaticRecoveryEnabled(false);
            Channel channel = factory.newConnection().createChannel();
            CHANNELS.add(channel);
            channel.confirmSelect();
            channel.exchangeDeclare("orders", "x-consistent-hash", true);
            String queue = "q" + CHANNELS.size();
            channel.queueDeclare(queue, true, false, false, null);
            channel.queueBind(queue, "orders", queue.equals("q3") ? "2" : "1");
        }
        CHANNELS.get(2).queueDeclare("spare", true, false, false, null);
        CHANNELS.get(0).exchangeDeclare("empty", "x-consistent-hash", true);
        CHANNELS.get(0).basicQos(3);
        CHANNELS.get(0).basicConsume("q2", false, (tag, delivery) -> {}, tag -> {});
        for (int i = 0; i < 1000; i++) {
            publish(0, "orders", "key-" + i);
            publish(1, "orders", "key-" + (500 + i));
            publish(2, "orders", "vip");
            publish(2, "orders", "vip");
        }
        for (int node : List.of(1, 2)) { // The ring returns these, so it has no problem.
            CHANNELS.get(node).basicPublish("empty", "key", true, null, new byte[1]);
        }
        for (Channel channel : CHANNELS) {
            channel.waitForConfirmsOrDie(Timeouts.MILLIS);
        }
    }

    @AfterAll
    static void stop() {
        CHANNELS.forEach(channel -> channel.getConnection().abort());
        NODES.forEach(JumpMq::close);
    }

    private static void publish(int node, String exchange, String key) throws Exception {
        CHANNELS.get(node).basicPublish(exchange, key, null, new byte[1]);
    }

    private static JsonNode get(int node, String path) {
        return Api.of(NODES.get(node)).get(path).expect(200).json();
    }

    private static CommandLineRun run(String line) {
        return CommandLineRun.of(
                (line + " --uri http://127.0.0.1:" + NODES.get(0).managementPort()).split(" ", -1));
    }

    private static double downRatio(String exchange) throws Exception {
        return Scrape.of(NODES.get(0).prometheusPort(), "/metrics")
                .value("jumpmq_ring_down_ratio", Map.of("vhost", "/", "exchange", exchange));
    }

    private static List<String> column(JsonNode ring, String field) {
        return ring.path("destinations")
                .valueStream()
                .map(destination -> destination.path(field).asText())
                .toList();
    }

    @Nested
    @Order(1)
    class WithAllNodes {
        @Test
        void everyNodeReportsTheCountsOfTheWholeCluster() {
            for (int node = 0; node < 3; node++) {
                for (String path : List.of(RING, RING + "/uniformity")) {
                    JsonNode ring = get(node, path);
                    assertThat(ring.path("routed").asInt()).isEqualTo(4000);
                    assertThat(ring.path("distinct_keys").asInt()).isEqualTo(1501);
                    assertThat(ring.path("verdict").asText()).isEqualTo("uniform");
                    assertThat(ring.get("unanswered_nodes")).isEmpty();
                    assertThat(ring.at("/hot_keys/0/key").asText()).isEqualTo("vip");
                    // Each node lets its earlier messages fade at its own moments. One node alone would report 0 or 1.
                    assertThat(ring.at("/hot_keys/0/share").asDouble()).isCloseTo(0.5, within(0.05));
                }
                assertThat(get(node, "rings/%2F/empty").path("unroutable").asInt())
                        .isEqualTo(2);
            }
        }

        @Test
        void destinationsHaveTheirNodeStateBacklogAndConsumers() throws Exception {
            JsonNode ring = get(2, RING);
            assertThat(column(ring, "node")).containsExactly("n1", "n2", "n3");
            assertThat(column(ring, "state")).containsOnly("running");
            assertThat(column(ring, "messages")).isEqualTo(column(ring, "routed"));
            assertThat(column(ring, "messages_unacknowledged")).containsExactly("0", "3", "0");
            assertThat(column(ring, "consumers")).containsExactly("0", "1", "0");
            assertThat(ring.get("down_share").asDouble()).isZero();
            assertThat(downRatio("orders")).isZero();
        }

        @Test
        void everyNodeListsTheBacklogOfTheWholeRing() {
            for (int node = 0; node < 3; node++) {
                JsonNode listed = get(node, "rings?name=orders").path(0);
                assertThat(listed.path("messages").asInt()).isEqualTo(4000);
                assertThat(listed.get("incomplete")).isEmpty();
            }
        }

        @Test
        void commandsPrintNoOutageWarningWhileAllNodesAreUp() {
            assertThat(run("ring show orders").out())
                    .containsPattern("q2 +n2 +running +\\d+ +3 +1\n")
                    .contains("4,000 routed, 0 unroutable", "the load is uneven: q2")
                    .containsPattern("hot key       vip: (4[5-9]|5[0-4])\\.\\d%")
                    .doesNotContain("are down", "DOWN", "incomplete");
            assertThat(run("ring preview orders spare=4").err()).isEmpty();
            JsonNode check = Api.json(run("ring check orders --format json").out());
            assertThat(check.path("verdict").asText()).isEqualTo("same");
            assertThat(check.path("down")).isEmpty();
        }
    }

    @Nested
    @Order(2)
    class WithANodeDown {
        @BeforeAll
        static void stopTheThirdNode() {
            NODES.remove(2).close();
            await().until(() -> !get(0, "nodes/n1").path("partitions").isEmpty());
        }

        @Test
        void theRingReportsDownDestinationsAndTheNodesWhoseCountsAreMissing() throws Exception {
            JsonNode ring = get(0, RING);
            assertThat(ring.path("down_share").asDouble()).isEqualTo(0.5);
            assertThat(column(ring, "state")).containsExactly("running", "running", "down");
            assertThat(column(ring, "consumers")).containsExactly("0", "1", "null");
            assertThat(ring.at("/destinations/2/messages").isNull()).isTrue();
            assertThat(ring.path("unanswered_nodes")).map(JsonNode::asText).containsExactly("n3");
            assertThat(ring.path("routed").asInt()).isEqualTo(2000);
            assertThat(get(0, "rings?name=orders").at("/0/down_share").asDouble())
                    .isEqualTo(0.5);
            assertThat(downRatio("orders")).isEqualTo(0.5);
        }

        @Test
        void onlyARingWithAQueueOnTheAbsentNodeIsIncomplete() {
            assertThat(get(0, RING).path("incomplete"))
                    .map(JsonNode::asText)
                    .containsExactly("these nodes have not reported their problems: n3");
            assertThat(run("ring list").out())
                    .containsPattern("\norders .* -  critical: queues_down in q3\n")
                    .containsPattern("\nempty .* 0  none\n");
        }

        @Test
        void ringShowAndRingCheckMarkTheOutage() {
            String banner = "WARNING: 50.0% of all keys go to destinations that are down: q3 (on n3).";
            CommandLineRun show = run("ring show orders");
            assertThat(show.code()).isZero();
            assertThat(show.out())
                    .contains(banner, "node n3 has not answered")
                    .containsPattern("q3 +2 +50\\.0%  █+  DOWN\n")
                    .containsPattern("q3 +n3 +down +- +- +-\n");
            JsonNode json = Api.json(run("ring show orders --format json").out());
            assertThat(json.path("down_share").asDouble()).isEqualTo(0.5);
            assertThat(json.at("/destinations/q3/state").asText()).isEqualTo("down");
            assertThat(json.at("/destinations/q2/consumers").asInt()).isOne();

            CommandLineRun check = run("ring check orders");
            assertThat(check.code()).isOne();
            assertThat(check.out()).contains(banner);
            assertThat(Api.json(run("ring check orders --format json").out()).path("down"))
                    .map(JsonNode::asText)
                    .containsExactly("q3");
        }

        @Test
        void locatingAKeyOfADownQueueWarnsOnce() {
            CommandLineRun located = run("ring locate orders "
                    + String.join(
                            " ", IntStream.range(0, 20).mapToObj(i -> "k" + i).toList()));
            assertThat(located.code()).isZero();
            assertThat(located.out().lines()).hasSize(20).allMatch(line -> line.matches("k\\d+\t\\d\tq\\d"));
            assertThat(located.err().lines()).containsExactly("jumpmq: warning: q3 (on n3) is down");
            assertThat(IntStream.range(0, 20).mapToObj(i -> get(0, RING + "/locate?key=k" + i)))
                    .map(key ->
                            tuple(key.path("node").asText(), key.path("state").asText()))
                    .containsOnly(tuple("n1", "running"), tuple("n2", "running"), tuple("n3", "down"));
        }

        @Test
        void aPolicyThatLimitsADownQueueWarnsThatItsLossIsUnknown() {
            Function<String, JsonNode> losses = definition -> Api.of(NODES.get(0))
                    .post("policies/%2F/p/preview", "{\"pattern\": \"^q3$\", \"definition\": " + definition + "}")
                    .expect(200)
                    .json()
                    .path("losses");

            assertThat(losses.apply("{\"max-length\": 1}").toString()).contains("Queue 'q3': The queue is down");
            assertThat(losses.apply("{\"max-length\": 1, \"overflow\": \"reject-publish\"}"))
                    .isEmpty();
        }

        @Test
        void aChangeThatMovesKeysToADownQueueWarns() {
            String warning = "this moves 50.0% of all keys to destinations that are down: spare (on n3)";
            CommandLineRun preview = run("ring preview orders spare=4 --format json");
            assertThat(preview.out()).contains(warning);
            assertThat(Api.json(preview.out()).path("moved_to_down").asDouble()).isCloseTo(0.5, within(1e-9));
            assertThat(run("ring set orders spare=4 --dry-run").out()).contains(warning);
            assertThat(run("ring drain orders q1").out()).contains("destinations that are down: q3 (on n3)");
            assertThat(run("ring preview orders q3=0").out()).doesNotContain("that are down");

            JsonNode change = Api.of(NODES.get(0))
                    .post(RING + "/preview", "{\"weights\":{\"spare\":4}}")
                    .expect(200)
                    .json();
            assertThat(change.path("moved_to_down").asDouble()).isCloseTo(0.5, within(1e-9));
            assertThat(column(change, "state")).containsExactly("running", "running", "down", "down");
        }

        @Test
        void anExchangeOnARingIsAsHealthyAsTheQueuesBehindIt() throws Exception {
            Channel channel = CHANNELS.get(0);
            channel.exchangeDeclare("outer", "x-consistent-hash");
            for (String queue : List.of("q1", "q3")) {
                channel.exchangeDeclare("to-" + queue, "fanout");
                channel.queueBind(queue, "to-" + queue, "");
                channel.exchangeBind("to-" + queue, "to-" + queue, "a cycle");
                channel.exchangeBind("to-" + queue, "outer", "1");
            }
            channel.exchangeBind("orders", "outer", "2");

            assertThat(column(get(0, "rings/%2F/outer"), "state")).containsExactly("running", "down", "degraded");
            assertThat(downRatio("outer")).isEqualTo(0.25);
            assertThat(run("ring show outer").out()).contains("some queues are down behind exchange orders");
            channel.exchangeDeclare("fallback", "direct", false, false, Map.of("alternate-exchange", "to-q3"));
            channel.exchangeBind("fallback", "outer", "1");
            assertThat(column(get(0, "rings/%2F/outer"), "state")).endsWith("down");
        }
    }
}
