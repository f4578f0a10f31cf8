package io.jumpmq.management;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.rabbitmq.client.Channel;
import io.jumpmq.cli.CommandLineRun;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** A delivery limit without outage detection gets a warning wherever it is set or shown. */
class UnprotectedLimitTest extends KeyScenario {
    private static final Logger LOGGER = (Logger) LoggerFactory.getLogger("jumpmq.server");
    private static final Map<String, String> ELASTIC = Map.of("x-queue-type", "elastic");
    private static final String OFF = "outage detection is off for queue ";

    private final ListAppender<ILoggingEvent> log = new ListAppender<>();

    @BeforeEach
    void listen() {
        log.start();
        LOGGER.addAppender(log);
    }

    @AfterEach
    void clearPolicies() {
        LOGGER.detachAppender(log);
        api.delete("policies/%2F/limit");
        api.delete("operator-policies/%2F/limit");
    }

    /** Returns what the command wrote to standard error. */
    private static String set(String verb, String definition) {
        CommandLineRun run = CommandLineRun.of("ctl", "-q", "--uri=" + api.base(), verb, "limit", "^job", definition);
        assertThat(run.code()).as(run.err()).isZero();
        return run.err();
    }

    private static String warning(String queue) {
        return api.get("queues/%2F/" + queue).expect(200).json().path("warning").asText();
    }

    private List<String> logged() {
        synchronized (log) {
            return log.list.stream()
                    .map(ILoggingEvent::getFormattedMessage)
                    .filter(line -> line.contains(OFF))
                    .toList();
        }
    }

    @Test
    void replacingAPolicyNamesTheKeysThatItLoses() {
        assertThat(set("set_policy", "{\"dead-letter-exchange\": \"\", \"max-length\": 5}"))
                .isEmpty();
        assertThat(set("set_policy", "{\"max-length\": 6}")).contains("no longer sets dead-letter-exchange.");
    }

    @Test
    void aPolicyIsWarnedOfUntilItDecidesOnOutageDetection() throws Exception {
        declare("job-1", ELASTIC);
        declare("job-2", Map.of("x-elastic", true));
        declare("job-plain", Map.of("x-queue-type", "quorum"));
        declare("other", Map.of("x-queue-type", "elastic", "x-delivery-limit", 1));
        assertThat(warning("job-1") + warning("job-2")).isEmpty();

        assertThat(set("set_policy", "{\"delivery-limit\": 2}")).startsWith("Warning: " + OFF + "'job-1' and 1 more,");
        assertThat(warning("job-1")).startsWith(OFF + "'job-1',");
        assertThat(logged()).anyMatch(line -> line.startsWith("vhost '/': " + OFF + "'job-1'"));

        for (String definition : List.of(
                "{\"delivery-limit\": 2, \"outage-detection\": true}",
                "{\"delivery-limit\": 2, \"outage-detection\": false}",
                "{\"delivery-limit\": -1}")) {
            assertThat(set("set_policy", definition)).as(definition).doesNotContain(OFF);
            assertThat(warning("job-1")).as(definition).isEmpty();
        }
        assertThat(set("set_operator_policy", "{\"delivery-limit\": 2}")).contains(OFF + "'job-1' and 1 more,");
    }

    @Test
    void anArgumentIsWarnedOf() throws Exception {
        declare("bare", Map.of("x-queue-type", "elastic", "x-delivery-limit", 2));
        declare("safe", Map.of("x-queue-type", "elastic", "x-delivery-limit", 2, "x-outage-detection", true));

        assertThat(warning("bare")).startsWith(OFF + "'bare'");
        assertThat(warning("safe")).isEmpty();
        assertThat(logged()).singleElement().asString().contains("'bare'");
    }

    @Test
    void anImportWarnsOfAPolicy() {
        String definitions = """
                {"policies": [{"vhost": "/", "name": "limit", "pattern": "^job", "definition": {"delivery-limit": 2}}],
                 "queues": [{"vhost": "/", "name": "job-3", "arguments": {"x-queue-type": "elastic"}}]}""";
        CommandLineRun run = CommandLineRun.withInput(
                definitions.getBytes(UTF_8), "ctl", "import_definitions", "-", "--uri=" + api.base());
        assertThat(run.code()).isZero();
        assertThat(run.err()).contains(OFF + "'job-3'");
    }

    @Test
    void theAdviceInAnOutageDependsOnTheProtection() throws Exception {
        declare("job-4", Map.of("x-queue-type", "elastic", "x-hash-header", "customer", "x-delivery-limit", 100));
        for (int key = 0; key < 50; key++) {
            publish("", "job-4", Map.of("customer", "k" + key), "m");
        }
        Channel worker = connection.createChannel();
        worker.basicConsume(
                "job-4",
                false,
                (tag, got) -> worker.basicReject(got.getEnvelope().getDeliveryTag(), true),
                tag -> {});

        await().untilAsserted(() -> assertThat(api.get("problems").text())
                .contains("\"outage\"", "Outage detection is off, so every failure counts")
                .doesNotContain("resume by themselves"));
        set("set_policy", "{\"outage-detection\": true}");
        await().untilAsserted(() -> assertThat(api.get("problems").text()).contains("resume by themselves"));
    }
}
