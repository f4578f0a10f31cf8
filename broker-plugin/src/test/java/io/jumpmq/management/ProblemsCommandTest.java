package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.cli.CommandLineRun;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a monitor and a shell need from {@code jumpmq problems}. */
class ProblemsCommandTest extends KeyScenario {
    private static CommandLineRun problems() {
        return CommandLineRun.of("problems", "--uri=" + api.base());
    }

    @Test
    void informationAloneIsNoFailure() throws Exception {
        queues(0, "pause dead --all");
        assertThat(problems().out()).startsWith("INFO  queue 'dead'");
        assertThat(problems().code()).isZero();
    }

    /** Nagios kills a check after 60 s. */
    @Test
    @Tag("slow")
    @Timeout(value = 55, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void aNodeThatHangsIsReportedBeforeAMonitorGivesUp() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            CommandLineRun run = CommandLineRun.of("problems", "--uri=http://127.0.0.1:" + silent.getLocalPort());
            assertThat(run.code()).isEqualTo(3);
            assertThat(run.err()).contains("timed out");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"--all", "-production"})
    void anAttachedValueMayLookLikeAnOption(String tenant) throws Exception {
        declare("work", Map.of("x-queue-type", "elastic", "x-tenant-header", "tenant"));
        api.post("queues/%2F/work/tenants/pause", "{\"tenant\":\"" + tenant + "\"}")
                .expect(204);
        String uri = "--uri=" + api.base();

        assertThat(CommandLineRun.of("queues", "resume", uri, "work", "--tenant", tenant)
                        .err())
                .contains("Expected parameter");
        assertThat(CommandLineRun.of("queues", "resume", uri, "work", "--tenant=" + tenant))
                .isEqualTo(new CommandLineRun(0, "The tenant is resumed.\n", ""));
    }
}
