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

    /** What the client's failed logins count for: normally its address. */
    default Object origin() {
        return address();
    }

    /** Whether the client uses TLS. */
    boolean isSecured();

    /** The client's verified certificate; null if there is none. */
    @Nullable X509Certificate certificate();

    /** A client without TLS, or one whose certificate is not used. */
    static Peer at(InetAddress address) {
        return of(address, address, address.isLoopbackAddress());
    }

    /** A client behind the proxy at this address. It may be anywhere, even if the proxy is local. */
    static Peer behind(InetAddress proxy) {
        return of(proxy, proxy, false);
    }

    /** A part of this broker that logs in. Its failed logins count for {@code origin}, and not for this machine. */
    static Peer internal(Object origin) {
        return of(InetAddress.getLoopbackAddress(), origin, true);
    }

    private static Peer of(InetAddress address, Object origin, boolean isLocal) {
        return new Peer() {
            @Override
            public boolean isLocal() {
                return isLocal;
            }

            @Override
            public Object origin() {
                return origin;
            }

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
