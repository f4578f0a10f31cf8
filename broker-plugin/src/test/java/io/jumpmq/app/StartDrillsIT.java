package io.jumpmq.app;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import io.jumpmq.app.plugins.PluginJars;
import io.jumpmq.store.catalog.LeavingMark;
import io.jumpmq.testing.ExpectedLog;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;

/** Drills for a node that refuses to start. */
class StartDrillsIT extends DrillScenario {
    /** Starts a node, gives it jobs, and stops it. */
    private NodeProcess stoppedWithJobs(NodeProcess node) throws Exception {
        declare(node.awaitReady(), Q, Map.of());
        publish(node, 100, 10);
        node.stop();
        return node;
    }

    private void finishAt(NodeProcess node) throws Exception {
        jobs.work(node.awaitReady(), Q);
        finish(node);
    }

    @Drill(
            refusals = {
                "no listed backend is supported",
                "cannot write the log file",
                "another JumpMQ uses the directory"
            })
    @Tag("slow")
    void wrongSettingsAreCorrected() throws Exception {
        NodeProcess node = stoppedWithJobs(add("alone").startAlone());

        node.startWith(List.of("--set=auth_backends.1=ldap"));
        assertThat(awaitRefusal(node, "no listed backend is supported")).contains("add auth_backends.N = internal");
        List<String> options = new ArrayList<>(List.of("--set=auth_backends.1=ldap", "--set=auth_backends.2=internal"));

        node.startWith(Stream.concat(options.stream(), Stream.of("--set=log.file=" + folder))
                .toList());
        assertThat(awaitRefusal(node, "cannot write the log file")).contains("log.file");
        options.add("--set=log.file=" + folder.resolve("file.log"));

        NodeProcess other = add("alone").startAlone().awaitReady();
        assertThat(awaitRefusal(node.startWith(options), "another JumpMQ uses the directory"))
                .contains("stop it");
        assertThat(folder.resolve("file.log"))
                .content()
                .containsPattern("ERROR.*The node cannot start: .*another JumpMQ uses the directory");
        other.stop();

        finishAt(node.startWith(options));
    }

    @Drill(refusals = "is damaged at offset")
    @Tag("slow")
    void aDamagedCatalogIsRepaired() throws Exception {
        NodeProcess node = stoppedWithJobs(add("alone").startAlone());
        try (Stream<Path> files = Files.list(node.directory().resolve("catalog"));
                RandomAccessFile snapshot = new RandomAccessFile(
                        files.filter(file -> file.toString().endsWith(".snapshot"))
                                .findAny()
                                .orElseThrow()
                                .toFile(),
                        "rw")) {
            snapshot.seek(20);
            snapshot.write(0xff);
        }

        String refusal = awaitRefusal(node.startAlone(), "is damaged at offset");
        assertThat(pasteAny(quoted(refusal, "store check") + " " + node.directory())
                        .out())
                .contains(".snapshot");
        paste(quoted(refusal, "store repair") + " " + node.directory());

        finishAt(node.startAlone());
    }

    @Drill(refusals = {"belongs to a cluster node", "a repair was interrupted"})
    @Tag("slow")
    void aClusterNodeGetsItsOptionsAndAnInterruptedRepairIsRepeated() throws Exception {
        NodeProcess node = stoppedWithJobs(add("n1").start());

        assertThat(awaitRefusal(node.startAlone(), "belongs to a cluster node")).contains("--cluster-secret-file");
        node.start().awaitReady().stop();

        Files.writeString(
                node.directory().resolve("catalog").resolve(LeavingMark.NAME), "The node is now standalone.\n");
        String refusal = awaitRefusal(node.start(), "a repair was interrupted");
        paste(quoted(refusal, "store repair") + " " + node.directory());

        finishAt(node.startAlone());
    }

    @Drill(
            refusals = {
                "the cluster secret file … does not exist",
                "Still starting after … s",
                "joining would discard this node's data"
            })
    @Tag("slow")
    void aNodeJoinsOnceItHasTheSecretAnEmptyDirectoryAndARunningContact() throws Exception {
        NodeProcess first = add("n1");
        NodeProcess joining = stoppedWithJobs(add("n2").startAlone());

        assertThat(awaitRefusal(joining.join(first), "does not exist")).contains("copy");
        first.start().awaitReady().stop();

        assertThat(awaitRefusal(joining.join(first), "joining would discard this node's data"))
                .contains("an empty --data-dir");
        NodeProcess kept = add("kept");
        Files.move(joining.directory(), kept.directory(), REPLACE_EXISTING);

        joining.join(first);
        NodeProcess.await(
                "the report", () -> joining.log().matches("(?s).*Still starting after \\d+ s: joining the cluster.*"));
        first.start();
        joining.awaitReady();

        finishAt(kept.startAlone());
        finish(joining);
    }

    @Drill(refusals = "this node was removed from its cluster")
    @Tag("sweep")
    void aForgottenNodeGivesUpItsMessagesAndJoinsAgain() throws Exception {
        NodeProcess.startThree(folder, nodes);
        NodeProcess forgotten = stoppedWithJobs(nodes.get(2));
        NodeProcess.await("it is down", () -> problems(nodes.get(0)).out().contains("node_absent"));
        paste("jumpmq cluster forget n3 --uri=" + nodes.get(0).uri());

        String refusal = awaitRefusal(forgotten.start(), "this node was removed from its cluster");
        assertThat(paste(quoted(refusal, "store recover"))).contains("queue 'work' in vhost '/' keeps");
        finishAt(forgotten.startAlone());

        forgotten.stop();
        Files.move(forgotten.directory(), folder.resolve("drained"));
        finish(forgotten.join(nodes.get(0)).awaitReady());
    }

    @Drill(refusals = "the start cannot finish")
    @Tag("sweep")
    @ExpectedLog("Exiting with code 5")
    void aPluginWhoseBindHangsIsRemoved() throws Exception {
        Path jar = Files.createDirectory(folder.resolve("plugins")).resolve("stuck.jar");
        new PluginJars(Files.createDirectory(folder.resolve("build"))).routing(jar, "x-stuck", "");
        NodeProcess node =
                stoppedWithJobs(add("alone").startAlone()).startAlone().awaitReady();
        Channel channel = jobs.channel(node);
        channel.exchangeDeclare("stuck", "x-stuck", true);
        channel.queueBindNoWait(Q, "stuck", "endless", Map.of());
        NodeProcess.await("the bind hangs", () -> node.log().contains("com.example.Routing"));
        node.kill();

        assertThat(awaitRefusal(node.startAlone(), 5, "the start cannot finish"))
                .contains("remove or replace its jar");
        Files.delete(jar);

        finishAt(node.startAlone());
    }
}
