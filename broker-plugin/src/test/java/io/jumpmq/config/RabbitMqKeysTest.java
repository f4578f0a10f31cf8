package io.jumpmq.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Every key in RabbitMQ's schemas from 3.8 to 4.3 is either a JumpMQ setting or classified in the table of unsupported
 * keys.
 */
class RabbitMqKeysTest {
    private static List<String> lines(String resource) throws IOException {
        try (InputStream in = Objects.requireNonNull(RabbitMqKeysTest.class.getResourceAsStream(resource))) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> !line.isEmpty() && !line.startsWith("#"))
                    .toList();
        }
    }

    /** A schema key as it appears in a file. The schemas write {@code $name} for a user-chosen part. */
    private static String inAFile(String key) {
        return key.replace("$num", "1").replace("$index", "1").replace("$", "");
    }

    private static boolean isDecided(String key) {
        return Options.ofKey(key) != null || RabbitMqKeys.verdict(key, "x").kind() != RabbitMqKeys.Kind.UNKNOWN;
    }

    @Test
    void eachSchemaKeyIsSupportedOrClassified() throws IOException {
        List<String> keys = lines("rabbitmq-schema-keys.txt");
        assertThat(keys).hasSizeGreaterThan(1_000);
        assertThat(keys.stream().map(RabbitMqKeysTest::inAFile).filter(key -> !isDecided(key)))
                .isEmpty();
    }

    @Test
    void eachKeyListedAsUnsupportedIsARabbitMqKeyThatJumpMqLacks() throws IOException {
        List<String> keys = lines("rabbitmq-schema-keys.txt").stream()
                .map(RabbitMqKeysTest::inAFile)
                .toList();
        for (String line : lines("rabbitmq-keys.txt")) {
            String key = line.split(" [=:] ", 2)[0].trim();
            Pattern pattern = Pattern.compile(("\\Q" + key + "\\E").replace("*", "\\E.+\\Q"));
            String inSchema = key.replaceFirst("^(deprecated_features\\.permit)\\..*", "$1.name");
            assertThat(keys)
                    .as(line)
                    .anyMatch(known -> (pattern.matcher(known).matches() || known.equals(inSchema))
                            && Options.ofKey(known) == null);
        }
    }

    @Test
    void anUnsupportedKeyWithAHarmlessValueIsIgnored() {
        assertThat(RabbitMqKeys.verdict("management.disable_stats", "false").kind())
                .isEqualTo(RabbitMqKeys.Kind.IGNORED);
        assertThat(RabbitMqKeys.verdict("management.disable_stats", "true").kind())
                .isEqualTo(RabbitMqKeys.Kind.MISSED);
        assertThat(RabbitMqKeys.verdict("cluster_formation.node_type", "disc").kind())
                .as("the longest line counts")
                .isEqualTo(RabbitMqKeys.Kind.IGNORED);
        assertThat(RabbitMqKeys.verdict("cluster_formation.consul.host", "h").kind())
                .isEqualTo(RabbitMqKeys.Kind.MISSED);
        assertThat(RabbitMqKeys.verdict("mgtt.vhost", "h").kind()).isEqualTo(RabbitMqKeys.Kind.UNKNOWN);
    }
}
