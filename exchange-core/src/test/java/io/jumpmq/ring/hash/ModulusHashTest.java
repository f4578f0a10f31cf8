package io.jumpmq.ring.hash;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The expected values are those of {@code erlang:phash2(Keys, 134217728)}. */
class ModulusHashTest {
    private static int hash(String... keys) {
        return ModulusHash.bucket(
                Stream.of(keys).map(key -> key.getBytes(UTF_8)).toList(), 1 << 27);
    }

    @Test
    void matchesErlangForOneKeyAndForSeveral() {
        assertThat(hash("")).isEqualTo(38_220_213);
        assertThat(hash("customer.4711.created.eu")).isEqualTo(23_594_632);
        assertThat(hash("", "")).isEqualTo(8_578_898);
        assertThat(hash("a", "b", "")).isEqualTo(90_176_158);
    }
}
