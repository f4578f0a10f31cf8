package io.jumpmq.session.amqp10.message;

import static io.jumpmq.session.amqp10.message.TestMessages.ID;
import static io.jumpmq.session.amqp10.message.TestMessages.NOW;
import static io.jumpmq.session.amqp10.message.TestMessages.annotations;
import static io.jumpmq.session.amqp10.message.TestMessages.basic;
import static io.jumpmq.session.amqp10.message.TestMessages.data;
import static io.jumpmq.session.amqp10.message.TestMessages.delivered;
import static io.jumpmq.session.amqp10.message.TestMessages.encoded;
import static io.jumpmq.session.amqp10.message.TestMessages.full;
import static io.jumpmq.session.amqp10.message.TestMessages.properties;
import static io.jumpmq.session.amqp10.message.TestMessages.proton;
import static io.jumpmq.session.amqp10.message.TestMessages.published;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Routing;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.forward.DeadLetter;
import io.jumpmq.broker.queue.stored.DeathReason;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import io.netty.buffer.Unpooled;
import java.math.BigDecimal;
import java.util.Date;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.qpid.proton.amqp.Binary;
import org.apache.qpid.proton.amqp.Symbol;
import org.apache.qpid.proton.amqp.UnsignedByte;
import org.apache.qpid.proton.amqp.UnsignedInteger;
import org.apache.qpid.proton.amqp.UnsignedLong;
import org.apache.qpid.proton.amqp.UnsignedShort;
import org.apache.qpid.proton.amqp.messaging.AmqpSequence;
import org.apache.qpid.proton.amqp.messaging.AmqpValue;
import org.apache.qpid.proton.amqp.messaging.ApplicationProperties;
import org.apache.qpid.proton.amqp.messaging.Data;
import org.apache.qpid.proton.amqp.messaging.MessageAnnotations;
import org.apache.qpid.proton.amqp.messaging.Section;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Converting messages between AMQP 1.0 and AMQP 0-9-1. */
@SuppressWarnings("JavaUtilDate") // Proton has no other timestamps.
class ConversionTest {
    @Test
    void amqp10PropertiesAreConvertedToAmqp091() {
        MessageProperties properties = properties(published(full()));
        assertThat(properties)
                .isEqualTo(new MessageProperties(
                        "text/plain",
                        "gzip",
                        FieldTable.of(Map.of("color", "red", "x-mine", 1)),
                        2,
                        3,
                        "7",
                        "an answer",
                        "20000",
                        "urn:uuid:" + ID,
                        10L,
                        null,
                        "guest",
                        "app",
                        null));
    }

    @Test
    void noInternalHeaderReachesAnAmqp10Consumer() {
        Map<String, Object> headers = new HashMap<>(Map.of("x-mine", 1));
        DeadLetter.INTERNAL_HEADERS.forEach(name -> headers.put(name, "internal"));

        assertThat(annotations(delivered(basic(headers)))).containsOnlyKeys("x-mine", "x-exchange", "x-routing-key");
    }

    /** Each case has an AMQP 1.0 value and its encoding in an AMQP 0-9-1 table. */
    static Stream<Arguments> values() {
        return Stream.of(
                Arguments.of(null, "56"),
                Arguments.of(true, "7401"),
                Arguments.of(false, "7400"),
                Arguments.of(UnsignedByte.valueOf((byte) 255), "42ff"),
                Arguments.of((byte) -128, "6280"),
                Arguments.of(UnsignedShort.valueOf((short) 3), "750003"),
                Arguments.of((short) 2, "730002"),
                Arguments.of(UnsignedInteger.valueOf(0), "6900000000"),
                Arguments.of(UnsignedInteger.valueOf(200), "69000000c8"),
                Arguments.of(UnsignedInteger.valueOf(70_000), "6900011170"),
                Arguments.of(-4, "49fffffffc"),
                Arguments.of(70_000, "4900011170"),
                Arguments.of(UnsignedLong.valueOf(0), "6c0000000000000000"),
                Arguments.of(UnsignedLong.valueOf(200), "6c00000000000000c8"),
                Arguments.of(UnsignedLong.valueOf(70_000), "6c0000000000011170"),
                Arguments.of(-5L, "6cfffffffffffffffb"),
                Arguments.of(70_000L, "6c0000000000011170"),
                Arguments.of(6.0f, "6640c00000"),
                Arguments.of(5.0, "644014000000000000"),
                Arguments.of('c', "530000000163"),
                Arguments.of(new Date(7_999), "540000000000000007"),
                Arguments.of(ID, "530000002d" + hex("urn:uuid:" + ID)),
                Arguments.of(new Binary("data".getBytes(UTF_8)), "5300000004" + hex("data")),
                Arguments.of("a string", "5300000008" + hex("a string")),
                Arguments.of("x".repeat(300), "530000012c" + hex("x".repeat(300))),
                Arguments.of(Symbol.valueOf("symbol"), "5300000006" + hex("symbol")));
    }

