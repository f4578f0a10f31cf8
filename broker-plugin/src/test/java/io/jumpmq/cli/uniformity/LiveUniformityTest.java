package io.jumpmq.cli.uniformity;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.app.JumpMq;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.cli.common.ExitCodes;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/**
 * Tests that the {@code uniformity} command reports what it changes on a broker, and why the broker refused a request.
 */
class LiveUniformityTest {
    @AutoClose
    private final JumpMq broker = JumpMq.builder().host("127.0.0.1").port(0).start();

    private final String uri = "amqp://127.0.0.1:" + broker.port();

    private CommandLineRun run(String options) {
        return CommandLineRun.of(("uniformity --uri " + uri + " --exchange x " + options).split(" "));
    }

    @Test
    void theCommandNamesWhatItDeletes() {
        assertThat(run("--queues a=1,b=2 --load 300 --reset").err().lines())
                .containsExactly(
                        "jumpmq: deleted queue 'a'", "jumpmq: deleted queue 'b'", "jumpmq: deleted exchange 'x'");
    }

    @Test
    void aRefusalShowsOnlyTheReplyText() {
        CommandLineRun run = run("--queues a=1,b=1 --analyze");

        assertThat(run.code()).isEqualTo(ExitCodes.REFUSED);
        assertThat(run.err().lines()).containsExactly("jumpmq: " + uri + ": NOT_FOUND - no queue 'a' in vhost '/'");
    }

    @Test
    void analyzeCountsMessagesAndNotKeys() {
        assertThat(run("--queues a=1,b=1 --load 300").out()).contains("300 distinct");
        assertThat(run("--queues a=1,b=9 --analyze").out())
                .contains("messages      300", "repeated keys can cause this")
                .doesNotContain("distinct");
        assertThat(run("--queues a=1,b=999 --analyze").err()).contains("too few messages: 300;");
    }
}
