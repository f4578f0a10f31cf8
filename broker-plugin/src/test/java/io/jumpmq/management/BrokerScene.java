package io.jumpmq.management;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.app.JumpMq;
import io.jumpmq.cli.CommandLineRun;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** A broker with a data directory, which a test can restart with a definitions file. JSON may use single quotes. */
abstract class BrokerScene {
    @TempDir
    Path folder = Path.of("");

    JumpMq broker;
    Api api;

    @BeforeEach
    void start() {
        open(JumpMq.builder());
    }

    @AfterEach
    void stop() {
        broker.close();
    }

    private void open(JumpMq.Builder builder) {
        broker = builder.host("127.0.0.1")
                .port(0)
                .management(0)
                .dataDirectory(folder.resolve("data"))
                .start();
        api = Api.of(broker);
    }

    void restart() {
        broker.close();
        open(JumpMq.builder());
    }

    void restartWith(String... files) {
        broker.close();
        JumpMq.Builder builder = JumpMq.builder();
        Stream.of(files).forEach(file -> builder.definitions(json(file).getBytes(UTF_8)));
        open(builder);
    }

    static String json(String text) {
        return text.replace('\'', '"');
    }

    Api.Answer declareRing(String name, String arguments) {
        return api.put(
                "exchanges/%2F/" + name,
                json("{'type':'x-consistent-hash','durable':true,'arguments':{" + arguments + "}}"));
    }

    /** Declares a queue, and binds it with weight 1, as an application does at each start. */
    void join(String ring, String queue) {
        bind(ring, queue, 1);
    }

    void bind(String ring, String queue, int weight) {
        api.put("queues/%2F/" + queue, json("{'durable':true}"));
        api.post("bindings/%2F/e/" + ring + "/q/" + queue, json("{'routing_key':'" + weight + "'}"))
                .expect(201);
    }

    JsonNode get(String path) {
        return api.get(path).expect(200).json();
    }

    List<JsonNode> problems(String kind) {
        return get("problems")
                .path("problems")
                .valueStream()
                .filter(row -> row.path("kind").asText().equals(kind))
                .toList();
    }

    /** Runs a command line against the broker, and expects it to succeed. */
    String run(String line) {
        CommandLineRun run = CommandLineRun.of((line + " --uri " + api.base()).split(" ", -1));
        assertThat(run.code()).as("%s: %s%s", line, run.out(), run.err()).isZero();
        return run.out();
    }
}