    private static String hex(String text) {
        return HexFormat.of().formatHex(text.getBytes(UTF_8));
    }

    @ParameterizedTest
    @MethodSource("values")
    void applicationPropertiesBecomeHeadersOfTheNearestType(@Nullable Object value, String octets) {
        org.apache.qpid.proton.message.Message message = proton(data("body"));
        Map<String, Object> one = new HashMap<>();
        one.put("k", value);
        message.setApplicationProperties(new ApplicationProperties(one));
        assertThat(headers(message)).isEqualTo("016b" + octets);
    }

    private static String headers(org.apache.qpid.proton.message.Message message) {
        FieldTable headers = properties(published(message)).headers();
        return headers == null
                ? ""
                : HexFormat.of().formatHex(headers.encoded()).substring(2 * Integer.BYTES);
    }

    @Test
    void annotationsMayHoldListsMapsAndArrays() {
        org.apache.qpid.proton.message.Message message = proton(data("body"));
        Map<Symbol, Object> all = new LinkedHashMap<>();
        all.put(Symbol.valueOf("x-list"), List.of("l", 1));
        all.put(Symbol.valueOf("x-map"), Map.of("k", "v"));
        all.put(Symbol.valueOf("x-array"), new String[] {"a", "b"});
        all.put(Symbol.valueOf("x-none"), List.of());
        all.put(Symbol.valueOf("x-cc"), List.of("q1", "q2"));
        all.put(Symbol.valueOf("x-basic-type"), "kind");
        all.put(Symbol.valueOf("x-exchange"), "ignored");
        all.put(Symbol.valueOf("x-death"), "ignored");
        all.put(Symbol.valueOf("other"), "ignored");
        message.setMessageAnnotations(new MessageAnnotations(all));
        assertThat(published(message).header().mayHaveCopies()).isTrue();
        MessageProperties properties = properties(published(message));
        assertThat(properties.type()).isEqualTo("kind");
        assertThat(properties.headers())
                .isEqualTo(FieldTable.of(Map.of(
                        "x-list",
                        List.of("l", 1),
                        "x-map",
                        FieldTable.of(Map.of("k", "v")),
                        "x-array",
                        List.of("a", "b"),
                        "x-none",
                        List.of(),
                        "CC",
                        List.of("q1", "q2"))));
    }

    @Test
    void valuesThatAmqp091CannotHoldAreLeftOut() {
        org.apache.qpid.proton.message.Message message = proton(data("body"));
        message.setUserId(new byte[] {(byte) 0xff});
        message.setReplyTo("x".repeat(256));
        message.setGroupId("x".repeat(256));
        message.setContentType("x".repeat(256));
        message.setApplicationProperties(new ApplicationProperties(
                Map.of("x".repeat(256), "long", "I am a \ud83d\udc30", "dog", "x-death", "never")));
        MessageProperties properties = properties(published(message));
        assertThat(properties.userId()).isNull();
        assertThat(properties.replyTo()).isNull();
        assertThat(properties.appId()).isNull();
        assertThat(properties.contentType()).isNull();
        assertThat(properties.headers()).isEqualTo(FieldTable.of(Map.of("I am a \ud83d\udc30", "dog")));
    }

    @Test
    void applicationPropertiesCalledCcAndBccAreNotRoutingHeaders() {
        Map<String, Object> sent = Map.of("CC", "a@example.org", "BCC", "b@example.org", "x-ccy", "EUR");
        org.apache.qpid.proton.message.Message source = proton(data("body"));
        source.setApplicationProperties(new ApplicationProperties(sent));
        Message message = published(source);
        assertThat(Routing.copies(message)).isEmpty();
        assertThat(properties(message).headers()).isEqualTo(FieldTable.of(sent));
        Message letter = DeadLetter.of(message, DeathReason.EXPIRED, "q", "dlx", "own", 0, NOW)
                .message();
        assertThat(letter.headers()).containsAllEntriesOf(sent);

        source.setMessageAnnotations(new MessageAnnotations(Map.of(Symbol.valueOf("x-cc"), List.of("copy"))));
        assertThat(Routing.copies(published(source))).containsExactly("copy".getBytes(UTF_8));
    }

