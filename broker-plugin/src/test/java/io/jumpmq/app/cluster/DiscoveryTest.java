package io.jumpmq.app.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.app.startup.NodeName;
import io.jumpmq.config.ClusterOptions;
import io.jumpmq.config.Settings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests which nodes each peer discovery backend finds, which host name a node announces to its peers, and when a node
 * may create a new cluster. With Kubernetes discovery only one pod may create it, the <i>seed</i>.
 */
class DiscoveryTest {
    private static final String K8S = "cluster_formation.peer_discovery_backend = rabbit_peer_discovery_k8s";
    private static final String DNS = "cluster_formation.peer_discovery_backend = dns";
    private static final String DNS_NAME = "cluster_formation.dns.hostname = mq.test";
    private static final String THREE = "cluster_formation.target_cluster_size_hint = 3";
    private static final String LISTED = "cluster_formation.classic_config.nodes.";
    private static final long SETTLED = ClusterFormation.SETTLE_MILLIS;

    private final Hosts hosts = new Hosts();
    private final Map<String, String> environment =
            new HashMap<>(Map.of(ClusterOptions.SECRET_VARIABLE, "0123456789abcdef", "HOSTNAME", "laptop"));

    private static Settings settings(String... lines) {
        Settings.Builder settings = new Settings.Builder();
        for (String line : lines) {
            String[] parts = line.split(" = ", 2);
            settings.set("test", parts[0], parts[1]);
        }
        return settings.build();
    }

    private ClusterSettings node(String name, String... lines) {
        return ClusterSettings.of(settings(lines), environment, null, name, hosts);
    }

    private static List<String> others(ClusterSettings node) {
        return node.discovery().lookUp().others().stream().map(Discovery::print).toList();
    }

    private static Optional<String> obstacle(ClusterSettings node, long unchangedMillis, String... silent) {
        return ClusterFormation.obstacle(node, node.discovery().lookUp(), List.of(silent), unchangedMillis);
    }

    @ParameterizedTest
    @ValueSource(strings = {"k8s", "kubernetes", "rabbit_peer_discovery_k8s"})
    void aPodFindsThePodsThatExistByOrdinal(String backend) {
        hosts.set("mq-server-0.mq-nodes.shop", 10)
                .set("mq-server-1.mq-nodes.shop", 11)
                .set("mq-server-3.mq-nodes.shop", 13);
        ClusterSettings pod = node(
                "rabbit@mq-server-1.mq-nodes.shop",
                "cluster_formation.peer_discovery_backend = " + backend,
                "cluster_formation.k8s.host = kubernetes.default",
                "cluster_formation.k8s.address_type = hostname");
        assertThat(others(pod)).containsExactly("127.0.0.10:25672", "127.0.0.13:25672");
        assertThat(pod.discovery().mayFound()).isFalse();
        assertThat(pod.host()).isEqualTo("mq-server-1.mq-nodes.shop");
    }

    @ParameterizedTest
    @CsvSource({
        "jumpmq@mq-0, cluster_formation.k8s.hostname_suffix = .mq.shop.svc, mq-0.mq.shop.svc",
        "jumpmq@mq-0, cluster_formation.k8s.service_name = headless, mq-0.headless",
        "rabbit@127.0.0.5, cluster_formation.k8s.service_name = headless, pod-0.headless",
        "rabbit@mq-4.mq, cluster_formation.k8s.ordinal_start = 4, mq-4.mq",
        "rabbit@mq-2.mq, cluster_formation.k8s.seed_node = rabbit@mq-2, mq-2.mq"
    })
    void theSeedPodAnnouncesItsDnsName(String name, String line, String host) {
        environment.put("HOSTNAME", "pod-0");
        hosts.set(host, 10);
        ClusterSettings seed = node(name, K8S, line);
        assertThat(seed.host()).isEqualTo(host);
        assertThat(seed.discovery().mayFound()).isTrue();
        assertThat(others(seed)).isEmpty();
    }

    @Test
    void theSeedPodCreatesAClusterOnlyIfEveryExistingPodHasAnswered() {
        hosts.set("mq-1.mq", 11).set("mq-2.mq", 12);
        ClusterSettings seed = node("rabbit@mq-0.mq", K8S, THREE);
        assertThat(obstacle(seed, SETTLED, "mq-2: timeout").orElseThrow()).contains("mq-2: timeout");
        assertThat(obstacle(seed, 0)).isEmpty();
    }

