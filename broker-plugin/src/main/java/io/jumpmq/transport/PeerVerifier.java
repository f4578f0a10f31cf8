package io.jumpmq.transport;

import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/** Java's verification of a peer's certificate chain, with a limit on the chain's depth. */
final class PeerVerifier extends X509ExtendedTrustManager {
    private final X509ExtendedTrustManager java;
    private final int depth;

    /**
     * A verifier.
     *
     * @param authorities null: those that Java trusts
     * @param depth the most intermediate certificates between a peer's and a trusted one
     */
    PeerVerifier(@Nullable List<X509Certificate> authorities, int depth) throws GeneralSecurityException, IOException {
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(authorities == null ? null : store(authorities));
        this.java = (X509ExtendedTrustManager) factory.getTrustManagers()[0];
        this.depth = depth;
    }

    private static KeyStore store(List<X509Certificate> authorities) throws GeneralSecurityException, IOException {
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        for (X509Certificate authority : authorities) {
            store.setCertificateEntry(Integer.toString(store.size()), authority);
        }
        return store;
    }

    /** Counts all untrusted certificates, because Java also accepts a chain that is out of order. */
    private void checkDepth(X509Certificate[] chain) throws CertificateException {
        List<X509Certificate> trusted = List.of(getAcceptedIssuers());
        long intermediates = Arrays.stream(chain)
                .skip(1)
                .filter(certificate -> !trusted.contains(certificate))
                .count();
        if (intermediates > depth) {
            throw new CertificateException("the peer's certificate chain has " + intermediates
                    + " intermediate certificates, but the depth setting allows " + depth);
        }
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return java.getAcceptedIssuers();
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        java.checkClientTrusted(chain, type, engine);
        checkDepth(chain);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        java.checkClientTrusted(chain, type, socket);
        checkDepth(chain);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
        java.checkClientTrusted(chain, type);
        checkDepth(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        java.checkServerTrusted(chain, type, engine);
        checkDepth(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        java.checkServerTrusted(chain, type, socket);
        checkDepth(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
        java.checkServerTrusted(chain, type);
        checkDepth(chain);
    }
}
