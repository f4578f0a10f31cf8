package io.jumpmq.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.security.CertificateName.Alternative;
import io.jumpmq.security.CertificateName.Source;
import io.jumpmq.transport.Openssl;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CertificateNameTest {
    @ParameterizedTest
    @ValueSource(strings = {"UTF8", "IA5", "BMP", "OCTETSTRING"})
    void anOtherNameGivesItsText(String type, @TempDir Path folder) throws Exception {
        Openssl openssl = new Openssl(folder);
        openssl.run("req -x509 -newkey ed25519 -nodes -subj /CN=x -keyout key -out crt -addext"
                + " subjectAltName=otherName:1.3.6.1.4.1.311.20.2.3;" + type + ":ada@example.com");

        try (InputStream in = Files.newInputStream(openssl.file("crt"))) {
            X509Certificate certificate =
                    (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(in);
            assertThat(new CertificateName(Source.SUBJECT_ALTERNATIVE_NAME, Alternative.OTHER_NAME, 0).of(certificate))
                    .isEqualTo("ada@example.com");
        }
    }
}
