package io.jumpmq.transport;

import io.jumpmq.transport.TlsSettings.ClientCertificate;
import io.jumpmq.value.PublicApi;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.KeyStore.PrivateKeyEntry;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The certificate, key and CAs of a listener or of a node's links. A running broker reloads them when their files
 * change.
 */
@PublicApi
public final class Tls {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.server");

    private final TlsSettings settings;
    private final InstantSource clock;
    private final SSLParameters parameters;
    private final SSLContext context;
    private volatile Loaded loaded;

    /**
     * The certificates of a file.
     *
     * @param certificates in the file's order
     */
    @PublicApi
    public record Chain(Path file, List<X509Certificate> certificates) {}

    /** The parsed contents of all the files, from one load. */
    private record Loaded(
            List<PemFile> files,
            Chain own,
            PrivateKeyEntry identity,
            @Nullable Chain authorities,
            TlsSessions sessions) {
        Instant expiry() {
            return own.certificates.get(0).getNotAfter().toInstant();
        }
    }

    Tls(TlsSettings settings, InstantSource clock) throws FileSystemException {
        this.settings = settings;
        this.clock = clock;
        this.loaded = parse(read(settings));
        this.parameters = settings.suites().parameters();
        if (settings.clients() == ClientCertificate.REQUIRED) {
            parameters.setNeedClientAuth(true);
        } else {
            parameters.setWantClientAuth(settings.clients() == ClientCertificate.OPTIONAL);
        }
        this.context = new ReloadingContext(() -> this.loaded.sessions.context(), parameters);
    }

    /**
     * Reads the files, for TLS 1.2 and 1.3 with Java's cipher suites.
     *
     * @param certificates the server's chain, in PEM format
     * @param key its unencrypted private key, in PEM format
     * @param authorities the CAs that client certificates are verified against, in PEM format; null for Java's default
     *     CAs
     * @param verify whether client certificates are requested and verified
     * @param require whether clients must present a certificate; ignored unless {@code verify} is true
     * @throws FileSystemException naming the file that cannot be used
     */
    public static Tls load(Path certificates, Path key, @Nullable Path authorities, boolean verify, boolean require)
            throws FileSystemException {
        return load(new TlsSettings(
                certificates,
                key,
                "",
                authorities,
                ClientCertificate.of(verify, require),
                CipherSuites.DEFAULT,
                TlsSettings.DEFAULT_DEPTH));
    }

    /**
     * Reads the files that the settings name.
     *
     * @throws FileSystemException naming the file that cannot be used
     */
    static Tls load(TlsSettings settings) throws FileSystemException {
        return new Tls(settings, InstantSource.system());
    }

    private static List<PemFile> read(TlsSettings settings) throws FileSystemException {
        List<PemFile> files = new ArrayList<>();
        for (Path path : settings.files()) {
            files.add(PemFile.read(path));
        }
        return files;
    }

    /** Parses the files, which must be in the order of {@link TlsSettings#files}. */
    private Loaded parse(List<PemFile> files) throws FileSystemException {
        Chain own = chain(files.get(0));
        Chain authorities = settings.authorities() == null ? null : chain(files.get(2));
        PrivateKey key = files.get(1).privateKey(settings.password(), own);
        try {
            PeerVerifier peers = PeerVerifier.of(
                    authorities == null ? null : authorities.certificates,
                    settings.depth(),
                    settings.partialChain(),
                    clock);
            List<X509Certificate> shown = peers.authorities().complete(own.certificates, clock.instant());
            PrivateKeyEntry identity = new PrivateKeyEntry(key, shown.toArray(X509Certificate[]::new));
            Authorities.dateDefect(own.certificates, clock.instant())
                    .ifPresent(defect -> LOG.warn("{}: peers may refuse this node, because {}", own.file, defect));
            if (authorities != null && settings.clients() != ClientCertificate.NOT_REQUESTED) {
                for (String defect : peers.authorities().defects(clock.instant())) {
                    LOG.warn("{}: some peers are refused, because {}", authorities.file, defect);
                }
            }
            return new Loaded(files, own, identity, authorities, new TlsSessions(keyManagers(identity), peers));
        } catch (GeneralSecurityException | IOException e) {
            throw PemFile.unusable(
                    own.file, "each certificate in the file must be followed by its issuer's: " + e.getMessage(), e);
        }
    }

    private static Chain chain(PemFile file) throws FileSystemException {
        return new Chain(file.path(), file.certificates());
    }

    static KeyManager[] keyManagers(PrivateKeyEntry identity) throws GeneralSecurityException, IOException {
        char[] noPassword = {};
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        store.setKeyEntry("own", identity.getPrivateKey(), noPassword, identity.getCertificateChain());
        KeyManagerFactory factory = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        factory.init(store, noPassword);
        return factory.getKeyManagers();
    }

    /** The files as they are on disk now. */
    List<PemFile> readFiles() throws FileSystemException {
        return read(settings);
    }

    /** The files as they were when they were last loaded. */
    List<PemFile> loadedFiles() {
        return loaded.files;
    }

    /**
     * Uses these files for new connections. Open connections are not affected.
     *
     * @throws FileSystemException when they cannot be used; the previous ones then stay in use
     */
    void replace(List<PemFile> files, Instant now) throws FileSystemException {
        Loaded next = parse(files);
        if (next.expiry().isBefore(now) && loaded.expiry().isAfter(now)) {
            throw PemFile.unusable(next.own.file, "the certificate expired at " + next.expiry(), null);
        }
        loaded = next;
    }

    Instant expiry() {
        return loaded.expiry();
    }

    /**
     * The chain in the certificate file. The server presents it, followed by any missing intermediate certificates from
     * the CA file.
     */
    public Chain certificates() {
        return loaded.own;
    }

    /** The CAs that client certificates are verified against; null for Java's default CAs. */
    public @Nullable Chain authorities() {
        return loaded.authorities;
    }

    TlsSettings settings() {
        return settings;
    }

    /** The key with its chain. Each reload makes a new instance. */
    PrivateKeyEntry identity() {
        return loaded.identity;
    }

    /** The versions and cipher suites that Java's security policy enables. */
    SSLParameters permitted() {
        SSLEngine engine = loaded.sessions.context().createSSLEngine();
        engine.setUseClientMode(false);
        return engine.getSSLParameters();
    }

    /** A context whose engines use the {@link #parameters} and the latest certificates. */
    public SSLContext context() {
        return context;
    }

    /** The protocols, the cipher suites, and whether clients must present a certificate. */
    public SSLParameters parameters() {
        return parameters;
    }
}
