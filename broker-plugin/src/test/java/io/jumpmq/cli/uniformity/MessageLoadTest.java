package io.jumpmq.cli.uniformity;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.cli.common.Json;
import io.jumpmq.ring.hash.HashAlgorithm;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.w3c.dom.Document;

/** {@code uniformity --by-message} and {@code --max-load}. */
class MessageLoadTest {
    private static final String HOT = "<hot>&\u001b\uffff";

    /**
     * One line per message: 1,000 distinct keys for each of four buckets, and one hot key 4,000 times. The hot key's
     * bucket gets 5,000 messages, where an even share would be 2,000.
     */
    private static final String KEYS = IntStream.range(0, 4)
            .boxed()
            .flatMap(bucket -> IntStream.range(0, 10_000)
                    .mapToObj(i -> "order-" + i)
                    .filter(key -> bucket(key) == bucket)
                    .limit(1_000))
            .map(key -> HOT + "\n" + key + "\n")
            .collect(Collectors.joining());

    private static int bucket(String key) {
        return HashAlgorithm.JUMP.bucket(HashAlgorithm.JUMP.hash(key.getBytes(UTF_8)), 4);
    }

    private static CommandLineRun run(String keys, String... options) {
        return CommandLineRun.withInput(
                keys.getBytes(UTF_8),
                Stream.concat(Stream.of("uniformity", "--keys", "-"), Stream.of(options))
                        .toArray(String[]::new));
    }

    @Test
    void byMessageCountsRepeatedKeysAndNamesTheHotKey() throws Exception {
        CommandLineRun run = run(KEYS, "--buckets=4", "--by-message", "--format=json");
        JsonNode json = Json.MAPPER.readTree(run.out());

        assertThat(run.code()).isZero();
        assertThat(json.path("messages").asInt()).isEqualTo(8_000);
        assertThat(json.path("max_to_mean").asDouble()).isEqualTo(2.5);
        assertThat(json.path("hot_keys"))
                .singleElement()
                .isEqualTo(Json.MAPPER.valueToTree(Map.of("key", HOT, "share", 0.5, "destination", "" + bucket(HOT))));
    }

    @ParameterizedTest
    @CsvSource({"2.5, 0", "2.49, 1", "0.9, 2", "NaN, 2", "Infinity, 2", "'1,5', 2"})
    void maxLoadDecidesTheExitCode(String limit, int code) {
        assertThat(run(KEYS, "--buckets=4", "--by-message", "--max-load", limit).code())
                .isEqualTo(code);
    }

    @Test
    void loadIsRelativeToTheWeightAndNeedsNoMinimumOfKeys() {
        assertThat(run("a\na\n", "--weights=9999,1", "--by-message", "--max-load=1.1")
                        .out())
                .contains("destination 0 gets 1.000 times its share of the messages (within the limit of 1.1)");
    }

    @Test
    void withoutByMessageTheLimitAppliesToDistinctKeys() {
        CommandLineRun run = run(KEYS, "--buckets=4", "--max-load=1");

        assertThat(run.code()).isOne();
        assertThat(run.out()).contains("verdict       uniform", "1.001 times its share of the keys");
        assertThat(run.err()).contains("add --by-message");
    }

    @Test
    void theReportsShowTheOverloadAndKeepKeysAsText(@TempDir Path folder) throws Exception {
        Path junit = folder.resolve("load.xml");
        Path svg = folder.resolve("load.svg");

        run(KEYS, "--buckets=4", "--by-message", "--max-load=1.5", "--junit=" + junit, "--svg=" + svg);

        var parser = DocumentBuilderFactory.newInstance().newDocumentBuilder();
        Document report = parser.parse(junit.toFile());
        assertThat(report.getDocumentElement().getAttribute("failures")).isEqualTo("1");
        assertThat(report.getElementsByTagName("failure").item(0).getTextContent())
                .contains("2.500 times", "<hot>&");
        assertThat(parser.parse(svg.toFile()).getDocumentElement().getTextContent())
                .contains("above the limit of 1.5", "hottest key <hot>&");
        assertThat(Files.readString(svg)).containsOnlyOnce("class=\"off\"").contains("stroke-dasharray");
    }
}
