package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.config.ClusterOptions;
import io.jumpmq.config.Settings;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Joining costs a node nothing that it was not told to give up. */
class JoiningTest {
    private static final String LISTED = "cluster_formation.classic_config.nodes.";
    private static final String QUEUE = "queues/%2F/own";

    private final HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    @TempDir
    private Path folder = Path.of("");

    /** Without settings, it is a node on its own. */
    private JumpMq start(String name, Map<String, String> settings) throws IOException {
        JumpMq.Builder node = JumpMq.builder().host("127.0.0.1").port(0).management(0).exactNodeName(name).threads(1).dataDirectory(folder.resolve(name));
        if (settings.isEmpty()) {
            return node.start();
        }
        Settings.Builder all = new Settings.Builder().set("test", "cluster.port", "127.0.0.1:0");
        settings.forEach((key, value) -> all.set("test", key, value));
        Map<String, String> secret = Map.of(ClusterOptions.SECRET_VARIABLE, "known to all of these nodes");
        return node.cluster(Objects.requireNonNull(ClusterSettings.of(all.build(), secret, null, name))).start();
    }

    private JumpMq founder(String name) throws IOException {
        return start(name, Map.of(LISTED + 1, name));
    }

    private String ask(JumpMq node, String method, String path, String json) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + node.managementPort() + "/api/" + path))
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

    @Test
    void theFirstOfAListJoinsTheClusterOfTheOthersUnlessItHasData() throws Exception {
        try (JumpMq alone = start("a", Map.of())) {
            assertThat(ask(alone, "PUT", QUEUE, "{\"durable\":true}")).startsWith("201");
        }
        try (JumpMq other = founder("z")) {
            String address = EmbeddedCluster.address(other);
            assertThatThrownBy(() -> start("a", Map.of(LISTED + 1, "a", LISTED + 2, "z@" + address)).close())
                    .hasMessageContaining("has data of its own");
            assertThatThrownBy(() -> start("a", Map.of("cluster.join", address)).close())
                    .hasMessageContaining("has data of its own");
            try (JumpMq empty = start("b", Map.of(LISTED + 1, "b", LISTED + 2, "z@" + address))) {
                assertThat(ask(empty, "GET", "cluster-name", "")).contains("\"z\"");
            }
        }
    }

    @Test
    void aRunningNodeGivesUpNeitherDataNorPeersByMistake() throws Exception {
        try (JumpMq other = founder("z");
                JumpMq node = founder("a")) {
            String address = EmbeddedCluster.address(other);
            assertThat(ask(node, "PUT", QUEUE, "{\"durable\":true}")).startsWith("201");
            assertThat(join(node, address, false)).contains("--discard");
            assertThat(join(node, "127.0.0.1:1", true)).contains("nobody answers");
            assertThat(ask(node, "DELETE", QUEUE, "")).startsWith("204");
            assertThat(join(node, address, false)).startsWith("204");
            assertThat(ask(node, "POST", "ctl/stop_app", "{}")).startsWith("204");
            assertThat(join(node, address, true)).contains("a cluster of several nodes");
        }
    }

    @Test
    void onlyANewNodeNeedsTheNameOfItsCluster() throws IOException {
        // No resolver is asked for a malformed address.
        Map<String, String> unknown = Map.of("cluster_formation.peer_discovery_backend", "dns", "cluster_formation.dns.hostname", "[unknown]");
        assertThatThrownBy(() -> start("a", unknown).close()).hasMessageContaining("has no addresses");
        founder("a").close();
        start("a", unknown).close();
    }
}
