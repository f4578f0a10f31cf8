package io.jumpmq.app;

import static io.jumpmq.management.api.status.ProblemKind.CERTIFICATE_EXPIRING;
import static io.jumpmq.management.api.status.ProblemKind.CONNECTION_LIMIT;
import static io.jumpmq.management.api.status.ProblemKind.DISK_ALARM;
import static io.jumpmq.management.api.status.ProblemKind.DISK_LOW;
import static io.jumpmq.management.api.status.ProblemKind.MEMORY_ALARM;
import static io.jumpmq.management.api.status.ProblemKind.NODE_ABSENT;
import static io.jumpmq.management.api.status.ProblemKind.NODE_UNANSWERED;
import static io.jumpmq.management.api.status.ProblemKind.OUT_OF_SERVICE;
import static io.jumpmq.management.api.status.ProblemKind.QUEUES_DOWN;
import static io.jumpmq.management.api.status.ProblemKind.UNDER_REPLICATED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.jumpmq.app.plugins.PluginJars;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.transport.Openssl;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;

/** Drills for whole nodes. */
class NodeDrillsIT extends DrillScenario {
    private static final Map<String, Object> QUORUM = Map.of("x-queue-type", "quorum");
    private static final int MEBIBYTE = 1 << 20;

    @Drill({NODE_ABSENT, QUEUES_DOWN})
    @Tag("slow")
    void aNodeThatWasKilledIsStartedAndTheIncidentIsRemembered() throws Exception {
        NodeProcess.startThree(folder, nodes);
        NodeProcess asked = nodes.get(0);
        NodeProcess killed = nodes.get(2);
        declare(killed, Q, Map.of());
        publish(killed, 100, 10);
        killed.kill();

        assertThat(awaitRow(asked, NODE_ABSENT).advises("Start it").paste()).contains("n3");
        assertThat(awaitRow(asked, QUEUES_DOWN).advises("Start the nodes").paste())
                .contains(Q);
        killed.start().awaitReady();
        jobs.work(killed, Q);

        finish(asked);
        CommandLineRun recent = CommandLineRun.of("problems", "--recent", "--uri=" + killed.uri());
        assertThat(recent.code()).isZero();
        assertThat(recent.out())
                .startsWith("No problems.")
                .containsOnlyOnce("CRITICAL  node 'n3', from 2")
                .contains("The queue 'work' is down.");
    }

    @Drill({NODE_ABSENT, UNDER_REPLICATED})
    @Tag("sweep")
    void aNodeThatIsLostIsForgottenAndReplaced() throws Exception {
        NodeProcess.startThree(folder, nodes);
        NodeProcess asked = nodes.get(0);
        declare(nodes.get(2), Q, QUORUM);
        declare(nodes.get(2), "classic", Map.of());
        publish(asked, 100, 10);
        jobs.publish(nodes.get(2), "classic", i -> "key", 5);
        nodes.get(2).kill();

        Row row = awaitRow(asked, UNDER_REPLICATED).advises("forget and replace it");
        assertThat(row.cause()).contains("2 of 3 replicas");
        row.paste();
        awaitRow(asked, NODE_ABSENT).advises("If it is lost for good, forget it");
        assertThat(paste("jumpmq cluster forget n3 --uri=" + asked.uri())).contains("classic");
        add("n4").join(asked).awaitReady();
        NodeProcess.await(
                "three replicas",
                () -> asked.get("queues/%2F/work").path("online").size() == 3);
        jobs.work(asked, Q);

        finish(asked, 5);
    }

    @Drill({OUT_OF_SERVICE, NODE_UNANSWERED})
    @Tag("sweep")
    void aNodeWhoseLoopIsStuckServesAgain() throws Exception {
        Path plugins = Files.createDirectory(folder.resolve("plugins"));
        Path release = folder.resolve("release");
        new PluginJars(Files.createDirectory(folder.resolve("build")))
                .routing(plugins.resolve("stuck.jar"), "x-stuck", """
                        while (!new java.io.File("%s").exists()) {
                            java.util.concurrent.locks.LockSupport.parkNanos(100_000_000);
                        }""".formatted(release));
        NodeProcess.startThree(folder, nodes);
        NodeProcess stuck = nodes.get(2);
        declare(stuck, Q, QUORUM);
        publish(stuck, 100, 10);
        Channel channel = jobs.channel(stuck);
        channel.exchangeDeclare("stuck", "x-stuck");
        channel.basicPublish("stuck", "", null, new byte[0]);

        awaitRow(stuck, OUT_OF_SERVICE).advises("Read its log").paste();
        assertThat(stuck.log()).contains("has finished no turn", "com.example.Routing");
        Files.createFile(release);
        jobs.work(nodes.get(0), Q);
        finish(nodes.get(0));

        assertThat(awaitLateAnswer(stuck).advises("Try again").head()).startsWith("WARNING");
        finish(nodes.get(0));
    }

