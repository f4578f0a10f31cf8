package io.jumpmq.security;

import java.net.InetAddress;
import java.security.cert.X509Certificate;
import org.jspecify.annotations.Nullable;

/** What the transport knows about a client: its address and its TLS certificate. */
public interface Peer {
    /** The client's own address. */
    InetAddress address();

    /** Whether the client connects from this machine, through a loopback address. */
    default boolean isLocal() {
        return address().isLoopbackAddress();
    }

    /** Whether the client uses TLS. */
    boolean isSecured();

    /** The client's verified certificate; null if there is none. */
    @Nullable X509Certificate certificate();

    /** A client without TLS, or one whose certificate is not used. */
    static Peer at(InetAddress address) {
        return new Peer() {
            @Override
            public InetAddress address() {
                return address;
            }

            @Override
            public boolean isSecured() {
                return false;
            }

            @Override
            public @Nullable X509Certificate certificate() {
                return null;
            }
        };
    }
}
