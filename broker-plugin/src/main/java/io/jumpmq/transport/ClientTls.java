package io.jumpmq.transport;

import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore.PrivateKeyEntry;
import java.security.cert.X509Certificate;
import java.time.InstantSource;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/** TLS for the broker's own HTTPS requests and shovels. */
public final class ClientTls {
    private ClientTls() {}

    /**
     * A context without a client certificate.
     *
     * @param verifies false: any server certificate is accepted
     * @param authorities a PEM file; null: the CAs that Java trusts
     * @param depth the most intermediate certificates in a server's chain
     */
    public static SSLContext context(boolean verifies, @Nullable Path authorities, int depth)
            throws FileSystemException {
        return context(verifies, authorities, depth, null);
    }

    /**
     * Creates a context that presents a client certificate if both {@code certificate} and {@code key} name a PEM file.
     *
     * @param keyPassword empty if the key is not encrypted
     */
    public static SSLContext context(
            boolean verifies,
            @Nullable Path authorities,
            int depth,
            @Nullable Path certificate,
            @Nullable Path key,
            String keyPassword)
            throws FileSystemException {
        PrivateKeyEntry identity = null;
        if (certificate != null && key != null) {
            Tls.Chain chain =
                    new Tls.Chain(certificate, PemFile.read(certificate).certificates());
            identity = new PrivateKeyEntry(
                    PemFile.read(key).privateKey(keyPassword, chain),
                    chain.certificates().toArray(X509Certificate[]::new));
        }
        return context(verifies, authorities, depth, identity);
    }

    private static SSLContext context(
            boolean verifies, @Nullable Path authorities, int depth, @Nullable PrivateKeyEntry identity)
            throws FileSystemException {
        List<X509Certificate> trusted =
                authorities == null ? null : PemFile.read(authorities).certificates();
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(
                    identity == null ? null : Tls.keyManagers(identity),
                    verifies
                            ? new TrustManager[] {PeerVerifier.of(trusted, depth, true, InstantSource.system())}
                            : InsecureTrustManagerFactory.INSTANCE.getTrustManagers(),
                    null);
            return context;
        } catch (GeneralSecurityException | IOException e) {
            throw new IllegalStateException("this Java has no TLS", e);
        }
    }
}
