package io.jumpmq.amqp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.simulation.Seeds;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import io.netty.buffer.Unpooled;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class EncodedPropertiesTest {
    private static final FieldTable HEADERS = FieldTable.of(Map.of("h", "x".repeat(0x01_01_01)));

    /** A message with every property set. */
    private static final MessageProperties CROWD = new MessageProperties(
            "text/plain", "", HEADERS, 2, 7, "c".repeat(255), "reply", "0", "id", -1L, "t", "u", "a", "k");

    private static final byte[] NONE = PropertiesCodec.encode(MessageProperties.NONE);

    private static byte[] alone(
            @Nullable Integer deliveryMode, @Nullable Integer priority, @Nullable String expiration) {
        return PropertiesCodec.encode(new MessageProperties(
                null, null, null, deliveryMode, priority, null, null, expiration, null, null, null, null, null, null));
    }

    @Test
    void absentPropertiesAreNotFound() {
        assertThat(EncodedProperties.persistent(NONE)).isFalse();
        assertThat(EncodedProperties.priority(NONE)).isZero();
        assertThat(EncodedProperties.expirationMillis(NONE)).isEqualTo(Long.MAX_VALUE);
        assertThat(EncodedProperties.timestamp(NONE)).isNull();
        assertThat(EncodedProperties.headers(NONE)).isEqualTo(FieldTable.EMPTY);
    }

    @Test
    void eachPropertyIsFoundWhenItIsTheOnlyOne() {
        assertThat(EncodedProperties.persistent(alone(2, null, null))).isTrue();
        assertThat(EncodedProperties.persistent(alone(1, null, null))).isFalse();
        assertThat(EncodedProperties.priority(alone(null, 255, null))).isEqualTo(255);
        assertThat(EncodedProperties.expirationMillis(alone(null, null, "60000")))
                .isEqualTo(60_000);
    }

    static LongStream seeds() {
        return Seeds.from(1, 200).stream();
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void oneHeaderIsTheSameAsInTheWholeTable(long seed) {
        FieldTable table =
                FieldTable.read(Unpooled.wrappedBuffer(new RandomTable(new SplittableRandom(seed)).encoded()));
        byte[] properties = PropertiesCodec.encode(MessageProperties.NONE.with(table));
        byte[] name = "x-name".getBytes(UTF_8);
        byte[] number = EncodedProperties.withLongHeader(properties, name, seed);
        byte[] text = EncodedProperties.withTextHeader(properties, name, name);
        byte[] twice = EncodedProperties.withLongHeader(text, name, seed);
        byte[] small = EncodedProperties.withHeaders(properties, table.with("x-name", 1));

        for (byte[] encoded : List.of(NONE, properties, number, text, twice, small)) {
            assertThat(EncodedProperties.header(encoded, "x-name"))
                    .isEqualTo(EncodedProperties.headers(encoded).get("x-name"));
            assertThat(EncodedProperties.hasHeader(encoded, "x-name"))
                    .isEqualTo(EncodedProperties.headers(encoded).has("x-name"));
        }
    }

    @Test
    void eachPropertyIsFoundWhenAllAreSet() {
        byte[] crowd = PropertiesCodec.encode(CROWD);
        assertThat(EncodedProperties.persistent(crowd)).isTrue();
        assertThat(EncodedProperties.priority(crowd)).isEqualTo(7);
        assertThat(EncodedProperties.expirationMillis(crowd)).isZero();
        assertThat(EncodedProperties.timestamp(crowd)).isEqualTo(-1);
        assertThat(EncodedProperties.headers(crowd)).isEqualTo(HEADERS);
    }

    @ParameterizedTest
    @CsvSource({"-0, 0", "-000, 0", "0000000000000000000, 0", "000000000000000000060000, 60000"})
    void anExpirationMayBeNegativeZeroOrHaveLeadingZeros(String text, long millis) {
        assertThat(EncodedProperties.expirationMillis(alone(null, null, text))).isEqualTo(millis);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "-", "-1", "-01", "0-0", "1.5", "soon", "12345678901234567890"})
    void aNonNumericExpirationNeverExpires(String text) {
        assertThat(EncodedProperties.expirationMillis(alone(null, null, text))).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void replacingOnePropertyKeepsTheOthers() {
        FieldTable others = FieldTable.of(Map.of("other", 1));
        byte[] changed = EncodedProperties.withReplyTo(
                EncodedProperties.withoutExpiration(
                        EncodedProperties.withHeaders(PropertiesCodec.encode(CROWD), others)),
                "elsewhere");
        assertThat(PropertiesCodec.decode(changed))
                .isEqualTo(new MessageProperties(
                        "text/plain",
                        "",
                        others,
                        2,
                        7,
                        "c".repeat(255),
                        "elsewhere",
                        null,
                        "id",
                        -1L,
                        "t",
                        "u",
                        "a",
                        "k"));
    }

    @Test
    void anAddedHeaderKeepsTheOtherHeadersAndProperties() {
        for (MessageProperties before : List.of(CROWD, MessageProperties.NONE)) {
            byte[] encoded = PropertiesCodec.encode(before);
            FieldTable expected =
                    EncodedProperties.headers(encoded).with("n", 7L).with("t", "text");

            byte[] counted = EncodedProperties.withLongHeader(encoded, new byte[] {'n'}, 7);

            assertThat(EncodedProperties.withTextHeader(counted, new byte[] {'t'}, "text".getBytes(UTF_8)))
                    .isEqualTo(PropertiesCodec.encode(before.with(expected)));
        }
    }

    /** Each value is in hex, and would be misread as further entries if its length were wrong. */
    @ParameterizedTest
    @CsvSource({
        "V, '', true",
        "t, 01, true",
        "b, 7f, true",
        "B, 7f, true",
        "s, 7f7f, true",
        "u, 7f7f, true",
        "I, 7f7f7f7f, true",
        "i, 7f7f7f7f, true",
        "f, 7f7f7f7f, true",
        "D, 7f7f7f7f7f, true",
        "l, 7f7f7f7f7f7f7f7f, true",
        "d, 7f7f7f7f7f7f7f7f, true",
        "T, 7f7f7f7f7f7f7f7f, true",
        "S, 000000017f, true",
        "x, 000000017f, true",
        "L, 7f7f7f7f7f7f7f7f, false",
        "F, 00000000, false",
        "A, 00000000, false"
    })
    void headersArePlainUnlessATypeOrANameNeedsDecoding(char type, String value, boolean isPlain) {
        byte[] encoded = HexFormat.of().parseHex(HexFormat.of().toHexDigits((byte) type) + value);
        FieldTable headers = FieldTable.EMPTY.with(Map.of("", new FieldTable.Item(encoded, null)));
        byte[] properties = PropertiesCodec.encode(CROWD.with(headers.with(Map.of("z", true))));

        assertThat(EncodedProperties.hasPlainHeaders(properties, new byte[][] {{'y'}}))
                .isEqualTo(isPlain);
        assertThat(EncodedProperties.hasPlainHeaders(properties, new byte[][] {{'y'}, {'z'}}))
                .isFalse();
    }

    @Test
    void anAbsentPropertyCanBeAddedAndRemovingItIsHarmless() {
        byte[] changed = EncodedProperties.withHeaders(EncodedProperties.withoutExpiration(NONE), HEADERS);
        assertThat(PropertiesCodec.decode(changed).headers()).isEqualTo(HEADERS);
        assertThat(EncodedProperties.withHeaders(changed, FieldTable.EMPTY)).isEqualTo(NONE);
    }
}
