package io.jumpmq.session.amqp10.message;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageFormat;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.request.Receipt;
import io.jumpmq.session.amqp10.types.ListFields;
import io.jumpmq.session.amqp10.types.MapSection;
import io.jumpmq.session.amqp10.types.TypeCode;
import io.jumpmq.session.amqp10.types.ValueWriter;
import io.jumpmq.session.amqp10.types.Values;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.MessageProperties;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The AMQP 1.0 message format (part 3, section 3.2). The sections before the body form an {@link Amqp10Header}; the
 * body sections and the footer form the body. The bare message, from the properties section on, is delivered byte for
 * byte as it was published.
 */
public final class Amqp10Format implements MessageFormat {
    public static final Amqp10Format INSTANCE = new Amqp10Format();

    /**
     * The most bytes that the header and message-annotations sections need beyond the annotations' names and values.
     */
    private static final int FRAME = 192;

    /** Stands for a missing body type or a missing position. */
    private static final int NONE = -1;

    private static final byte[] NOTHING = {};

    private Amqp10Format() {}

    /**
     * A published message, split into header and body.
     *
     * @param to the address for a link without a target; null if absent
     * @param subject the routing key for a link whose address has none; null if absent
     * @param userId the user id that the publisher claims; null if absent
     */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    public record Published(
            MessageHeader header,
            byte[] body,
            @Nullable String to,
            @Nullable String subject,
            @Nullable String userId) {}

    /**
     * Parses and validates a published message.
     *
     * @throws AmqpException SYNTAX_ERROR if it is malformed
     */
    public static Published read(ByteBuf encoded) {
        try {
            return read(encoded, new Sections(encoded));
        } catch (IndexOutOfBoundsException e) {
            throw Values.malformed("truncated message section");
        }
    }

    private static Published read(ByteBuf encoded, Sections sections) {
        Boolean durable = null;
        Long priority = null;
        Long timeToLive = null;
        if (sections.is(Sections.HEADER)) {
            ListFields fields = new ListFields(sections.in());
            durable = fields.truth();
            priority = fields.unsigned(0xff);
            timeToLive = fields.unsigned(TimeToLive.MAX);
            fields.truth(); // Skip first-acquirer and delivery-count, which the broker sets itself.
            fields.unsigned(Long.MAX_VALUE);
            fields.end();
            sections.next();
        }
        if (sections.is(Sections.DELIVERY_ANNOTATIONS)) {
            sections.skip(); // Delivery annotations are meant only for the next hop, this broker.
        }
        int kept = sections.start();
        int annotationsMap = NONE;
        if (sections.is(Sections.MESSAGE_ANNOTATIONS)) {
            annotationsMap = sections.in().readerIndex();
            sections.checkMap();
        }
        byte[] rewritten = NOTHING;
        if (durable == null) {
            kept = sections.start();
            rewritten = BrokerAnnotations.durableOmitted(
                    annotationsMap == NONE ? null : encoded.slice(annotationsMap, kept - annotationsMap));
        }
        PropertiesSection properties = PropertiesSection.NONE;
        if (sections.is(Sections.PROPERTIES)) {
            properties = PropertiesSection.read(sections.in());
            sections.next();
        }
        if (sections.is(Sections.APPLICATION_PROPERTIES)) {
            sections.checkMap();
        }
        int body = sections.start();
        boolean persistent = !Boolean.FALSE.equals(durable); // Only an explicit false makes the message transient.
        ByteBuf header =
                Amqp10Header.begin(persistent, priority, timeToLive, sections.body(), rewritten.length + body - kept);
        header.writeBytes(rewritten).writeBytes(encoded, kept, body - kept);
        byte[] userId = properties.userId();
        return new Published(
                new Amqp10Header(header.array()),
                ByteBufUtil.getBytes(encoded, body, encoded.writerIndex() - body),
                properties.to(),
                properties.subject(),
                userId == null ? null : new String(userId, UTF_8));
    }

