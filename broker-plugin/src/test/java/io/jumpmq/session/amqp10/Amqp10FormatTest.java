package io.jumpmq.session.amqp10;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.DeadLetter;
import io.jumpmq.broker.queue.DeathReason;
import io.jumpmq.broker.queue.Delivery;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.LongString;
import io.jumpmq.value.MessageProperties;
import io.jumpmq.value.ReplyCode;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Date;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.qpid.proton.Proton;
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
import org.apache.qpid.proton.amqp.messaging.DeliveryAnnotations;
import org.apache.qpid.proton.amqp.messaging.Footer;
import org.apache.qpid.proton.amqp.messaging.MessageAnnotations;
import org.apache.qpid.proton.amqp.messaging.Section;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Messages from clients of one protocol to those of the other. Proton writes and reads the side of AMQP 1.0. */
@SuppressWarnings("JavaUtilDate") // Proton has no other timestamps.
class Amqp10FormatTest {
    private static final UUID ID = UUID.fromString("58b867b0-8151-1f56-1bd4-73229807fd60");

    private static org.apache.qpid.proton.message.Message proton(Section body) {
        org.apache.qpid.proton.message.Message message = Proton.message();
        message.setBody(body);
        return message;
    }

    private static Data data(String text) {
        return new Data(new Binary(text.getBytes(UTF_8)));
    }

    private static byte[] encoded(org.apache.qpid.proton.message.Message message) {
        byte[] bytes = new byte[100_000];
        return Arrays.copyOf(bytes, message.encode(bytes, 0, bytes.length));
    }

    static Amqp10Format.Published read(byte[] encoded) {
        return Amqp10Format.read(Unpooled.wrappedBuffer(encoded));
    }

    private static Message published(byte[] encoded) {
        Amqp10Format.Published published = read(encoded);
        return new Message("ex", "key".getBytes(UTF_8), published.header(), published.body());
    }

    private static Message published(org.apache.qpid.proton.message.Message message) {
        return published(encoded(message));
    }

    private static Message basic(MessageProperties properties, String body) {
        return BasicFormat.INSTANCE.message("ex", "key".getBytes(UTF_8), properties, body.getBytes(UTF_8));
    }

    private static Message basic(Map<String, ?> headers) {
        return basic(MessageProperties.ofHeaders(FieldTable.of(headers)), "body");
    }

    /** What a client of AMQP 1.0 is sent. */
    static byte[] sent(Message message, boolean firstAcquirer, int deliveryCount) {
        Delivery delivery = new Delivery(message, 0, 1, firstAcquirer ? 0 : 1, deliveryCount);
        return Unpooled.wrappedBuffer(Amqp10Format.encodeBeforeBody(message, delivery, false), message.body())
                .copy()
                .array();
    }

    /** The same, decoded. */
    private static org.apache.qpid.proton.message.Message delivered(Message message) {
        byte[] bytes = sent(message.in(Amqp10Format.INSTANCE), true, 0);
        org.apache.qpid.proton.message.Message decoded = Proton.message();
        decoded.decode(bytes, 0, bytes.length);
        return decoded;
    }

    /** What a client of AMQP 0-9-1 is sent. */
    private static MessageProperties properties(Message message) {
        return message.in(BasicFormat.INSTANCE).header().properties();
    }

    // Within AMQP 1.0.

    private static org.apache.qpid.proton.message.Message full() {
        org.apache.qpid.proton.message.Message message = proton(data("body"));
        message.setDurable(true);
        message.setPriority((short) 3);
        message.setTtl(20_000);
        message.setDeliveryAnnotations(new DeliveryAnnotations(Map.of(Symbol.valueOf("x-hop"), 1)));
        message.setMessageAnnotations(new MessageAnnotations(Map.of(Symbol.valueOf("x-mine"), 1)));
        message.setMessageId(ID);
        message.setUserId("guest".getBytes(UTF_8));
        message.setAddress("/queues/q");
        message.setSubject("subject");
        message.setReplyTo("/queues/an%20answer");
        message.setCorrelationId(UnsignedLong.valueOf(7));
        message.setContentType("text/plain");
        message.setContentEncoding("gzip");
        message.setExpiryTime(99);
        message.setCreationTime(10_999);
        message.setGroupId("app");
        message.setGroupSequence(5);
        message.setReplyToGroupId("others");
        message.setApplicationProperties(new ApplicationProperties(Map.of("color", "red")));
        message.setFooter(new Footer(Map.of(Symbol.valueOf("x-sum"), 1)));
        return message;
    }

