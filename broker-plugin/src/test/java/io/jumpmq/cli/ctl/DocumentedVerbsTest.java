package io.jumpmq.cli.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests that every verb in the documentation exists, and that compatibility.md lists exactly the verbs that do not
 * apply to JumpMQ.
 */
class DocumentedVerbsTest {
    private static final Path ROOT = Path.of("..");
    private static final String LIST = "Verbs of `rabbitmqctl` that JumpMQ does not have";
    private static final Pattern USED = Pattern.compile("jumpmq ctl (?:--[a-z]+ \\S+ )*([a-z_]{3,})");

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
        assertThat(listed).containsExactlyInAnyOrderElementsOf(UnsupportedVerbs.ADVICE.keySet());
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
