package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.management.Api;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The zones in the settings of real nodes appear in the API and on the command line. */
@Tag("slow")
class ZonedClusterTest {
    private static final String QUORUM = "{\"durable\":true,\"arguments\":{\"x-queue-type\":\"quorum\"}}";

    private final List<JumpMq> nodes = new ArrayList<>();

    @TempDir
    Path folder;

    @AfterEach
    void stop() {
        nodes.forEach(JumpMq::close);
    }

    private void startIn(String zone) throws IOException {
        Map<String, String> settings = Map.of(
                "cluster.secret_file",
                folder.resolve("secret").toString(),
                "node_tags.az",
                zone,
                "quorum_queue.member_placement_tag",
                "az");
        String contact = nodes.isEmpty() ? null : EmbeddedCluster.address(nodes.get(0));
        nodes.add(EmbeddedCluster.startNode(nodes.size() + 1, folder, settings, contact));
    }

    private String run(String command) {
        CommandLineRun run = CommandLineRun.of(
                (command + " --uri http://127.0.0.1:" + nodes.get(0).managementPort()).split(" ", -1));
        assertThat(run.code()).as(run.toString()).isZero();
        return run.out();
    }

    @Test
    void aQueueWithMostReplicasInOneZoneReportsThatUntilAReplicaMoves() throws IOException {
        for (String zone : List.of("a", "a", "b")) {
            startIn(zone);
        }
        Api api = Api.of(nodes.get(0));
        api.put("queues/%2F/early", QUORUM).expect(201);
        startIn("c");
        await().untilAsserted(() -> assertThat(run("cluster status")).contains("Tags of n4: {\"az\":\"c\"}"));
        api.put("queues/%2F/late", QUORUM).expect(201);

        JsonNode late = api.get("queues/%2F/late").json().path("replication");
        assertThat(late.path("placement_tag").asText()).isEqualTo("az");
        assertThat(late.findValuesAsText("zone")).containsExactly("a", "b", "c");
        assertThat(run("ctl -s list_queues name majority_zone").lines()).containsExactly("early\ta", "late\t");
        assertThat(run("queues quorum_status early"))
                .contains("\tZone\n", "\tb\n", "MAJORITY IN ONE ZONE: the queue is down if zone a fails");

        run("queues add_member early n4");
        await().untilAsserted(() -> run("queues delete_member early n2"));
        assertThat(run("queues quorum_status early")).contains("\tc\n").doesNotContain("ONE ZONE");
    }
}
