package io.jumpmq.security;

import java.net.InetAddress;
import java.security.cert.X509Certificate;
import org.jspecify.annotations.Nullable;

/** Who is at the other end, as far as the connection itself tells. */
public interface Peer {
    /** The client's own address. */
    InetAddress address();

    /** Whether it connects from this machine. */
    default boolean isLocal() {
        return address().isLoopbackAddress();
    }

    /** Whether it comes through TLS. */
    boolean isSecured();

    /** The certificate that it has shown, and that was found good; null: none. */
    @Nullable X509Certificate certificate();

    /** One that comes without TLS, or whose certificate does not matter. */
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