    @Test
    void theBareMessageLeavesByteForByte() {
        org.apache.qpid.proton.message.Message message = full();
        byte[] came = encoded(message);
        message.setHeader(null);
        message.setDeliveryAnnotations(null);
        message.setMessageAnnotations(null);
        byte[] bare = encoded(message);
        byte[] leaves = sent(published(came), true, 0);
        assertThat(Arrays.copyOfRange(leaves, leaves.length - bare.length, leaves.length))
                .isEqualTo(bare);
    }

    @Test
    void whatIsForTheBrokerIsRead() {
        Amqp10Format.Published published = read(encoded(full()));
        assertThat(published.to()).isEqualTo("/queues/q");
        assertThat(published.subject()).isEqualTo("subject");
        assertThat(published.userId()).isEqualTo("guest");
        MessageHeader header = published.header();
        assertThat(header.persistent()).isTrue();
        assertThat(header.priority()).isEqualTo(3);
        assertThat(header.expirationMillis()).isEqualTo(20_000);
        assertThat(header.mayHaveCopies()).isFalse();
        assertThat(header.timestamp()).isEqualTo(10);
    }

    @Test
    void whatAMessageDoesNotSayHasTheDefaults() {
        Amqp10Format.Published published = read(encoded(proton(data(""))));
        assertThat(published.to()).isNull();
        assertThat(published.subject()).isNull();
        assertThat(published.userId()).isNull();
        MessageHeader header = published.header();
        assertThat(header.persistent()).isTrue();
        assertThat(header.priority()).isZero();
        assertThat(header.expirationMillis()).isEqualTo(MessageHeader.NEVER);
        assertThat(header.mayHaveCopies()).isFalse();
        assertThat(header.timestamp()).isNull();
        assertThat(header.messageId()).isNull();
        assertThat(header.headers()).isEqualTo(FieldTable.EMPTY);
    }

    @ParameterizedTest
    @CsvSource({
        "no header, '', true, 1",
        "an empty one, 00537045, true, 1",
        "one without the field, 005370c00402405003, true, 1",
        "annotations alone, 005372c10702a303782d6141, true, 1",
        "durable, 005370c0020141, true, 2",
        "not durable, 005370c0020142, false, 1",
    })
    void durableIsDeliveredAsSentAndOnlyFalseIsNotStored(String what, String header, boolean stored, int deliveryMode) {
        Message sent = published(HexFormat.of().parseHex(header + "005375a000"));
        expectDurability(sent, stored, deliveryMode);
        MessageHeader reread = Amqp10Format.INSTANCE.header(sent.header().encoded());
        expectDurability(new Message("ex", sent.routingKey(), reread, sent.body()), stored, deliveryMode);
        Message letter = DeadLetter.of(sent, DeathReason.EXPIRED, "q", "dlx", null, 0, NOW)
                .message();
        expectDurability(letter, stored, deliveryMode);
        assertThat(annotations(delivered(sent)).keySet()).isSubsetOf("x-exchange", "x-routing-key", "x-a");
        assertThat(sent.headers().keySet()).isSubsetOf("x-a").hasSize(header.startsWith("005372") ? 1 : 0);
    }

    private static void expectDurability(Message message, boolean stored, int deliveryMode) {
        assertThat(message.header().persistent()).isEqualTo(stored);
        assertThat(delivered(message).isDurable()).isEqualTo(deliveryMode == 2);
        assertThat(properties(message).deliveryMode()).isEqualTo(deliveryMode);
    }

    @Test
    void aClientIsToldWhereItWasPublishedAndHowOftenItCameBack() {
        org.apache.qpid.proton.message.Message message = full();
        message.setMessageAnnotations(new MessageAnnotations(
                Map.of(Symbol.valueOf("x-mine"), 1, Symbol.valueOf("x-exchange"), "where it was before")));
        byte[] bytes = sent(published(message), false, 3);
        org.apache.qpid.proton.message.Message delivered = Proton.message();
        delivered.decode(bytes, 0, bytes.length);
        assertThat(delivered.isDurable()).isTrue();
        assertThat(delivered.getPriority()).isEqualTo((short) 3);
        assertThat(delivered.getTtl()).isEqualTo(20_000);
        assertThat(delivered.isFirstAcquirer()).isFalse();
        assertThat(delivered.getDeliveryCount()).isEqualTo(3);
        assertThat(delivered.getDeliveryAnnotations()).isNull();
        assertThat(annotations(delivered)).isEqualTo(Map.of("x-mine", 1, "x-exchange", "ex", "x-routing-key", "key"));
    }

