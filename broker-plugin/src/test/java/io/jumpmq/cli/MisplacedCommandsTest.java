package io.jumpmq.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A command that a user looks for in the wrong place names the right one, and fails as any unknown command does. */
class MisplacedCommandsTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            status             | 2  | jumpmq ctl status
            help status        | 2  | jumpmq ctl status
            list_quues         | 2  | jumpmq ctl list_queues
            stuck orders       | 2  | jumpmq queues stuck
            queues list        | 64 | jumpmq ctl list_queues
            queues list_queues | 64 | jumpmq ctl list_queues
            queues stcuk       | 64 | stuck
            stor               | 2  | store
            """)
    void theErrorSuggestsTheCommand(String typed, int code, String meant) {
        CommandLineRun run = CommandLineRun.of(typed.split(" ", -1));

        assertThat(run.err()).hasLineCount(1).contains("; did you mean '" + meant + "'?");
        assertThat(run.code()).isEqualTo(code);
    }
}
