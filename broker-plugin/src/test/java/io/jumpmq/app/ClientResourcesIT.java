package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.MessageProperties;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.testing.Timeouts;
import io.jumpmq.transport.Openssl;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The limits on what clients can use up, which belong to the whole process. */
@Tag("slow")
@EnabledOnOs(OS.LINUX)
class ClientResourcesIT {
    private static final int FILES = 256;

    @TempDir
    Path folder;

    private NodeProcess node;

    @BeforeEach
    void create() {
        node = new NodeProcess("node", folder);
    }

    @AfterEach
    void kill() throws InterruptedException {
        node.kill();
    }

    @Test
    void leakedConnectionsAreRefusedAndTheStoreStillOpensFiles() throws Exception {
        node.limitFiles(FILES)
                .startWith(List.of("--set=handshake_timeout=600000"))
                .awaitReady();
        List<Socket> leaked = new ArrayList<>();
        try (Connection connection = node.connect()) {
            for (int i = 0; i < 2 * FILES; i++) {
                leaked.add(new Socket(InetAddress.getLoopbackAddress(), node.amqpPort()));
            }
            assertThatThrownBy(node::connect).isInstanceOf(IOException.class);

            Channel channel = connection.createChannel();
            channel.confirmSelect();
            channel.queueDeclare("q", true, false, false, Map.of());
            for (int i = 0; i < 40; i++) {
                channel.basicPublish("", "q", MessageProperties.PERSISTENT_BASIC, new byte[1 << 20]);
            }
            channel.waitForConfirmsOrDie(Timeouts.MILLIS);

            JsonNode problem = node.get("problems").findParent("command");
            assertThat(problem.toString()).contains("connection_limit", "the process may open only 256 files");
            String advice = problem.path("command").asText().replace("jumpmq ", "");
            assertThat(CommandLineRun.of((advice + " --uri " + node.uri()).split(" "))
                            .out())
                    .contains("guest", "127.0.0.1");
        } finally {
            for (Socket socket : leaked) {
                socket.close();
            }
        }
        NodeProcess.await(
                "the problem has ended", () -> !node.get("problems").toString().contains("connection_limit"));
        node.connect().close();
    }

    @Test
    void connectionsUseKeepaliveAndMayNotRenegotiate() throws Exception {
        Openssl openssl = new Openssl(folder);
        openssl.selfSigned("server");
        int port = Ports.free();
        node.startWith(List.of(
                        "--set=listeners.ssl.default=" + port,
                        "--set=ssl_options.certfile=" + openssl.file("server.crt"),
                        "--set=ssl_options.keyfile=" + openssl.file("server.key"),
                        "--set=ssl_options.client_renegotiation=false"))
                .awaitReady();
        try (SSLSocket socket = (SSLSocket)
                openssl.tls("server", "server").context().getSocketFactory().createSocket("localhost", port)) {
            socket.setSoTimeout(Timeouts.MILLIS);
            socket.setEnabledProtocols(new String[] {"TLSv1.2"});
            socket.startHandshake();
            NodeProcess.await("the keepalive timer runs", () -> hasKeepaliveTimer(port, socket.getLocalPort()));

            assertThatThrownBy(() -> {
                        socket.startHandshake();
                        socket.getOutputStream().write("AMQP\0\0\11\1".getBytes(US_ASCII));
                        if (socket.getInputStream().read() < 0) {
                            throw new IOException("closed");
                        }
                    })
                    .isInstanceOf(IOException.class);
        }
    }

    /** The kernel lists each socket with its ports, its state, its queues and then its timer, where 2 is keepalive. */
    private static boolean hasKeepaliveTimer(int local, int remote) {
        String row = "(?s).*:%04X \\w+:%04X 01 \\S+ 02:.*".formatted(local, remote);
        try {
            Path ipv6 = Path.of("/proc/net/tcp6");
            return (Files.readString(Path.of("/proc/net/tcp")) + (Files.exists(ipv6) ? Files.readString(ipv6) : ""))
                    .matches(row);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }
}
