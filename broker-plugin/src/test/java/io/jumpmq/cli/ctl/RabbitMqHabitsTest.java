package io.jumpmq.cli.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.app.JumpMq;
import io.jumpmq.cli.CommandLineRun;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What an operator of RabbitMQ types from habit gets a useful answer. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RabbitMqHabitsTest {
    @AutoClose
    private final JumpMq broker =
            JumpMq.builder().host("127.0.0.1").port(0).management(0).start();

    private CommandLineRun run(String line) {
        return CommandLineRun.of((line + " --uri http://127.0.0.1:" + broker.managementPort()).split(" ", -1));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            close_all_user_connections bob why        | close_connection
            log_tail -N 5                             | log.file
            log_location                              | log.file
            wait --pid 1                              | await_startup
            is_running                                | check_running
            observer --interval 5                     | jumpmq problems
            set_permissions_globally bob a b c        | set_permissions -p
            list_unresponsive_queues                  | jumpmq problems
            check_if_any_deprecated_features_are_used | config check
            reset                                     | cluster leave
            help wait                                 | await_startup
            """)
    void anUnsupportedVerbSaysWhatToUse(String line, String advice) {
        CommandLineRun run = run("ctl " + line);

        assertThat(run.err()).contains("is not supported by JumpMQ: ", advice).doesNotContain("did you mean");
        assertThat(run.out()).isEmpty();
        assertThat(run.code()).isEqualTo(70);
    }

    @Test
    void theAdviceNamesOnlyVerbsThatExist() {
        assertThat(Pattern.compile("jumpmq ctl (?!help)(\\w+)")
                        .matcher(String.join(" ", UnsupportedVerbs.ADVICE.values()))
                        .results()
                        .map(match -> match.group(1)))
                .isSubsetOf(Verbs.ALL.keySet());
        assertThat(UnsupportedVerbs.ADVICE.keySet()).doesNotContainAnyElementsOf(Verbs.ALL.keySet());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ctl help list_queues      | Usage: jumpmq ctl [OPTIONS] list_queues [ | Lists the queues
            ctl join_cluster --help   | Usage: jumpmq ctl [OPTIONS] join_cluster  | join the cluster
            ctl --help delete_queue   | Usage: jumpmq ctl [OPTIONS] delete_queue  | only if it is empty
            queues help purge         | Usage: jumpmq queues [OPTIONS] purge      | without changing anything
            queues help members       | Usage: jumpmq queues members              | An elastic queue
            """)
    void theHelpForAVerbDescribesOnlyThatVerb(String line, String usage, String text) {
        CommandLineRun run = run(line);

        assertThat(run.out()).startsWith(usage).contains(text).doesNotContain("add_user", "--priority");
        assertThat(run.code()).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"memory_breakdown", "status"})
    void sizesAreInTheGivenUnit(String verb) {
        assertThat(run("ctl " + verb).out()).contains(" gb");
        assertThat(run("ctl " + verb + " --unit MB").out())
                .containsPattern(": [1-9]\\d+\\.\\d{4} mb")
                .doesNotContain(" gb");
        assertThat(run("ctl " + verb + " --unit bytes").out()).containsPattern(": \\d{7,} bytes");
        assertThat(run("ctl " + verb + " --unit weeks").code()).isEqualTo(64);
    }

    @Test
    void theVersionNamesJumpMqOnlyOnStandardError() {
        CommandLineRun run = run("ctl version");

        assertThat(run.out()).isEqualTo("3.10.8\n");
        assertThat(run.err()).startsWith("This is JumpMQ");
        assertThat(run("ctl -q version").err()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            set_policy          | {"ha-mode":"all"}       | mirroring (ha-mode = all) has no effect
            set_policy          | {"target-group-size":3} | target-group-size = 3 exceeds the number of nodes, 1
            set_policy          | {"queue-mode":"lazy"}   | key 'queue-mode' of policy 'p' has no effect
            set_operator_policy | {"ha-mode":"all"}       | mirroring (ha-mode = all) has no effect
            """)
    void aPolicyWithoutEffectGetsAWarning(String verb, String definition, String warning) {
        CommandLineRun run = run("ctl -q " + verb + " p ^orders$ " + definition);
        run("ctl " + verb.replace("set_", "clear_") + " p");

        assertThat(run.err()).startsWith("Warning: " + warning).hasLineCount(1);
        assertThat(run.out()).isEmpty();
        assertThat(run.code()).isZero();
    }
}