    @Test
    void anIdThatIsNotAShortStringBecomesAHeader() {
        org.apache.qpid.proton.message.Message message = proton(data("body"));
        byte[] bytes = {0, (byte) 0xff, 1};
        message.setMessageId(new Binary(bytes));
        message.setCorrelationId("hi".repeat(256));
        MessageProperties properties = properties(published(message));
        assertThat(properties.messageId()).isNull();
        assertThat(properties.correlationId()).isNull();
        assertThat(properties.headers())
                .isEqualTo(FieldTable.of(Map.of("x-message-id", bytes, "x-correlation-id", "hi".repeat(256))));
    }

    @Test
    void aDataBodyBecomesItsBytesAndOtherBodiesStayEncoded() {
        Message text = published(proton(data("hello")));
        assertThat(text.in(BasicFormat.INSTANCE).body()).asString(UTF_8).isEqualTo("hello");
        assertThat(properties(text).type()).isNull();

        byte[] two = HexFormat.of().parseHex("005375a00568656c6c6f005375a006" + hex(" world"));
        assertThat(published(two).in(BasicFormat.INSTANCE).body())
                .asString(UTF_8)
                .isEqualTo("hello world");

        for (Section body : List.of(new AmqpValue("hello"), new AmqpSequence(List.of("one", 2)))) {
            byte[] encoded = encoded(proton(body));
            Message value = published(encoded);
            Message theirs = value.in(BasicFormat.INSTANCE);
            assertThat(theirs.header().properties().type()).isEqualTo("amqp-1.0");
            assertThat(theirs.body()).isEqualTo(encoded);
            assertThat(theirs.in(Amqp10Format.INSTANCE).body()).isEqualTo(encoded);
        }
    }

    private static final MessageProperties ALL = new MessageProperties(
            "text/plain",
            "gzip",
            FieldTable.of(Map.of("a", "b", "x-c", "d")),
            2,
            98,
            "corr",
            "reply/to",
            "1",
            "urn:uuid:" + ID,
            99L,
            "45",
            "banana",
            "rmq",
            null);

    @Test
    void amqp091PropertiesAreConvertedToAmqp10() {
        org.apache.qpid.proton.message.Message message = delivered(basic(ALL, "body"));
        assertThat(message.isDurable()).isTrue();
        assertThat(message.getPriority()).isEqualTo((short) 98);
        assertThat(message.getTtl()).isEqualTo(1);
        assertThat(message.getMessageId()).isEqualTo(ID);
        assertThat(message.getUserId()).asString(UTF_8).isEqualTo("banana");
        assertThat(message.getAddress()).isNull();
        assertThat(message.getSubject()).isNull();
        assertThat(message.getReplyTo()).isEqualTo("/queues/reply%2Fto");
        assertThat(message.getCorrelationId()).isEqualTo("corr");
        assertThat(message.getContentType()).isEqualTo("text/plain");
        assertThat(message.getContentEncoding()).isEqualTo("gzip");
        assertThat(message.getCreationTime()).isEqualTo(99_000);
        assertThat(message.getGroupId()).isEqualTo("rmq");
        assertThat(message.getApplicationProperties().getValue()).isEqualTo(Map.of("a", "b"));
        assertThat(annotations(message))
                .isEqualTo(Map.of("x-c", "d", "x-basic-type", "45", "x-exchange", "ex", "x-routing-key", "key"));
        assertThat(((Data) message.getBody()).getValue().getArray())
                .asString(UTF_8)
                .isEqualTo("body");
    }

    @Test
    void absentPropertiesStayAbsentInAmqp10() {
        org.apache.qpid.proton.message.Message message = delivered(basic(MessageProperties.NONE, ""));
        assertThat(message.isDurable()).isFalse();
        assertThat(message.getProperties()).isNull();
        assertThat(message.getApplicationProperties()).isNull();
        assertThat(message.getHeader().getPriority()).isNull();
        assertThat(message.getHeader().getTtl()).isNull();
    }

