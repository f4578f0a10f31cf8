package io.jumpmq.management;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.jumpmq.cli.CommandLineRun;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** A setting that rules out at-least-once dead letters gets a warning wherever it is set or shown. */
class AtMostOnceWarningTest extends KeyScenario {
    private static final Logger LOGGER = (Logger) LoggerFactory.getLogger("jumpmq.server");
    private static final Map<String, String> ELASTIC = Map.of("x-queue-type", "elastic");
    private static final String LOSSY = "dead letters are delivered at most once for queue ";

    private final ListAppender<ILoggingEvent> log = new ListAppender<>();

    @BeforeEach
    void listen() {
        log.start();
        LOGGER.addAppender(log);
    }

    @AfterEach
    void clearPolicies() {
        LOGGER.detachAppender(log);
        api.delete("policies/%2F/p");
        api.delete("operator-policies/%2F/p");
    }

    /** Returns what the command wrote to standard error. */
    private static String set(String verb, String definition) {
        CommandLineRun run =
                CommandLineRun.of("ctl", "-q", "--uri=" + api.base(), verb, "p", "^job", definition.replace('\'', '"'));
        assertThat(run.code()).as(run.err()).isZero();
        return run.err();
    }

    private static String warning(String queue) {
        return api.get("queues/%2F/" + queue).expect(200).json().path("warning").asText();
    }

    private List<String> logged() {
        synchronized (log) {
            return log.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"drop-head", "reject-publish-dlx"})
    void anArgumentIsWarnedOf(String overflow) throws Exception {
        declare("job", Map.of("x-queue-type", "elastic", "x-overflow", overflow));

        assertThat(warning("job"))
                .startsWith(LOSSY + "'job',")
                .contains("the argument x-overflow sets " + overflow, "Change that to reject-publish");
    }

    @Test
    void thereIsNoWarningUnlessAtLeastOnceIsRuledOut() throws Exception {
        declare("default", ELASTIC);
        declare("quorum", Map.of("x-queue-type", "quorum", "x-overflow", "drop-head"));
        declare(
                "chosen",
                Map.of("x-queue-type", "elastic", "x-overflow", "drop-head", "x-dead-letter-strategy", "at-most-once"));
        channel.queueDeclare("bare", true, false, false, Map.of("x-queue-type", "elastic", "x-overflow", "drop-head"));

        assertThat(List.of("default", "quorum", "chosen", "bare"))
                .allSatisfy(queue -> assertThat(warning(queue)).isEmpty());
    }

    @ParameterizedTest
    @CsvSource({"set_policy, the policy 'p'", "set_operator_policy, the operator policy 'p'"})
    void aPolicyIsWarnedOfUntilItsOverflowIsRejectPublish(String verb, String source) throws Exception {
        declare("job-1", ELASTIC);
        declare("job-2", ELASTIC);

        assertThat(set(verb, "{'overflow': 'drop-head'}"))
                .startsWith("Warning: " + LOSSY + "'job-1' and 1 more,")
                .contains("but " + source + " sets drop-head");
        assertThat(warning("job-2")).startsWith(LOSSY + "'job-2',");

        assertThat(set(verb, "{'overflow': 'reject-publish'}")).isEmpty();
        assertThat(warning("job-2")).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"quorum, but the default is drop-head", "classic, needs the queue type quorum or elastic"})
    void aStrategyThatCannotApplyIsWarnedOf(String type, String cause) throws Exception {
        declare("job", Map.of("x-queue-type", type));

        assertThat(set("set_policy", "{'dead-letter-strategy': 'at-least-once'}"))
                .contains(LOSSY, cause);
    }

    @Test
    void theWarningIsLogged() throws Exception {
        declare("lossy", Map.of("x-queue-type", "elastic", "x-overflow", "drop-head"));

        assertThat(logged()).anyMatch(line -> line.startsWith("vhost '/': " + LOSSY + "'lossy'"));
    }

    @Test
    void replacingAPolicyNamesTheKeysThatItLoses() {
        assertThat(set("set_policy", "{'dead-letter-exchange': '', 'max-length': 5}"))
                .isEmpty();
        assertThat(set("set_policy", "{'max-length': 6}")).contains("no longer sets dead-letter-exchange.");
    }

    @ParameterizedTest
    @CsvSource({
        "x-overflow=drop-head, Warning: dead letters are delivered at most once",
        "x-queue-type=quorum x-elastic=true, Warning: dead letters are then delivered at most once"
    })
    void aChangeOfTheQueueIsWarnedOf(String change, String warning) throws Exception {
        declare("job", ELASTIC);

        assertThat(queues(0, "change job --dry-run x-max-length=5")).doesNotContain("Warning");
        assertThat(queues(0, "change job --dry-run " + change).replaceAll("\\s+", " "))
                .contains(warning);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "x-overflow | max-length | 5",
                "unused | overflow | \"drop-head\"",
                "x-overflow | overflow | \"drop-head\""
            })
    void anImportWarnsOnceOfAQueueOrItsPolicy(String argument, String key, String value) {
        String definitions = """
                {"policies": [{"vhost": "/", "name": "p", "pattern": "^job", "definition": {"%s": %s}}],
                 "queues": [{"vhost": "/", "name": "job", "arguments":
                     {"x-queue-type": "elastic", "x-dead-letter-exchange": "", "%s": "drop-head"}}]}""".formatted(key, value, argument);
        CommandLineRun run = CommandLineRun.withInput(
                definitions.getBytes(UTF_8), "ctl", "import_definitions", "-", "--uri=" + api.base());

        assertThat(run.code()).isZero();
        assertThat(run.err()).containsOnlyOnce(LOSSY + "'job'");
    }
}
