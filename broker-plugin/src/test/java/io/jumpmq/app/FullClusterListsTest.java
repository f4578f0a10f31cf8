package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.broker.heap.HeapGuard;
import io.jumpmq.broker.heap.HeapLevel;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.management.Api;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The lists that the problem of a full heap advises work in a cluster, although they do not fit whole. */
@Tag("slow")
class FullClusterListsTest {
    private static final long HEAP = 64 << 20;

    private final List<JumpMq> nodes = new ArrayList<>();

    @AfterEach
    void stop() {
        nodes.forEach(JumpMq::close);
    }

    @Test
    void longListsAreFetchedPageByPage(@TempDir Path folder) throws Exception {
        nodes.addAll(EmbeddedCluster.start(
                3,
                folder,
                Map.of("cluster.secret_file", folder.resolve("secret").toString())));
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(nodes.get(1).uri());
        factory.setAutomaticRecoveryEnabled(false);
        try (Connection connection = factory.newConnection()) {
            leak(connection);
            for (JumpMq node : nodes) {
                node.running()
                        .node()
                        .broker()
                        .heap()
                        .report(new HeapGuard.Usage(HeapLevel.EXHAUSTED, HeapLevel.EXHAUSTED.bytes(HEAP), 0, HEAP));
            }

            for (JumpMq node : nodes.subList(0, 2)) {
                Api api = Api.of(node);
                assertThat(api.get("queues?columns=name,node,state")
                                .expect(200)
                                .json()
                                .findValuesAsText("state"))
                        .as("a list takes memory only for the columns that it shows")
                        .hasSize(600)
                        .containsOnly("running");
                api.get("queues?page=1&page_size=250").expect(200);
                api.get("queues?page=1&page_size=250&sort=messages").expect(200);
            }
            assertListed("queues", "name,messages,consumers", "leak-\\d+\t0\t0", 600);
            assertListed("exchanges", "name,type", "leak-\\d+\ttopic", 5_000);
            // Connections are listed in the same way, but each would take a thread of this test.
            assertListed("channels", "name,user,transactional", ".*\tguest\ttrue", 1_000);
        }
    }

    private void leak(Connection connection) throws IOException {
        Channel channel = connection.createChannel();
        for (int i = 0; i < 600; i++) {
            channel.queueDeclareNoWait("leak-" + i, false, false, false, null);
        }
        for (int i = 0; i < 5_000; i++) {
            channel.exchangeDeclareNoWait("leak-" + i, "topic", false, false, false, null);
        }
        channel.exchangeDeclare("last", "topic");
        for (int i = 0; i < 1_000; i++) {
            connection.createChannel().txSelect();
        }
        for (JumpMq node : nodes) {
            await().atMost(Duration.ofSeconds(60))
                    .until(() -> node.running()
                                    .node()
                                    .broker()
                                    .catalog()
                                    .requireVhost("/")
                                    .exchange("last")
                            != null);
        }
    }

    private void assertListed(String resource, String columns, String row, int count) {
        for (JumpMq node : nodes.subList(0, 2)) {
            Api.of(node).get(resource).expect(413);
            CommandLineRun run = CommandLineRun.of(
                    "ctl", "list_" + resource, columns, "--uri=http://127.0.0.1:" + node.managementPort());
            assertThat(run.code()).as("%s: %s", resource, run.err()).isZero();
            assertThat(run.out().lines().filter(line -> line.matches(row)))
                    .doesNotHaveDuplicates()
                    .hasSize(count);
        }
    }
}
