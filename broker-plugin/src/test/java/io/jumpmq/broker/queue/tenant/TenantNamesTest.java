package io.jumpmq.broker.queue.tenant;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Different tenants get different names, and each name fits into the log's records. */
class TenantNamesTest {
    @Test
    void textOfUpTo255BytesIsItsOwnName() {
        for (String text : List.of("", "acme", "a".repeat(255), "\uFFFD")) {
            assertThat(TenantNames.of(text.getBytes(UTF_8))).isEqualTo(text);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "\uD83D\uDE00"})
    void longNamesThatDifferOnlyAtTheEndStayDifferent(String character) {
        List<String> names = Stream.of("1", "2")
                .map(end -> TenantNames.of((character.repeat(255) + end).getBytes(UTF_8)))
                .toList();

        assertThat(names).doesNotHaveDuplicates().allSatisfy(name -> {
            assertThat(name).startsWith(character.repeat(48) + "#");
            assertThat(name.getBytes(UTF_8).length).isLessThanOrEqualTo(TenantNames.MAX_BYTES);
        });
    }

    @Test
    void namesThatAreNotUtf8StayDifferent() {
        assertThat(TenantNames.of(new byte[] {(byte) 0xFE})).isNotEqualTo(TenantNames.of(new byte[] {(byte) 0xFF}));
    }
}
