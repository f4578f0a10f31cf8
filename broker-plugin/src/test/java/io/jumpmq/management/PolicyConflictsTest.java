package io.jumpmq.management;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.app.JumpMq;
import io.jumpmq.cli.CommandLineRun;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/**
 * Only one of two policies that match an object applies, and so displaces the other. The command, the API, the log and
 * an import report that.
 */
class PolicyConflictsTest {
    private static final Logger LOGGER = (Logger) LoggerFactory.getLogger("jumpmq.server");
    private static final String LENGTH = "{\"max-length\": 5}";
    private static final String TTL = "{\"message-ttl\": 5}";

    private final ListAppender<ILoggingEvent> log = new ListAppender<>();
    private JumpMq broker;
    private Api api;

    @BeforeEach
    void start() {
        broker = JumpMq.builder().host("127.0.0.1").port(0).management(0).start();
        api = Api.of(broker);
        log.start();
        LOGGER.addAppender(log);
    }

    @AfterEach
    void stop() {
        LOGGER.detachAppender(log);
        broker.close();
    }

    /** Returns what the command wrote to standard error. */
    private String ctl(String... words) {
        Stream<String> first = Stream.of("ctl", "-q", "--uri", "http://127.0.0.1:" + broker.managementPort());
        CommandLineRun run =
                CommandLineRun.of(Stream.concat(first, Stream.of(words)).toArray(String[]::new));
        assertThat(run.code()).as(run.err()).isZero();
        return run.err();
    }

    private void declare(String queue) {
        api.put("queues/%2F/" + queue, "{\"durable\": true}").expect(201);
    }

    private JsonNode conflicts(String path) {
        return api.get(path).expect(200).json().path("policy_conflicts");
    }

    private List<String> logged() {
        return log.list.stream()
                .map(ILoggingEvent::getFormattedMessage)
                .filter(line -> line.contains("displaces"))
                .toList();
    }

    @Test
    void aPolicyThatDisplacesAnotherIsReportedUntilOneIsDeleted() {
        declare("orders");
        declare("order-events");
        assertThat(ctl("set_policy", "old", "^order", LENGTH)).isEmpty();

        assertThat(ctl("set_policy", "new", "^ord", TTL))
                .contains("Warning: policy 'new' displaces 'old' on queue", "and 1 more", "first by name")
                .contains("To keep max-length in effect, add it to 'new'");
        assertThat(logged()).singleElement().asString().contains("'new' displaces 'old'");
        for (String path : List.of("policies/%2F/old", "policies/%2F/new", "queues/%2F/orders")) {
            assertThat(conflicts(path).findValuesAsText("displaced")).containsExactly("old");
        }
        assertThat(api.get("policies").json().findValues("policy_conflicts")).hasSize(2);

        ctl("clear_policy", "new");
        assertThat(conflicts("policies/%2F/old")).isEmpty();
        assertThat(conflicts("queues/%2F/orders")).isEmpty();
    }

    @Test
    void policiesWithTheSamePatternConflictEvenBeforeAnyQueueMatches() {
        ctl("set_policy", "old", "^orders$", LENGTH, "--priority", "1");
        assertThat(ctl("set_policy", "new", "^orders$", TTL)).contains("'old' displaces 'new'", "higher priority");
    }

    @Test
    void aLaterDeclarationRevealsAConflict() {
        ctl("set_policy", "a", "^orders", LENGTH);
        assertThat(ctl("set_policy", "b", "events$", TTL)).isEmpty();

        declare("orders-events");
        assertThat(logged()).singleElement().asString().contains("on queue 'orders-events'");
    }

    @Test
    void policiesThatApplyTogetherDoNotConflict() {
        declare("orders");
        api.put("exchanges/%2F/orders", "{\"type\": \"fanout\"}").expect(201);
        ctl("set_policy", "lengths", "^orders$", LENGTH);

        assertThat(ctl("set_operator_policy", "ttl", "^orders$", TTL)).isEmpty();
        assertThat(ctl("set_policy", "ae", "^orders$", "{\"alternate-exchange\": \"x\"}", "--apply-to", "exchanges"))
                .isEmpty();
        assertThat(logged()).isEmpty();
    }

    @Test
    void operatorPoliciesAndPoliciesForExchangesConflictToo() {
        api.put("exchanges/%2F/orders", "{\"type\": \"fanout\"}").expect(201);
        ctl("set_policy", "a", "^ord", "{\"alternate-exchange\": \"x\"}");
        ctl("set_policy", "b", "ers$", "{\"alternate-exchange\": \"y\"}");
        assertThat(conflicts("exchanges/%2F/orders")).hasSize(1);

        ctl("set_operator_policy", "a", "^jobs$", LENGTH);
        assertThat(ctl("set_operator_policy", "b", "^jobs$", TTL))
                .hasLineCount(1)
                .contains("operator policy 'a' displaces 'b'");
    }

    @Test
    void anImportWarnsOfConflicts() {
        ctl("set_policy", "old", "^ord", LENGTH);
        String definitions = """
                {"policies": [{"vhost": "/", "name": "new", "pattern": "ers$", "definition": {"expires": 90000}}],
                 "queues": [{"vhost": "/", "name": "orders"}]}""";
        CommandLineRun run = CommandLineRun.withInput(
                definitions.getBytes(UTF_8),
                "ctl",
                "import_definitions",
                "-",
                "--uri",
                "http://127.0.0.1:" + broker.managementPort());
        assertThat(run.err()).contains("'new' displaces 'old' on queue 'orders'");
    }
}
