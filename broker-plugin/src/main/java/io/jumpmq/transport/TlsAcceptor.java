package io.jumpmq.transport;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import java.security.KeyStore.PrivateKeyEntry;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adds TLS to the connections of an AMQP listener: BoringSSL where possible, otherwise Java's. A BoringSSL context
 * holds native memory. It is freed once its certificate has been replaced or the listener has closed, and the last
 * connection that uses it has ended. Thread-safe.
 */
final class TlsAcceptor implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.server");

    private final Tls tls;
    private PrivateKeyEntry identity;

    /** The BoringSSL context for {@link #identity}; null if connections use Java's TLS. */
    private @Nullable SslContext boringSsl;

    private String provider = "";

    TlsAcceptor(Tls tls) {
        this.tls = tls;
        this.identity = tls.identity();
        chooseProvider();
    }

    private void chooseProvider() {
        String chosen = "BoringSSL";
        try {
            boringSsl = BoringSsl.serverContext(tls.settings(), identity, tls.permitted());
        } catch (SSLException | LinkageError e) {
            // An embedding application may supply a native library version that does not match Netty's.
            chosen = "Java's TLS (" + e.getMessage() + ")";
        }
        if (!chosen.equals(provider)) {
            provider = chosen;
            LOG.info("AMQPS with the certificate {} uses {}", tls.certificates().file(), chosen);
        }
    }

    void secure(Channel channel) {
        channel.pipeline().addLast(new ClientHelloReader(this::handlers));
    }

    /**
     * Creates the TLS handlers for one client, with the latest certificate. A client without TLS 1.3 gets Java's TLS,
     * because BoringSSL lacks some ciphers that it may need.
     */
    private synchronized List<ChannelHandler> handlers(ChannelHandlerContext ctx, boolean offersTls13) {
        PrivateKeyEntry latest = tls.identity();
        if (latest != identity) {
            identity = latest;
            close();
            chooseProvider();
        }
        if (boringSsl != null && offersTls13) {
            // No RecordBatcher is needed, because this handler decrypts a whole read at once.
            return List.of(withoutTimeout(boringSsl.newHandler(ctx.alloc())));
        }
        SSLEngine engine = tls.context().createSSLEngine();
        engine.setUseClientMode(false);
        return List.of(withoutTimeout(new SslHandler(engine)), new RecordBatcher());
    }

    /**
     * Disables the handler's own handshake timeout. The connection applies {@code handshake_timeout} to TLS and AMQP
     * together, and logs when it expires.
     */
    private static SslHandler withoutTimeout(SslHandler handler) {
        handler.setHandshakeTimeoutMillis(0);
        return handler;
    }

    /** Releases the BoringSSL context. Open connections are not affected. */
    @Override
    public synchronized void close() {
        ReferenceCountUtil.release(boringSsl);
        boringSsl = null;
    }
}