    /** Suspends a node for less long than it takes to be declared down, but for longer than a request may take. */
    private Row awaitLateAnswer(NodeProcess late) throws Exception {
        late.signal("STOP");
        try {
            return awaitRow(nodes.get(0), NODE_UNANSWERED);
        } finally {
            late.signal("CONT");
        }
    }

    @Drill(CONNECTION_LIMIT)
    @Tag("sweep")
    void anApplicationThatLeaksConnectionsIsStopped() throws Exception {
        NodeProcess node = startAlone("--set=connection_max=10");
        declare(node, Q, Map.of());
        publish(node, 100, 10);
        List<Connection> leaked = new ArrayList<>();
        assertThatThrownBy(() -> {
                    for (int i = 0; i < 20; i++) {
                        leaked.add(node.connect());
                    }
                })
                .isInstanceOf(IOException.class);

        assertThat(awaitRow(node, CONNECTION_LIMIT)
                        .advises("Stop the application")
                        .paste())
                .contains("127.0.0.1");
        leaked.forEach(Connection::abort);
        NodeProcess.await("the problem has ended", () -> problems(node).code() == 0);
        jobs.work(node, Q);

        finish(node);
    }

    /** Publishes on another thread, because the broker will block the publisher. */
    private FutureTask<Void> flood(NodeProcess node, int count, int bytes) throws Exception {
        Channel channel = jobs.channel(node);
        FutureTask<Void> flood = new FutureTask<>(() -> {
            jobs.publish(channel, Q, i -> "key", count, bytes);
            return null;
        });
        new Thread(flood, "flood").start();
        return flood;
    }

    @Drill(MEMORY_ALARM)
    @Tag("slow")
    void aHigherWatermarkEndsAMemoryAlarm() throws Exception {
        NodeProcess node = startAlone();
        declare(node, Q, Map.of());
        paste("jumpmq ctl set_vm_memory_high_watermark 0 --uri=" + node.uri());
        FutureTask<Void> flood = flood(node, 100, 100_000);

        assertThat(awaitRow(node, MEMORY_ALARM)
                        .advises("raise vm_memory_high_watermark")
                        .paste())
                .contains(Q);
        paste("jumpmq ctl set_vm_memory_high_watermark 0.4 --uri=" + node.uri());
        flood.get();
        jobs.work(node, Q);

        finish(node);
    }

    /** Other processes use the same disk, so the flood is large, and the drill ends with the usual limit. */
    @Drill({DISK_LOW, DISK_ALARM})
    @Tag("sweep")
    void consumingEndsADiskAlarm() throws Exception {
        long limit = folder.toFile().getUsableSpace() - 500L * MEBIBYTE;
        NodeProcess node = startAlone("--set=disk_free_limit.absolute=" + limit);
        declare(node, Q, Map.of());
        awaitRow(node, DISK_LOW).advises("free disk space").paste();
        FutureTask<Void> flood = flood(node, 1_000, MEBIBYTE);

        assertThat(awaitRow(node, DISK_ALARM)
                        .advises("Consume the longest queues")
                        .paste())
                .contains(Q);
        jobs.work(node, Q, 10, DrillJobs.DONE);
        flood.get();
        jobs.awaitDone(0);
        NodeProcess.await("the alarm has ended", () -> !problems(node).out().contains(DISK_ALARM.text()));
        paste("jumpmq ctl set_disk_free_limit 50MB --uri=" + node.uri());

        finish(node);
    }

    @Drill(CERTIFICATE_EXPIRING)
    @Tag("sweep")
    void aCertificateOfTheLinksIsRenewed() throws Exception {
        Openssl openssl = new Openssl(folder);
        openssl.selfSigned("ca");
        openssl.signed("renewed", "ca");
        openssl.run("req -x509 -key renewed.key -subj /CN=node -addext subjectAltName=DNS:localhost -days 2"
                + " -CA ca.crt -CAkey ca.key -out node.crt");
        NodeProcess node = add("n1")
                .start(
                        "--set=cluster.ssl_options.certfile=" + openssl.file("node.crt"),
                        "--set=cluster.ssl_options.keyfile=" + openssl.file("renewed.key"),
                        "--set=cluster.ssl_options.cacertfile=" + openssl.file("ca.crt"))
                .awaitReady();
        declare(node, Q, Map.of());
        publish(node, 100, 10);

        Row row = awaitRow(node, CERTIFICATE_EXPIRING).advises("Replace the file", "without a restart");
        assertThat(row.cause()).contains("node.crt expires at");
        assertThat(pasteAny(row.command()).out()).contains("protocol: clustering", "node.crt");
        openssl.concatenate("node.crt", "renewed.crt");
        jobs.work(node, Q);

        finish(node);
        assertThat(row.paste()).contains("No certificates are expiring");
    }
}
