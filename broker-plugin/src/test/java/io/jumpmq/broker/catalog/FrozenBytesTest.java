package io.jumpmq.broker.catalog;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.catalog.codec.ChangeCodec;
import io.jumpmq.broker.catalog.codec.CommandCodec;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.security.NamePattern;
import io.jumpmq.security.PasswordHash;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.reflect.RecordComponent;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Commands and changes are stored on disk and exchanged with nodes of other versions, so their bytes never change. The
 * files beside this test hold a sample of every type and variant, with the name of each field: a field that is added,
 * removed or reordered fails here, even if it swaps places with a field of the same type.
 */
class FrozenBytesTest {
    private static final HexFormat HEX = HexFormat.of();
    private static final List<Sample> COMMANDS = samples("frozen-commands.txt");
    private static final List<Sample> CHANGES = samples("frozen-changes.txt");

    /** A record's fields as text, the bytes that are read as that record, and the bytes that are written for it. */
    private record Sample(String fields, String read, String written) {}

    @Test
    void commandsKeepTheirBytes() {
        for (Sample sample : COMMANDS) {
            Command command = command(sample.read());
            assertThat(describe(command)).isEqualTo(sample.fields());
            assertThat(HEX.formatHex(CommandCodec.encode(Objects.requireNonNull(command))))
                    .as(sample.fields())
                    .isEqualTo(sample.written());
        }
    }

    @Test
    void changesKeepTheirBytes() {
        for (Sample sample : CHANGES) {
            Change change = change(sample.read());
            assertThat(describe(change)).isEqualTo(sample.fields());
            assertThat(HEX.formatHex(ChangeCodec.encode(Objects.requireNonNull(change))))
                    .as(sample.fields())
                    .isEqualTo(sample.written());
        }
    }

    @Test
    void everyTypeHasASample() {
        assertThat(typeNames(COMMANDS))
                .hasSameElementsAs(recordNames(Command.class).toList());
        assertThat(typeNames(CHANGES))
                .hasSameElementsAs(recordNames(Change.class).toList());
    }

    @Test
    void truncatedBytesAreRejected() {
        // These last fields were added later, so a declaration is complete without them.
        COMMANDS.forEach(sample -> assertThat(readablePrefixes(sample, FrozenBytesTest::command))
                .as(sample.fields())
                .hasSize(sample.fields().matches(".*(groupSize=5|ignoresSeed=true)\\)") ? 1 : 0));
        for (Sample sample : CHANGES) {
            // These last fields were added later, so a record is complete without them.
            boolean hasOptionalEnd = sample.fields().endsWith("defaultQueueType=quorum)")
                    || sample.fields().matches("QueueDeclared.*elastic=true.*")
                    || sample.fields().endsWith("seeded=true)")
                    || sample.fields().contains("TenantOverride(")
                    || sample.fields().contains("Candidate(");
            // The optional field for the preferred leader follows a padding byte. A record without that field is
            // complete both with and without the padding.
            int paddedEnds = sample.fields().contains("preferred=0") ? 2 : 0;
            // Two padding bytes precede the arguments that were declared as text.
            paddedEnds = sample.fields().endsWith("texts={x-a=07})") ? 3 : paddedEnds;
            int optionalFields = sample.fields().endsWith("tenants=true, texts={})") ? 2 : 1;
            assertThat(readablePrefixes(sample, FrozenBytesTest::change))
                    .as(sample.fields())
                    .hasSize(hasOptionalEnd ? optionalFields : paddedEnds);
        }
    }

    @Test
    void trailingBytesAreRejectedInACommandAndIgnoredInAChange() {
        COMMANDS.forEach(sample -> assertThat(command(sample.read() + "00")).isNull());
        CHANGES.forEach(sample ->
                assertThat(describe(change(sample.read() + "00000000"))).isEqualTo(sample.fields()));
    }

    @Test
    void unknownTagsAreRejected() {
        String zeros = "00".repeat(64);
        for (String tag : List.of("00", "11", "12", "13", "80", "ff")) {
            assertThat(change(tag + zeros)).as(tag).isNull();
        }
        for (String tag : List.of("00", "80", "ff")) {
            assertThat(command(tag + "00000000")).as(tag).isNull();
        }
    }

