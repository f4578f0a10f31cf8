package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.config.Settings;
import io.jumpmq.transport.Openssl;
import io.jumpmq.transport.TlsProbe;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLSession;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the TLS settings {@code password}, {@code versions}, {@code ciphers} and {@code depth}, on the AMQP listener
 * and on an HTTP listener.
 */
class TlsTuningTest {
    private static final String AMQP = "ssl_options";
    private static final String HTTP = "management.listener.ssl_opts";

    @TempDir
    private static Path directory;

    private static Openssl openssl;

    @BeforeAll
    static void makeCertificates() throws Exception {
        openssl = new Openssl(directory);
        openssl.selfSigned("ca");
        openssl.signed("direct", "ca");
        openssl.signed("intermediate", "ca");
        openssl.signed("indirect", "intermediate");
        openssl.concatenate("indirect.crt", "indirect.crt", "intermediate.crt", "ca.crt");
        openssl.run("ec -aes128 -in ca.key -out locked.key -passout pass:open-sesame");
    }

    private static Settings settings(String prefix, String... more) {
        List<String> lines = new ArrayList<>(List.of("listeners.tcp = none"));
        lines.addAll(
                prefix.equals(AMQP)
                        ? List.of("listeners.ssl.default = 0")
                        : List.of("management.listener.ssl = true", "management.listener.port = 0"));
        lines.add(prefix + ".certfile = " + openssl.file("ca.crt"));
        lines.add(prefix + ".cacertfile = " + openssl.file("ca.crt"));
        lines.add(prefix + ".keyfile = " + openssl.file("locked.key"));
        lines.add(prefix + ".password = open-sesame");
        List.of(more).forEach(line -> lines.add(prefix + "." + line));
        return ConfiguredBroker.settings(lines.toArray(String[]::new));
    }

    private static JumpMq start(String prefix, String... more) {
        return ConfiguredBroker.builder(settings(prefix, more)).start();
    }

    /** The negotiated cipher suite, or "refused". */
    private static String handshake(JumpMq broker, String client, String version) throws Exception {
        int port = broker.listeners().get(0).address().getPort();
        return TlsProbe.connect(openssl.tls(client, "ca").context(), port, version)
                .map(SSLSession::getCipherSuite)
                .orElse("refused");
    }

    @ParameterizedTest
    @ValueSource(strings = {AMQP, HTTP})
    void offersOnlyTheListedVersions(String prefix) throws Exception {
        try (JumpMq broker = start(prefix, "versions.1 = tlsv1.3", "versions.2 = tlsv1.1")) {
            assertThat(handshake(broker, "direct", "TLSv1.3")).startsWith("TLS_AES");
            assertThat(handshake(broker, "direct", "TLSv1.2")).isEqualTo("refused");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {AMQP, HTTP})
    void prefersTheListedCiphersInTheirOrder(String prefix) throws Exception {
        try (JumpMq broker = start(
                prefix,
                "ciphers.10 = ECDHE-ECDSA-AES256-GCM-SHA384",
                "ciphers.1 = ECDH-ECDSA-NO-SUCH-CIPHER",
                "ciphers.2 = ECDHE-ECDSA-CHACHA20-POLY1305",
                "ciphers.3 = TLS_AES_128_GCM_SHA256")) {
            assertThat(handshake(broker, "direct", "TLSv1.3")).isEqualTo("TLS_AES_128_GCM_SHA256");
            assertThat(handshake(broker, "direct", "TLSv1.2"))
                    .isEqualTo("TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256");
        }
    }

    @Tag("slow")
    @ParameterizedTest
    @ValueSource(strings = {AMQP, HTTP})
    void depthLimitsTheIntermediateCertificatesOfClients(String prefix) throws Exception {
        try (JumpMq broker = start(prefix, "verify = verify_peer", "depth = 0")) {
            assertThat(handshake(broker, "direct", "TLSv1.3")).startsWith("TLS_");
            assertThat(handshake(broker, "indirect", "TLSv1.3")).isEqualTo("refused");
        }
        try (JumpMq broker = start(prefix, "verify = verify_peer", "depth = 1")) {
            assertThat(handshake(broker, "indirect", "TLSv1.3")).startsWith("TLS_");
        }
    }

    @Test
    void settingsThatAllowNoHandshakeStopTheStart() {
        assertThatThrownBy(() -> start(AMQP, "versions.1 = tlsv1.1"))
                .hasMessageStartingWith("ssl_options: versions before TLS 1.2 are not supported");
        assertThatThrownBy(() -> start(AMQP, "versions.1 = tlsv1.3", "ciphers.1 = ECDHE-ECDSA-AES256-GCM-SHA384"))
                .hasMessageStartingWith("ssl_options: none of the listed ciphers is available for TLSv1.3");
    }

    @ParameterizedTest
    @ValueSource(strings = {AMQP, HTTP})
    void thePasswordIsNotShownToOperators(String prefix) {
        assertThat(settings(prefix).described())
                .containsEntry(prefix + ".password", "********")
                .doesNotContainValue("open-sesame");
    }
}
