package io.jumpmq.cli.ring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.jumpmq.app.JumpMq;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.cli.common.Json;
import io.jumpmq.management.Api;
import io.jumpmq.text.Amounts;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The ring commands for users who run RabbitMQ. */
class RabbitMqRingTest {
    @ParameterizedTest
    @CsvSource({"t0=0, 18.9%, 98.9%", "t0=2, 8.2%, 99.1%", "t9=0, 10.0%, 10.0%", "new=1, 9.1%, 9.1%"})
    void aPreviewShowsTheMovementOnBothBrokers(String weight, String here, String there, @TempDir Path folder)
            throws Exception {
        String state = IntStream.range(0, 10)
                .mapToObj(i -> "\"%d\": \"t%d\"".formatted(i, i))
                .collect(joining(",", "{\"result\": \"ok\", \"buckets\": {", "}}"));
        String file = Files.writeString(folder.resolve("ring.json"), state).toString();
        assertThat(CommandLineRun.of("ring", "preview", "--file", file, "t3=1", weight)
                        .out())
                .contains(here + " of all keys move on JumpMQ", there + " of all keys move on RabbitMQ");
        String json = CommandLineRun.of("ring", "set", "--dry-run", "--format=json", "--file", file, weight)
                .out();
        assertThat(Amounts.percent(
                        Json.MAPPER.readTree(json).at("/rabbitmq/moved").asDouble()))
                .isEqualTo(there);
    }

    @Test
    void importingRabbitMqsRingMovesNoKeyUntilTheRingIsInUse(@TempDir Path folder) throws Exception {
        String state = "{\"result\": \"ok\", \"buckets\": {\"0\": \"%s\", \"1\": \"%s\"}}";
        String first = Files.writeString(folder.resolve("first"), state.formatted("b", "a"))
                .toString();
        String second = Files.writeString(folder.resolve("second"), state.formatted("a", "b"))
                .toString();
        try (JumpMq broker = JumpMq.builder().port(-1).management(0).start()) {
            Api api = Api.of(broker);
            api.post("definitions/%2f", """
                    {"exchanges": [{"name": "r", "type": "x-consistent-hash", "arguments": {"hash-algorithm": "rabbitmq"}}],
                     "queues": [{"name": "a"}, {"name": "b"}],
                     "bindings": [{"source": "r", "destination": "a", "routing_key": "1"},
                                  {"source": "r", "destination": "b", "routing_key": "1"}]}
                    """).expect(204);
            String uri = "--uri=http://127.0.0.1:" + broker.managementPort();

            assertThat(CommandLineRun.of("ring", "import", "r", first, uri).out())
                    .contains("no key moves", "Done")
                    .doesNotContain("WARNING");

            api.post("exchanges/%2f/r/publish", """
                    {"routing_key": "k", "payload": "", "payload_encoding": "string", "properties": {}}
                    """).expect(200);
            CommandLineRun inUse = CommandLineRun.of("ring", "import", "r", second, uri);
            assertThat(inUse.out()).contains("100.0% of all keys move");
            assertThat(inUse.code()).isEqualTo(2);
        }
    }

    @Test
    void theErrorForARabbitMqServerSuggestsTheFileOption() throws Exception {
        HttpServer rabbit = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        rabbit.createContext("/api/overview", request -> {
            request.sendResponseHeaders(200, 0);
            request.getResponseBody().write("{\"product_name\": \"RabbitMQ\"}".getBytes(UTF_8));
            request.close();
        });
        rabbit.createContext("/api/whoami", request -> {
            request.sendResponseHeaders(200, -1);
            request.close();
        });
        rabbit.start();
        try {
            String uri = "http://127.0.0.1:" + rabbit.getAddress().getPort();
            assertThat(CommandLineRun.of("ring", "show", "my ring", "--uri", uri)
                            .err())
                    .contains("consistent_hash_exchange_ring_state 'my ring' -p /", "--file ring.json");
        } finally {
            rabbit.stop(0);
        }
    }
}
