package io.jumpmq.session.amqp10.message;

import static io.jumpmq.session.amqp10.message.TestMessages.ID;
import static io.jumpmq.session.amqp10.message.TestMessages.NOW;
import static io.jumpmq.session.amqp10.message.TestMessages.annotations;
import static io.jumpmq.session.amqp10.message.TestMessages.data;
import static io.jumpmq.session.amqp10.message.TestMessages.delivered;
import static io.jumpmq.session.amqp10.message.TestMessages.encoded;
import static io.jumpmq.session.amqp10.message.TestMessages.full;
import static io.jumpmq.session.amqp10.message.TestMessages.properties;
import static io.jumpmq.session.amqp10.message.TestMessages.proton;
import static io.jumpmq.session.amqp10.message.TestMessages.published;
import static io.jumpmq.session.amqp10.message.TestMessages.read;
import static io.jumpmq.session.amqp10.message.TestMessages.sent;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.forward.DeadLetter;
import io.jumpmq.broker.queue.stored.DeathReason;
import io.jumpmq.session.amqp10.types.Values;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.LongString;
import io.jumpmq.value.ReplyCode;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.apache.qpid.proton.Proton;
import org.apache.qpid.proton.amqp.Binary;
import org.apache.qpid.proton.amqp.Symbol;
import org.apache.qpid.proton.amqp.messaging.ApplicationProperties;
import org.apache.qpid.proton.amqp.messaging.MessageAnnotations;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Reading, validating, routing and delivering AMQP 1.0 messages. */
class Amqp10FormatTest {
    @Test
    void theBareMessageIsDeliveredByteForByte() {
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
    void theFieldsThatTheBrokerUsesAreRead() {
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
    void omittedMessageFieldsGetTheirDefaultValues() {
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
    void durableIsDeliveredAsSentAndOnlyAnExplicitFalseMakesAMessageTransient(
            String what, String header, boolean stored, int deliveryMode) {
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
    void aDeliveryCarriesItsExchangeRoutingKeyAndDeliveryCount() {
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

    @Test
    void sectionsMayBeNamedByTheirSymbols() {
        // A header section with durable = true, and a data section with "hi". Both have symbolic descriptors.
        byte[] bytes = HexFormat.of()
                .parseHex("00a310" + HexFormat.of().formatHex("amqp:header:list".getBytes(UTF_8)) + "c0020141"
                        + "00a310" + HexFormat.of().formatHex("amqp:data:binary".getBytes(UTF_8)) + "a0026869");
        Message message = published(bytes);
        assertThat(message.header().persistent()).isTrue();
        assertThat(message.payload()).asString(UTF_8).isEqualTo("hi");
    }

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

    /** Each row has a message's octets and the expected error. */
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
    void aMalformedMessageIsRefused(String hex, String why) {
        assertThatThrownBy(() -> read(HexFormat.of().parseHex(hex)))
                .hasMessage(why)
                .isInstanceOfSatisfying(
                        AmqpException.class, e -> assertThat(e.reply()).isEqualTo(ReplyCode.SYNTAX_ERROR));
    }

    /**
     * A million levels of lists, of described types or of their descriptors; and an array of four billion zero-width
     * items.
     */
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
    void aSectionWithTooManyValuesIsRefused() {
        // Message annotations whose one entry is a list of 200,000 nulls.
        String annotations = "005372d1%08x00000002a30178d0%08x%08x".formatted(200_016, 200_004, 200_000);
        byte[] message = HexFormat.of().parseHex(annotations + "40".repeat(200_000) + "005375a000");

        assertThatThrownBy(() -> published(message)).hasMessageContaining("more than 131072 values");
    }

    @Test
    void nestingWithinTheLimitIsRead() {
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