    private static Map<String, Object> annotations(org.apache.qpid.proton.message.Message message) {
        Map<String, Object> annotations = new HashMap<>();
        message.getMessageAnnotations().getValue().forEach((name, value) -> annotations.put(name.toString(), value));
        return annotations;
    }

    @Test
    void sectionsMayBeNamedByTheirSymbols() {
        // amqp:data:binary and amqp:header:list, true
        byte[] bytes = HexFormat.of()
                .parseHex("00a310" + HexFormat.of().formatHex("amqp:header:list".getBytes(UTF_8)) + "c0020141"
                        + "00a310" + HexFormat.of().formatHex("amqp:data:binary".getBytes(UTF_8)) + "a0026869");
        Message message = published(bytes);
        assertThat(message.header().persistent()).isTrue();
        assertThat(message.payload()).asString(UTF_8).isEqualTo("hi");
    }

    // From 1.0 to 0-9-1.

    @Test
    void propertiesBecomeThoseOfAmqp091() {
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

    /** A value of AMQP 1.0, and the octets that it is in a table of 0-9-1. */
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
    void whatAmqp091CannotHoldIsLeftOut() {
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
    void applicationPropertiesCalledCcAndBccAreData() {
        Map<String, Object> sent = Map.of("CC", "a@example.org", "BCC", "b@example.org", "x-ccy", "EUR");
        org.apache.qpid.proton.message.Message source = proton(data("body"));
        source.setApplicationProperties(new ApplicationProperties(sent));
        Message message = published(source);
        assertThat(VirtualHost.copies(message)).isEmpty();
        assertThat(properties(message).headers()).isEqualTo(FieldTable.of(sent));
        Message letter = DeadLetter.of(message, DeathReason.EXPIRED, "q", "dlx", "own", 0, NOW)
                .message();
        assertThat(letter.headers()).containsAllEntriesOf(sent);

        source.setMessageAnnotations(new MessageAnnotations(Map.of(Symbol.valueOf("x-cc"), List.of("copy"))));
        assertThat(VirtualHost.copies(published(source))).containsExactly("copy".getBytes(UTF_8));
    }

    @Test
    void anIdThatIsNoShortTextBecomesAHeader() {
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
    void aBodyOfDataIsItsBytesAndAnyOtherIsEncoded() {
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

    // From 0-9-1 to 1.0.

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
    void propertiesBecomeThoseOfAmqp10() {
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
    void whatIsNotSaidIsNotSaidThereEither() {
        org.apache.qpid.proton.message.Message message = delivered(basic(MessageProperties.NONE, ""));
        assertThat(message.isDurable()).isFalse();
        assertThat(message.getProperties()).isNull();
        assertThat(message.getApplicationProperties()).isNull();
        assertThat(message.getHeader().getPriority()).isNull();
        assertThat(message.getHeader().getTtl()).isNull();
    }

    /** A value in a table of 0-9-1 and what it is in AMQP 1.0; those that come back otherwise with what they are then. */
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
    void decimalsKeepTheirPlaces() {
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
    void aPayloadThatOnlySaysToBeEncodedIsData() {
        MessageProperties properties = new MessageProperties(
                null, null, null, null, null, null, null, null, null, null, "amqp-1.0", null, null, null);
        for (String body : List.of("", "no section", "\0\123\164")) {
            Message theirs = basic(properties, body).in(Amqp10Format.INSTANCE);
            assertThat(theirs.payload()).asString(UTF_8).isEqualTo(body);
            assertThat(properties(theirs).type()).isEqualTo("amqp-1.0");
        }
    }

    // Routing.

    @Test
    void routingFindsApplicationPropertiesThenAnnotationsAndIdsOfAllTypes() {
        org.apache.qpid.proton.message.Message source = full();
        source.setApplicationProperties(new ApplicationProperties(Map.of("color", "red", "x-both", "application")));
        source.setMessageAnnotations(
                new MessageAnnotations(Map.of(Symbol.valueOf("x-both"), "annotation", Symbol.valueOf("x-one"), 1L)));
        Message message = published(source);
        assertThat(message.header("color")).isEqualTo("red");
        assertThat(message.header("x-both")).isEqualTo("application");
        assertThat(message.header("x-one")).isEqualTo(1L);
        assertThat(message.header("none")).isNull();
        assertThat(message.headers()).isEqualTo(Map.of("color", "red", "x-both", "application", "x-one", 1L));
        assertThat(message.messageId()).isEqualTo("urn:uuid:" + ID);
        assertThat(message.correlationId()).isEqualTo("7");
        assertThat(message.timestamp()).isEqualTo(10);
        source.setMessageId(new Binary(new byte[] {'a', -1}));
        assertThat(published(source).messageId()).isEqualTo("a\u00ff");
    }

    // Death.

    private static final long NOW = 1_700_000_000_123L;

    @Test
    void aDeadLetterHasTheSameBareMessageAndTellsItsDeaths() {
        byte[] came = encoded(full());
        Message dead = published(came);
        Message first = DeadLetter.of(dead, DeathReason.EXPIRED, "q1", "dlx", null, 0, NOW)
                .message();
        Message letter = DeadLetter.of(first, DeathReason.REJECTED, "q2", "dlx", "other", 0, NOW + 5_000)
                .message();
        assertThat(letter.header().expirationMillis()).isEqualTo(MessageHeader.NEVER);
        assertThat(letter.header().persistent()).isTrue();
        assertThat(letter.header().priority()).isEqualTo(3);
        assertThat(letter.body()).isSameAs(dead.body());

        org.apache.qpid.proton.message.Message theirs = delivered(letter);
        assertThat(theirs.getApplicationProperties().getValue()).isEqualTo(Map.of("color", "red"));
        assertThat(theirs.getGroupSequence()).isEqualTo(5);
        Map<String, Object> annotations = annotations(theirs);
        assertThat(annotations)
                .containsEntry("x-mine", 1)
                .containsEntry("x-first-death-queue", "q1")
                .containsEntry("x-first-death-reason", "expired")
                .containsEntry("x-first-death-exchange", "ex");
        Map<?, ?>[] deaths = (Map<?, ?>[]) annotations.get("x-opt-deaths");
        assertThat(deaths).hasSize(2);
        assertThat(deaths[0].get(Symbol.valueOf("queue"))).isEqualTo("q2");
        assertThat(deaths[0].get(Symbol.valueOf("last-time"))).isEqualTo(new Date(NOW + 5_000));
        assertThat(deaths[0].containsKey(Symbol.valueOf("ttl"))).isFalse();
        Map<Symbol, Object> second = new HashMap<>();
        deaths[1].forEach((key, value) -> second.put((Symbol) key, value));
        assertThat((String[]) second.remove(Symbol.valueOf("routing-keys"))).containsExactly("key");
        Date seconds = new Date(NOW / 1000 * 1000);
        assertThat(second)
                .isEqualTo(Map.of(
                        Symbol.valueOf("queue"),
                        "q1",
                        Symbol.valueOf("reason"),
                        Symbol.valueOf("expired"),
                        Symbol.valueOf("count"),
                        UnsignedLong.valueOf(1),
                        Symbol.valueOf("first-time"),
                        seconds,
                        Symbol.valueOf("last-time"),
                        seconds,
                        Symbol.valueOf("exchange"),
                        "ex",
                        Symbol.valueOf("ttl"),
                        UnsignedInteger.valueOf(20_000)));
    }

    @Test
    void deathsAreTheSameInBothProtocols() {
        FieldTable death = FieldTable.of(Map.of(
                "count", 2L,
                "reason", "expired",
                "queue", "q",
                "time", Instant.ofEpochSecond(1_700_000_000),
                "exchange", "ex",
                "routing-keys", List.of("a", "b"),
                "original-expiration", "500"));
        Message died = basic(Map.of("x-death", List.of(death)));
        Message theirs = died.in(Amqp10Format.INSTANCE);
        assertThat(properties(theirs).headers()).isEqualTo(died.header().headers());
        // A queue that a message has died in is known again in either format, until a client publishes it anew.
        Message dead = DeadLetter.of(died, DeathReason.EXPIRED, "q", "x", null, 0, NOW)
                .message()
                .in(Amqp10Format.INSTANCE);
        DeadLetter twice = DeadLetter.of(dead, DeathReason.EXPIRED, "q2", "x", null, 0, NOW);
        assertThat(DeadLetter.of(twice.message(), DeathReason.EXPIRED, "q3", "x", null, 0, NOW)
                        .closesCycle("q"))
                .isTrue();
        assertThat(DeadLetter.of(DeadLetter.forClients(dead), DeathReason.EXPIRED, "q2", "x", null, 0, NOW)
                        .closesCycle("q"))
                .isFalse();
    }

    @Test
    void aDeadLetterWithAKeyOfItsOwnHasNoCopies() {
        Message dead = basic(Map.of("CC", List.of("copy"))).in(Amqp10Format.INSTANCE);
        assertThat(dead.headers()).containsOnlyKeys("CC");
        assertThat(DeadLetter.of(dead, DeathReason.EXPIRED, "q", "dlx", null, 0, NOW)
                        .message()
                        .headers())
                .containsKey("CC");
        assertThat(DeadLetter.of(dead, DeathReason.EXPIRED, "q", "dlx", "own", 0, NOW)
                        .message()
                        .headers())
                .doesNotContainKey("CC");
    }

    // Mistakes.

    /** Octets, and what is wrong with them. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            00                                      | truncated message section
            41                                      | expected a message section
            005379a00100                            | unknown message section
            005370c00101                            | truncated message section
            005370c0020141                          | message has no body
            005375a0050000                          | value length 6 exceeds the 3 bytes remaining
            005375a10161                            | the body's type does not match its section
            005375a000005370c0020141                | unexpected section after the body
            005375a000005378c10100005375a000        | unexpected section after the body
            005374c10100005374c10100005375a000      | expected a body section
            005374c10301a10161005375a000            | a map has a key without a value
            005374c10502a101ff40005375a000          | invalid UTF-8 in a string
            005374c10502a101613f005375a000          | expected a value, got type code 0x3f
            005374c10602a101614040005375a000        | a collection's size does not match its items
            005374c00100005375a000                  | expected a map in this section
            005370c10100005375a000                  | expected a list in this section
            005370c003015700005375a000              | expected a boolean, got type code 0x57
            005370c0060240700000012c005375a000      | number exceeds the maximum of 255
            005370c003014040005375a000              | too many fields in a section
            005373c003015400005375a000              | expected an unsigned integer, got type code 0x54
            """)
    void whatIsNoMessageIsRefused(String hex, String why) {
        assertThatThrownBy(() -> read(HexFormat.of().parseHex(hex)))
                .hasMessage(why)
                .isInstanceOfSatisfying(
                        AmqpException.class, e -> assertThat(e.reply()).isEqualTo(ReplyCode.SYNTAX_ERROR));
    }

    /** A million levels: of lists, of descriptions, of descriptions' descriptions; and four billion items that take no room. */
    @ParameterizedTest
    @ValueSource(strings = {"list", "described", "descriptors", "array"})
    void hostileNestingIsRefusedAtOnce(String kind) {
        ByteBuf value = Unpooled.buffer();
        switch (kind) {
            case "list" -> {
                int levels = 1_000_000;
                for (int i = 0; i < levels; i++) {
                    value.writeByte(0xd0).writeInt(4 + 9 * (levels - i - 1) + 1).writeInt(1);
                }
                value.writeByte(0x40);
            }
            case "described" -> {
                for (int i = 0; i < 1_000_000; i++) {
                    value.writeByte(0).writeByte(0x40);
                }
                value.writeByte(0x3f);
            }
            case "descriptors" -> value.writeZero(1_000_000);
            default -> value.writeByte(0xf0).writeInt(5).writeInt(-1).writeByte(0x40);
        }
        ByteBuf message = Unpooled.buffer();
        message.writeBytes(HexFormat.of().parseHex("005374d1")).writeInt(4 + 3 + value.readableBytes());
        message.writeInt(2).writeBytes(HexFormat.of().parseHex("a10161")).writeBytes(value);
        message.writeBytes(HexFormat.of().parseHex("005375a000"));
        byte[] bytes = ByteBufUtil.getBytes(message);
        assertThatThrownBy(() -> read(bytes)).isInstanceOf(AmqpException.class);
    }

    @Test
    void whatIsNotTooDeepIsRead() {
        Object nested = "deep";
        for (int i = 1; i < Values.MAX_DEPTH - 1; i++) {
            nested = List.of(nested);
        }
        org.apache.qpid.proton.message.Message message = proton(data(""));
        message.setMessageAnnotations(new MessageAnnotations(Map.of(Symbol.valueOf("x-deep"), nested)));
        Object found = published(message).header().header("x-deep");
        List<Object> levels = new ArrayList<>();
        while (found instanceof List<?> list) {
            levels.add(found);
            found = list.get(0);
        }
        assertThat(levels).hasSize(Values.MAX_DEPTH - 2);
        assertThat(found).isEqualTo(new LongString("deep".getBytes(UTF_8)));
    }
}
