package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.app.cluster.ClusterSettings;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.config.ClusterOptions;
import io.jumpmq.config.Settings;
import io.jumpmq.store.DiskStore;
import io.jumpmq.testing.Timeouts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node that joins a cluster loses no data unless the operator has agreed to discard it. */
@Tag("slow")
class JoiningTest {
    private static final String LISTED = "cluster_formation.classic_config.nodes.";
    private static final String THREE_VOTERS = "(?s)((leader|follower) +up.*){3}";
    private static final String QUEUE = "queues/%2F/own";

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    @TempDir
    private Path folder = Path.of("");

    private final CompletableFuture<Boolean> ended = new CompletableFuture<>();

    @AfterEach
    void giveUpStarts() {
        ended.complete(true);
    }

    /** Starts a node. With no settings, it is not in a cluster. */
    private JumpMq start(String name, Map<String, String> settings) throws IOException {
        return start(name, settings, "known to all of these nodes");
    }

    private JumpMq start(String name, Map<String, String> settings, String secret) throws IOException {
        JumpMq.Builder node = JumpMq.builder()
                .host("127.0.0.1")
                .port(0)
                .management(0)
                .exactNodeName(name)
                .threads(1)
                .dataDirectory(folder.resolve(name));
        if (settings.isEmpty()) {
            return node.start();
        }
        Settings.Builder all = new Settings.Builder().set("test", "cluster.port", "127.0.0.1:0");
        settings.forEach((key, value) -> all.set("test", key, value));
        Map<String, String> environment = Map.of(ClusterOptions.SECRET_VARIABLE, secret);
        return node.giveUpUpon(ended)
                .cluster(Objects.requireNonNull(ClusterSettings.of(all.build(), environment, null, name)))
                .start();
    }

    private JumpMq founder(String name) throws IOException {
        return start(name, Map.of(LISTED + 1, name));
    }

