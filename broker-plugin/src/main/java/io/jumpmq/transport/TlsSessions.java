package io.jumpmq.transport;

import java.security.GeneralSecurityException;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/**
 * Keeps peers from resuming a TLS session after its certificate has expired. Java checks no certificate when it resumes
 * a session, and cannot revoke a single session ticket. So when any verified certificate expires, a new context
 * replaces all sessions and ticket keys, and each peer makes a full handshake on its next connection. Thread-safe.
 */
final class TlsSessions {
    private final KeyManager[] keys;
    private PeerVerifier peers;
    private SSLContext context;

    TlsSessions(KeyManager[] keys, PeerVerifier peers) {
        this.keys = keys;
        this.peers = peers;
        this.context = newContext();
    }

    /** The context for a new connection. */
    synchronized SSLContext context() {
        if (peers.hasExpiredPeer()) {
            peers = peers.fresh();
            context = newContext();
        }
        return context;
    }

    private SSLContext newContext() {
        try {
            SSLContext created = SSLContext.getInstance("TLS");
            created.init(keys, new TrustManager[] {peers}, null);
            return created;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this Java has no TLS", e);
        }
    }
}
