package io.jumpmq.app;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.testing.Timeouts;
import io.jumpmq.transport.Openssl;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Listeners and links use renewed certificates without a restart. The certificates are mounted as Kubernetes mounts a
 * secret: each file is a link into a linked directory.
 */
@Tag("slow")
class CertificateReloadTest {
    @TempDir
    private Path directory;

    private Openssl openssl;

    @BeforeEach
    void makeAuthority() throws Exception {
        openssl = new Openssl(directory);
        openssl.selfSigned("ca");
        for (String file : List.of("tls.crt", "tls.key", "trusted.crt")) {
            Files.createSymbolicLink(directory.resolve(file), Path.of("..data", file));
        }
    }

    private void mount(String name, String authority) throws Exception {
        openssl.signed(name, authority);
        Files.createDirectory(directory.resolve(name));
        openssl.concatenate(name + "/tls.crt", name + ".crt");
        openssl.concatenate(name + "/tls.key", name + ".key");
        openssl.concatenate(name + "/trusted.crt", authority + ".crt");
        Path link = Files.createSymbolicLink(directory.resolve("..next"), Path.of(name));
        Files.move(link, directory.resolve("..data"), ATOMIC_MOVE);
    }

    private static String subjectAt(int port, SSLContext client) throws Exception {
        try (SSLSocket socket = (SSLSocket) client.getSocketFactory().createSocket("localhost", port)) {
            socket.setSoTimeout(Timeouts.MILLIS);
            return ((X509Certificate) socket.getSession().getPeerCertificates()[0])
                    .getSubjectX500Principal()
                    .getName();
        }
    }

    @Test
    void aHundredConnectionsStayOpenAndNewOnesSeeTheNewCertificate() throws Exception {
        mount("old", "ca");
        List<String> lines = new ArrayList<>(List.of(
                "listeners.tcp = none", "listeners.ssl.1 = 0", "management.ssl.port = 0", "prometheus.ssl.port = 0"));
        for (String prefix : List.of("ssl_options", "management.ssl", "prometheus.ssl")) {
            lines.add(prefix + ".certfile = " + openssl.file("tls.crt"));
            lines.add(prefix + ".keyfile = " + openssl.file("tls.key"));
        }
        SSLContext client = openssl.tls("ca", "ca").context();
        List<Connection> connections = new ArrayList<>();
        try (JumpMq broker = ConfiguredBroker.builder(ConfiguredBroker.settings(lines.toArray(String[]::new)))
                .start()) {
            ConnectionFactory factory = new ConnectionFactory();
            factory.setPort(broker.port());
            factory.setAutomaticRecoveryEnabled(false);
            factory.useSslProtocol(client);
            while (connections.size() < 100) {
                connections.add(factory.newConnection());
            }
            List<Integer> ports = List.of(broker.port(), broker.managementPort(), broker.prometheusPort());
            for (int port : ports) {
                assertThat(subjectAt(port, client)).isEqualTo("CN=old");
            }

            mount("renewed", "ca");

            for (int port : ports) {
                await().untilAsserted(() -> assertThat(
                                subjectAt(port, openssl.tls("ca", "ca").context()))
                        .isEqualTo("CN=renewed"));
            }
            assertThat(broker.listeners())
                    .as("what check_certificate_expiration reads")
                    .allSatisfy(listener -> assertThat(listener.managed().certificates())
                            .asString()
                            .contains("CN=renewed"));
            for (Connection connection : connections) {
                assertThat(connection.createChannel().isOpen()).isTrue();
                connection.close();
            }
        }
    }

    @Test
    void aRunningNodeLinksToANodeWithACertificateOfTheNewAuthority() throws Exception {
        mount("old", "ca");
        Map<String, String> settings = Map.of(
                "cluster.ssl_options.certfile", openssl.file("tls.crt").toString(),
                "cluster.ssl_options.keyfile", openssl.file("tls.key").toString(),
                "cluster.ssl_options.cacertfile", openssl.file("trusted.crt").toString());
        try (JumpMq first = EmbeddedCluster.startNode(1, directory, settings, null)) {
            openssl.selfSigned("new-ca");
            mount("renewed", "new-ca");
            first.reloadCertificates();

            try (JumpMq second = EmbeddedCluster.startNode(2, directory, settings, EmbeddedCluster.address(first))) {
                first.addVhost("shared");
                await().until(() -> second.running().node().broker().catalog().vhost("shared") != null);
            }
        }
    }
}
