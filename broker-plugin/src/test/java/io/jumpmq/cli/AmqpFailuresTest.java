package io.jumpmq.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.app.JumpMq;
import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.ExitCodes;
import io.jumpmq.cli.demo.DemoCommand;
import io.jumpmq.cli.perf.PerfCommand;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The commands that connect over AMQP report failures in one line, without the password. */
class AmqpFailuresTest {
    private static final String PASSWORD = "s3cret";
    private static final String UNIFORMITY = "uniformity --exchange x --queues a=1,b=1 --analyze";

    /** Completes TCP connections and never responds. */
    @AutoClose
    private final ServerSocket silent = new ServerSocket();

    /** Holds a port without listening on it. */
    @AutoClose
    private final Socket refusing = new Socket();

    private final StringWriter err = new StringWriter();

    AmqpFailuresTest() throws IOException {}

    @BeforeEach
    void bind() throws IOException {
        silent.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        refusing.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    }

    private static String uri(int port) {
        return "amqp://guest:" + PASSWORD + "@127.0.0.1:" + port;
    }

    private String silentUri() {
        return uri(silent.getLocalPort()) + "?connection_timeout=100";
    }

    /**
     * Runs a command line. The default broker's address refuses connections, and the embedded broker to which {@code
     * demo} then falls back never responds.
     */
    private int run(String line) {
        Console console = new Console(
                InputStream.nullInputStream(),
                OutputStream.nullOutputStream(),
                new PrintWriter(err, true),
                false,
                false);
        DemoCommand.Embedded unresponsive = new DemoCommand.Embedded() {
            @Override
            public String uri() {
                return silentUri();
            }

            @Override
            public void close() {}
        };
        DemoCommand demo = new DemoCommand(console, () -> unresponsive, uri(refusing.getLocalPort()));
        return JumpMqCommand.run(
                console, Map.of("demo", () -> demo, "perf", () -> new PerfCommand(console)), line.split(" "));
    }

    private void assertFails(String line, int code, String text) {
        assertThat(run(line)).as(err::toString).isEqualTo(code);
        assertThat(err.toString()).contains(text).doesNotContain(PASSWORD).hasLineCount(1);
    }

    @Test
    void theDemoReportsAHandshakeTimeoutOfItsEmbeddedBroker() {
        assertFails("demo", ExitCodes.REFUSED, "timed out before the AMQP handshake completed");
    }

    @ParameterizedTest
    @ValueSource(strings = {"demo", UNIFORMITY, "perf", "perf --amqp10 --predeclared"})
    void aHandshakeTimeoutIsReportedInOneLine(String command) {
        assertFails(
                command + " --uri " + silentUri(), ExitCodes.REFUSED, "timed out before the AMQP handshake completed");
    }

    @ParameterizedTest
    @ValueSource(strings = {"demo", UNIFORMITY, "perf"})
    void anInvalidConnectionTimeoutIsAUsageError(String command) {
        String uri = uri(refusing.getLocalPort()) + "?connection_timeout=soon";
        assertFails(command + " --uri " + uri, ExitCodes.USAGE, "--uri");
    }

    @ParameterizedTest
    @ValueSource(strings = {"demo", UNIFORMITY})
    void aRefusedConnectionIsReportedInOneLine(String command) {
        assertFails(command + " --uri " + uri(refusing.getLocalPort()), ExitCodes.REFUSED, "connection refused");
    }

    @ParameterizedTest
    @ValueSource(strings = {"demo", UNIFORMITY})
    void aWrongPasswordIsReportedInOneLine(String command) {
        try (JumpMq broker = JumpMq.builder().host("127.0.0.1").port(0).start()) {
            assertFails(command + " --uri " + uri(broker.port()), ExitCodes.REFUSED, "ACCESS_REFUSED");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"demo", UNIFORMITY})
    void anInvalidUriIsReportedInOneLine(String command) {
        String uri = uri(refusing.getLocalPort()).replace("amqp:", "http:");
        assertFails(command + " --uri " + uri, ExitCodes.USAGE, "--uri must be an AMQP URI");
    }
}
