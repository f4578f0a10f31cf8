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
    void theCommandNamesTheQueuesThatItBindsAndDeletes() {
        assertThat(run("--queues a=1,b=2 --load 300 --reset").err().lines())
                .containsExactly(
                        "jumpmq: binding queues to exchange 'x', replacing their existing weights: a=1, b=2",
                        "jumpmq: deleting exchange 'x' and these queues with their messages: a, b");
    }

    @Test
    void aRunRefusedForANonEmptyQueueCreatesAndBindsNoQueue() {
        run("--queues a=1,b=1 --load 300");

        assertThat(run("--queues c=100,a=1 --load 300").err())
                .contains("a is not empty")
                .doesNotContain("binding");

        assertThat(run("--queues c=1,a=1 --analyze").err()).contains("no queue 'c'");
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

    @Test
    void aResetRemovesTheMessagesOfAnEarlierRunWithoutAQuestion() {
        String load = "--queues a=1,b=1 --load 300";
        run(load);
        assertThat(run(load).code()).isEqualTo(ExitCodes.USAGE);

        String reset = "uniformity --uri " + uri + " --exchange x --queues a=1,b=1,missing=1 --reset";
        assertThat(CommandLineRun.answering("n\n", reset.split(" ")).code()).isZero();

        assertThat(run(load).code()).isZero();
    }
}