    /** Encodes a message of this format for its first delivery. */
    public static ByteBuffer encode(Message message) {
        return beforeBody(message, 0, 0, new MapSection(), false, message.body().length)
                .writeBytes(message.body())
                .nioBuffer();
    }

    /** Like {@link #encode}, but without the body, which the caller sends unchanged. */
    public static byte[] encodeBeforeBody(Message message) {
        return ByteBufUtil.getBytes(beforeBody(message, 0, 0, new MapSection(), false, 0));
    }

    /**
     * Like {@link #encodeBeforeBody(Message)}, for a redelivery or a delivery with a receipt.
     *
     * @param counts whether to add the annotations with the delivery counts to a redelivery
     */
    public static byte[] encodeBeforeBody(
            Message message, Delivery delivery, boolean counts, RetrySettings retry, @Nullable Receipt receipt) {
        MapSection annotations = new MapSection();
        if (receipt != null) {
            ValueWriter.text(annotations.symbol(Receipt.HEADER), receipt.encoded());
        }
        if (counts && delivery.redelivered()) {
            annotations
                    .symbol(BrokerAnnotations.ACQUIRED_COUNT)
                    .writeByte(TypeCode.LONG)
                    .writeLong(delivery.returns());
            Long count = delivery.reportedCount(retry);
            if (count != null) {
                annotations
                        .symbol(BrokerAnnotations.DELIVERY_COUNT)
                        .writeByte(TypeCode.LONG)
                        .writeLong(count);
            }
        }
        return ByteBufUtil.getBytes(beforeBody(
                message, delivery.acquiredCount(), delivery.deliveryCount(), annotations, receipt != null, 0));
    }

    private static ByteBuf beforeBody(
            Message message,
            int acquiredCount,
            int deliveryCount,
            MapSection annotations,
            boolean hasReceipt,
            int room) {
        Amqp10Header header = (Amqp10Header) message.header();
        ValueWriter.string(annotations.symbol(BrokerAnnotations.EXCHANGE), message.exchange());
        ValueWriter.text(annotations.symbol(BrokerAnnotations.ROUTING_KEY), message.routingKey());
        ByteBuf out = Unpooled.buffer(
                FRAME + message.exchange().length() + message.routingKey().length + header.encoded().length + room);
        header.write(acquiredCount == 0, deliveryCount, annotations, hasReceipt, out);
        return out;
    }

    @Override
    public int number() {
        return 1;
    }

    @Override
    public MessageHeader header(byte[] encoded) {
        return new Amqp10Header(encoded);
    }

    @Override
    public Message message(String exchange, byte[] routingKey, MessageProperties properties, byte[] payload) {
        String type = properties.type();
        int body = Amqp10Header.ENCODED_BODY.equals(type) ? bodyOf(payload) : NONE;
        return body == NONE
                ? new Message(exchange, routingKey, Amqp10Header.of(properties, type, Sections.DATA), data(payload))
                : new Message(exchange, routingKey, Amqp10Header.of(properties, null, body), payload);
    }

    /** The type of body section that these bytes encode; NONE if they are not a valid body. */
    private static int bodyOf(byte[] bytes) {
        try {
            return new Sections(bytes, 0).body();
        } catch (AmqpException | IndexOutOfBoundsException e) {
            return NONE;
        }
    }

    private static byte[] data(byte[] payload) {
        ByteBuf out = Unpooled.buffer(payload.length + Long.BYTES);
        ValueWriter.section(out, Sections.DATA);
        ValueWriter.binary(out, payload);
        return ByteBufUtil.getBytes(out);
    }

    /**
     * Returns the concatenated contents of the data sections. Any other type of body is returned in its encoded form.
     */
    @Override
    public byte[] payload(byte[] body) {
        Sections sections = new Sections(body, 0);
        if (!sections.is(Sections.DATA)) {
            return body;
        }
        ByteBuf out = Unpooled.buffer(body.length);
        while (sections.is(Sections.DATA)) {
            ByteBuf in = sections.in();
            out.writeBytes(in, Values.length(in, Values.type(in)));
            sections.next();
        }
        return ByteBufUtil.getBytes(out);
    }
}
