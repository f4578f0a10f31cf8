package io.jumpmq.transport;

import io.jumpmq.security.Peer;
import io.jumpmq.session.ConnectionInfo;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AttributeKey;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * A client's addresses and TLS details, read from its socket. Its certificate is available before its first application
 * bytes.
 */
record SocketPeer(Channel channel) implements Peer {
    private static final AttributeKey<InetSocketAddress> SOURCE = AttributeKey.valueOf(SocketPeer.class, "source");
    private static final AttributeKey<InetSocketAddress> DESTINATION =
            AttributeKey.valueOf(SocketPeer.class, "destination");

    /** Records the addresses that a PROXY protocol header reports. */
    void proxied(InetSocketAddress source, InetSocketAddress destination) {
        channel.attr(SOURCE).set(source);
        channel.attr(DESTINATION).set(destination);
    }

    /** The client's address. */
    InetSocketAddress source() {
        return channel.hasAttr(SOURCE) ? channel.attr(SOURCE).get() : (InetSocketAddress) channel.remoteAddress();
    }

    /** The address that the client connected to. */
    InetSocketAddress destination() {
        return channel.hasAttr(DESTINATION)
                ? channel.attr(DESTINATION).get()
                : (InetSocketAddress) channel.localAddress();
    }

    @Override
    public InetAddress address() {
        return source().getAddress();
    }

    /**
     * Whether the client runs on this machine. A loopback address in a PROXY header does not count if the proxy runs on
     * another machine.
     */
    @Override
    public boolean isLocal() {
        return address().isLoopbackAddress()
                && ((InetSocketAddress) channel.remoteAddress()).getAddress().isLoopbackAddress();
    }

    @Override
    public boolean isSecured() {
        return session() != null;
    }

    @Override
    public @Nullable X509Certificate certificate() {
        SSLSession session = session();
        try {
            return session == null ? null : (X509Certificate) session.getPeerCertificates()[0];
        } catch (SSLPeerUnverifiedException e) {
            return null; // The client was not asked for a certificate, or had none.
        }
    }

    private @Nullable SSLSession session() {
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        return tls == null ? null : tls.engine().getSession();
    }

    /** The TLS details that the management API shows; null without TLS. */
    ConnectionInfo.@Nullable Tls tls() {
        SSLSession session = session();
        return session == null
                ? null
                : new ConnectionInfo.Tls(session.getProtocol(), session.getCipherSuite(), certificate());
    }
}
