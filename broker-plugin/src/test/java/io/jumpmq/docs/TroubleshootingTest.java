package io.jumpmq.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Operators search the troubleshooting page for an error's text, so a reworded error must be reworded there too. */
class TroubleshootingTest {
    private static final Path PAGE = Path.of("..", "docs", "reference", "errors.md");
    private static final Pattern QUOTED = Pattern.compile("`([^`]+)`");
    private static final Pattern CONCATENATION = Pattern.compile("\"\\s*\\+\\s*\"");

    @Test
    void everyQuotedErrorTextIsInTheSource() throws IOException {
        List<String> fragments = Files.readAllLines(PAGE).stream()
                .filter(line -> line.startsWith("| `"))
                .flatMap(row -> QUOTED.matcher(row.split("\\|", -1)[1]).results())
                .flatMap((MatchResult text) -> Stream.of(text.group(1).split("…", -1)))
                .map(String::strip)
                .toList();
        String source = mainSource();

        assertThat(fragments).hasSizeGreaterThan(40);
        assertThat(fragments.stream().filter(fragment -> !source.contains(fragment)))
                .as("texts in %s that the source does not contain", PAGE)
                .isEmpty();
    }

    /** All main source as one text, with concatenated string literals joined. */
    private static String mainSource() throws IOException {
        StringBuilder source = new StringBuilder();
        try (Stream<Path> files = Files.walk(Path.of("src/main/java"))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                source.append(Files.readString(file));
            }
        }
        return CONCATENATION.matcher(source).replaceAll("");
    }
}
