package io.jumpmq.cli.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.cli.JumpMqCommand;
import io.jumpmq.cli.common.Console;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests that every verb in the documentation exists, and that compatibility.md lists exactly the verbs that do not
 * apply to JumpMQ.
 */
class DocumentedVerbsTest {
    private static final Path ROOT = Path.of("..");
    private static final String LIST = "Verbs of `rabbitmqctl` that mean nothing here";
    private static final Pattern USED = Pattern.compile("jumpmq ctl (?:--[a-z]+ \\S+ )*([a-z_]{3,})");

    /** Whether the verb reports that it does not apply to JumpMQ. No broker is running. */
    private static boolean isMeaningless(String verb) {
        StringWriter err = new StringWriter();
        Console console = new Console(
                new ByteArrayInputStream(new byte[0]),
                new ByteArrayOutputStream(),
                new PrintWriter(err, true),
                false,
                false);
        String[] line = {"ctl", verb, "--uri", "http://127.0.0.1:1", "--timeout", "0"};
        JumpMqCommand.run(console, Map.of("ctl", () -> new CtlCommand(console)), line);
        return err.toString().contains("is not supported by JumpMQ");
    }

    @Test
    void theCompatibilityPageListsTheVerbsThatDoNotApply() throws IOException {
        String line = Files.readAllLines(ROOT.resolve("docs/reference/compatibility.md")).stream()
                .filter(candidate -> candidate.contains(LIST))
                .findFirst()
                .orElseThrow();
        List<String> listed = Pattern.compile("`([a-z_]+)`")
                .matcher(line.substring(line.indexOf(LIST) + LIST.length()))
                .results()
                .map(match -> match.group(1))
                .toList();
        assertThat(listed)
                .containsExactlyInAnyOrderElementsOf(Verbs.ALL.keySet().stream()
                        .filter(DocumentedVerbsTest::isMeaningless)
                        .toList());
    }

    @Test
    void verbsInExamplesExist() throws IOException {
        try (Stream<Path> files = Files.walk(ROOT.resolve("docs"))) {
            Stream<Path> guides = files.filter(page -> page.toString().endsWith(".md"));
            for (Path file :
                    Stream.concat(Stream.of(ROOT.resolve("README.md")), guides).toList()) {
                List<String> used = USED.matcher(Files.readString(file))
                        .results()
                        .map(match -> match.group(1))
                        .filter(verb -> !verb.equals("help"))
                        .toList();
                assertThat(Verbs.ALL.keySet()).as(file.toString()).containsAll(used);
            }
        }
    }
}