    @Test
    void aNodeFoundsAClusterOnlyOnceItSeesTheExpectedNumberOfNodes() {
        ClusterSettings node = node("n1", DNS, DNS_NAME, THREE, "cluster.port = 127.0.0.11:1");
        assertThat(obstacle(node, SETTLED).orElseThrow()).contains("publishNotReadyAddresses");
        hosts.set("mq.test", 11, 12);
        assertThat(obstacle(node, SETTLED).orElseThrow()).contains("found 2 of 3 nodes");
        hosts.set("mq.test", 10, 11, 12);
        assertThat(obstacle(node, SETTLED).orElseThrow()).contains("lowest address");
        hosts.set("mq.test", 11, 12, 13);
        assertThat(obstacle(node, 0, "one", "two")).isPresent();
        assertThat(obstacle(node, 0, "one")).isEmpty();
    }

    @Test
    void withoutAnExpectedNumberANodeWaitsUntilDnsHasSettled() {
        hosts.set("mq.test", 11, 12);
        ClusterSettings node = node("n1", DNS, DNS_NAME, "cluster.port = 127.0.0.11:1");
        assertThat(obstacle(node, SETTLED - 1).orElseThrow()).contains("target_cluster_size_hint is not set");
        assertThat(obstacle(node, SETTLED)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {DNS, K8S})
    void aNodeThatFindsOnlyItselfFoundsAClusterOnlyIfOneNodeIsExpected(String backend) {
        hosts.set("mq.test", 11).set("mq-0.mq", 11);
        String port = "cluster.port = 127.0.0.11:1";
        String one = "cluster_formation.target_cluster_size_hint = 1";
        assertThat(obstacle(node("rabbit@mq-0.mq", backend, DNS_NAME, port), Long.MAX_VALUE))
                .hasValueSatisfying(reason -> assertThat(reason).contains("found no other node", one));
        assertThat(obstacle(node("rabbit@mq-0.mq", backend, DNS_NAME, port, one), 0))
                .isEmpty();
    }

    @Test
    void aNodeWithABareHostNameAnnouncesItsListedAddress() {
        hosts.set("mq.test", 1, 12);
        assertThat(node("jumpmq@pod", DNS, DNS_NAME).host()).isEqualTo("127.0.0.1");
        assertThat(node("jumpmq@pod.mq.test", DNS, DNS_NAME).host()).isEqualTo("pod.mq.test");
    }

    @Test
    void allProblemsAreReportedTogether() {
        environment.remove(ClusterOptions.SECRET_VARIABLE);
        assertThatThrownBy(() -> node("jumpmq@other", LISTED + "0 = rabbit@one"))
                .hasMessageContainingAll("which is not among", "\n", "--cluster-secret-file");
        assertThatThrownBy(() -> node("jumpmq@laptop", K8S, "cluster.ssl_options.keyfile = key.pem"))
                .hasMessageContainingAll("does not end in an ordinal", "cluster.ssl_options.certfile");
    }

    @Test
    void anUnnamedNodeTakesTheListedNodeNameThatMatchesItsHost() {
        String[] list = {LISTED + "0 = rabbit@control1", LISTED + "1 = rabbit@control2.example:25673"};
        assertThat(NodeName.listed(settings(list), "control1.example")).contains("rabbit@control1");
        assertThat(NodeName.listed(settings(list), "control2")).contains("rabbit@control2.example");
        assertThat(NodeName.listed(settings(list), "control3")).isEmpty();
        assertThat(NodeName.listed(settings(list[0], "nodename = mine"), "control1"))
                .isEmpty();
        assertThat(NodeName.listed(settings(list[0], LISTED + "1 = hare@control1"), "control1"))
                .isEmpty();
    }

    @Test
    void rabbitMqsDiscoveryKeysUseItsCookieFile(@TempDir Path home) throws IOException {
        Files.writeString(home.resolve(".erlang.cookie"), "TWENTYLETTERSOFACOOK");
        environment.remove(ClusterOptions.SECRET_VARIABLE);
        environment.put("HOME", home.toString());
        assertThat(node("rabbit@one", LISTED + "0 = rabbit@one").secret().length())
                .isEqualTo(20);
        assertThat(node("rabbit@one")).as("a cookie alone forms no cluster").isNull();
        assertThatThrownBy(() -> node("rabbit@one", "cluster.join = other"))
                .hasMessageContaining("--cluster-secret-file");
    }
}
