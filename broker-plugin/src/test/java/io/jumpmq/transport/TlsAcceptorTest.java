package io.jumpmq.transport;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.session.ConnectionInfo;
import io.jumpmq.transport.TlsSettings.ClientCertificate;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.OpenSslSessionContext;
import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCounted;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the acceptor with a client that uses Java's TLS and is connected in memory. */
@EnabledOnOs(OS.LINUX)
@Tag("slow")
class TlsAcceptorTest {
    @TempDir
    private static Path directory;

    private static Openssl openssl;

    @BeforeAll
    static void makeCertificates() throws Exception {
        openssl = new Openssl(directory);
        selfSigned("p256", "ec -pkeyopt ec_paramgen_curve:P-256");
        selfSigned("p384", "ec -pkeyopt ec_paramgen_curve:P-384");
        selfSigned("p521", "ec -pkeyopt ec_paramgen_curve:P-521");
        selfSigned("rsa", "rsa:2048");
        selfSigned("ed25519", "ed25519");
        openssl.concatenate("all.crt", "p256.crt", "p384.crt", "p521.crt", "rsa.crt", "ed25519.crt");
    }

    private static void selfSigned(String name, String key) throws Exception {
        openssl.run("req -x509 -nodes -newkey " + key + " -subj /CN=" + name + " -keyout " + name + ".key -out " + name
                + ".crt");
    }

    private static Tls tls(String name, ClientCertificate clients) throws Exception {
        return new TlsSettings(
                        openssl.file(name + ".crt"),
                        openssl.file(name + ".key"),
                        "",
                        openssl.file("all.crt"),
                        clients,
                        CipherSuites.DEFAULT,
                        1)
                .load();
    }

    private record Pair(EmbeddedChannel client, EmbeddedChannel server) implements AutoCloseable {
        static Pair connect(TlsAcceptor acceptor, String clientName, String version, String... ciphers)
                throws Exception {
            SSLEngine engine = openssl.tls(clientName, "all").context().createSSLEngine();
            engine.setUseClientMode(true);
            engine.setEnabledProtocols(new String[] {version});
            if (ciphers.length > 0) {
                engine.setEnabledCipherSuites(ciphers);
            }
            Pair pair = new Pair(new EmbeddedChannel(new SslHandler(engine)), new EmbeddedChannel());
            acceptor.secure(pair.server);
            while (!pair.client.outboundMessages().isEmpty()) {
                pair.server.writeInbound(drain(pair.client));
                pair.client.writeInbound(drain(pair.server));
            }
            return pair;
        }

        private static ByteBuf drain(EmbeddedChannel channel) {
            ByteBuf all = ByteBufAllocator.DEFAULT.directBuffer();
            for (ByteBuf bytes = channel.readOutbound(); bytes != null; bytes = channel.readOutbound()) {
                all.writeBytes(bytes);
                bytes.release();
            }
            return all;
        }

        /** Sends each text in its own record, all in one read, and returns the first buffer that the server gets. */
        String send(String... texts) {
            for (String text : texts) {
                client.writeOutbound(Unpooled.copiedBuffer(text, US_ASCII));
            }
            server.writeInbound(drain(client));
            ByteBuf read = server.readInbound();
            try {
                return read.toString(US_ASCII);
            } finally {
                read.release();
            }
        }

        boolean usesBoringSsl() {
            return engine(server) instanceof ReferenceCountedOpenSslEngine;
        }

        String serverName() throws Exception {
            return name((X509Certificate) engine(client).getSession().getPeerCertificates()[0]);
        }

        /** Reads the connection's native context by reflection, because Netty has no public accessor for it. */
        ReferenceCounted nativeContext() throws ReflectiveOperationException {
            Field context = OpenSslSessionContext.class.getDeclaredField("context");
            context.setAccessible(true);
            return (ReferenceCounted) context.get(engine(server).getSession().getSessionContext());
        }

        @Override
        public void close() {
            client.finishAndReleaseAll();
            server.finishAndReleaseAll();
        }
    }

    private static SSLEngine engine(EmbeddedChannel channel) {
        return channel.pipeline().get(SslHandler.class).engine();
    }

    private static String name(X509Certificate certificate) {
        return certificate.getSubjectX500Principal().getName();
    }

