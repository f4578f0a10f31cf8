package io.jumpmq.config;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks that every configuration key that the documentation names exists, except for those that it lists as
 * unsupported.
 */
class DocumentedKeysTest {
    private static final Path DOCUMENTS = Path.of("..", "docs");
    private static final Path CHART_SCHEMA = Path.of("src/dist/chart/values.schema.json");
    private static final String MISSING = "## Missing features";

    /**
     * Matches a configuration key that contains a dot and stands between backticks, with or without {@code = value}.
     */
    private static final Pattern KEY = Pattern.compile("`([a-z_]+(?:\\.[a-z0-9_*]+)+)(?: = [^`]*)?`");

    /** Names that only look like keys: files, hosts, AMQP methods and exchanges, and API fields. */
    private static final Pattern OTHER = Pattern.compile(
            ".*\\.(conf|config|md|json|jar|log|sum|txt|d|service|yml|xml|csv|example)|tls\\.(crt|key)|(ca|node)\\.(pem|key)|cluster\\.secret|(connection|channel|exchange|queue|basic|tx)\\.[a-z]+|amq\\..*|total\\.rss|io\\..*");

    private static List<String> keys(String text) {
        return KEY.matcher(text)
                .results()
                .map(match -> match.group(1))
                .filter(key -> !OTHER.matcher(key).matches())
                .toList();
    }

    private static boolean isOurs(String key) {
        return Options.ALL.stream()
                .anyMatch(option -> option.matches(key) || option.key().equals(key));
    }

    private static boolean beginsOurs(String key) {
        return Options.ALL.stream().anyMatch(option -> option.key().startsWith(key + "."));
    }

    private static boolean isValueOfTheChart(String key) throws IOException {
        JsonNode schema = new ObjectMapper().readTree(CHART_SCHEMA.toFile());
        return !schema.at("/properties/" + key.replace(".", "/properties/")).isMissingNode();
    }

    static List<String> pages() throws IOException {
        try (Stream<Path> files = Files.walk(DOCUMENTS)) {
            Stream<String> guides = files.map(file -> DOCUMENTS.relativize(file).toString())
                    .filter(name -> name.endsWith(".md") && !name.startsWith("decisions"));
            return Stream.concat(Stream.of("../README.md"), guides.sorted()).toList();
        }
    }

    @ParameterizedTest
    @MethodSource("pages")
    void everyDocumentedKeyExists(String document) throws IOException {
        String text = Files.readString(DOCUMENTS.resolve(document)).split(MISSING, 2)[0];
        assertThat(keys(text))
                .allSatisfy(key -> assertThat(isOurs(key) || beginsOurs(key) || isValueOfTheChart(key))
                        .as(key)
                        .isTrue());
    }

    @Test
    void theSampleFileEqualsTheGeneratedOne() throws IOException {
        assertThat(DOCUMENTS.resolve("jumpmq.conf")).hasContent(SampleFile.text());
    }

    @Test
    void keysDocumentedAsMissingAreReportedAsUnsupported() throws IOException {
        String text = Files.readString(DOCUMENTS.resolve("reference/compatibility.md"));
        List<String> missing = keys(text.substring(text.indexOf(MISSING)));
        assertThat(missing).isNotEmpty().allSatisfy(key -> {
            assertThat(isOurs(key)).as("%s is there", key).isFalse();
            assertThat(RabbitMqKeys.verdict(key, "x").kind())
                    .as("what is said of %s", key)
                    .isEqualTo(RabbitMqKeys.Kind.MISSED);
        });
    }
}
