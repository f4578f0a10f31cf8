package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.app.cluster.ClusterSettings;
import io.jumpmq.config.Settings;
import io.jumpmq.transport.TlsProbe;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslHandler;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Which certificates the listeners and links accept. Clients trust only the root CA, and the broker's {@code certfile}
 * lacks the intermediate CA that issued its certificate.
 */
@Tag("slow")
class PeerCertificatesTest {
    private static final String AMQP = "ssl_options";
    private static final String MANAGEMENT = "management.ssl";
    private static final String PROMETHEUS = "prometheus.ssl";
    private static final Map<String, SSLContext> CLIENTS = new LinkedHashMap<>();

    @TempDir
    private static Path directory;

    private static TestCertificate server;
    private static Path authorities;

    @BeforeAll
    static void makeCertificates() throws Exception {
        TestCertificate root = TestCertificate.authority(directory, "root");
        TestCertificate first = TestCertificate.authority(directory, "first", root, 9);
        TestCertificate old = TestCertificate.authority(directory, "expired-root", null, -1);
        List<TestCertificate> listed = new ArrayList<>(List.of(
                root,
                first,
                old,
                TestCertificate.authority(directory, "second", first, 9),
                TestCertificate.authority(directory, "expired-intermediate", root, -1),
                TestCertificate.authority(directory, "below-expired", old, 9),
                TestCertificate.authority(directory, "rootless", TestCertificate.authority(directory, "unlisted"), 9)));
        for (TestCertificate issuer : listed) {
            CLIENTS.put(issuer.subject().getName().substring("CN=".length()), root.trust(leaf("client", issuer)));
        }
        for (int days : List.of(-5, 0, 5)) {
            TestCertificate pinned =
                    TestCertificate.of(directory, "pinned" + days, Instant.now().plus(Duration.ofDays(days)), 1);
            listed.add(pinned);
            CLIENTS.put("pinned" + days, root.trust(pinned));
        }
        CLIENTS.put("root itself", root.trust(root));
        CLIENTS.put("none", root.trust());
        server = leaf("server", first);
        authorities = TestCertificate.bundle(directory.resolve("cas.pem"), listed.toArray(TestCertificate[]::new));
    }

    private static TestCertificate leaf(String name, TestCertificate issuer) throws Exception {
        return TestCertificate.of(directory, name, 9).signedBy(issuer, "localhost");
    }

    private static Settings settings(String prefix, String port, String... more) {
        Stream<String> files = Stream.of(
                "certfile = " + server.certificate(), "keyfile = " + server.key(), "cacertfile = " + authorities);
        return ConfiguredBroker.settings(Stream.concat(
                        Stream.of("listeners.tcp = none", port + " = 0"),
                        Stream.concat(files, Stream.of(more)).map(line -> prefix + "." + line))
                .toArray(String[]::new));
    }

    private static List<String> admitted(String prefix, String version, String... more) throws Exception {
        Settings settings = settings(prefix, prefix.equals(AMQP) ? "listeners.ssl.default" : prefix + ".port", more);
        List<String> admitted = new ArrayList<>();
        try (JumpMq broker = ConfiguredBroker.builder(settings).start()) {
            int port = broker.listeners().get(0).address().getPort();
            for (Map.Entry<String, SSLContext> client : CLIENTS.entrySet()) {
                TlsProbe.connect(client.getValue(), port, version).ifPresent(session -> admitted.add(client.getKey()));
            }
        }
        return admitted;
    }

    @ParameterizedTest
    @ValueSource(strings = {AMQP, MANAGEMENT, PROMETHEUS})
    void aClientNeedsAValidPathToARootWithinTheDepth(String prefix) throws Exception {
        assertThat(admitted(prefix, "TLSv1.3", "verify = verify_peer", "depth = 1"))
                .containsExactly("root", "first");
    }

    @Test
    void settingsCanRelaxEveryCertificateCheckExceptTheValidityDates() throws Exception {
        assertThat(admitted(
                        AMQP,
                        "TLSv1.2",
                        "verify = verify_peer",
                        "partial_chain = true",
                        "fail_if_no_peer_cert = false"))
                .containsExactly("root", "first", "second", "rootless", "pinned0", "root itself", "none");
    }

    @Test
    void theBoringSslListenerAlsoAddsTheMissingIntermediateCaToItsChain() throws Exception {
        assertThat(admitted(AMQP, "TLSv1.3")).contains("none");
    }

    @Test
    void clusterLinksCheckValidityDatesAndChainDepthOnBothSidesButNeedNoRootCa() throws Exception {
        Settings settings = settings("cluster.ssl_options", "cluster.port", "depth = 1");
        SSLContext node =
                ClusterSettings.of(settings, Map.of(), "127.0.0.1", "n").tlsContext();
        for (String peer : List.of("first", "rootless", "pinned0")) {
            handshake(CLIENTS.get(peer), node);
            handshake(node, CLIENTS.get(peer));
        }
        Map.of("below-expired", "'CN=expired-root' is valid only from", "second", "the depth setting allows 1")
                .forEach((peer, reason) -> {
                    assertThatThrownBy(() -> handshake(CLIENTS.get(peer), node)).hasMessageContaining(reason);
                    assertThatThrownBy(() -> handshake(node, CLIENTS.get(peer))).hasMessageContaining(reason);
                });
    }

    private static void handshake(SSLContext caller, SSLContext called) {
        EmbeddedChannel client = channel(caller, true);
        EmbeddedChannel listener = channel(called, false);
        while (!client.outboundMessages().isEmpty()) {
            listener.writeInbound(client.<ByteBuf>readOutbound());
            while (!listener.outboundMessages().isEmpty()) {
                client.writeInbound(listener.<ByteBuf>readOutbound());
            }
        }
        assertThat(listener.pipeline().get(SslHandler.class).handshakeFuture().isSuccess())
                .isTrue();
    }

    private static EmbeddedChannel channel(SSLContext context, boolean isClient) {
        SSLEngine engine = context.createSSLEngine();
        engine.setUseClientMode(isClient);
        EmbeddedChannel channel = new EmbeddedChannel();
        channel.config().setAllocator(new UnpooledByteBufAllocator(false, true));
        channel.pipeline().addLast(new SslHandler(engine));
        return channel;
    }
}
