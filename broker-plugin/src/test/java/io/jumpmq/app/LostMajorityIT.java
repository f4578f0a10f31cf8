package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.MessageProperties;
import io.jumpmq.cli.CommandLineRun;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two of three nodes are lost, and the operator follows the advice that the third one prints. */
@Tag("slow")
class LostMajorityIT {
    private static final List<String> REPLICATED = List.of("quorum", "elastic");

    private final List<NodeProcess> nodes = new ArrayList<>();

    @TempDir
    Path folder;

    @AfterEach
    void killNodes() throws InterruptedException {
        for (NodeProcess node : nodes) {
            node.kill();
        }
    }

    private static void declare(NodeProcess leader) throws Exception {
        try (Connection connection = leader.connect()) {
            Channel channel = connection.createChannel();
            channel.exchangeDeclare("ring", "x-consistent-hash", true);
            for (String type : REPLICATED) {
                channel.queueDeclare(type, true, false, false, Map.of("x-queue-type", type));
                channel.queueBind(type, "ring", "1");
            }
            channel.queueDeclare("classic", true, false, false, Map.of());
            channel.confirmSelect();
            channel.basicPublish("", "classic", MessageProperties.PERSISTENT_BASIC, new byte[0]);
            channel.waitForConfirmsOrDie();
        }
    }

    private static void awaitReplicas(NodeProcess node) {
        for (String queue : REPLICATED) {
            NodeProcess.await(
                    queue + " has three replicas",
                    () -> node.get("queues/%2F/" + queue).path("online").size() == 3);
        }
    }

    @Test
    void aRehearsalAtTheAddressOfAStoppedNodeLeavesTheMajorityInService() throws Exception {
        NodeProcess.startThree(folder, nodes);
        NodeProcess rehearsal = nodes.get(2);
        declare(nodes.get(0));
        awaitReplicas(nodes.get(0));
        rehearsal.stop();
        CommandLineRun.of("store", "recover", rehearsal.directory().toString(), "--yes");
        RecordingPublisher ledger = new RecordingPublisher(nodes.get(0), "ring");

        rehearsal.start().awaitReady();

        NodeProcess.await("a refusal", () -> nodes.get(0).log().contains("Unless that was a rehearsal"));
        ledger.awaitConfirms();
        ledger.stop();
        RecordingPublisher.check(List.of(ledger), nodes.get(1), REPLICATED);
        assertThat(nodes.get(0).log() + nodes.get(1).log()).doesNotContain("Out of service");
    }

    @Test
    void theLastNodeContinuesAndGrowsBackIntoACluster() throws Exception {
        NodeProcess.startThree(folder, nodes);
        NodeProcess lost = nodes.get(0);
        NodeProcess survivor = nodes.get(2);
        declare(lost);
        awaitReplicas(lost);
        RecordingPublisher ledger = new RecordingPublisher(lost, "ring");
        ledger.awaitConfirms();
        ledger.stop();
        String ring = survivor.get("rings/%2F/ring").path("digest").asText();
        lost.kill();
        nodes.get(1).kill();

        NodeProcess.await(
                "the advice", () -> survivor.get("problems").toString().contains("'jumpmq store recover'"));
        assertThat(CommandLineRun.of("cluster", "forget", "n1", "--yes", "--uri", survivor.uri())
                        .err())
                .contains("jumpmq store recover")
                .doesNotContain("try again");
        survivor.stop();
        String directory = survivor.directory().toString();
        assertThat(CommandLineRun.of("store", "recover", directory).out())
                .contains(
                        "queue 'quorum' in vhost '/' keeps",
                        "queue 'classic' in vhost '/' loses all",
                        "Nothing was changed");
        String other = lost.directory().toString();
        String compared =
                CommandLineRun.of("store", "recover", directory, other).out();
        assertThat(compared).contains("The newest is");
        assertThat(compared.contains("Keep " + other + " too"))
                .as(compared)
                .isEqualTo(compared.contains("The newest is " + directory));
        assertThat(CommandLineRun.of("store", "recover", directory, "--yes").out())
                .contains("Recovery complete");

        survivor.start().awaitReady();
        for (String name : List.of("n4", "n5")) {
            nodes.add(new NodeProcess(name, folder));
            nodes.get(nodes.size() - 1).join(survivor);
        }
        survivor.awaitVotes(3);
        awaitReplicas(survivor);
        assertThat(survivor.get("rings/%2F/ring").path("digest").asText())
                .isNotEmpty()
                .isEqualTo(ring);
        assertThat(survivor.get("queues/%2F/classic").path("state").asText()).isEqualTo("running");

        lost.start().awaitReady();
        assertThatThrownBy(lost::connect).as("a client of the former member").isInstanceOf(IOException.class);
        String message =
                "{\"routing_key\":\"classic\",\"payload\":\"\",\"payload_encoding\":\"string\",\"properties\":{}}";
        assertThat(lost.status("POST", "exchanges/%2F/amq.default/publish", message))
                .isEqualTo(503);
        assertThat(lost.get("problems").toString()).contains("has replaced this node's", "jumpmq store recover");
        NodeProcess.await(
                "the former node is listed",
                () -> survivor.get("problems").toString().contains("former_node"));
        lost.kill();
        assertThat(CommandLineRun.of("store", "recover", lost.directory().toString())
                        .out())
                .contains("queue 'classic' in vhost '/' keeps");

        RecordingPublisher.check(List.of(ledger), nodes.get(3), REPLICATED);
        NodeProcess.await(
                "no problem is left",
                () -> survivor.get("problems").path("problems").isEmpty());
    }
}