    @Test
    void invalidValuesAreRejected() {
        String empty = "00000000";
        assertThat(command("07" + "00")).as("ReleaseConnection without one").isNull();
        assertThat(change("27" + "00")).as("ConnectionEvicted without one").isNull();
        assertThat(change("08" + "ffffffff")).as("negative length").isNull();
        assertThat(change("08" + "7fffffff")).as("length beyond the end").isNull();
        assertThat(change("07" + empty + empty + "7fffffff"))
                .as("too many tags")
                .isNull();
        assertThat(change("1e" + empty + empty + "7fffffffffffffff"))
                .as("too many weights")
                .isNull();
        assertThat(change("0a" + empty + "0000000121" + empty))
                .as("password hash '!'")
                .isNull();
        assertThat(change("0c" + empty + empty + "0000000128" + empty + empty))
                .as("pattern '('")
                .isNull();
    }

    @Test
    void anUnpairedSurrogateIsRefusedInEveryKindOfText() {
        String broken = "a\ud83d";
        Policy policy = Policy.of("p", "", Policy.Target.ALL, 0, Map.of("dead-letter-exchange", broken), false);
        for (Command command : List.of(
                new Command.DeleteVhost(broken),
                new Command.DeleteVhost("\ude00\ud83d"),
                new Command.CreateVhost("v", "", Set.of(broken)),
                new Command.ClearTopicPermissions("v", "u", broken),
                new Command.SetPolicy("v", policy))) {
            assertThatThrownBy(() -> CommandCodec.encode(command))
                    .isInstanceOfSatisfying(
                            AmqpException.class, e -> assertThat(e.reply()).isEqualTo(ReplyCode.PRECONDITION_FAILED));
        }
    }

    @Test
    void anEncodedChangeMayBeExactlyAsLargeAsTheSizeLimit() {
        int room = Change.MAX_BYTES - ChangeCodec.encode(ring(0)).length;
        ChangeCodec.require(ring(room));
        assertThatThrownBy(() -> ChangeCodec.require(ring(room + 1)))
                .isInstanceOf(AmqpException.class)
                .hasMessageContainingAll("16777217 bytes", "the limit is 16777216");
    }

    private static Change ring(int bytes) {
        return new Change.RingRestored("/", "ring", new byte[bytes]);
    }

    private static @Nullable Command command(String hex) {
        return CommandCodec.decode(ByteBuffer.wrap(HEX.parseHex(hex)));
    }

    private static @Nullable Change change(String hex) {
        return ChangeCodec.decode(ByteBuffer.wrap(HEX.parseHex(hex)));
    }

    private static List<String> readablePrefixes(Sample sample, Function<String, @Nullable Object> decoder) {
        return Stream.iterate(0, end -> end < sample.read().length(), end -> end + 2)
                .map(end -> sample.read().substring(0, end))
                .filter(prefix -> decoder.apply(prefix) != null)
                .toList();
    }

    private static List<String> typeNames(List<Sample> samples) {
        return samples.stream()
                .map(sample -> sample.fields().substring(0, sample.fields().indexOf('(')))
                .toList();
    }

    private static Stream<String> recordNames(Class<?> type) {
        return type.isRecord()
                ? Stream.of(type.getSimpleName())
                : Arrays.stream(type.getPermittedSubclasses()).flatMap(FrozenBytesTest::recordNames);
    }

    /** Like a record's {@code toString}, but with every value shown and sets in a fixed order. */
    static String describe(@Nullable Object value) {
        if (value instanceof byte[] bytes) {
            return "0x" + HEX.formatHex(bytes);
        } else if (value instanceof PasswordHash hash) {
            return hash.export();
        } else if (value instanceof NamePattern pattern) {
            return pattern.text();
        } else if (value instanceof Collection<?> items) {
            Stream<String> texts = items.stream().map(FrozenBytesTest::describe);
            return (items instanceof Set ? texts.sorted() : texts).collect(joining(", ", "[", "]"));
        } else if (value instanceof Record && !(value instanceof NodeId)) {
            return Arrays.stream(value.getClass().getRecordComponents())
                    .map(field -> field.getName() + "=" + describe(valueOf(field, value)))
                    .collect(joining(", ", value.getClass().getSimpleName() + "(", ")"));
        }
        return String.valueOf(value);
    }

    private static @Nullable Object valueOf(RecordComponent field, Object record) {
        try {
            return field.getAccessor().invoke(record);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError(field.toString(), e);
        }
    }

    private static List<Sample> samples(String file) {
        try (InputStream in = Objects.requireNonNull(FrozenBytesTest.class.getResourceAsStream(file))) {
            List<Sample> samples = new ArrayList<>();
            for (String paragraph : new String(in.readAllBytes(), UTF_8).split("\\R\\R", -1)) {
                List<String> lines = paragraph.lines().toList();
                if (!paragraph.startsWith("#")) {
                    samples.add(new Sample(lines.get(0), lines.get(1), lines.get(lines.size() - 1)));
                }
            }
            return samples;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
