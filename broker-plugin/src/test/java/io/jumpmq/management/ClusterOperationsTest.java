package io.jumpmq.management;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.app.EmbeddedCluster;
import io.jumpmq.app.JumpMq;
import io.jumpmq.cli.CommandLineRun;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.commons.math3.stat.inference.ChiSquareTest;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Operators' views and commands on three nodes in this process. Each node has a client and a queue (at0, at1, at2). */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("slow")
class ClusterOperationsTest {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final List<JumpMq> NODES = new ArrayList<>();

    private final List<Channel> channels = new ArrayList<>();

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        NODES.addAll(EmbeddedCluster.start(
                3,
                folder,
                Map.of("cluster.secret_file", folder.resolve("secret").toString(), "cluster.await", "all")));
        for (JumpMq node : NODES) {
            await().untilAsserted(
                            () -> assertThat(Api.of(node).get("cluster").json().findValuesAsText("role"))
                                    .containsExactlyInAnyOrder("leader", "follower", "follower"));
        }
    }

    @AfterAll
    static void stop() {
        NODES.forEach(JumpMq::close);
    }

    @BeforeEach
    void connectToAll() throws Exception {
        for (int i = 0; i < 3; i++) {
            channels.add(connect(i).createChannel());
            channels.get(i).confirmSelect();
            channels.get(i).queueDeclare("at" + i, true, false, false, Map.of());
        }
    }

    @AfterEach
    void disconnect() {
        channels.forEach(channel -> channel.getConnection().abort());
    }

    private static Connection connect(int node) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(NODES.get(node).uri());
        factory.setAutomaticRecoveryEnabled(false);
        return factory.newConnection();
    }

    private static ConditionFactory await() {
        return Awaitility.await().atMost(PATIENCE);
    }

    private static Api api(int node) {
        return Api.of(NODES.get(node));
    }

    private static JsonNode get(int node, String path) {
        return api(node).get(path).expect(200).json();
    }

    private static CommandLineRun run(int node, String line, String input) {
        return CommandLineRun.withInput(
                input.getBytes(UTF_8),
                (line + " --uri http://127.0.0.1:" + NODES.get(node).managementPort()).split(" ", -1));
    }

    private static CommandLineRun ctl(int node, String line) {
        return run(node, "ctl " + line, "");
    }

    private void publishConfirmed(int node, String queue) throws Exception {
        channels.get(node).basicPublish("", queue, null, new byte[1]);
        channels.get(node).waitForConfirmsOrDie(PATIENCE.toMillis());
    }

    /** A disk alarm on the target node keeps the queue's move from finishing, so that it can be observed. */
    @Test
    void aQueueMoveShowsItsProgressKeepsItsSourceNodeInTheClusterAndCanBeCancelled() throws Exception {
        channels.get(0).queueDeclare("stuck", true, false, false, Map.of());
        channels.get(0).exchangeDeclare("drained", "x-consistent-hash");
        publishConfirmed(0, "stuck");
        assertThat(ctl(1, "set_disk_free_limit 1000TB").code()).isZero();
        try {
            await().until(() -> api(0).get("health/checks/alarms").status() == 503);
            assertThat(run(0, "cluster move stuck n2 --no-wait", "").out()).contains("is moving to node n2");
            assertThat(get(2, "queues/%2f/stuck").path("node").asText()).isEqualTo("n1");
            assertThat(run(2, "cluster status", "").out())
                    .contains("'stuck' in virtual host '/' is moving from n1 to n2: 1 message left");

            api(2).delete("queues/%2f/stuck?if-empty=true").expect(400);
            assertThat(run(2, "ring drain drained stuck --timeout 0", "").code())
                    .isOne();
            CommandLineRun leave = run(0, "cluster leave --yes", "");
            assertThat(leave.out()).contains("'stuck' in virtual host '/' is moving");
            assertThat(leave.err()).contains("would lose the messages");

            assertThat(run(2, "cluster move stuck n1", "").out()).contains("is on node n1");
            assertThat(get(2, "cluster").path("moves")).isEmpty();
        } finally {
            ctl(1, "set_disk_free_limit 1MB");
            await().until(() -> api(0).get("health/checks/alarms").status() == 200);
        }
        assertThat(channels.get(0).queueDelete("stuck").getMessageCount()).isOne();
        channels.get(0).exchangeDelete("drained");
    }

    /** The keys and their hashes are fixed, so the p-value of the uniformity test is the same in every run. */
    @Test
    void aRingOf48QueuesIsFilledThroughAllNodesAsLocatePredicts() throws Exception {
        channels.get(0).exchangeDeclare("orders", "x-consistent-hash");
        for (int i = 0; i < 48; i++) {
            channels.get(i % 3).queueDeclare("q" + i, false, false, false, Map.of());
            channels.get(i % 3).queueBind("q" + i, "orders", "1");
        }
        List<String> keys =
                IntStream.range(0, 24_000).mapToObj(i -> "order-" + i).toList();
        for (int i = 0; i < keys.size(); i++) {
            channels.get(i % 3).basicPublish("orders", keys.get(i), null, new byte[1]);
        }
        for (Channel channel : channels) {
            channel.waitForConfirmsOrDie(PATIENCE.toMillis());
        }

        Map<String, Long> observed = new TreeMap<>();
        for (int node = 0; node < 3; node++) {
            for (int i = 0; i < 48; i++) {
                observed.put("q" + i, channels.get(node).messageCount("q" + i));
            }
            Map<String, Long> predicted = run(node, "ring locate orders", String.join("\n", keys))
                    .out()
                    .lines()
                    .collect(Collectors.groupingBy(line -> line.split("\t", -1)[2], Collectors.counting()));
            assertThat(observed).isEqualTo(predicted);
        }
        double[] even = new double[48];
        Arrays.fill(even, keys.size() / 48.0);
        long[] counts = observed.values().stream().mapToLong(Long::longValue).toArray();
        assertThat(new ChiSquareTest().chiSquareTest(even, counts)).isGreaterThan(0.01);
    }

    @Test
    void channelListsAndRatesCoverAllNodes() throws Exception {
        await().untilAsserted(() -> assertThat(get(0, "channels"))
                .extracting(channel -> channel.path("node").asText())
                .containsExactlyInAnyOrder("n1", "n2", "n3"));

        channels.get(0).queueBind("at0", "amq.fanout", "");
        int[] published = {0};
        await().untilAsserted(() -> {
            for (Channel elsewhere : channels.subList(1, 3)) {
                elsewhere.basicPublish("amq.fanout", "", null, new byte[1]);
                elsewhere.waitForConfirmsOrDie(PATIENCE.toMillis());
                published[0]++;
            }
            JsonNode stats = get(0, "exchanges/%2F/amq.fanout").path("message_stats");
            assertThat(stats.path("publish_in").asInt()).isEqualTo(published[0]);
            assertThat(stats.at("/publish_in_details/rate").asDouble()).isPositive();
        });
    }

    @Test
    void aDiskAlarmBlocksPublishersToThatNodeAndIsReportedByAllNodes() throws Exception {
        CompletableFuture<String> blocked = new CompletableFuture<>();
        channels.get(0).getConnection().addBlockedListener(blocked::complete, () -> {});
        assertThat(ctl(2, "set_disk_free_limit 1000TB").code()).isZero();
        try {
            await().until(() -> {
                channels.get(0).basicPublish("", "at2", null, new byte[1]);
                return blocked.isDone();
            });
            assertThat(blocked).isCompletedWithValue("low on disk on node n3");
            publishConfirmed(2, "at0");
            publishConfirmed(2, "at1");
            assertThat(ctl(0, "check_alarms").err()).contains("Free disk space alarm on node n3");
            assertThat(ctl(0, "check_local_alarms").code()).isZero();
        } finally {
            assertThat(ctl(2, "set_disk_free_limit 1MB").code()).isZero();
        }
        publishConfirmed(0, "at2");
    }

    private static List<String> roles(int node) {
        return get(node, "cluster").findValuesAsText("role");
    }

    @Test
    void aDrainedNodeRefusesClientsAndGivesUpLeadingTheCatalogButServesItsClassicQueues() throws Exception {
        int drained = await().until(() -> roles(0).indexOf("leader"), leader -> leader >= 0);
        int other = (drained + 1) % 3;
        assertThat(ctl(drained, "await_online_quorum_plus_one").code()).isZero();
        assertThat(ctl(other, "-n n" + (drained + 1) + " drain").code()).isEqualTo(64);
        assertThat(ctl(drained, "-n n" + (drained + 1) + " drain").code()).isZero();
        assertThat(ctl(other, "cluster_status").out()).containsOnlyOnce("drained for maintenance");
        assertThat(Scrape.of(NODES.get(drained).prometheusPort(), "/metrics").value("jumpmq_cluster_drained", Map.of()))
                .isOne();

        await().until(() -> !channels.get(drained).isOpen());
        assertThat(channels.get(drained).getCloseReason()).hasMessageContaining("drained for maintenance");
        assertThatThrownBy(() -> connect(drained)).isInstanceOf(IOException.class);
        api(drained).get("health/checks/is-in-service").expect(503);
        api(drained).get("health/checks/ready-to-serve-clients").expect(503);
        assertThat(get(other, "nodes").path(drained).path("being_drained").asBoolean())
                .isTrue();
        await().until(() -> roles(drained).indexOf("leader"), leader -> leader >= 0 && leader != drained);
        publishConfirmed(other, "at" + drained);

        assertThat(ctl(drained, "revive").code()).isZero();
        api(drained).get("health/checks/is-in-service").expect(200);
        connect(drained).close();
    }

    @Test
    @Order(Integer.MAX_VALUE) // This test runs last, because the node that it stops stays down.
    void whenANodeStopsItsQueuesAreDownAndTheOtherNodesAreQuorumCritical() throws Exception {
        assertThat(get(0, "nodes/n1").path("cluster_links"))
                .hasSize(2)
                .allMatch(link -> link.at("/unreceived/bytes").isNumber()
                        && link.at("/unflushed/milliseconds").isNumber());
        assertThat(ctl(0, "check_if_node_is_quorum_critical").code()).isZero();
        NODES.remove(2).close();

        await().untilAsserted(() ->
                assertThat(ctl(0, "check_if_node_is_quorum_critical").err()).contains("1 of 3 voters"));
        assertThat(ctl(0, "await_online_quorum_plus_one -t 0").code()).isEqualTo(75);
        assertThat(ctl(0, "list_queues name state node").out()).contains("at2\tdown\tn3", "at1\trunning\tn2");

        assertThat(ctl(0, "list_queues --local name").out()).contains("at0").doesNotContain("at1", "at2");
        assertThat(ctl(0, "list_queues --online name").out())
                .contains("at0", "at1")
                .doesNotContain("at2");
        assertThat(ctl(0, "list_queues --offline name").out()).contains("at2").doesNotContain("at0", "at1");
        channels.get(0).exchangeDeclare("ring", "x-consistent-hash");
        assertThat(run(0, "ring drain ring at2 --timeout 0", "").err()).contains("its node n3 is unreachable");

        Channel unconfirmed = channels.get(0).getConnection().createChannel();
        await().untilAsserted(() -> {
            unconfirmed.basicPublish("", "at2", null, new byte[1]);
            assertThat(Scrape.of(NODES.get(0).prometheusPort(), "/metrics")
                            .value("jumpmq_cluster_link_dropped_messages_total", Map.of("peer", "n3")))
                    .isPositive();
        });
    }
}
