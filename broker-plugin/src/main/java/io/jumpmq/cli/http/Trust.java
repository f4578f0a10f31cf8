package io.jumpmq.cli.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.text.TextFile;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.util.Collection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManagerFactory;

/** TLS that trusts only the CAs in one file. */
final class Trust {
    private Trust() {}

    /**
     * Creates a socket factory that trusts the servers with certificates from these CAs.
     *
     * @param file the CA certificates, in PEM format
     * @throws IllegalArgumentException if the file cannot be read, or has no certificates
     */
    static SSLSocketFactory in(Path file) {
        try {
            KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
            store.load(null, null);
            for (Certificate authority : authorities(file)) {
                store.setCertificateEntry(Integer.toString(store.size()), authority);
            }
            TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            factory.init(store);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, factory.getTrustManagers(), null);
            return context.getSocketFactory();
        } catch (IOException e) {
            throw new IllegalArgumentException("--cacert " + file + " cannot be read: " + TextFile.reason(e), e);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this Java runtime does not support TLS", e);
        }
    }

    private static Collection<? extends Certificate> authorities(Path file) throws IOException {
        try (InputStream in =
                new ByteArrayInputStream(TextFile.read(file).lenientText().getBytes(UTF_8))) {
            Collection<? extends Certificate> authorities =
                    CertificateFactory.getInstance("X.509").generateCertificates(in);
            if (!authorities.isEmpty()) {
                return authorities;
            }
        } catch (CertificateException e) {
            // The error is thrown below; the parser's details would not help the user.
        }
        throw new IllegalArgumentException("--cacert " + file + " contains no PEM certificates");
    }
}
