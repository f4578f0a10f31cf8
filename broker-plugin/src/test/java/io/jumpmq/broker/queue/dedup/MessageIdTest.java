package io.jumpmq.broker.queue.dedup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.MessageFormat;
import io.jumpmq.broker.queue.settings.IdSource;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.session.amqp10.message.Amqp10Format;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.LongString;
import io.jumpmq.value.MessageProperties;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class MessageIdTest {
    static List<MessageFormat> formats() {
        return List.of(BasicFormat.INSTANCE, Amqp10Format.INSTANCE);
    }

    private static MessageId of(MessageFormat format, String messageId, Object header) {
        FieldTable headers = header == null ? null : FieldTable.of(Map.of("x-deduplication-header", header));
        MessageProperties properties = new MessageProperties(
                null, null, headers, null, null, null, null, null, messageId, null, null, null, null, null);
        return MessageId.of(
                format.message("", new byte[0], properties, new byte[0]).header(), IdSource.DEFAULT);
    }

    @ParameterizedTest
    @MethodSource("formats")
    void theDeduplicationHeaderOverridesTheMessageIdWhateverItsType(MessageFormat format) {
        MessageId expected = of(BasicFormat.INSTANCE, "42", null);

        assertThat(Stream.of("42", 42, 42L, "42".getBytes(UTF_8)).map(header -> of(format, "other", header)))
                .containsOnly(expected);
        assertThat(of(format, "42", null)).isEqualTo(expected);
        assertThat(of(format, "42", "")).isEqualTo(expected);
        assertThat(of(format, "", "")).isNull();
        assertThat(of(format, null, null)).isNull();
    }

    @ParameterizedTest
    @MethodSource("formats")
    void differentValuesAreDifferentIds(MessageFormat format) {
        Stream<Object> values = Stream.of(
                new LongString(new byte[] {-1}),
                new LongString(new byte[] {-2}),
                true,
                false,
                1.5,
                List.of(1),
                List.of(2));

        assertThat(values.map(header -> of(format, null, header)))
                .doesNotContainNull()
                .doesNotHaveDuplicates();
    }

    @Test
    void theStoredHashNeverChanges() {
        assertThat(of(BasicFormat.INSTANCE, "abc", null))
                .isEqualTo(new MessageId(0x06b05ab6733a6185L, 0x78af5f94892f3950L));
    }
}
