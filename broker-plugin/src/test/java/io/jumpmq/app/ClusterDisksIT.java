package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.GetResponse;
import com.rabbitmq.client.MessageProperties;
import io.jumpmq.cluster.OfflineReplay;
import io.jumpmq.store.TornTail;
import io.jumpmq.store.repair.StoreInspection;
import io.jumpmq.testing.DirectoryTrees;
import io.jumpmq.testing.ExpectedLog;
import io.jumpmq.testing.Timeouts;
import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/** A cluster of three processes whose files are damaged, outdated or on a full disk. */
@Tag("sweep")
class ClusterDisksIT {
    private static final int KILLS = Integer.getInteger("cluster.kills", 3);

    @TempDir
    private Path folder = Path.of("");

    private final List<NodeProcess> nodes = new ArrayList<>();
    private final SplittableRandom random = new SplittableRandom(Long.getLong("cluster.seed", 1));

    @BeforeEach
    void startThree() throws Exception {
        NodeProcess.startThree(folder, nodes);
    }

    @AfterEach
    void end() throws Exception {
        for (NodeProcess node : nodes) {
            node.kill();
        }
    }

    private static Set<String> queues(NodeProcess node) {
        Set<String> names = new TreeSet<>();
        node.get("queues").forEach(queue -> names.add(queue.path("name").asText()));
        return names;
    }

    /**
     * Kills all three nodes while clients declare queues, one of them during a write. Every confirmed queue must
     * survive.
     */
    @Test
    void confirmedDeclarationsSurviveAKillOfAllNodes() throws Exception {
        Set<String> answered = new ConcurrentSkipListSet<>();
        for (int round = 0; round < KILLS; round++) {
            AtomicBoolean over = new AtomicBoolean();
            List<Thread> clients = new ArrayList<>();
            for (NodeProcess node : nodes) {
                String prefix = node.name + "-" + round + "-";
                Thread client = new Thread(() -> declare(node, prefix, answered, over));
                client.start();
                clients.add(client);
            }
            int enough = answered.size() + 1 + random.nextInt(40);
            NodeProcess.await("some are answered", () -> answered.size() >= enough);
            for (NodeProcess node : nodes) {
                node.kill();
            }
            over.set(true);
            for (Thread client : clients) {
                client.join();
            }
            TornTail.addToConsensusLog(nodes.get(round % nodes.size()).directory());
            for (NodeProcess node : nodes) {
                node.start();
            }
            nodes.forEach(NodeProcess::awaitReady);
            for (NodeProcess node : nodes) {
                NodeProcess.await(node.name + " has all", () -> queues(node).containsAll(answered));
            }
        }
        System.out.printf("%d queues answered, %d kills of all three%n", answered.size(), KILLS);
    }

    private static void declare(NodeProcess node, String prefix, Set<String> answered, AtomicBoolean over) {
        try (Connection connection = node.connect()) {
            Channel channel = connection.createChannel();
            for (int i = 0; !over.get(); i++) {
                channel.queueDeclare(prefix + i, true, false, false, Map.of());
                answered.add(prefix + i);
            }
        } catch (Exception e) {
            // The node was killed.
        }
    }

    /** Runs only if {@code -Dcluster.disk} names an empty file system of about 40 MB, such as a tmpfs. */
    @Test
    @EnabledIfSystemProperty(named = "cluster.disk", matches = ".+")
    void aNodeWhoseDiskIsFullKeepsRunningAndCatchesUp() throws Exception {
        NodeProcess small = nodes.get(2);
        small.stop();
        Path disk = Path.of(System.getProperty("cluster.disk"));
        copy(small.directory(), disk.resolve("data"));
        DirectoryTrees.delete(small.directory());
        Files.createSymbolicLink(small.directory(), disk.resolve("data"));
        small.start().awaitReady();
        nodes.get(0).awaitVotes(3);
        NodeProcess.await(
                "it leads",
                () -> nodes.get(0).status("PUT", "cluster/leader", "{\"name\":\"" + small.name + "\"}") / 100 == 2);
        fill(disk.resolve("filling"));

        NodeProcess there = nodes.get(0);
        String value = "\"" + "x".repeat(100_000) + "\"";
        for (int i = 0; i < 20; i++) {
            String path = "global-parameters/p" + i;
            NodeProcess.await(path, () -> there.status("PUT", path, "{\"value\":" + value + "}") / 100 == 2);
        }
        NodeProcess.await("it says so", () -> there.get("cluster").toString().contains("its disk is full"));
        assertThat(small.status("PUT", "queues/%2F/refused", "{\"durable\":true}"))
                .isEqualTo(507);
        assertThat(small.status("GET", "global-parameters/p19", null)).isEqualTo(404);

        Files.delete(disk.resolve("filling"));
        NodeProcess.await("it has caught up", () -> small.status("GET", "global-parameters/p19", null) == 200);
        assertThat(small.status("PUT", "queues/%2F/taken", "{\"durable\":true}"))
                .isEqualTo(201);
    }

