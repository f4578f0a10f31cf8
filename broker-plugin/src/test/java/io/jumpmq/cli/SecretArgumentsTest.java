package io.jumpmq.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An error about the command line quotes no part of a password. */
class SecretArgumentsTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "ctl add_user bob -xyzzy",
                "ctl change_password bob top --xyzzy",
                "ring list --password xyzzy",
                "ring list --password=xyzzy",
                "ring show x default_pass=top xyzzy",
                "ring show x amqp://bob:xyzzy@host"
            })
    void anUnexpectedArgumentThatMayBeAPasswordIsNotQuoted(String line) {
        CommandLineRun run = CommandLineRun.of(line.split(" ", -1));

        assertThat(run.code()).isNotZero();
        assertThat(run.err()).contains("--help").doesNotContain("yzzy");
    }
}
