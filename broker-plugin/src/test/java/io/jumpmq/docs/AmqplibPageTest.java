package io.jumpmq.docs;

import static java.util.concurrent.TimeUnit.SECONDS;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.app.Installed;
import io.jumpmq.app.JumpMq;
import io.jumpmq.management.Api;
import io.jumpmq.testing.Timeouts;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.commons.io.FileUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the programs in docs/examples/amqplib, and checks the order of each customer's events. */
@Tag("slow")
class AmqplibPageTest {
    private static final Path PROGRAMS = Path.of("..", "docs", "examples", "amqplib");
    private static final String QUEUE = "queues/%2F/jobs";
    private static final int CUSTOMERS = 100;

    /** Starts no work until 50 calls are running. It fails some messages once, and hangs once for one customer. */
    private static final String UNRELIABLE_HANDLER = """
            const {once} = require('node:events');
            const work = require('./original');
            const tried = new Set();
            let allStarted;
            const started = new Promise(resolve => allStarted = resolve);
            module.exports = async (message, signal) => {
              const job = `${message.fields.routingKey} ${message.content}`;
              const isFirst = !tried.has(job);
              if (tried.add(job).size === 50) allStarted();
              await started;
              if (isFirst && job.endsWith('7 paid')) throw new Error('refused');
              if (isFirst && job === 'customer-3.order-3 paid') {
                if (!signal.aborted) await once(signal, 'abort');
                throw new Error('hung');
              }
              await work(message, signal);
            };
            """;

    @TempDir
    Path folder = Path.of("");

    private final JumpMq broker =
            JumpMq.builder().host("127.0.0.1").port(0).management(0).start();
    private final Api api = Api.of(broker);
    private final List<Process> processes = new ArrayList<>();
    private String uris = broker.uri();

    @BeforeEach
    void copyPrograms() throws IOException {
        FileUtils.copyDirectory(PROGRAMS.toFile(), folder.toFile());
    }

    @AfterEach
    void stop() {
        processes.forEach(process -> process.destroyForcibly().onExit().join());
        broker.close();
    }

    @Test
    void twoWorkersKeepTheOrderWhileThePublisherResendsWhatAFullQueueHasRefused() throws Exception {
        api.put("policies/%2F/full", "{\"pattern\": \"jobs\", \"definition\": {\"max-length\": 150}}")
                .expect(201);
        Process publisher = start("publish.js", Map.of(), "created", "paid", "shipped", "delivered");
        awaitError("message nacked; connecting again");

        start("work.js", Map.of());
        start("work.js", Map.of());

        awaitSuccess(publisher);
        assertEveryCustomerHas("created", "paid", "shipped", "delivered");
    }

    @Test
    void fiftyHandlersKeepTheOrderWhileSomeFailAndOneHangs() throws Exception {
        Files.move(folder.resolve("handle.js"), folder.resolve("original.js"));
        Files.writeString(folder.resolve("handle.js"), UNRELIABLE_HANDLER);
        publish("created", "paid", "shipped");

        start("work.js", Map.of("HANDLER_TIMEOUT_MS", "1000"));

        assertEveryCustomerHas("created", "paid", "shipped");
        awaitError("customer-7.order-17 failed: refused");
        awaitError("customer-3.order-3 failed: hung");
    }

    @Test
    void theWorkerSubscribesAgainAfterACancelAndAfterItsConnectionIsClosed() throws Exception {
        start("work.js", Map.of());
        await().until(() -> api.get("consumers").json().size() == 1);
        assertThat(api.get("consumers").json().at("/0/prefetch_count").asInt()).isEqualTo(50);

        api.delete(QUEUE).expect(204);
        awaitError("the broker has cancelled the consumer; connecting again");
        publish("created");
        assertEveryCustomerHas("created");

        await().until(() -> api.get(QUEUE).json().at("/message_stats/ack").asInt() >= CUSTOMERS);
        JsonNode connection = api.get("consumers").json().at("/0/channel_details/connection_name");
        api.delete("connections/" + Api.encoded(connection.asText())).expect(204);
        awaitError("the channel has closed; connecting again");
        publish("paid");
        assertEveryCustomerHas("created", "paid");
    }

    @Test
    void aClientTriesTheNextNodeIfTheFirstRefusesIt() throws Exception {
        uris = "amqp://guest:wrong@127.0.0.1:" + broker.port() + "," + broker.uri();

        publish("created");

        awaitError("ACCESS");
    }

    /** Starts a program. All workers append to one file, so its lines are in the order of processing. */
    private Process start(String program, Map<String, String> environment, String... arguments) throws Exception {
        Path modules = Installed.nodeModules();
        assumeTrue(Installed.has("amqplib", "node", "-e", "require('" + modules.resolve("amqplib") + "')"));
        ProcessBuilder builder = new ProcessBuilder("node", program)
                .directory(folder.toFile())
                .redirectOutput(
                        Redirect.appendTo(folder.resolve(program + ".out").toFile()))
                .redirectError(Redirect.appendTo(folder.resolve("errors").toFile()));
        builder.command().addAll(List.of(arguments));
        builder.environment().putAll(Map.of("NODE_PATH", modules.toString(), "AMQP_URI", uris));
        builder.environment().putAll(environment);
        Process process = builder.start();
        processes.add(process);
        return process;
    }

    private void publish(String... events) throws Exception {
        awaitSuccess(start("publish.js", Map.of(), events));
    }

    private void awaitSuccess(Process publisher) throws Exception {
        boolean hasEnded = publisher.waitFor(Timeouts.SECONDS, SECONDS);
        assertThat(hasEnded && publisher.exitValue() == 0)
                .as(Files.readString(folder.resolve("errors")))
                .isTrue();
    }

    private void awaitError(String text) {
        await().untilAsserted(
                        () -> assertThat(folder.resolve("errors")).content().contains(text));
    }

    private void assertEveryCustomerHas(String... events) throws IOException {
        Path output = folder.resolve("work.js.out");
        await().until(() -> Files.readAllLines(output).size() >= CUSTOMERS * events.length);
        Map<String, List<String>> byCustomer = Files.readAllLines(output).stream()
                .map(line -> line.split(" ", 2))
                .collect(groupingBy(words -> words[0], mapping(words -> words[1], toList())));
        assertThat(byCustomer)
                .hasSize(CUSTOMERS)
                .allSatisfy((customer, seen) -> assertThat(seen).as(customer).containsExactly(events));
    }
}