    private static void fill(Path file) throws IOException {
        byte[] some = new byte[4096];
        try (OutputStream out = Files.newOutputStream(file)) {
            while (true) {
                out.write(some);
            }
        } catch (IOException e) {
            assertThat(e).hasMessageContaining("No space left");
        }
    }

    /**
     * A node whose consensus files are damaged may have lost a Raft vote or log entry, so it must not start. The other
     * nodes continue, and it can rejoin as a new node.
     */
    @Test
    void aNodeWithADamagedLogRefusesToStartAndRejoinsAsANewNode() throws Exception {
        NodeProcess damaged = nodes.get(2);
        try (Connection connection = damaged.connect()) {
            Channel channel = connection.createChannel();
            channel.queueDeclare("before", true, false, false, Map.of());
            channel.confirmSelect();
            channel.basicPublish("", "before", MessageProperties.PERSISTENT_BASIC, "kept".getBytes(UTF_8));
            channel.waitForConfirmsOrDie(Timeouts.MILLIS);
        }
        damaged.kill();
        Path whole = folder.resolve("whole");
        copy(damaged.directory(), whole);
        for (Path file : consensusFiles(damaged)) {
            for (int kind = 0; kind < 2; kind++) {
                damage(file, kind);
                damaged.start();
                assertThat(damaged.awaitEnd()).as(damaged.log()).isEqualTo(2);
                assertThat(damaged.log()).contains("consensus/" + file.getFileName(), "jumpmq store repair");
                DirectoryTrees.delete(damaged.directory());
                copy(whole, damaged.directory());
            }
        }
        keepsItsMessagesWhenItIsRepaired(damaged);
        DirectoryTrees.delete(damaged.directory());
        copy(whole, damaged.directory());
        damaged.start().awaitReady();
        NodeProcess.await("it is back", () -> queues(damaged).contains("before"));

        String old = nodeId(damaged.name);
        damaged.kill();
        DirectoryTrees.delete(damaged.directory());
        NodeProcess.await(
                "it is known to be down, and forgotten",
                () -> nodes.get(0).status("DELETE", "cluster/nodes/" + damaged.name, null) < 300);
        damaged.join(nodes.get(0)).awaitReady();
        nodes.get(0).awaitVotes(3);
        assertThat(nodeId(damaged.name)).isNotEqualTo(old);
        NodeProcess.await("it has what the others have", () -> queues(damaged).equals(queues(nodes.get(0))));
    }

    private static void keepsItsMessagesWhenItIsRepaired(NodeProcess damaged) throws Exception {
        damage(consensusFiles(damaged).get(0), 1);
        try (StoreInspection store = StoreInspection.open(damaged.directory())) {
            store.repair(OfflineReplay::run);
        }
        damaged.startAlone().awaitReady();
        try (Connection connection = damaged.connect()) {
            GetResponse message = connection.createChannel().basicGet("before", true);
            assertThat(message.getBody()).asString(UTF_8).isEqualTo("kept");
        }
        damaged.kill();
    }

