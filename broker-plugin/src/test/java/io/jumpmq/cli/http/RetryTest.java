package io.jumpmq.cli.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.HttpMemory;
import io.jumpmq.management.http.Json;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The client repeats a read while other requests take the server's memory. The server has a node's memory budget. */
class RetryTest {
    private static final long CAPACITY = 3_000;

    private final HttpMemory memory = HttpMemory.forWork().within(() -> CAPACITY / 3 * 4);
    private final HttpMemory.Reservation otherRequest = memory.reservation(null);
    private final List<String> catchUpHeaders = new CopyOnWriteArrayList<>();
    private volatile int refusals = Integer.MAX_VALUE;
    private HttpServer server;
    private ManagementClient client;

    @BeforeEach
    void start() throws IOException {
        otherRequest.add(CAPACITY);
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", this::answer);
        server.createContext("/api/whoami", exchange -> send(exchange, 200, Map.of("product_name", "JumpMQ")));
        server.start();
        URI base = URI.create("http://127.0.0.1:" + server.getAddress().getPort());
        client = new ManagementClient(base, "guest", "guest", null, Optional::empty);
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    @Test
    void aReadSucceedsOnceTheOtherRequestHasEnded() {
        refusals = 2;
        assertThat(client.beforeChange().get("/1").path("bytes").asLong()).isEqualTo(1);
        assertThat(catchUpHeaders).containsExactly("true", "true", "true");
    }

    @Test
    void theRetriesEndWithinTheReadTimeout() {
        client.withReadTimeout(Duration.ofSeconds(3));
        assertThatThrownBy(() -> client.get("/1")).hasMessageContaining("retry later");
        // The delays are 50, 100, 200, 400 and 800 ms. The next one would pass the timeout.
        assertThat(catchUpHeaders).hasSize(6);
    }

    @Test
    void aReadThatCanNeverFitIsNotRepeated() {
        assertThatThrownBy(() -> client.get("/" + (CAPACITY + 1))).hasMessageContaining("needs more than its limit");
        assertThat(catchUpHeaders).hasSize(1);
    }

    /** The path is the number of bytes that the request needs. */
    private void answer(HttpExchange exchange) throws IOException {
        if (catchUpHeaders.size() == refusals) {
            otherRequest.close();
        }
        catchUpHeaders.add(String.valueOf(exchange.getRequestHeaders().getFirst("X-Catch-Up")));
        long bytes = Long.parseLong(exchange.getRequestURI().getPath().substring(1));
        try (HttpMemory.Reservation reservation = memory.reservation(null)) {
            reservation.add(bytes);
            send(exchange, 200, Map.of("bytes", bytes));
        } catch (HttpError e) {
            send(exchange, e.status(), Map.of("error", e.error(), "reason", e.reason()));
        }
    }

    private static void send(HttpExchange exchange, int status, Object document) throws IOException {
        byte[] body = Json.write(document);
        exchange.sendResponseHeaders(status, body.length);
        exchange.getResponseBody().write(body);
        exchange.close();
    }
}
