package io.jumpmq.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The command line tells a refused change from one that may have taken effect. */
class UnknownOutcomeTest {
    /** The status 0 stands for a connection that closes without a response. */
    @ParameterizedTest
    @CsvSource({"delete_vhost v, 504, 75", "delete_vhost v, 0, 75", "delete_vhost v, 503, 69", "list_vhosts, 0, 69"})
    void onlyAChangeWithoutAResultHasAnUnknownOutcome(String verb, int status, int exitCode) throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            if (status != 0) {
                exchange.sendResponseHeaders(status, -1);
            }
            exchange.close();
        });
        server.createContext("/api/whoami", exchange -> {
            exchange.sendResponseHeaders(200, 0);
            exchange.getResponseBody().write("{\"product_name\": \"JumpMQ\"}".getBytes(UTF_8));
            exchange.close();
        });
        server.start();
        try {
            CommandLineRun run = CommandLineRun.of(("ctl " + verb + " --uri http://127.0.0.1:"
                            + server.getAddress().getPort())
                    .split(" "));
            assertThat(run.code()).as(run.err()).isEqualTo(exitCode);
            assertThat(run.err().contains("outcome unknown")).as(run.err()).isEqualTo(exitCode == 75);
        } finally {
            server.stop(0);
        }
    }
}