    /** A node that runs on a copy of another's data directory would cast that node's vote a second time. */
    @Test
    void aNodeOnACopiedDataDirectoryDoesNotServeClients() throws Exception {
        NodeProcess original = nodes.get(2);
        original.stop();
        NodeProcess copy = new NodeProcess("copy", folder);
        copy(original.directory(), copy.directory());
        original.start().awaitReady();
        NodeProcess.await(
                "the original is back",
                () -> original.get("cluster").path("quorum").asBoolean());
        nodes.add(copy.start());
        assertThat(copy.awaitEnd()).as(copy.log()).isEqualTo(2);
        assertThat(copy.log())
                .contains("runs on a copy of the other's data directory")
                .doesNotContain("is ready");
        assertThat(original.status("PUT", "queues/%2F/taken", "{\"durable\":true}"))
                .isEqualTo(201);
    }

    private static void setBack(NodeProcess node, Path copy) throws Exception {
        node.stop();
        DirectoryTrees.delete(node.directory());
        copy(copy, node.directory());
    }

    private static void declare(NodeProcess at, String queue) {
        NodeProcess.await(
                queue + " is there", () -> at.status("PUT", "queues/%2F/" + queue, "{\"durable\":true}") / 100 == 2);
    }

    @Test
    void aNodeRestoredFromAnOldBackupCatchesUp() throws Exception {
        NodeProcess restored = nodes.get(1);
        restored.stop();
        Path backup = folder.resolve("backup");
        copy(restored.directory(), backup);
        // These starts come after the backup, so the restored node will reuse their incarnation numbers.
        for (int i = 0; i < 2; i++) {
            restored.start().awaitReady();
            declare(restored, "between-" + i);
            restored.stop();
        }
        restored.start().awaitReady();
        setBack(restored, backup);
        for (int i = 0; i < 2; i++) {
            restored.start().awaitReady();
            declare(restored, "after-" + i);
            NodeProcess.await("it has all", () -> queues(restored).equals(queues(nodes.get(0))));
            assertThat(queues(restored)).contains("between-1", "after-" + i);
            restored.stop();
        }
    }

    /**
     * Of three nodes, one missed a change and one is restored from a backup made before it. Only the third has that
     * change, and it must report that its catalog differs from theirs.
     */
    @Test
    @ExpectedLog("Catalog replication stopped, so this node serves no clients: its log differs")
    void aNodeWithChangesThatTheMajorityHasLostReportsItsDivergedLog() throws Exception {
        NodeProcess knows = nodes.get(0);
        NodeProcess restored = nodes.get(1);
        restored.stop();
        Path backup = folder.resolve("backup");
        copy(restored.directory(), backup);
        restored.start().awaitReady();
        nodes.get(2).stop();
        declare(knows, "lost");
        knows.stop();
        setBack(restored, backup);
        restored.start();
        nodes.get(2).start();
        restored.awaitReady();
        declare(restored, "other");
        knows.start().awaitReady();
        NodeProcess.await(
                "it says so", () -> knows.get("cluster").toString().contains("its log differs from the leader"));
        assertThat(queues(knows)).contains("lost").doesNotContain("other");
        assertThat(knows.status("PUT", "queues/%2F/more", "{\"durable\":true}")).isEqualTo(503);
    }

    private String nodeId(String name) {
        for (JsonNode member : nodes.get(0).get("cluster").path("nodes")) {
            if (member.path("name").asText().equals(name)) {
                return member.path("id").asText();
            }
        }
        return "";
    }

    private static List<Path> consensusFiles(NodeProcess node) throws IOException {
        try (Stream<Path> files = Files.list(node.directory().resolve("consensus"))) {
            List<Path> all = files.sorted().toList();
            // Leaves out the second file, which is unused until the next snapshot.
            return all.stream().filter(file -> !file.equals(all.get(1))).toList();
        }
    }

    private static void damage(Path file, int kind) throws IOException {
        if (kind == 0) {
            Files.delete(file);
            return;
        }
        try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
            // These offsets hit the header of a log file, or both copies of the state in the other consensus files.
            for (int at : new int[] {20, 532}) {
                open.seek(at);
                int there = open.read();
                open.seek(at);
                open.write(there ^ 1);
            }
        }
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> all = Files.walk(from)) {
            for (Path each : all.toList()) {
                Files.copy(each, to.resolve(from.relativize(each).toString()));
            }
        }
    }
}