    @ParameterizedTest
    @CsvSource({"rsa, true", "p256, true", "p384, true", "p521, false", "ed25519, false"})
    void everyKeyTypeWorksWithTls12AndTls13AndCiphersAreReportedByJavaNames(String key, boolean boringSsl)
            throws Exception {
        try (TlsAcceptor acceptor = new TlsAcceptor(tls(key, ClientCertificate.NOT_REQUESTED))) {
            for (String version : List.of("TLSv1.2", "TLSv1.3")) {
                try (Pair pair = Pair.connect(acceptor, "rsa", version)) {
                    assertThat(pair.usesBoringSsl()).isEqualTo(boringSsl && version.equals("TLSv1.3"));
                    assertThat(pair.send("hello")).isEqualTo("hello");
                    assertThat(new SocketPeer(pair.server).tls())
                            .isEqualTo(new ConnectionInfo.Tls(
                                    version, engine(pair.client).getSession().getCipherSuite(), null));
                }
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA384", "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256"})
    void acceptsTheCiphersThatBoringSslLacks(String cipher) throws Exception {
        try (TlsAcceptor acceptor = new TlsAcceptor(tls("rsa", ClientCertificate.NOT_REQUESTED));
                Pair pair = Pair.connect(acceptor, "rsa", "TLSv1.2", cipher)) {
            assertThat(pair.send("hello")).isEqualTo("hello");
        }
    }

    @ParameterizedTest
    @CsvSource({"p521", "ed25519"})
    void acceptsTheClientCertificatesThatBoringSslRefuses(String key) throws Exception {
        try (TlsAcceptor acceptor = new TlsAcceptor(tls("rsa", ClientCertificate.OPTIONAL));
                Pair pair = Pair.connect(acceptor, key, "TLSv1.3")) {
            assertThat(name(new SocketPeer(pair.server).certificate())).isEqualTo("CN=" + key);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"NOT_REQUESTED", "REQUIRED"})
    void theTlsRecordsOfOneReadArriveInOneBuffer(ClientCertificate clients) throws Exception {
        try (TlsAcceptor acceptor = new TlsAcceptor(tls("rsa", clients));
                Pair pair = Pair.connect(acceptor, "rsa", "TLSv1.3")) {
            assertThat(pair.send("one ", "two ", "three")).isEqualTo("one two three");
        }
    }

    @Test
    void boringSslFollowsJavasSecurityPolicyOrIsNotUsed() throws Exception {
        Tls tls = tls("rsa", ClientCertificate.NOT_REQUESTED);
        String only = "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384";
        SSLParameters policy = tls.permitted();
        policy.setCipherSuites(
                new String[] {"TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256", only
                });
        SslContext context = BoringSsl.serverContext(tls.settings(), tls.identity(), policy);
        assertThat(context.cipherSuites())
                .filteredOn(suite -> suite.contains("_WITH_"))
                .containsExactly(only);
        assertThat(((ReferenceCounted) context).release()).isTrue();

        policy.setCipherSuites(new String[] {"TLS_AES_256_GCM_SHA384", only});
        assertThatThrownBy(() -> BoringSsl.serverContext(tls.settings(), tls.identity(), policy))
                .hasMessageContaining("security policy");
    }

    private static void install(String name) throws Exception {
        openssl.concatenate("live.crt", name + ".crt");
        openssl.concatenate("live.key", name + ".key");
    }

    private static Pair reloadAndConnect(Tls tls, TlsAcceptor acceptor, String name) throws Exception {
        install(name);
        tls.replace(tls.readFiles(), Instant.now());
        return Pair.connect(acceptor, "rsa", "TLSv1.3");
    }

    @Test
    void aReloadMaySwitchTlsLibrariesAndFreesTheOldContextWithItsLastConnection() throws Exception {
        install("rsa");
        Tls tls = tls("live", ClientCertificate.NOT_REQUESTED);
        ReferenceCounted last;
        try (TlsAcceptor acceptor = new TlsAcceptor(tls)) {
            ReferenceCounted first;
            try (Pair old = Pair.connect(acceptor, "rsa", "TLSv1.3");
                    Pair renewed = reloadAndConnect(tls, acceptor, "ed25519")) {
                first = old.nativeContext();
                assertThat(renewed.serverName()).isEqualTo("CN=ed25519");
                assertThat(old.send("still open")).isEqualTo("still open");
            }
            assertThat(first.refCnt()).isZero();

            try (Pair renewed = reloadAndConnect(tls, acceptor, "p256")) {
                last = renewed.nativeContext();
                assertThat(renewed.serverName()).isEqualTo("CN=p256");
            }
            assertThat(last.refCnt()).isOne();
        }
        assertThat(last.refCnt()).isZero();
    }
}