    private String ask(JumpMq node, String method, String path, String json) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(
                        URI.create("http://127.0.0.1:" + node.managementPort() + "/api/" + path))
                .header("Authorization", "Basic Z3Vlc3Q6Z3Vlc3Q=")
                .header("Content-Type", "application/json")
                .method(method, HttpRequest.BodyPublishers.ofString(json))
                .build();
        HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
        return response.statusCode() + " " + response.body();
    }

    private String join(JumpMq node, String contact, boolean discard) throws Exception {
        return ask(node, "POST", "cluster/join", "{\"contact\":\"" + contact + "\",\"discard\":" + discard + "}");
    }

    /**
     * The running threads of all message stores. A refused start must stop its store's threads: if it closed the store
     * under them, they would fail as if the disk were broken.
     */
    private static List<Thread> storeThreads() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().matches("jumpmq-store-(writ|flush).*"))
                .toList();
    }

    private static CommandLineRun run(JumpMq node, String command) {
        return CommandLineRun.of((command + " --uri http://127.0.0.1:" + node.managementPort()).split(" ", -1));
    }

    private static String ok(JumpMq node, String command) {
        CommandLineRun run = run(node, command);
        assertThat(run.code()).as(run.toString()).isZero();
        return run.out();
    }

    private static void awaitStatus(JumpMq node, String pattern) {
        Awaitility.await()
                .untilAsserted(() -> assertThat(ok(node, "cluster status")).containsPattern(pattern));
    }

    @Test
    void theFirstListedNodeJoinsAnExistingClusterUnlessItHasData() throws Exception {
        try (JumpMq alone = start("a", Map.of())) {
            assertThat(ask(alone, "PUT", QUEUE, "{\"durable\":true}")).startsWith("201");
        }
        try (JumpMq other = founder("z")) {
            String address = EmbeddedCluster.address(other);
            List<Thread> before = storeThreads();
            assertThatThrownBy(() -> start("a", Map.of(LISTED + 1, "a", LISTED + 2, "z@" + address))
                            .close())
                    .hasMessageContaining("would discard this node's data");
            assertThatThrownBy(() -> start("a", Map.of("cluster.join", address)).close())
                    .hasMessageContaining("would discard this node's data");
            Awaitility.await().untilAsserted(() -> assertThat(storeThreads()).isSubsetOf(before));
            try (JumpMq empty = start("b", Map.of(LISTED + 1, "b", LISTED + 2, "z@" + address))) {
                assertThat(ask(empty, "GET", "cluster-name", "")).contains("\"z\"");
            }
        }
    }

    @Test
    void joinClusterIsRefusedForABadAddressOrIfTheNodeHasDataOrIsAlreadyClustered() throws Exception {
        try (JumpMq other = founder("z");
                JumpMq node = founder("a")) {
            String address = EmbeddedCluster.address(other);
            assertThat(ask(node, "PUT", QUEUE, "{\"durable\":true}")).startsWith("201");
            assertThat(join(node, address, false)).contains("--discard");
            assertThat(join(node, "127.0.0.1:1", true)).contains("connection refused", "nothing was changed");
            assertThat(join(node, EmbeddedCluster.address(node), true)).contains("this node itself");
            try (JumpMq stranger = start("s", Map.of(LISTED + 1, "s"), "the secret of other nodes")) {
                assertThat(join(node, EmbeddedCluster.address(stranger), true)).contains("different cluster secrets");
            }
            assertThat(ask(node, "DELETE", QUEUE, "")).startsWith("204");
            assertThat(join(node, address, false)).startsWith("204");
            assertThat(ask(node, "POST", "ctl/stop_app", "{}")).startsWith("204");
            assertThat(join(node, address, true)).contains("a cluster with other nodes");
        }
    }

    @Test
    void anExistingMemberStartsAlthoughItsDiscoveryNameDoesNotResolve() throws IOException {
        // The name is malformed, so no DNS query is sent.
        Map<String, String> unknown = Map.of(
                "cluster_formation.peer_discovery_backend", "dns", "cluster_formation.dns.hostname", "[unknown]");
        founder("a").close();
        start("a", unknown).close();
    }

    @Test
    void aClusterGrowsReplacesItsWipedFounderAndShrinks() throws Exception {
        try (JumpMq b = founder("b");
                JumpMq c = founder("c")) {
            try (JumpMq a = founder("a")) {
                ok(b, "cluster join " + EmbeddedCluster.address(a));
                awaitStatus(a, "Not voting: b. 2 voters would tolerate no more failures than 1");
                assertThat(ask(c, "PUT", QUEUE, "{\"durable\":true}")).startsWith("201");
                ok(c, "cluster join --discard " + EmbeddedCluster.address(a));
                List.of(a, b, c).forEach(node -> awaitStatus(node, THREE_VOTERS));
                ok(a, "cluster transfer-leader c");
                awaitStatus(b, "c +leader");
                ok(b, "ctl transfer_leader b");
                awaitStatus(b, "b +leader");
            }
            try (JumpMq a = wipeAndReplaceFounder(b, c)) {
                awaitStatus(a, THREE_VOTERS);
                assertThat(run(a, "cluster leave").out())
                        .contains("Afterwards: 2 nodes are voters", "Nothing was changed");
                assertThat(ok(a, "ctl leave_cluster")).contains("Afterwards: 2 nodes are voters");
            }
            awaitStatus(c, "neither may fail. Add a node");
            ok(c, "cluster leave --yes");
            awaitStatus(b, "VERSION\nb +leader.*\n$");
            assertThat(ask(b, "PUT", QUEUE, "{\"durable\":true}")).startsWith("201");
            assertThat(ask(b, "GET", "nodes/b", "")).contains("\"quorum\":true");
        }
    }

    /**
     * Wipes the founding node, and lets it join again as a new node. Its name stays taken until the others have
     * forgotten its old identity.
     */
    private JumpMq wipeAndReplaceFounder(JumpMq b, JumpMq c) throws Exception {
        DiskStore.delete(folder.resolve("a"));
        Map<String, String> listed = Map.of(
                LISTED + 1,
                "a",
                LISTED + 2,
                "b@" + EmbeddedCluster.address(b),
                LISTED + 3,
                "c@" + EmbeddedCluster.address(c));
        FutureTask<JumpMq> wiped = new FutureTask<>(() -> start("a", listed));
        new Thread(wiped, "wiped-node").start();
        assertThatThrownBy(() -> wiped.get(1, TimeUnit.SECONDS).close()).isInstanceOf(TimeoutException.class);
        awaitStatus(b, "a +follower +unreachable");
        ok(b, "cluster forget a --yes");
        return wiped.get(Timeouts.SECONDS, TimeUnit.SECONDS);
    }
}
