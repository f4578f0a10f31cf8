package io.jumpmq.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.app.JumpMq;
import io.jumpmq.app.TestCertificate;
import io.jumpmq.transport.TlsSettings.ClientCertificate;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TlsSessionsTest {
    private static final InetSocketAddress ANY_PORT = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

    private volatile int daysAhead;

    @ParameterizedTest
    @CsvSource({"TLSv1.2, 1, 9", "TLSv1.3, 1, 9", "TLSv1.3, 9, 1"})
    void aSessionCanBeResumedUntilAnyOfItsCertificatesExpires(
            String version, int clientDays, int issuerDays, @TempDir Path directory) throws Exception {
        TestCertificate root = TestCertificate.authority(directory, "root");
        TestCertificate issuer = TestCertificate.authority(directory, "issuer", root, issuerDays);
        SSLContext expiring = root.trust(TestCertificate.authority(directory, "expiring", issuer, clientDays));
        SSLContext lasting = root.trust(TestCertificate.authority(directory, "lasting", root, 9));
        Path authorities = TestCertificate.bundle(directory.resolve("cas.pem"), root, issuer);
        Tls tls = new Tls(
                new TlsSettings(
                        root.certificate(),
                        root.key(),
                        "",
                        authorities,
                        ClientCertificate.REQUIRED,
                        CipherSuites.DEFAULT,
                        1),
                () -> Instant.now().plus(Duration.ofDays(daysAhead)));

        try (JumpMq broker = JumpMq.builder()
                .port(-1)
                .threads(1)
                .listen(ANY_PORT, tls)
                .management(ANY_PORT, tls)
                .start()) {
            for (int port : List.of(broker.port(), broker.managementPort())) {
                daysAhead = 0;
                assertThat(TlsProbe.connect(expiring, port, version)).isPresent();
                daysAhead = -9; // No certificate is valid yet, so only a resumed TLS session can succeed.
                assertThat(TlsProbe.connect(expiring, port, version)).isPresent();

                daysAhead = 2;
                assertThat(TlsProbe.connect(expiring, port, version)).isEmpty();
                assertThat(TlsProbe.connect(lasting, port, version)).isPresent();
            }
        }
    }
}
