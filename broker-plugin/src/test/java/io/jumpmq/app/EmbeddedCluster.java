package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.jumpmq.app.cluster.ClusterSettings;
import io.jumpmq.config.Settings;
import java.io.IOException;
import java.net.URI;
import java.net.URLConnection;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A cluster whose nodes are all in this process. */
public final class EmbeddedCluster {
    private static final ObjectMapper MAPPER = new ObjectMapper();
    private static final byte[] GUEST = {'g', 'u', 'e', 's', 't', ':', 'g', 'u', 'e', 's', 't'};

    private EmbeddedCluster() {}

    /**
     * Starts the nodes n1, n2, …, each with its directory in {@code folder}, and waits until all reach each other and
     * are voting members.
     *
     * @param settings the settings that all nodes share, including their secret or certificates
     */
    public static List<JumpMq> start(int count, Path folder, Map<String, String> settings) throws IOException {
        List<JumpMq> nodes = new ArrayList<>();
        for (int i = 1; i <= count; i++) {
            nodes.add(startNode(i, folder, settings, i == 1 ? null : address(nodes.get(0))));
        }
        awaitVoters(nodes);
        return nodes;
    }

    /** Waits until all nodes reach each other and are voting members of the cluster. */
    static void awaitVoters(List<JumpMq> nodes) {
        for (JumpMq node : nodes) {
            await().untilAsserted(() -> assertThat(status(node).path("nodes"))
                    .hasSize(nodes.size())
                    .allMatch(member -> member.path("reachable").asBoolean() && member.hasNonNull("incarnation"))
                    .noneMatch(member -> member.path("role").asText().equals("learner")));
        }
    }

    /** Starts or restarts one node. */
    static JumpMq startNode(int number, Path folder, Map<String, String> settings, @Nullable String contact)
            throws IOException {
        return builder(number, folder, settings, contact).start();
    }

    static JumpMq.Builder builder(int number, Path folder, Map<String, String> settings, @Nullable String contact) {
        Settings.Builder all = new Settings.Builder().set("test", "cluster.port", "127.0.0.1:0");
        // Makes a change wait until the other nodes have applied it, because tests read it there at once.
        all.set("test", "cluster.propagation_timeout", "3000");
        settings.forEach((key, value) -> all.set("test", key, value));
        if (contact != null) {
            all.set("test", "cluster.join", contact);
        }
        String name = "n" + number;
        return JumpMq.builder()
                .host("127.0.0.1")
                .port(0)
                .management(0)
                .prometheus(0)
                .exactNodeName(name)
                .threads(1)
                .dataDirectory(folder.resolve(name))
                .cluster(Objects.requireNonNull(ClusterSettings.of(all.build(), Map.of(), null, name)));
    }

    private static JsonNode status(JumpMq node) throws IOException {
        URLConnection api = URI.create("http://127.0.0.1:" + node.managementPort() + "/api/cluster")
                .toURL()
                .openConnection();
        api.setRequestProperty("Authorization", "Basic " + Base64.getEncoder().encodeToString(GUEST));
        return MAPPER.readTree(api.getInputStream());
    }

    /** The cluster address at which other nodes reach a node. */
    static String address(JumpMq node) throws IOException {
        JsonNode status = status(node);
        for (JsonNode member : status.path("nodes")) {
            if (member.path("name").equals(status.path("node"))) {
                return member.path("address").asText();
            }
        }
        throw new IllegalStateException("the node does not list itself: " + status);
    }
}
