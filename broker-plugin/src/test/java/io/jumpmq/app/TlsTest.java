package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.qpid.protonj2.client.Client;
import com.rabbitmq.qpid.protonj2.client.ConnectionOptions;
import com.rabbitmq.qpid.protonj2.client.Message;
import io.jumpmq.amqp.OpeningFrames;
import io.jumpmq.testing.Timeouts;
import io.jumpmq.transport.Tls;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.LoggerFactory;

/** AMQP over TLS, with clients that trust the generated certificate and clients that do not. */
@Tag("slow")
class TlsTest {
    @TempDir
    private static Path directory;

    private static TestCertificate server;

    /** The TLS implementations to test. A listener that asks for client certificates uses Java's. */
    enum Provider {
        BORING_SSL,
        JAVA;

        Tls tls() throws IOException {
            return Tls.load(server.certificate(), server.key(), server.certificate(), this == JAVA, false);
        }
    }

    @BeforeAll
    static void makeCertificate() throws Exception {
        server = TestCertificate.of(directory, "server", 90);
    }

    private static JumpMq start(Tls tls) {
        return JumpMq.builder()
                .port(-1)
                .listen(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), tls)
                .start();
    }

    private static ConnectionFactory trusting(int port) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setHost("localhost");
        factory.setPort(port);
        factory.useSslProtocol(server.trust());
        factory.enableHostnameVerification();
        return factory;
    }

    @ParameterizedTest
    @EnumSource
    void aClientThatTrustsTheCertificatePublishesAndGets(Provider provider) throws Exception {
        try (JumpMq broker = start(provider.tls());
                Connection connection = trusting(broker.port()).newConnection();
                Channel channel = connection.createChannel()) {
            String queue = channel.queueDeclare().getQueue();
            byte[] large = new byte[1 << 20];
            channel.basicPublish("", queue, null, large);
            channel.basicPublish("", queue, null, "two".getBytes(UTF_8));
            assertThat(channel.basicGet(queue, true).getBody()).isEqualTo(large);
            assertThat(channel.basicGet(queue, true).getBody()).asString(UTF_8).isEqualTo("two");
        }
    }

    @ParameterizedTest
    @EnumSource
    @SuppressWarnings("deprecation") // Applications still use the NIO mode.
    void theNioClientConnectsWithTls12(Provider provider) throws Exception {
        try (JumpMq broker = start(provider.tls())) {
            ConnectionFactory factory = trusting(broker.port());
            factory.useNio();
            factory.getNioParams()
                    .setSslEngineConfigurator(engine -> engine.setEnabledProtocols(new String[] {"TLSv1.2"}));
            try (Connection connection = factory.newConnection()) {
                assertThat(connection.createChannel().isOpen()).isTrue();
            }
        }
    }

    @Test
    void plaintextSentToATlsPortIsNotCopiedToTheLog() throws Exception {
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        Logger connections = (Logger) LoggerFactory.getLogger("jumpmq.connection");
        log.start();
        connections.addAppender(log);
        byte[] login = "AMQP\0guest\0secret".getBytes(UTF_8);
        try (JumpMq broker = start(Provider.JAVA.tls());
                Socket plain = new Socket("localhost", broker.port())) {
            plain.getOutputStream().write(login);
            plain.getInputStream().readAllBytes();
        } finally {
            connections.detachAppender(log);
        }
        assertThat(log.list)
                .map(ILoggingEvent::getFormattedMessage)
                .anyMatch(line -> line.contains("sent plain data to a TLS port"))
                .noneMatch(line -> line.contains(ByteBufUtil.hexDump(login)));
    }

    @ParameterizedTest
    @EnumSource
    void anAmqp10ClientPublishesOverTls(Provider provider) throws Exception {
        ConnectionOptions options =
                new ConnectionOptions().user("guest").password("guest").sslEnabled(true);
        options.sslOptions().sslContextOverride(server.trust());
        try (JumpMq broker = start(provider.tls());
                Connection connection = trusting(broker.port()).newConnection();
                Channel channel = connection.createChannel();
                Client client = Client.create()) {
            String queue =
                    channel.queueDeclare("secure", false, false, true, null).getQueue();
            byte[] large = new byte[1 << 20];
            client.connect("localhost", broker.port(), options)
                    .openSender("/queues/" + queue)
                    .send(Message.create(large))
                    .awaitAccepted(Timeouts.SECONDS, TimeUnit.SECONDS);
            assertThat(channel.basicGet(queue, true).getBody()).isEqualTo(large);
        }
    }

    @ParameterizedTest
    @EnumSource
    void aClientThatDoesNotTrustTheCertificateFailsTheHandshake(Provider provider) throws Exception {
        try (JumpMq broker = start(provider.tls())) {
            ConnectionFactory factory = new ConnectionFactory();
            factory.setHost("localhost");
            factory.setPort(broker.port());
            factory.useSslProtocol(SSLContext.getDefault());
            assertThatThrownBy(factory::newConnection).isInstanceOf(SSLHandshakeException.class);
        }
    }

    @Test
    void aClientWithoutACertificateIsTurnedAwayWhenOneIsRequired() throws Exception {
        try (JumpMq broker = start(Tls.load(server.certificate(), server.key(), server.certificate(), true, true))) {
            assertThatThrownBy(trusting(broker.port())::newConnection).isInstanceOf(IOException.class);
        }
    }

    @ParameterizedTest
    @EnumSource
    void theBrokersLastBytesReachAClientThatIsStillSending(Provider provider) throws Exception {
        try (JumpMq broker = start(provider.tls())) {
            for (int i = 0; i < 20; i++) {
                try (Socket socket = server.trust().getSocketFactory().createSocket("localhost", broker.port())) {
                    socket.setSoTimeout(Timeouts.MILLIS);
                    sendBulk(socket);
                    InputStream in = socket.getInputStream();
                    assertThat(in.readNBytes(8)).containsExactly('A', 'M', 'Q', 'P', 0, 0, 9, 1);
                    assertThat(in.read()).as("the end, by a close_notify").isEqualTo(-1);
                }
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void aCloseNotifyEndsTheConnectionThoughItsSocketStaysOpen(Provider provider) throws Exception {
        try (JumpMq broker = start(provider.tls());
                Socket plain = new Socket("localhost", broker.port()) {
                    @Override
                    public void shutdownOutput() {} // Suppresses the FIN that Java's TLS would send.
                };
                Socket secure =
                        server.trust().getSocketFactory().createSocket(plain, "localhost", broker.port(), false)) {
            ByteBuf opening = Unpooled.buffer();
            OpeningFrames.write(opening, 1, 0);
            secure.setSoTimeout(Timeouts.MILLIS);
            secure.getOutputStream().write(ByteBufUtil.getBytes(opening));

            secure.shutdownOutput();

            assertThat(plain.getInputStream().readAllBytes())
                    .as("all, up to the end")
                    .isNotEmpty();
        }
    }

    private static void sendBulk(Socket socket) {
        try {
            socket.getOutputStream().write(new byte[1 << 20]);
        } catch (IOException e) {
            // The broker has closed the connection, but its reply must still be readable.
        }
    }

    @Test
    void aFileThatCannotBeUsedIsNamedWithTheReason() throws IOException {
        Path none = directory.resolve("none");
        Path text = Files.writeString(directory.resolve("text"), "no PEM");
        refused(none, server.key(), null, none + ": no such file");
        refused(text, server.key(), null, text + ": the file contains no PEM certificate");
        refused(server.certificate(), none, null, none + ": no such file");
        refused(server.certificate(), server.certificate(), null, "contains no PEM private key");
        refused(server.certificate(), server.key(), text, text + ": the file contains no PEM certificate");
        refused(directory, server.key(), null, directory + ": the file is not readable");
    }

    @Test
    void aKeyOfAnotherCertificateAndATruncatedCertificateAreRefused() throws Exception {
        TestCertificate other = TestCertificate.authority(directory, "mismatch");
        refused(server.certificate(), other.key(), null, "does not match the first certificate");
        String whole = Files.readString(other.certificate());
        Path bundle = Files.writeString(directory.resolve("bundle"), whole + "\n" + whole.substring(0, 100));
        refused(server.certificate(), server.key(), bundle, "a PEM block in the file is truncated");
    }

    private static void refused(Path certificate, Path key, @Nullable Path authorities, String why) {
        assertThatThrownBy(() -> Tls.load(certificate, key, authorities, false, false))
                .isInstanceOf(FileSystemException.class)
                .hasMessageContaining(why);
    }

    @Test
    void certificateAndKeyMayShareAFileWithOtherText() throws Exception {
        Path both = Files.writeString(
                directory.resolve("both"),
                "subject: CN=server\n" + Files.readString(server.key()) + Files.readString(server.certificate()));
        try (JumpMq broker = start(Tls.load(both, both, null, false, false));
                Connection connection = trusting(broker.port()).newConnection()) {
            assertThat(connection.isOpen()).isTrue();
        }
    }
}
