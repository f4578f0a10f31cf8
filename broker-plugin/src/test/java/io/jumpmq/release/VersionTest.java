package io.jumpmq.release;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Checks that the files which repeat the version, because they cannot read it from the root pom, have the same version.
 */
class VersionTest {
    private static final String POM_VERSION = "<artifactId>jumpmq</artifactId>\\s*<version>(.+?)<";
    private static final String DEPENDENCY_VERSION = "io.jumpmq</groupId>\\s*<artifactId>.+\\s*<version>(.+?)<";
    private static final String NEWEST_SECTION = "(?s)\\A.*?^## (\\d\\S+)";

    @ParameterizedTest
    @CsvSource({
        "exchange-core/pom.xml," + POM_VERSION,
        "broker-plugin/pom.xml," + POM_VERSION,
        "broker-plugin/embedded/pom.xml," + POM_VERSION,
        "stats-tests/pom.xml," + POM_VERSION,
        "stats-tests/chi-squared/pom.xml," + POM_VERSION,
        "broker-plugin/src/dist/chart/Chart.yaml, ^(?:version|appVersion): (.+)",
        "CHANGELOG.md," + NEWEST_SECTION,
        "README.md, is young \\((.+?)\\)",
        "exchange-core/README.md," + DEPENDENCY_VERSION,
        "docs/integrate/embedding.md, in version `(.+?)`",
        "docs/integrate/embedding.md," + DEPENDENCY_VERSION
    })
    void everyCopyOfTheVersionMatchesTheRootPom(String file, String pattern) throws IOException {
        String version = find("pom.xml", POM_VERSION).get(0);

        assertThat(find(file, pattern)).as("the version in %s", file).containsOnly(version);
    }

    private static List<String> find(String file, String pattern) throws IOException {
        return Pattern.compile(pattern, Pattern.MULTILINE)
                .matcher(Files.readString(Path.of("..", file)))
                .results()
                .map(match -> match.group(1))
                .toList();
    }
}
