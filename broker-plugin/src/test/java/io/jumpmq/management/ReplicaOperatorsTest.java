package io.jumpmq.management;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.MessageProperties;
import io.jumpmq.app.CapturedLog;
import io.jumpmq.app.EmbeddedCluster;
import io.jumpmq.app.JumpMq;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.testing.Timeouts;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.ClassOrderer;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestClassOrder;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * What operators see of replicated queues and do with them, on three nodes, before and after n3 stops. Requests go to
 * n1.
 */
@Tag("slow")
@TestClassOrder(ClassOrderer.OrderAnnotation.class)
class ReplicaOperatorsTest {
    private static final String CRITICAL = "health/checks/node-is-quorum-critical";
    private static final String LEADERS = "health/checks/quorum-queues-without-elected-leaders";
    private static final List<JumpMq> NODES = new ArrayList<>();

    private static Api api;

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        NODES.addAll(EmbeddedCluster.start(
                3,
                folder,
                Map.of("cluster.secret_file", folder.resolve("secret").toString(), "cluster.await", "all")));
        api = Api.of(NODES.get(0));
    }

    @AfterAll
    static void stop() {
        NODES.forEach(JumpMq::close);
    }

    private static void deleteQueues() {
        for (JsonNode queue : api.get("queues").json()) {
            api.delete("queues/%2F/" + queue.path("name").asText()).expect(204);
        }
    }

    /** Declares a quorum queue that the node with this number leads, and waits until its replicas are in sync. */
    private static void declare(int node, String name, int size) {
        Api.of(NODES.get(node - 1))
                .put(
                        "queues/%2F/" + name,
                        "{\"durable\":true,\"arguments\":{\"x-queue-type\":\"quorum\",\"x-quorum-initial-group-size\":"
                                + size + "}}")
                .expect(201);
        awaitInSync(name, Math.min(size, 3));
    }

    private static void awaitInSync(String name, int count) {
        await().untilAsserted(() -> assertThat(queue(name).path("in_sync")).hasSize(count));
    }

    private static void publish(String queue, String... bodies) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(NODES.get(0).uri());
        try (Connection connection = factory.newConnection()) {
            Channel channel = connection.createChannel();
            channel.confirmSelect();
            for (String body : bodies) {
                channel.basicPublish("", queue, MessageProperties.PERSISTENT_BASIC, body.getBytes(UTF_8));
            }
            channel.waitForConfirmsOrDie(Timeouts.MILLIS);
        }
    }

    private static JsonNode queue(String name) {
        return api.get("queues/%2F/" + name).expect(200).json();
    }

    private static List<String> texts(JsonNode array) {
        return array.valueStream().map(JsonNode::asText).toList();
    }

    private static CommandLineRun run(String line) {
        return CommandLineRun.of(
                (line + " --uri http://127.0.0.1:" + NODES.get(0).managementPort()).split(" ", -1));
    }

    private static String succeed(String line) {
        CommandLineRun run = run(line);
        assertThat(run.code()).as("%s: %s", line, run.err()).isZero();
        return run.out();
    }

    private static String fail(int code, String line) {
        CommandLineRun run = run(line);
        assertThat(run.code()).as("%s: %s%s", line, run.out(), run.err()).isEqualTo(code);
        return run.out() + run.err();
    }

    private static double metric(String name, Map<String, String> labels) throws Exception {
        return Scrape.of(NODES.get(0).prometheusPort(), "/metrics/per-object").value(name, labels);
    }

    @Nested
    @Order(1)
    class WithAllNodes {
        @AfterEach
        void tidyUp() {
            deleteQueues();
        }

        @Test
        void statusShowsEachReplicaFromAnyNode() throws Exception {
            declare(2, "q", 3);
            publish("q", "one");
            await().untilAsserted(() -> {
                JsonNode status =
                        api.get("queues/quorum/%2F/q/status").expect(200).json();
                assertThat(status.findValuesAsText("Node Name")).containsExactly("n1", "n2", "n3");
                assertThat(status.findValuesAsText("Raft State")).containsExactly("follower", "leader", "follower");
                assertThat(status.findValuesAsText("Membership")).containsOnly("voter");
                assertThat(status.at("/0/Lag Bytes").isNumber()).isTrue();
                assertThat(succeed("queues quorum_status q"))
                        .contains("n2\tleader\tvoter", "\n3 of 3 requested")
                        .doesNotContain("UNDER");
                assertThat(succeed("ctl -s list_queues leader members online in_sync under_replicated"))
                        .isEqualTo("n2\t[n1, n2, n3]\t[n1, n2, n3]\t[n1, n2, n3]\tfalse\n");
                assertThat(Scrape.of(NODES.get(1).prometheusPort(), "/metrics")
                                .value("rabbitmq_raft_commit_latency_seconds", Map.of()))
                        .isPositive();
            });
            api.get(CRITICAL).expect(200);
            api.get(LEADERS + "/all-vhosts/").expect(200);
        }

        @Test
        void logIndexesAdvanceWithConfirmedMessages() throws Exception {
            declare(1, "q", 3);
            publish("q", "one");
            Map<String, String> queue = Map.of("queue", "q");
            double before = metric("rabbitmq_raft_commit_index", queue);
            publish("q", "two");
            await().untilAsserted(() -> assertThat(metric("rabbitmq_raft_commit_index", queue))
                    .isGreaterThan(before)
                    .isEqualTo(metric("rabbitmq_raft_last_written_index", queue))
                    .isEqualTo(metric("rabbitmq_raft_snapshot_index", queue)));
            assertThat(Scrape.of(NODES.get(0).prometheusPort(), "/metrics")
                            .value("rabbitmq_raft_commit_index", Map.of()))
                    .isGreaterThan(before);
        }

        @Test
        void theQuorumCheckCountsADrainedNodeAsStopped() {
            Api third = Api.of(NODES.get(2));
            await().untilAsserted(() -> api.get(CRITICAL).expect(200));
            third.post("ctl/drain", "{}");
            await().untilAsserted(() -> api.get(CRITICAL).expect(503));
            third.get(CRITICAL).expect(200);
            third.post("ctl/revive", "{}");
            await().untilAsserted(() -> api.get(CRITICAL).expect(200));
        }

        @Test
        void aQueueThatAsksForMoreReplicasThanThereAreNodesIsReportedAsUnderReplicated() throws Exception {
            declare(1, "big", 5);
            assertThat(queue("big").at("/replication/under_replicated").asBoolean())
                    .isTrue();
            assertThat(succeed("queues quorum_status big")).contains("UNDER-REPLICATED: 3 of 5");
            await().untilAsserted(() -> {
                assertThat(metric("jumpmq_replication_under_replicated_queues", Map.of()))
                        .isEqualTo(1);
                assertThat(metric("jumpmq_replication_replicas_requested", Map.of("queue", "big")))
                        .isEqualTo(5);
                assertThat(metric("jumpmq_replication_replicas_available", Map.of("queue", "big")))
                        .isEqualTo(3);
            });
        }

        @Test
        void replicasAndTheLeaderChangeWithoutLosingMessages() throws Exception {
            declare(1, "q", 1);
            publish("q", "one", "two");
            api.post("queues/quorum/%2F/q/replicas/add", "{\"node\":\"n2\"}").expect(204);
            succeed("queues add_member q n3");
            awaitInSync("q", 3);
            double epoch = metric("rabbitmq_raft_term", Map.of("queue", "q"));
            try (CapturedLog log = new CapturedLog("jumpmq.replication")) {
                succeed("queues transfer_leadership q n3");
                await().untilAsserted(() -> assertThat(log.lines())
                        .containsOnlyOnce(
                                "INFO The leader of queue 'q' in vhost '/' changed from node 'n1' to node 'n3'"));
            }
            assertThat(queue("q").path("leader").asText()).isEqualTo("n3");
            assertThat(queue("q").at("/replication/epoch").asDouble()).isEqualTo(epoch + 1);
            api.ask("DELETE", "queues/quorum/%2F/q/replicas/delete", "{\"node\":\"n1\"}")
                    .expect(202);
            succeed("queues delete_member q n3");
            assertThat(texts(queue("q").path("members"))).containsExactly("n2");
            assertThat(fail(69, "queues delete_member q n2")).contains("only replica");
            await().untilAsserted(() ->
                    assertThat(queue("q").path("messages").asInt()).isEqualTo(2));
        }

        @Test
        void growAndShrinkReportEachQueue() {
            declare(1, "a", 1);
            declare(1, "b", 1);
            declare(3, "c", 1);
            assertThat(succeed("queues -s grow n2 all --queue-pattern ^a")).isEqualTo("/\ta\t2\tok\n");
            awaitInSync("a", 2);
            api.post(
                            "queues/quorum/replicas/on/n3/grow",
                            "{\"vhost_pattern\":\".*\",\"queue_pattern\":\".*\",\"strategy\":\"even\"}")
                    .expect(204);
            awaitInSync("a", 3);
            assertThat(queue("b").path("members")).hasSize(1);
            assertThat(fail(69, "queues -s shrink n1"))
                    .contains("/\ta\t2\tok\n", "/\tb\t1\terror: node 'n1' has the only replica", "1 of 2 queues");
            assertThat(texts(queue("a").path("members"))).containsExactly("n2", "n3");
            api.delete("queues/quorum/replicas/on/n2/shrink").expect(202);
        }

        @Test
        void rebalanceSpreadsLeadersAndDrainMovesThemOffTheNode() {
            for (int i = 0; i < 6; i++) {
                declare(1, "q" + i, 3);
            }
            assertThat(succeed("queues -s rebalance quorum")).isEqualTo("n1\t2\nn2\t2\nn3\t2\n");
            List<String> first = Stream.of("q0", "q1", "q2", "q3", "q4", "q5")
                    .filter(name -> queue(name).path("leader").asText().equals("n1"))
                    .toList();
            succeed("ctl drain");
            try {
                api.post("rebalance/queues", "").expect(204);
                assertThat(succeed("queues -s rebalance all")).isEqualTo("n2\t3\nn3\t3\n");
            } finally {
                succeed("ctl revive");
            }
            // After the revive, the two queues that n1 led before the drain return to it. The rebalance must take that
            // into account, and not move other queues to n1.
            await().untilAsserted(
                            () -> assertThat(succeed("queues -s rebalance all")).isEqualTo("n1\t2\nn2\t2\nn3\t2\n"));
            assertThat(first)
                    .hasSize(2)
                    .allMatch(name -> queue(name).path("leader").asText().equals("n1"));
        }

        @Test
        void peekLeavesTheMessageUndelivered() throws Exception {
            declare(2, "q", 3);
            publish("q", "one", "two");
            assertThat(succeed("queues peek q 2")).contains("payload\ttwo");
            assertThat(Api.json(succeed("queues peek q 1 --formatter json"))
                            .at("/message/payload")
                            .asText())
                    .isEqualTo("one");
            assertThat(fail(65, "queues peek q 3")).contains("no message at position 3");
            JsonNode got = api.post(
                            "queues/%2F/q/get", "{\"count\":1,\"ackmode\":\"ack_requeue_false\",\"encoding\":\"auto\"}")
                    .json();
            assertThat(got.at("/0/redelivered").asBoolean(true)).isFalse();
            await().untilAsserted(() -> assertThat(succeed("queues peek q 1")).contains("payload\ttwo"));
        }

        @Test
        void aClassicQueueMovesWithItsMessages() throws Exception {
            api.put("queues/%2F/classic", "{\"durable\":true}").expect(201);
            publish("classic", "one", "two");
            assertThat(succeed("cluster move classic n2")).contains("is on node n2");
            await().untilAsserted(() ->
                    assertThat(queue("classic").path("messages").asInt()).isEqualTo(2));
            assertThat(queue("classic").has("replication")).isFalse();
            assertThat(api.get("cluster").json().path("moves")).isEmpty();
        }

        @Test
        void badRequestsAreRefusedWithTheirReason() {
            declare(1, "q", 3);
            api.put("queues/%2F/classic", "{}").expect(201);
            api.get("queues/quorum/%2F/none/status").expect(404);
            api.get("queues/quorum/%2F/classic/status").expect(503);
            api.get("queues/quorum/%2F/classic/peek/1").expect(404);
            api.get("queues/quorum/%2F/q/peek/10001").expect(400);
            api.get(LEADERS + "/all-vhosts/pattern/%28").expect(400);
            api.post("queues/quorum/%2F/q/replicas/add", "{}").expect(400);
            api.post("queues/quorum/%2F/q/replicas/add", "{\"node\":\"n2\",\"membership\":\"non_voter\"}")
                    .expect(400);
            api.post("queues/quorum/%2F/classic/replicas/add", "{\"node\":\"n2\"}")
                    .expect(503);
            for (String verb : List.of("add_member", "delete_member", "transfer_leadership", "force-leader")) {
                assertThat(fail(65, "queues " + verb + " q n9")).contains("no node 'n9'");
            }
            assertThat(fail(65, "queues grow n2 all --queue-pattern (")).contains("not a valid regular expression");
            assertThat(fail(65, "queues rebalance all --vhost-pattern (")).contains("not a valid regular expression");
            assertThat(fail(65, "queues quorum_status set")).contains("no queue 'set'");
            assertThat(fail(65, "queues grow n9 all")).contains("no node 'n9'");
            assertThat(fail(64, "queues grow n2 odd")).contains("all or even");
            assertThat(fail(64, "queues add_member q")).contains("not enough arguments");
            assertThat(fail(64, "queues quorum_stats q")).contains("quorum_status");
            assertThat(fail(69, "queues force-leader q n2 --yes")).contains("has enough replicas");
        }

        @Test
        void changesNeedAnAdministratorAndPeekNeedsReadPermission() {
            declare(1, "q", 3);
            api.put("users/watcher", "{\"password\":\"p\",\"tags\":\"monitoring\"}")
                    .expect(201);
            api.put("permissions/%2F/watcher", "{\"configure\":\".*\",\"write\":\".*\",\"read\":\"^$\"}")
                    .expect(201);
            Api watcher = api.as("watcher", "p");
            watcher.get("queues/quorum/%2F/q/status").expect(200);
            watcher.get("queues/quorum/%2F/q/peek/1").expect(401);
            for (String request : List.of(
                    "POST %2F/q/replicas/add",
                    "DELETE %2F/q/replicas/delete",
                    "PUT %2F/q/leader",
                    "POST %2F/q/force-leader",
                    "POST replicas/on/n2/grow",
                    "DELETE replicas/on/n2/shrink")) {
                String[] words = request.split(" ", 2);
                watcher.ask(words[0], "queues/quorum/" + words[1], "{\"node\":\"n2\"}")
                        .expect(401);
            }
        }

        @Test
        void aVirtualHostMayBeCalledQuorum() {
            api.put("vhosts/quorum", "{}").expect(201);
            api.put("permissions/quorum/guest", "{\"configure\":\".*\",\"write\":\".*\",\"read\":\".*\"}");
            api.put("queues/quorum/replicas", "{}").expect(201);
            api.get("queues/quorum/replicas/bindings").expect(200);
            api.delete("queues/quorum/replicas/contents").expect(204);
            assertThat(api.get("queues/quorum").expect(200).json()).hasSize(1);
            api.delete("vhosts/quorum").expect(204);
        }
    }

    /**
     * Node n3 is down. It led the queue 'three', which has half of the ring's keys. The queue 'two' has replicas on n1
     * and n3, and 'one' only on n3.
     */
    @Nested
    @Order(2)
    @TestMethodOrder(MethodOrderer.OrderAnnotation.class)
    class WithANodeDown {
        @BeforeAll
        static void stopTheThirdNode() throws Exception {
            declare(3, "three", 3);
            declare(3, "one", 1);
            declare(1, "two", 1);
            succeed("queues add_member two n3");
            awaitInSync("two", 2);
            api.put("exchanges/%2F/ring", "{\"type\":\"x-consistent-hash\"}").expect(201);
            api.put("rings/%2F/ring/weights", "{\"weights\":{\"one\":1,\"two\":1,\"three\":2}}")
                    .expect(200);
            for (String queue : List.of("one", "two", "three")) {
                publish(queue, "kept");
            }
            assertThat(fail(69, "queues check_if_node_is_quorum_critical"))
                    .contains("queue 'two'")
                    .doesNotContain("queue 'three'");
            NODES.remove(2).close();
            for (JumpMq node : NODES) {
                await().until(() -> !Api.of(node)
                        .get("cluster")
                        .json()
                        .at("/nodes/2/reachable")
                        .asBoolean());
            }
            awaitInSync("three", 2);
        }

        @Test
        @Order(1)
        void queueStatusRingStatusAndMetricsDistinguishDownFromUnderReplicated() throws Exception {
            await().untilAsserted(() -> {
                assertThat(succeed("ctl -s list_queues name state online under_replicated"))
                        .isEqualTo("one\tdown\t[]\ttrue\nthree\trunning\t[n1, n2]\ttrue\ntwo\tdown\t[n1]\ttrue\n");
                assertThat(succeed("queues quorum_status three"))
                        .contains("n3\tnoproc\tpromotable", "UNDER-REPLICATED: 2 of 3");
                assertThat(succeed("ring show ring"))
                        .contains("50.0% of all keys go to destinations that are down", "are in sync for three");
                assertThat(metric("jumpmq_ring_down_ratio", Map.of("exchange", "ring")))
                        .isEqualTo(0.5);
                assertThat(metric("jumpmq_replication_under_replicated_queues", Map.of()))
                        .isEqualTo(3);
                assertThat(metric("jumpmq_replication_below_minimum_queues", Map.of()))
                        .isEqualTo(2);
                assertThat(metric("jumpmq_replication_leaderless_queues", Map.of()))
                        .isEqualTo(1);
            });
        }

        @Test
        @Order(1)
        void healthChecksNameTheQueues() {
            assertThat(api.get(CRITICAL).expect(503).json().path("queues").findValuesAsText("name"))
                    .containsExactly("three", "two");
            assertThat(api.get(LEADERS + "/vhost/%2F").expect(503).json().findValuesAsText("name"))
                    .containsExactly("one", "two");
            succeed("ctl check_for_quorum_queues_without_an_elected_leader ^three");
            assertThat(fail(69, "ctl check_for_quorum_queues_without_an_elected_leader --across-all-vhosts ^o"))
                    .contains("queue 'one'");
            fail(75, "ctl -t 0 await_online_quorum_plus_one");
            assertThat(fail(69, "queues add_member one n3")).contains("unreachable");
        }

        @Test
        @Order(1)
        void healthChecksHideTheQueuesOfOtherVirtualHosts() {
            api.put("users/stranger", "{\"password\":\"p\",\"tags\":\"management\"}")
                    .expect(201);
            Api stranger = api.as("stranger", "p");
            assertThat(stranger.get(CRITICAL).expect(503).json().path("queues")).isEmpty();
            stranger.get(LEADERS + "/all-vhosts/pattern/one").expect(200);
        }

        @Test
        @Order(2)
        void forgetSaysWhichQueuesAreLostAndWhichOnlyLoseAReplica() {
            await().untilAsserted(() -> assertThat(fail(1, "cluster forget n3"))
                    .contains("deletes 1 queues", "'one'", "2 other queues lose a replica, but no messages"));
            succeed("queues add_member one n2");
            assertThat(fail(1, "cluster forget n3"))
                    .contains("deletes 0 queues", "Queue 'one' in virtual host '/' has no other replica in sync");
        }

        @Test
        @Order(3)
        void forceLeaderSaysWhatMayBeLostAndAsksForConfirmation() throws Exception {
            assertThat(fail(64, "queues force-leader one n2"))
                    .contains("will be lost", "start n3 instead", "Nothing was changed");
            assertThat(queue("one").path("state").asText()).isEqualTo("down");
            succeed("queues force-leader one n2 --yes");
            publish("one", "new");
            assertThat(succeed("queues force-leader two n1 --yes")).contains("has every confirmed message");
            publish("two", "new");
            await().untilAsserted(() ->
                    assertThat(succeed("ctl -s list_queues name messages")).isEqualTo("one\t1\nthree\t1\ntwo\t2\n"));
        }
    }
}
