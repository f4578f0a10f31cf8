package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.AuthenticationFailureException;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.testing.Timeouts;
import io.jumpmq.transport.Openssl;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.URI;
import java.net.URLConnection;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HexFormat;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The PROXY protocol on AMQP listeners. The addresses in the headers are only text: every socket here is on the
 * loopback address.
 */
class ProxyProtocolTest {
    private static final String V1 = "PROXY TCP4 192.0.2.1 192.0.2.2 40000 5672";
    private static final String V2 = "0d0a0d0a000d0a515549540a";
    private static final String BEFORE_CHECKSUM = V2 + "21110018c0000207c00002049c4216280200026d71030004";
    private static final byte[] AMQP = {'A', 'M', 'Q', 'P', 0, 0, 9, 1};

    private static Openssl openssl;
    private static JumpMq broker;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        openssl = new Openssl(directory);
        openssl.selfSigned("server");
        broker = builder()
                .listen(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), openssl.tls("server", "server"))
                .user("remote", "remote")
                .management(0)
                .start();
    }

    private static JumpMq.Builder builder() {
        return JumpMq.builder().host("127.0.0.1").port(0).threads(1).proxyProtocol(true);
    }

    @AfterAll
    static void stop() {
        broker.close();
    }

    /** The bytes of a header. Version 1 is given as text, version 2 in hexadecimal. */
    private static byte[] bytes(String header) {
        return header.startsWith(V2) ? HexFormat.of().parseHex(header) : (header + "\r\n").getBytes(US_ASCII);
    }

    private static Connection connect(String header, String user) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setHost("127.0.0.1");
        factory.setPort(broker.port());
        factory.setUsername(user);
        factory.setPassword(user);
        factory.setSocketFactory(new ProxiedSockets(bytes(header)));
        return factory.newConnection();
    }

    private static Socket socket(int port) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setSoTimeout(Timeouts.MILLIS);
        return socket;
    }

    private static String connections() throws IOException {
        URLConnection api = URI.create("http://127.0.0.1:" + broker.managementPort() + "/api/connections")
                .toURL()
                .openConnection();
        api.setRequestProperty(
                "Authorization", "Basic " + Base64.getEncoder().encodeToString("guest:guest".getBytes(UTF_8)));
        return new String(api.getInputStream().readAllBytes(), UTF_8);
    }

    @ParameterizedTest
    @CsvSource({
        V1 + ", 192.0.2.1:40000 -> 192.0.2.2:5672",
        "PROXY TCP6 2001:db8::1 2001:db8::2 40001 5672, \"peer_port\":40001",
        V2 + "2111000cc0000203c00002049c421628, 192.0.2.3:40002 -> 192.0.2.4:5672",
        V2 + "21110011c0000205c00002049c4216280200026d71, \"peer_host\":\"192.0.2.5\"",
        BEFORE_CHECKSUM + "3beaa1de, 192.0.2.7:40002",
        "PROXY UNKNOWN, \"peer_host\":\"127.0.0.1\"",
        V2 + "20000000, \"peer_host\":\"127.0.0.1\""
    })
    void operatorsSeeTheAddressesFromTheProxyHeader(String header, String shown) throws Exception {
        try (Connection connection = connect(header, "remote")) {
            assertThat(connection.createChannel().isOpen()).isTrue();
            assertThat(connections()).contains(shown);
        }
    }

    @Test
    void guestCannotLogInThroughALocalProxyFromElsewhere() throws Exception {
        assertThatThrownBy(() -> connect(V1, "guest")).isInstanceOf(AuthenticationFailureException.class);
        connect("PROXY TCP4 127.0.0.1 127.0.0.1 40000 5672", "guest").close();
    }

    @Test
    void theClientsBytesMayArriveWithTheHeader() throws Exception {
        try (Socket socket = socket(broker.port())) {
            socket.getOutputStream().write((V1 + "\r\n" + new String(AMQP, US_ASCII)).getBytes(US_ASCII));
            assertThat(socket.getInputStream().read()).as("a method frame").isEqualTo(1);
        }
    }

    @Test
    void theHeaderPrecedesTheTlsHandshake() throws Exception {
        int port = broker.listeners().get(1).address().getPort();
        try (Socket plain = socket(port)) {
            plain.getOutputStream().write(bytes(V1));
            SSLSocket secure = (SSLSocket) openssl.tls("server", "server")
                    .context()
                    .getSocketFactory()
                    .createSocket(plain, "localhost", port, false);
            secure.getOutputStream().write(AMQP);
            assertThat(secure.getInputStream().read()).as("a method frame").isEqualTo(1);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"AMQP", "PROXY TCP4 mq.example 192.0.2.2 1 2", "PROXY TCP4 192.0.2.1", V2 + "2f110000"})
    void aMissingOrInvalidHeaderClosesTheSocket(String header) throws Exception {
        try (Socket socket = socket(broker.port())) {
            socket.getOutputStream().write(bytes(header));
            assertThat(socket.getInputStream().readAllBytes()).isEmpty();
        }
    }

    @Test
    void aHeaderThatNeverEndsTimesOut() throws Exception {
        ConnectionSettings impatient = new ConnectionSettings(131_072, 0, 0, 1024, 50, 0, 0, true, 0);
        try (JumpMq own = builder().connections(impatient).start();
                Socket socket = socket(own.port())) {
            socket.getOutputStream().write('P');
            assertThat(socket.getInputStream().read()).isEqualTo(-1);
        }
    }

    /** Sockets that begin with a header. The client library asks only for unconnected ones. */
    private static final class ProxiedSockets extends javax.net.SocketFactory {
        private final byte[] header;

        ProxiedSockets(byte[] header) {
            this.header = header;
        }

        @Override
        public Socket createSocket() {
            return new Socket() {
                @Override
                public void connect(SocketAddress address, int timeout) throws IOException {
                    super.connect(address, timeout);
                    getOutputStream().write(header);
                }
            };
        }

        @Override
        public Socket createSocket(String host, int port) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Socket createSocket(String host, int port, InetAddress local, int localPort) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Socket createSocket(InetAddress host, int port) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Socket createSocket(InetAddress host, int port, InetAddress local, int localPort) {
            throw new UnsupportedOperationException();
        }
    }
}
