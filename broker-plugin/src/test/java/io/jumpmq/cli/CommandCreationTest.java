package io.jumpmq.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.cli.common.Console;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.Writer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Tests that only the command that runs is created, so that a server does not load the classes of the other commands.
 */
class CommandCreationTest {
    private final List<String> created = new ArrayList<>();

    private Supplier<?> command(String name) {
        return () -> {
            created.add(name);
            return CommandSpec.wrapWithoutInspection((Runnable) () -> {});
        };
    }

    private void run(String argument) {
        Console console = new Console(
                InputStream.nullInputStream(),
                OutputStream.nullOutputStream(),
                new PrintWriter(Writer.nullWriter()),
                false,
                false);
        assertThat(JumpMqCommand.run(console, Map.of("one", command("one"), "two", command("two")), argument))
                .isZero();
    }

    @Test
    void onlyTheNamedCommandIsCreated() {
        run("two");
        assertThat(created).containsExactly("two");
    }

    @Test
    void theHelpCreatesAllCommands() {
        run("--help");
        assertThat(created).containsExactlyInAnyOrder("one", "two");
    }
}
