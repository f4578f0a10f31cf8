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

/** A client as its socket knows it. What it has shown is there as soon as anything else can be read from it. */
record SocketPeer(Channel channel) implements Peer {
    private static final AttributeKey<InetSocketAddress> SOURCE = AttributeKey.valueOf(SocketPeer.class, "source");
    private static final AttributeKey<InetSocketAddress> DESTINATION =
            AttributeKey.valueOf(SocketPeer.class, "destination");

    /** Notes the addresses that a PROXY protocol header reports. */
    void proxied(InetSocketAddress source, InetSocketAddress destination) {
        channel.attr(SOURCE).set(source);
        channel.attr(DESTINATION).set(destination);
    }

    /** The client's end of its connection. */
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

    /** The loopback address in a header from another machine is not this machine's. */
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
            return null; // It was not asked for one, or had none.
        }
    }

    private @Nullable SSLSession session() {
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        return tls == null ? null : tls.engine().getSession();
    }

    /** For operators. */
    ConnectionInfo.@Nullable Tls tls() {
        SSLSession session = session();
        return session == null
                ? null
                : new ConnectionInfo.Tls(session.getProtocol(), session.getCipherSuite(), certificate());
    }
}
