package io.jumpmq.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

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
            purge_queue orders | 2  | jumpmq ctl purge_queue
            """)
    void theErrorSuggestsTheCommand(String typed, int code, String meant) {
        CommandLineRun run = CommandLineRun.of(typed.split(" ", -1));

        assertThat(run.err()).hasLineCount(1).contains("; did you mean '" + meant + "'?");
        assertThat(run.code()).isEqualTo(code);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ctl close_all_vhost_connections",
                "ctl get_policy",
                "ctl get_permissions",
                "ctl merge_queue",
                "ctl list_queues -N 5",
                "ctl close_all_connections why --no-global",
                "queues merge",
                "get_policy",
                "ring get",
                "ring train",
                "ring drain orders q1 --no-delete",
                "cluster leaves",
                "store report"
            })
    void nothingIsSuggestedThatCouldDestroyMoreThanWasMeant(String typed) {
        CommandLineRun run = CommandLineRun.of(typed.split(" ", -1));

        assertThat(run.err()).containsAnyOf("unknown", "not found").doesNotContain("did you mean");
    }
}
