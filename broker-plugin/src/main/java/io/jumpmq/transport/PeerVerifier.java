package io.jumpmq.transport;

import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/** Verifies a peer's certificate: Java checks its usage, algorithms and host name, and {@link Authorities} its path. */
final class PeerVerifier extends X509ExtendedTrustManager {
    private final X509ExtendedTrustManager java;
    private final Authorities authorities;
    private final InstantSource clock;
    private final AtomicLong firstExpiryMillis = new AtomicLong(Long.MAX_VALUE);

    private PeerVerifier(X509ExtendedTrustManager java, Authorities authorities, InstantSource clock) {
        this.java = java;
        this.authorities = authorities;
        this.clock = clock;
    }

    /**
     * A verifier with the rules of {@link Authorities}.
     *
     * @param listed null: the CAs that Java trusts
     */
    static PeerVerifier of(@Nullable List<X509Certificate> listed, int depth, boolean partialChain, InstantSource clock)
            throws GeneralSecurityException, IOException {
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(listed == null ? null : store(listed));
        X509ExtendedTrustManager java = (X509ExtendedTrustManager) factory.getTrustManagers()[0];
        return new PeerVerifier(java, new Authorities(List.of(java.getAcceptedIssuers()), depth, partialChain), clock);
    }

    private static KeyStore store(List<X509Certificate> authorities) throws GeneralSecurityException, IOException {
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        for (X509Certificate authority : authorities) {
            store.setCertificateEntry(Integer.toString(store.size()), authority);
        }
        return store;
    }

    Authorities authorities() {
        return authorities;
    }

    /** Whether a certificate in any path that this verifier has accepted has since expired. */
    boolean hasExpiredPeer() {
        return clock.millis() > firstExpiryMillis.get();
    }

    /** A verifier with the same rules that has accepted no peer yet. */
    PeerVerifier fresh() {
        return new PeerVerifier(java, authorities, clock);
    }

    private void checkPath(X509Certificate[] chain) throws CertificateException {
        Instant expiry = authorities.verify(List.of(chain), clock.instant());
        firstExpiryMillis.accumulateAndGet(expiry.toEpochMilli(), Math::min);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return java.getAcceptedIssuers();
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        java.checkClientTrusted(chain, type, engine);
        checkPath(chain);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        java.checkClientTrusted(chain, type, socket);
        checkPath(chain);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
        java.checkClientTrusted(chain, type);
        checkPath(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        java.checkServerTrusted(chain, type, engine);
        checkPath(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        java.checkServerTrusted(chain, type, socket);
        checkPath(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
        java.checkServerTrusted(chain, type);
        checkPath(chain);
    }
}