    /**
     * Each case has an encoded AMQP 0-9-1 field value, its AMQP 1.0 value, and its encoding after a round trip if that
     * differs.
     */
    static Stream<Arguments> fields() {
        return Stream.of(
                Arguments.of("56", null, null),
                Arguments.of("7401", true, null),
                Arguments.of("6280", (byte) -128, null),
                Arguments.of("42ff", UnsignedByte.valueOf((byte) 255), null),
                Arguments.of("73fffe", (short) -2, null),
                Arguments.of("75fffe", UnsignedShort.valueOf((short) -2), null),
                Arguments.of("49fffffffe", -2, null),
                Arguments.of("69fffffffe", UnsignedInteger.valueOf(-2), null),
                Arguments.of("6cfffffffffffffffe", -2L, null),
                Arguments.of("4cfffffffffffffffe", -2L, "6cfffffffffffffffe"),
                Arguments.of("6640c00000", 6.0f, null),
                Arguments.of("644014000000000000", 5.0, null),
                Arguments.of("54000000000000000a", new Date(10_000), null),
                Arguments.of("5300000004" + hex("text"), "text", null),
                Arguments.of("5300000001ff", new Binary(new byte[] {-1}), null),
                Arguments.of(
                        "7800000004" + hex("data"), new Binary("data".getBytes(UTF_8)), "5300000004" + hex("data")));
    }

    @ParameterizedTest
    @MethodSource("fields")
    void headersBecomeApplicationPropertiesAndBack(String octets, @Nullable Object value, @Nullable String back) {
        Message message = basic(MessageProperties.ofHeaders(table("016b" + octets)), "body");
        Map<String, Object> expected = new HashMap<>();
        expected.put("k", value);
        org.apache.qpid.proton.message.Message theirs = delivered(message);
        assertThat(theirs.getApplicationProperties().getValue()).isEqualTo(expected);
        assertThat(headers(theirs).replaceAll(".*(?=016b)", "")).startsWith("016b" + (back == null ? octets : back));
    }

    private static FieldTable table(String entries) {
        byte[] bytes = HexFormat.of().parseHex(entries);
        return FieldTable.read(Unpooled.buffer().writeInt(bytes.length).writeBytes(bytes));
    }

    @Test
    void decimalsKeepTheirScale() {
        for (String number : List.of("0.00", "-12.345", "2147483647", "0." + "0".repeat(254) + "1")) {
            FieldTable headers = FieldTable.of(Map.of("price", new BigDecimal(number)));
            Message theirs = basic(MessageProperties.ofHeaders(headers), "").in(Amqp10Format.INSTANCE);
            assertThat(properties(theirs).headers()).isEqualTo(headers);
        }
    }

    @Test
    void listsAndTablesBecomeAnnotationsOrAreLeftOut() {
        Map<Symbol, Object> map = Map.of(Symbol.valueOf("k"), "v");
        org.apache.qpid.proton.message.Message message = delivered(basic(Map.of(
                "list", List.of(1, 2),
                "table", FieldTable.of(Map.of("k", "v")),
                "long", "x".repeat(5_000),
                "x-list", List.of(1L, "two", FieldTable.of(Map.of("k", "v"))),
                "x-exchange", "another",
                "CC", List.of("q1", "q2"),
                "BCC", List.of("secret"))));
        assertThat(message.getApplicationProperties().getValue())
                .isEqualTo(Map.of("long", new Binary("x".repeat(5_000).getBytes(UTF_8))));
        assertThat(annotations(message))
                .containsEntry("x-list", List.of(1L, "two", map))
                .containsEntry("x-cc", List.of("q1", "q2"))
                .hasSize(4);
    }

    @Test
    void aPayloadFalselyMarkedAsAmqp10IsTreatedAsData() {
        MessageProperties properties = new MessageProperties(
                null, null, null, null, null, null, null, null, null, null, "amqp-1.0", null, null, null);
        for (String body : List.of("", "no section", "\0\123\164")) {
            Message theirs = basic(properties, body).in(Amqp10Format.INSTANCE);
            assertThat(theirs.payload()).asString(UTF_8).isEqualTo(body);
            assertThat(properties(theirs).type()).isEqualTo("amqp-1.0");
        }
    }
}
