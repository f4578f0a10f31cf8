package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests forming a cluster with certificates or through DNS, instead of with a shared secret and the address of one
 * node.
 */
@Tag("slow")
class ClusterFormationIT {
    @TempDir
    private Path folder = Path.of("");

    private final List<NodeProcess> nodes = new ArrayList<>();

    @AfterEach
    void end() throws Exception {
        for (NodeProcess node : nodes) {
            node.kill();
        }
    }

    private NodeProcess node(String host, String... javaOptions) {
        NodeProcess node = new NodeProcess("n" + (nodes.size() + 1), folder, host, javaOptions);
        nodes.add(node);
        return node;
    }

    private static void awaitMembers(NodeProcess asked, int count) {
        NodeProcess.await(
                count + " are members", () -> asked.get("cluster").path("nodes").size() == count);
    }

    private static List<String> tls(NodeProcess node, TestCertificate certificate, TestCertificate authority) {
        return List.of(
                "--cluster-port",
                Integer.toString(node.clusterPort),
                "--set",
                "cluster.ssl_options.certfile=" + certificate.certificate(),
                "--set",
                "cluster.ssl_options.keyfile=" + certificate.key(),
                "--set",
                "cluster.ssl_options.cacertfile=" + authority.certificate());
    }

    private TestCertificate signed(String name, TestCertificate authority) throws Exception {
        return TestCertificate.of(folder, name, 30).signedBy(authority, name);
    }

    /**
     * Without a secret, a node is admitted if it presents a certificate from the cluster's CA. Merely trusting that CA
     * is not enough.
     */
    @Test
    void certificatesAloneFormACluster() throws Exception {
        TestCertificate authority = TestCertificate.authority(folder, "authority");
        NodeProcess first = node("127.0.0.1");
        first.startWith(tls(first, signed("one", authority), authority)).awaitReady();
        List<String> join = List.of("--join", "127.0.0.1:" + first.clusterPort);

        NodeProcess second = node("127.0.0.1");
        second.startWith(concat(tls(second, signed("two", authority), authority), join))
                .awaitReady();
        awaitMembers(first, 2);
        assertThat(second.status("PUT", "queues/%2F/agreed", "{\"durable\":true}"))
                .isEqualTo(201);

        NodeProcess stranger = node("127.0.0.1");
        TestCertificate other = TestCertificate.authority(folder, "other");
        stranger.startWith(concat(tls(stranger, signed("three", other), authority), join));
        for (NodeProcess log : List.of(first, stranger)) {
            NodeProcess.await(log.name + " says why", () -> log.log().contains("TLS handshake failed"));
        }
        assertThat(first.get("cluster").path("nodes")).hasSize(2);
    }

    private static List<String> concat(List<String> one, List<String> other) {
        List<String> all = new ArrayList<>(one);
        all.addAll(other);
        return all;
    }

    /** Each node has its own address, and the one with the highest address starts first. */
    @Test
    void nodesListedUnderOneDnsNameFormACluster() throws IOException {
        Path hosts = Files.writeString(
                folder.resolve("hosts"), "127.0.0.3 nodes.test\n127.0.0.1 nodes.test\n127.0.0.2 nodes.test\n");
        for (int i = 1; i <= 3; i++) {
            node("127.0.0." + i, "-Djdk.net.hosts.file=" + hosts);
        }
        String port = Integer.toString(nodes.get(0).clusterPort);
        for (int i = 2; i >= 0; i--) {
            nodes.get(i)
                    .startWith(List.of(
                            "--cluster-port",
                            port,
                            "--cluster-secret-file",
                            Files.writeString(folder.resolve("secret"), "of all that have this name")
                                    .toString(),
                            "--set",
                            "cluster_formation.peer_discovery_backend=dns",
                            "--set",
                            "cluster_formation.target_cluster_size_hint=3",
                            "--set",
                            "cluster_formation.dns.hostname=nodes.test"));
        }
        nodes.forEach(NodeProcess::awaitReady);
        awaitMembers(nodes.get(2), 3);
        assertThat(nodes.get(0).log()).contains("Founded a new cluster");
    }
}
