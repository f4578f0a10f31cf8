package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.cli.JumpMqCommand;
import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.manual.CommandHelp;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that the man pages and the completion script match the commands from which they are generated. */
class ManualsTest {
    @TempDir
    static Path directory;

    @BeforeAll
    static void generate() throws IOException {
        Manuals.main(new String[] {directory.toString()});
    }

    private static String generated(String file) throws IOException {
        return Files.readString(directory.resolve(file));
    }

    @Test
    void eachTopLevelCommandHasAManPageWithItsSubcommands() throws IOException {
        assertThat(generated("man/man1/jumpmq.1")).contains("\\fBjumpmq\\-server\\fR(1)");
        assertThat(generated("man/man1/jumpmq-server.1")).contains("\\-\\-data\\-dir", ".SH EXIT CODES");
        assertThat(generated("man/man1/jumpmq-ring.1")).contains(".SH JUMPMQ RING SET", "\\-\\-if\\-epoch");
        assertThat(generated("man/man1/jumpmq-ctl.1"))
                .contains(".SH VERBS", "purge_queue <queue>")
                .doesNotContain("force_reset");
    }

    @Test
    void manPagesAreAsciiAndNoTextBecomesARoffRequest() throws IOException {
        for (String page : directory.resolve("man/man1").toFile().list()) {
            assertThat(generated("man/man1/" + page).lines())
                    .as(page)
                    .noneMatch(line -> line.contains("${") || line.contains("%%") || line.contains("%n"))
                    .allMatch(line -> line.matches("[ -~]+"))
                    .filteredOn(line -> line.startsWith(".") || line.startsWith("'"))
                    .allMatch(line -> line.matches("\\.(\\\\\"|TH|nh|ad|SH|SS|TP|PP|IP)( .*)?"));
        }
    }

    @Test
    void everyCommandArgumentAndOptionIsDescribed() throws IOException {
        Console console = Console.ofProcess();
        assertIsDescribed(CommandHelp.of(JumpMqCommand.commandLine(console, Main.commands(console))));
    }

    private static void assertIsDescribed(CommandHelp command) {
        assertThat(command.tables())
                .as(command.name())
                .flatExtracting(CommandHelp.Table::rows)
                .noneMatch(row -> row.meaning().isBlank());
        command.subcommands().forEach(ManualsTest::assertIsDescribed);
    }

    @Test
    void completionKnowsCommandsAndVerbs() throws IOException {
        assertThat(generated("completion/jumpmq"))
                .doesNotStartWith("#!")
                .contains("complete -F _complete_jumpmq", "_picocli_jumpmq_ring_set", "purge_queue");
    }
}
