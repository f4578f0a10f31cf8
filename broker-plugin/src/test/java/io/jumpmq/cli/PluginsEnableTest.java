package io.jumpmq.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.cli.common.ExitCodes;
import org.junit.jupiter.api.Test;

/** RabbitMQ setup scripts enable plugins, often before the node starts. */
class PluginsEnableTest {
    @Test
    void builtInPluginsSucceedWithoutANode() {
        CommandLineRun run = CommandLineRun.of(
                "plugins",
                "enable",
                "--offline",
                "rabbitmq_consistent_hash_exchange",
                "rabbitmq_management",
                "rabbitmq_shovel",
                "rabbitmq_shovel_management");

        assertThat(run.code()).as(run.err()).isZero();
        assertThat(run.out())
                .contains("rabbitmq_consistent_hash_exchange is built in", "rabbitmq_management is built in");
    }

    @Test
    void anyOtherPluginFailsTheCommand() {
        CommandLineRun run = CommandLineRun.of("plugins", "enable", "rabbitmq_management", "rabbitmq_federation");

        assertThat(run.code()).isEqualTo(ExitCodes.USAGE);
        assertThat(run.err()).contains("cannot enable rabbitmq_federation: not built in");
        assertThat(run.out()).isEmpty();
    }

    @Test
    void disablingABuiltInPluginWarnsThatItStaysEnabled() {
        CommandLineRun run =
                CommandLineRun.of("plugins", "disable", "-q", "--online", "rabbitmq_prometheus", "rabbitmq_federation");

        assertThat(run.code()).isZero();
        assertThat(run.err().strip()).isEqualTo("Warning: plugin rabbitmq_prometheus is built in and stays enabled.");
    }

    @Test
    void aJarCannotBeDisabled() {
        CommandLineRun run = CommandLineRun.of("plugins", "disable", "sticky-exchange");

        assertThat(run.code()).isEqualTo(ExitCodes.USAGE);
        assertThat(run.err()).contains("remove its jar");
    }
}
