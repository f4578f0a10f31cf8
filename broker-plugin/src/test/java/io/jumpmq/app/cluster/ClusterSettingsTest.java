package io.jumpmq.app.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.cluster.ClusterTimeouts;
import io.jumpmq.config.ClusterOptions;
import io.jumpmq.config.Settings;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.Objects;
import org.assertj.core.api.AbstractThrowableAssert;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which settings make a node a cluster member, which nodes it contacts, and which settings conflict. */
class ClusterSettingsTest {
    private static final String NAME = "n1@here";
    private static final Map<String, String> SECRET = Map.of(ClusterOptions.SECRET_VARIABLE, "0123456789abcdef");

    @TempDir
    private Path directory;

    private static @Nullable ClusterSettings wanted(Map<String, String> environment, String... lines) {
        Settings.Builder settings = new Settings.Builder();
        for (String line : lines) {
            String[] parts = line.split(" = ", 2);
            settings.set("test", parts[0], parts[1]);
        }
        return ClusterSettings.of(settings.build(), environment, null, NAME);
    }

    private static ClusterSettings cluster(String... lines) {
        return Objects.requireNonNull(wanted(SECRET, lines));
    }

    private static AbstractThrowableAssert<?, ?> refused(Map<String, String> environment, String... lines) {
        return assertThatThrownBy(() -> wanted(environment, lines)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void withoutSettingsANodeIsOnItsOwn() {
        assertThat(wanted(Map.of())).isNull();
        assertThat(wanted(Map.of(), "cluster_partition_handling = pause_minority", "nodename = n9"))
                .isNull();
        assertThat(wanted(SECRET, "cluster.port = none")).isNull();
    }

    @Test
    void theFirstNodeHasNoContactsAndCreatesTheSecret() throws Exception {
        Path file = directory.resolve("secret");
        ClusterSettings first = Objects.requireNonNull(wanted(Map.of(), "cluster.secret_file = " + file));
        assertThat(first.discovery().lookUp().others()).isEmpty();
        assertThat(first.discovery().lookUp().isFirst()).isTrue();
        assertThat(first.listen().getPort()).isEqualTo(25_672);
        assertThat(first.host()).isEqualTo("here");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                .isEqualTo("rw-------");
        String made = Files.readString(file);
        assertThat(made).hasSize(65);
        assertThat(directory).isDirectoryContaining(path -> path.equals(file)).isDirectoryNotContaining("glob:**/.s*");
        wanted(Map.of(), "cluster.secret_file = " + file);
        assertThat(file).as("the next start").hasContent(made);
    }

    @Test
    void aJoiningNodeNeedsAnExistingSecretFile() {
        refused(Map.of(), "cluster.secret_file = " + directory.resolve("none"), "cluster.join = other:1")
                .hasMessageContaining("copy it from a node of the cluster");
        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void theErlangCookieServesAsTheSecretWithRabbitMqsDiscoveryKeys() {
        Map<String, String> cookie = Map.of("RABBITMQ_ERLANG_COOKIE", "0123456789abcdef");
        String nodes = "cluster_formation.classic_config.nodes.";
        assertThat(wanted(cookie)).as("on its own").isNull();
        assertThat(Objects.requireNonNull(wanted(cookie, nodes + "1 = n1@here", nodes + "2 = n2@there"))
                        .secret())
                .isNotNull();
    }

    /**
     * The node name "n1" has no host part and is not a resolvable host name, so the node must find another name to
     * announce to its peers.
     */
    @Test
    void aNodeAnnouncesAHostNameThatResolves() {
        ClusterSettings named =
                Objects.requireNonNull(ClusterSettings.of(new Settings.Builder().build(), SECRET, null, "n1"));
        assertThat(new InetSocketAddress(named.host(), 1).isUnresolved())
                .as("nobody knows " + named.host())
                .isFalse();
    }

    @Test
    void aContactWithoutAPortGetsThisNodesClusterPort() {
        ClusterSettings joining = cluster("cluster.port = 127.0.0.1:7001", "cluster.join = a:7002, b,[::1]:7003");
        assertThat(joining.discovery().lookUp().others())
                .extracting(contact -> contact.getHostString() + " " + contact.getPort())
                .containsExactly("a 7002", "b 7001", "::1 7003");
        assertThat(joining.discovery().lookUp().isFirst()).isFalse();
        assertThat(joining.host()).as("where it listens").isEqualTo("127.0.0.1");
        refused(SECRET, "cluster.join = a:b").hasMessageContaining("cluster.join = a:b: it must be HOST:PORT");
    }

    @Test
    void theListedNodeThatIsFirstByNameFoundsTheCluster() {
        String[] list = {
            "cluster_formation.peer_discovery_backend = rabbit_peer_discovery_classic_config",
            "cluster_formation.classic_config.nodes.1 = n2@there",
            "cluster_formation.classic_config.nodes.2 = n1@here",
            "cluster_formation.classic_config.nodes.3 = n3@there:7003"
        };
        ClusterSettings first = cluster(list);
        assertThat(first.discovery().lookUp().isFirst()).isTrue();
        assertThat(first.discovery().lookUp().others())
                .extracting(contact -> contact.getHostString() + " " + contact.getPort())
                .containsExactly("there 25672", "there 7003");
        list[2] = "cluster_formation.classic_config.nodes.2 = n0@there";
        refused(SECRET, list).hasMessageContaining("this node is n1@here, which is not among");
        list[1] = "cluster_formation.classic_config.nodes.1 = n1@here:25672";
        assertThat(cluster(list).discovery().lookUp().isFirst()).isFalse();
    }

    @Test
    void theLowestDnsAddressFoundsTheCluster() {
        ClusterSettings only =
                cluster("cluster_formation.peer_discovery_backend = dns", "cluster_formation.dns.hostname = 127.0.0.1");
        assertThat(only.discovery().lookUp().isFirst()).isTrue();
        assertThat(only.discovery().lookUp().others()).isEmpty();
        ClusterSettings later =
                cluster("cluster_formation.peer_discovery_backend = dns", "cluster_formation.dns.hostname = 127.0.0.9");
        assertThat(later.discovery().lookUp().isFirst()).isFalse();
        assertThat(later.discovery().lookUp().others()).hasSize(1);
    }

    @Test
    void clusterSettingsWithoutASecretOrCertificatesAreRefused() {
        refused(Map.of(), "cluster.port = 7001", "cluster.join = a:7002")
                .hasMessageContaining("--cluster-secret-file")
                .hasMessageContaining("remove cluster.port, cluster.join");
        refused(Map.of(), "cluster_formation.classic_config.nodes.1 = n1@here")
                .hasMessageContaining("remove cluster_formation");
        refused(SECRET, "cluster.port = none", "cluster.join = a:7002").hasMessageContaining("set cluster.port");
        refused(SECRET, "cluster.secret_file = x").hasMessageContaining("remove one of them");
        refused(Map.of(), "cluster.ssl_options.certfile = x").hasMessageContaining("cluster.ssl_options.cacertfile");
    }

    @Test
    void rabbitMqsPauseMinoritySettingIsUnderstood() {
        assertThat(cluster().pausesInMinority()).isFalse();
        assertThat(cluster("cluster.minority = pause").pausesInMinority()).isTrue();
        assertThat(cluster("cluster_partition_handling = pause_minority").pausesInMinority())
                .isTrue();
        assertThat(cluster("cluster_partition_handling = pause_minority", "cluster.minority = serve")
                        .pausesInMinority())
                .isFalse();
    }

    @Test
    void rabbitMqsQueueLocatorSettingsAreUnderstood() {
        assertThat(cluster().spreadsQueues()).isFalse();
        assertThat(cluster("queue_master_locator = min-masters").spreadsQueues())
                .isTrue();
        assertThat(cluster("queue_leader_locator = balanced").spreadsQueues()).isTrue();
        assertThat(cluster("queue_master_locator = min-masters", "queue_leader_locator = client-local")
                        .spreadsQueues())
                .isFalse();
    }

    @Test
    void clusterAwaitSelfTurnsOffThePropagationTimeoutUnlessThatIsSetExplicitly() {
        assertThat(cluster().timeouts()).isEqualTo(ClusterTimeouts.DEFAULT);
        assertThat(cluster("cluster.await = self").timeouts().propagationMillis())
                .isZero();
        assertThat(cluster("cluster.await = self", "cluster.propagation_timeout = 50")
                        .timeouts()
                        .propagationMillis())
                .isEqualTo(50);
    }

    @Test
    void theSecretIsNotShown() {
        assertThat(cluster().toString()).doesNotContain("0123456789abcdef");
    }
}
