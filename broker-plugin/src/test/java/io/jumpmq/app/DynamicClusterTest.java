package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.jumpmq.app.cluster.ClusterSettings;
import io.jumpmq.app.cluster.Hosts;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.config.ClusterOptions;
import io.jumpmq.config.Settings;
import io.jumpmq.store.DiskStore;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Nodes that find each other through DNS, each at a loopback address of its own, as pods do. */
@Tag("slow")
class DynamicClusterTest {
    private static final String NAME = "mq.test";

    @TempDir
    private Path folder;

    private final int port = Ports.free();
    private final Hosts hosts = new Hosts();
    private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
    private final List<Future<JumpMq>> started = new ArrayList<>();
    private final List<String> log = new CopyOnWriteArrayList<>();
    private final Logger logger = (Logger) LoggerFactory.getLogger("jumpmq");
    private final AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            log.add(event.getFormattedMessage());
        }
    };

    @BeforeEach
    void recordLog() {
        appender.start();
        logger.addAppender(appender);
    }

    @AfterEach
    void stop() throws InterruptedException {
        logger.detachAppender(appender);
        ended.complete(true);
        for (Future<JumpMq> node : started) {
            try {
                node.get().close();
            } catch (ExecutionException e) {
                assertThat(e).hasMessageContaining("stopped during startup");
            }
        }
    }

    private Future<JumpMq> start(int ordinal, int address, String backend, int expectedSize) {
        String name = "rabbit@mq-" + ordinal + "." + NAME;
        Settings settings = new Settings.Builder()
                .set("test", "cluster.port", "127.0.0." + address + ":" + port)
                .set("test", "cluster_formation.peer_discovery_backend", backend)
                .set("test", "cluster_formation.dns.hostname", NAME)
                .set("test", "cluster_formation.target_cluster_size_hint", Integer.toString(expectedSize))
                .build();
        Map<String, String> environment = Map.of(ClusterOptions.SECRET_VARIABLE, "known to all of these pods");
        JumpMq.Builder node = JumpMq.builder()
                .host("127.0.0.1")
                .port(0)
                .management(0)
                .exactNodeName(name)
                .threads(1)
                .dataDirectory(folder.resolve("mq-" + ordinal))
                .giveUpUpon(ended)
                .cluster(ClusterSettings.of(settings, environment, null, name, hosts));
        FutureTask<JumpMq> starting = new FutureTask<>(node::start);
        new Thread(starting, "start of " + name).start();
        started.add(starting);
        return starting;
    }

    private List<Future<JumpMq>> startThree(int firstAddress, String backend) {
        return List.of(
                start(0, firstAddress, backend, 3),
                start(1, firstAddress + 1, backend, 3),
                start(2, firstAddress + 2, backend, 3));
    }

    private static String run(Future<JumpMq> node, String command) throws Exception {
        await().until(node::isDone);
        CommandLineRun run = CommandLineRun.of(
                (command + " --uri http://127.0.0.1:" + node.get().managementPort()).split(" ", -1));
        assertThat(run.code()).as(run.toString()).isZero();
        return run.out();
    }

    private static void awaitThreeVoters(List<Future<JumpMq>> nodes, String addresses) {
        for (Future<JumpMq> node : nodes) {
            await().untilAsserted(() -> assertThat(run(node, "cluster status"))
                    .contains("quorum is available")
                    .containsPattern("(?s)((leader|follower) +up +\\d+ +" + addresses + ":.*){3}"));
        }
    }

    private void awaitLog(String text) {
        await().untilAsserted(() -> assertThat(log).anyMatch(line -> line.contains(text)));
    }

    @Test
    void nodesWaitForTheirDnsNameAndFindEachOtherAgainAtNewAddresses() throws Exception {
        List<Future<JumpMq>> nodes = startThree(11, "dns");
        awaitLog("waiting for cluster_formation.dns.hostname = mq.test to resolve to addresses");
        hosts.set(NAME, 11, 12, 13);
        awaitThreeVoters(nodes, "127.0.0.1[123]");
        for (Future<JumpMq> node : nodes) {
            node.get().close();
        }
        hosts.set(NAME, 21, 22, 23);
        awaitThreeVoters(startThree(21, "dns"), "127.0.0.2[123]");
    }

    @Test
    void aDnsNameThatListsNodesOfTwoClustersIsReported() throws Exception {
        hosts.set(NAME, 11);
        start(0, 11, "dns", 1).get();
        hosts.set(NAME, 12);
        start(1, 12, "dns", 1).get();
        hosts.set(NAME, 11, 12);
        awaitLog("belongs to cluster");
    }

    @Test
    void aFirstPodThatLostItsVolumeDoesNotCreateASecondCluster() throws Exception {
        hosts.set("mq-0." + NAME, 11).set("mq-1." + NAME, 12).set("mq-2." + NAME, 13);
        List<Future<JumpMq>> pods = new ArrayList<>(startThree(11, "k8s"));
        awaitThreeVoters(pods, "127.0.0.1[123]");
        pods.get(0).get().close();
        DiskStore.delete(folder.resolve("mq-0"));

        pods.set(0, start(0, 11, "k8s", 1));
        awaitLog("remove the old node with 'jumpmq cluster forget'");
        assertThat(pods.get(0)).isNotDone();
        run(pods.get(1), "cluster forget --yes rabbit@mq-0." + NAME);
        awaitThreeVoters(pods, "127.0.0.1[123]");
    }
}
