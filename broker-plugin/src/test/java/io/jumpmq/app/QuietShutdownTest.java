package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.RepeatedTest;
import org.slf4j.LoggerFactory;

/** A node that stops while it serves HTTP requests logs no error. */
class QuietShutdownTest {
    private static final String GUEST = Base64.getEncoder().encodeToString("guest:guest".getBytes(UTF_8));

    private final Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();
    private final List<Socket> clients = new ArrayList<>();

    @BeforeEach
    void listen() {
        log.start();
        root.addAppender(log);
    }

    @AfterEach
    void disconnect() throws IOException {
        root.detachAppender(log);
        for (Socket client : clients) {
            client.close();
        }
    }

    @RepeatedTest(3)
    void stoppingWithRequestsInProgressLogsNoError() throws IOException {
        try (JumpMq node = JumpMq.builder()
                .host("127.0.0.1")
                .port(0)
                .management(0)
                .prometheus(0)
                .start()) {
            for (String path : List.of("/", "/api/overview", "/api/queues", "/api/whoami", "/api/aliveness-test/%2F")) {
                pipeline(node.managementPort(), path);
            }
            pipeline(node.prometheusPort(), "/metrics");
            for (Socket client : clients) {
                assertThat(client.getInputStream().readNBytes(12))
                        .asString(UTF_8)
                        .isEqualTo("HTTP/1.1 200");
            }
        }
        assertThat(List.copyOf(log.list))
                .filteredOn(event -> event.getLevel().equals(Level.ERROR))
                .isEmpty();
    }

    private void pipeline(int port, String path) throws IOException {
        Socket client = new Socket(InetAddress.getLoopbackAddress(), port);
        clients.add(client);
        String request = "GET " + path + " HTTP/1.1\r\nHost: localhost\r\nAuthorization: Basic " + GUEST + "\r\n\r\n";
        client.getOutputStream().write(request.repeat(200).getBytes(UTF_8));
    }
}
