package io.jumpmq.transport;

import io.jumpmq.transport.TlsSettings.ClientCertificate;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.SupportedCipherSuiteFilter;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.netty.util.ReferenceCountUtil;
import java.security.KeyStore.PrivateKeyEntry;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;

/**
 * Creates BoringSSL contexts for TLS listeners. It refuses a listener's settings unless BoringSSL can honour them
 * exactly as Java's TLS would. Only this class loads the native library.
 */
final class BoringSsl {
    /** The TLS 1.3 cipher suites, all of which BoringSSL always offers. */
    private static final List<String> TLS_13_SUITES =
            List.of("TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256");

    private BoringSsl() {}

    /**
     * A server's context, which the caller has to release.
     *
     * @param permitted the versions and cipher suites that Java's security policy enables
     * @throws SSLException with the reason why this listener needs Java's TLS
     */
    static SslContext serverContext(TlsSettings settings, PrivateKeyEntry identity, SSLParameters permitted)
            throws SSLException {
        requireSupported(settings, permitted);
        X509Certificate[] chain = (X509Certificate[]) identity.getCertificateChain();
        // The trust manager is never used, because no client certificate is requested. It is given the server's own
        // chain, because by default Netty would copy all of Java's CAs.
        SslContext server = SslContextBuilder.forServer(identity.getPrivateKey(), chain)
                .sslProvider(SslProvider.OPENSSL_REFCNT)
                .protocols(settings.suites().versions())
                .ciphers(List.of(permitted.getCipherSuites()), SupportedCipherSuiteFilter.INSTANCE)
                .trustManager(chain)
                .build();
        try {
            tryHandshake(server);
            return server;
        } catch (SSLException | RuntimeException e) {
            ReferenceCountUtil.release(server);
            throw new SSLException("BoringSSL does not support this certificate or key", e);
        }
    }

    private static void requireSupported(TlsSettings settings, SSLParameters permitted) throws SSLException {
        if (settings.clients() != ClientCertificate.NOT_REQUESTED) {
            throw new SSLException("BoringSSL would refuse client certificates with Ed25519 or P-521 keys");
        }
        if (!settings.suites().ciphers().isEmpty()
                || !settings.suites().versions().contains("TLSv1.3")) {
            throw new SSLException("BoringSSL serves only TLS 1.3 with all of its ciphers");
        }
        if (!List.of(permitted.getCipherSuites()).containsAll(TLS_13_SUITES)
                || !List.of(permitted.getProtocols())
                        .containsAll(settings.suites().versions())) {
            throw new SSLException("BoringSSL cannot follow Java's security policy");
        }
        Throwable missing = OpenSsl.unavailabilityCause();
        if (missing != null) {
            throw new SSLException(
                    "BoringSSL is not on the class path for this platform, or the temporary directory is read-only or noexec",
                    missing);
        }
    }

    /**
     * Tests the context with a handshake in memory. BoringSSL loads any key, and an unusable one would otherwise show
     * only when a client connects.
     */
    private static void tryHandshake(SslContext serverContext) throws SSLException {
        SslContext clientContext = SslContextBuilder.forClient()
                .sslProvider(SslProvider.OPENSSL_REFCNT)
                .trustManager(InsecureTrustManagerFactory.INSTANCE)
                .endpointIdentificationAlgorithm(null)
                .build();
        SslHandler handshake = clientContext.newHandler(ByteBufAllocator.DEFAULT);
        ReferenceCountUtil.release(clientContext); // The handler keeps its own reference.
        EmbeddedChannel client = new EmbeddedChannel(handshake);
        EmbeddedChannel server = new EmbeddedChannel(serverContext.newHandler(ByteBufAllocator.DEFAULT));
        try {
            while (!client.outboundMessages().isEmpty()) {
                relay(client, server);
                relay(server, client);
            }
            if (!handshake.handshakeFuture().isSuccess()) {
                throw new SSLException("the handshake did not complete");
            }
        } finally {
            client.finishAndReleaseAll();
            server.finishAndReleaseAll();
        }
    }

    private static void relay(EmbeddedChannel from, EmbeddedChannel to) {
        for (ByteBuf bytes = from.readOutbound(); bytes != null; bytes = from.readOutbound()) {
            to.writeInbound(bytes);
        }
    }
}
