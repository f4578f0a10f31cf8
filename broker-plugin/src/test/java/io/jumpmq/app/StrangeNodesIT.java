package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.testing.ExpectedLog;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Processes that do not belong to a cluster, or no longer do, are kept out of it. Both sides log the reason once. */
@Tag("slow")
class StrangeNodesIT {
    @TempDir
    private Path folder = Path.of("");

    private final List<NodeProcess> nodes = new ArrayList<>();
    private NodeProcess first = new NodeProcess("none", folder);

    @BeforeEach
    void startFirst() throws Exception {
        first = node("n1", folder).start().awaitReady();
    }

    @AfterEach
    void end() throws Exception {
        for (NodeProcess node : nodes) {
            node.kill();
        }
    }

    private NodeProcess node(String name, Path where) {
        NodeProcess node = new NodeProcess(name, where);
        nodes.add(node);
        return node;
    }

    private static void expectOnce(String words, NodeProcess... logs) throws InterruptedException {
        for (NodeProcess node : logs) {
            NodeProcess.await(node.name + " says: " + words, () -> node.log().contains(words));
        }
        TimeUnit.SECONDS.sleep(3); // The node retries meanwhile, which must not repeat the warning.
        for (NodeProcess node : logs) {
            assertThat(node.log().lines().filter(line -> line.contains(" WARN  cluster ") && line.contains(words)))
                    .as(node.log())
                    .hasSize(1);
        }
    }

    @Test
    void aNodeWithAWrongSecretIsRefused() throws Exception {
        Path elsewhere = Files.createDirectory(folder.resolve("elsewhere"));
        Files.writeString(elsewhere.resolve("secret"), "not the one of the cluster");
        NodeProcess stranger = node("n2", elsewhere).join(first);
        expectOnce("different cluster secrets", first, stranger);
        assertThat(first.get("cluster").path("nodes")).hasSize(1);
    }

    /**
     * No release has an older version of the link protocol, so the test sends the opening that such a version would
     * send.
     */
    @Test
    void anOlderLinkProtocolIsRefused() throws Exception {
        String reason = "speaks versions 0 to 0 of the link protocol";
        try (Socket older = new Socket(InetAddress.getLoopbackAddress(), first.clusterPort)) {
            older.setSoTimeout(60_000);
            // The fields of the link's opening frame: length, frame type, magic number, oldest and newest protocol
            // version, kind of link (MEMBERS), event loop number, and no TLS.
            older.getOutputStream()
                    .write(HexFormat.of().parseHex("0000000b 00 4a4d504c 00 00 01 0000 00".replace(" ", "")));
            assertThat(older.getInputStream().readAllBytes())
                    .asString(UTF_8)
                    .contains(reason, "upgrade the older node");
        }
        NodeProcess.await("the log says why", () -> first.log().contains(reason));
    }

    /**
     * A node has lost its disk and has founded a new cluster, at the address where the others expect their old member.
     */
    @Test
    void aNodeOfAnotherClusterIsRefused() throws Exception {
        NodeProcess lost = node("n2", folder).join(first).awaitReady();
        lost.kill();
        Files.move(folder.resolve("n2"), folder.resolve("lost"));
        lost.start().awaitReady();
        expectOnce("belongs to cluster", first, lost);
    }

    @Test
    void aNodeOnACopyOfAnothersDataDirectoryIsRefused() throws Exception {
        NodeProcess second = node("n2", folder).join(first).awaitReady();
        copy(folder.resolve("n2"), folder.resolve("n3"));
        NodeProcess copy = node("n3", folder).start();
        expectOnce("runs on a copy of the other's data directory", first, copy);
        assertThat(second.status("PUT", "queues/%2F/agreed", "{}")).isEqualTo(201);
    }

    private void forget(NodeProcess gone) {
        NodeProcess.await(
                gone.name + " is known to be away, and forgotten",
                () -> first.status("DELETE", "cluster/nodes/" + gone.name, null) / 100 == 2);
    }

    @Test
    @ExpectedLog("this node was removed from its cluster")
    void aForgottenNodeThatComesBackExits() throws Exception {
        NodeProcess second = node("n2", folder).join(first).awaitReady();
        second.kill();
        forget(second);
        for (int start = 0; start < 2; start++) {
            assertThat(second.start().awaitEnd()).as(second.log()).isEqualTo(2);
        }
        assertThat(second.log())
                .contains("this node was removed from its cluster (forgotten)", "with an empty --data-dir");

        NodeProcess third = node("n3", folder).join(first).awaitReady();
        third.signal("STOP");
        forget(third);
        third.signal("CONT");
        assertThat(third.awaitEnd()).as(third.log()).isEqualTo(2);
        assertThat(third.log()).contains("Stopping this node: this node was removed from its cluster");
    }

    /** The other nodes must not mistake the new node for the forgotten one that had the same address. */
    @Test
    @Tag("long")
    void aNewNodeAtTheAddressOfAForgottenOneJoinsWithoutWarnings() throws Exception {
        NodeProcess second = node("n2", folder).join(first).awaitReady();
        NodeProcess third = node("n3", folder).join(first).awaitReady();
        second.kill();
        forget(second);
        Files.move(folder.resolve("n2"), folder.resolve("lost"));
        second.join(first).awaitReady();
        NodeProcess.await(
                "all are there", () -> third.get("cluster").path("nodes").size() == 3);
        TimeUnit.SECONDS.sleep(3); // Time for the others to retry the forgotten node, if they still did.
        for (NodeProcess node : nodes) {
            assertThat(node.log()).doesNotContain("at this address, but found");
        }
    }

    @Test
    void aNodeThatFindsNoClusterStopsCleanly() throws Exception {
        NodeProcess lonely = node("n2", folder).start("--join", "127.0.0.1:1");
        NodeProcess.await("it tries", () -> lonely.log().contains("Still starting"));
        lonely.stop();
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : (Iterable<Path>) files::iterator) {
                Files.copy(file, to.resolve(from.relativize(file).toString()));
            }
        }
    }
}
