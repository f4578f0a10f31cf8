package io.jumpmq.cli.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.management.http.Json;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The command line checks the broker's release. The server stands for other releases and products, and lists its requests. */
class BrokerReleaseTest {
    private static final String WHOAMI = "/api/whoami";
    private static final String OVERVIEW = "/api/overview";
    private static final String VHOST = "/api/vhosts/v";
    private static final int SILENT = -1;

    private final Map<String, Object> documents = new ConcurrentHashMap<>();
    private final Map<String, Integer> statuses = new ConcurrentHashMap<>();
    private final List<String> requests = new CopyOnWriteArrayList<>();
    private HttpServer server;
    private ManagementClient client;

    @BeforeEach
    void start() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", this::answer);
        server.start();
        URI base = URI.create("http://127.0.0.1:" + server.getAddress().getPort());
        client = new ManagementClient(base, "guest", "guest", null, Optional::empty);
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    @ParameterizedTest
    @CsvSource({
        "1.0.0, ctl delete_vhost v, 69",
        "1.0.0, ctl await_startup, 69",
        "1.0.0, ctl authenticate_user anna secret, 69",
        "0.6.0, ring release orders, 3",
        "0.1.0-SNAPSHOT, problems, 3"
    })
    void aReleaseBefore110IsRefusedBeforeTheCommandsOwnRequest(String version, String command, int exitCode) {
        report(OVERVIEW, "JumpMQ", version);

        CommandLineRun run = CommandLineRun.of((command + " --uri " + client.base()).split(" "));

        assertThat(run.err())
                .containsOnlyOnce(client.base() + " runs JumpMQ " + version
                        + ", but this command needs 1.1.0 or later; upgrade the broker");
        assertThat(run.code()).isEqualTo(exitCode);
        assertThat(requests).containsExactly(WHOAMI, OVERVIEW);
    }

    @ParameterizedTest
    @CsvSource({"JumpMQ, 1.1.0", "JumpMQ, 1.10.0", "JumpMQ, 10.0.0", "RabbitMQ, 4.2.5", "Another broker, 1.0.0"})
    void otherReleasesAndProductsAreAskedOnce(String product, String version) {
        report(OVERVIEW, product, version);

        client.delete(VHOST);
        client.delete(VHOST);

        assertThat(requests).containsExactly(WHOAMI, OVERVIEW, VHOST, VHOST);
    }

    @Test
    void aCurrentBrokerIsNotAskedForItsOverview() {
        report(WHOAMI, "JumpMQ", "2.0.0");

        client.delete(VHOST);

        assertThat(requests).containsExactly(WHOAMI, VHOST);
    }

    @ParameterizedTest
    @ValueSource(ints = {401, 429, SILENT})
    void aFailedLoginOrATimeoutIsNotRepeatedAndLeavesNoDoubt(int status) {
        statuses.put(WHOAMI, status);
        client.withReadTimeout(Duration.ofMillis(500));

        assertThatThrownBy(() -> client.delete(VHOST))
                .isInstanceOf(ManagementException.class)
                .hasMessageNotContaining("outcome unknown");
        assertThat(requests).doesNotContain(VHOST).hasSizeLessThan(2);
    }

    @Test
    void aStoppedBrokerCanBeStartedAndIsCheckedAfterwards() {
        report(OVERVIEW, "JumpMQ", "1.0.0");
        statuses.put(OVERVIEW, ManagementException.STOPPED);
        client.post("/api/ctl/start_app", Map.of());
        statuses.clear();

        assertThatThrownBy(() -> client.delete(VHOST)).hasMessageContaining("runs JumpMQ 1.0.0");
        assertThat(requests).contains("/api/ctl/start_app").doesNotContain(VHOST);
    }

    private void report(String path, String product, String version) {
        documents.put(path, Map.of("product_name", product, "product_version", version));
    }

    private void answer(HttpExchange exchange) throws IOException {
        String path = exchange.getRequestURI().getPath();
        requests.add(path);
        int status = statuses.getOrDefault(path, 200);
        if (status != SILENT) {
            byte[] body = Json.write(documents.getOrDefault(path, Map.of()));
            exchange.sendResponseHeaders(status, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        }
    }
}
