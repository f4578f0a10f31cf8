package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that the man pages, the completion script and the command reference match the commands from which they are
 * generated.
 */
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
    void theReferenceInTheManualIsCurrent() throws IOException {
        String expected = generated("cli-reference.md");
        Path current = Files.writeString(Path.of("target", "cli-reference.md"), expected);

        assertThat(Path.of("..", "docs", "reference", "cli-reference.md"))
                .as("docs/reference/cli-reference.md is stale; replace it with broker-plugin/%s", current)
                .usingCharset(UTF_8)
                .hasContent(expected);
    }

    @Test
    void theReferenceHasNestedCommandsOptionsAndSupportedVerbs() throws IOException {
        assertThat(generated("cli-reference.md"))
                .contains("\n### jumpmq ring set\n", "| `--if-epoch ", "| `purge_queue <queue>` | Deletes", "q-%d")
                .doesNotContain("force_reset", "${", "%%", "%n");
    }

    @Test
    void aSharedOptionIsExplainedOnceAndNamedByItsCommands() throws IOException {
        assertThat(generated("cli-reference.md"))
                .containsOnlyOnce("| `--cacert FILE` |")
                .containsPattern("### jumpmq ring set\n[^#]+#shared-options\\): `--cacert`");
    }

    @Test
    void aCommandLinksToAnEarlierOneForTheOptionsThatBothHave() throws IOException {
        assertThat(generated("cli-reference.md"))
                .containsOnlyOnce("| `--cluster-port PORT` |")
                .containsPattern("## jumpmq router\n[^#]+#jumpmq-server\\): `--cluster-port`");
    }

    @Test
    void exitCodesAndInheritedOptionsAreStatedOnce() throws IOException {
        assertThat(generated("cli-reference.md"))
                .containsOnlyOnce("| `67` |")
                .contains("`jumpmq queues` has the same exit codes as [`jumpmq ctl`](#jumpmq-ctl).")
                .containsOnlyOnce("`--messages")
                .contains("(#jumpmq-demo-tenants). Each of these commands accepts the options above.");
    }

    @Test
    void namesInTheHelpBecomeCodeAndPagesBecomeLinks() throws IOException {
        assertThat(generated("cli-reference.md"))
                .contains("For `set-tenant`: the tenant's relative share of the consumers' time.")
                .contains("than `--ask-above` allows", "[docs/operate/runbook.md](../operate/runbook.md)");
    }

    @Test
    void aSubcommandIsDescribedOnceAndLinkedFromItsParent() throws IOException {
        assertThat(generated("cli-reference.md"))
                .containsOnlyOnce("Lists the consistent-hash exchanges of a virtual host.")
                .contains("[`list`](#jumpmq-ring-list)");
    }

    @Test
    void eachTopLevelCommandHasAManPageWithItsSubcommands() throws IOException {
        assertThat(generated("man/man1/jumpmq.1")).contains("\\fBjumpmq\\-server\\fR(1)");
        assertThat(generated("man/man1/jumpmq-server.1")).contains("\\-\\-data\\-dir", ".SH EXIT CODES");
        assertThat(generated("man/man1/jumpmq-ring.1")).contains(".SH JUMPMQ RING SET");
        assertThat(generated("man/man1/jumpmq-ctl.1")).contains(".SH VERBS", "purge_queue <queue>");
    }

    @Test
    void manPagesAreAsciiAndNoTextBecomesARoffRequest() throws IOException {
        for (String page : directory.resolve("man/man1").toFile().list()) {
            assertThat(generated("man/man1/" + page).lines())
                    .as(page)
                    .allMatch(line -> line.matches("[ -~]+"))
                    .filteredOn(line -> line.startsWith(".") || line.startsWith("'"))
                    .allMatch(line -> line.matches("\\.(\\\\\"|TH|nh|ad|SH|SS|TP|PP|IP)( .*)?"));
        }
    }

    @Test
    void everyCommandArgumentAndOptionIsDescribed() throws IOException {
        assertThat(generated("cli-reference.md").lines()).noneMatch(row -> row.endsWith("|  |"));
    }

    @Test
    void completionKnowsCommandsAndVerbs() throws IOException {
        assertThat(generated("completion/jumpmq"))
                .doesNotStartWith("#!")
                .contains("complete -F _complete_jumpmq", "_picocli_jumpmq_ring_set", "purge_queue");
    }
}
