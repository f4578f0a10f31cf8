package io.jumpmq.session.amqp091;

import io.jumpmq.amqp.EncodedProperties;
import io.jumpmq.amqp.FrameReader;
import io.jumpmq.amqp.FrameWriter;
import io.jumpmq.amqp.Method;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.request.Receipt;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ReplyCode;
import io.jumpmq.value.ShortString;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Writes a channel's methods that carry a message. It encodes them directly, because a routing key need not be valid
 * UTF-8.
 */
final class ContentWriter {
    /** The fixed size of basic.deliver: the method id, the delivery tag, a flag and the lengths of three names. */
    private static final int FIXED_DELIVERY = 16;

    /** The space reserved for a method frame that carries an exchange name and a routing key. */
    private static final int NAME_AND_KEY = 640;

    private final int number;
    private final OpenConnection connection;
    private final boolean isForPyAmqp;

    ContentWriter(int number, OpenConnection connection) {
        this.number = number;
        this.connection = connection;
        this.isForPyAmqp = connection.client().isPyAmqp();
    }

    /**
     * Writes basic.deliver. The message must be in the AMQP 0-9-1 format; {@code properties} are sent in place of its
     * own.
     */
    void deliver(
            byte[] consumerTag, long tag, boolean redelivered, byte[] exchange, Message message, byte[] properties) {
        byte[] key = message.routingKey();
        int method = FIXED_DELIVERY + consumerTag.length + exchange.length + key.length;
        ByteBuffer out = claim(FrameReader.OVERHEAD + method + headLength(properties, message.body()));
        FrameWriter.begin(out, FrameReader.METHOD, number, method);
        out.putInt(Method.BasicDeliver.ID);
        out.put((byte) consumerTag.length).put(consumerTag);
        out.putLong(tag).put((byte) (redelivered ? 1 : 0));
        out.put((byte) exchange.length).put(exchange);
        out.put((byte) key.length).put(key);
        FrameWriter.end(out);
        content(out, inClientsTypes(properties), message.body());
    }

    void getOk(long tag, Delivery delivery, int left, QueueRecord queue, @Nullable Receipt receipt) {
        Message message = delivery.message().in(BasicFormat.INSTANCE);
        ByteBuf out = connection.reserve(NAME_AND_KEY);
        int start = FrameWriter.begin(out, FrameReader.METHOD, number);
        out.writeInt(Method.BasicGetOk.ID);
        out.writeLong(tag);
        out.writeBoolean(delivery.redelivered());
        ShortString.write(out, message.exchange());
        writeShort(out, message.routingKey());
        out.writeInt(left);
        FrameWriter.end(out, start);
        content(
                inClientsTypes(DeliveredProperties.of(message, delivery, queue, receipt, connection.frameMax())),
                message.body());
    }

    /** The result has the same length. */
    @SuppressWarnings("ReferenceEquality") // Equal tables may differ in their types.
    private byte[] inClientsTypes(byte[] properties) {
        if (!isForPyAmqp) {
            return properties;
        }
        FieldTable standard = EncodedProperties.headers(properties);
        FieldTable headers = standard.withPyAmqpTypes();
        return headers == standard ? properties : EncodedProperties.withHeaders(properties, headers);
    }

    void giveBack(Message message, String why) {
        ByteBuf out = connection.reserve(NAME_AND_KEY);
        int start = FrameWriter.begin(out, FrameReader.METHOD, number);
        out.writeInt(Method.BasicReturn.ID);
        out.writeShort(ReplyCode.NO_ROUTE.code());
        ShortString.write(out, why);
        ShortString.write(out, message.exchange());
        writeShort(out, message.routingKey());
        FrameWriter.end(out, start);
        content(message.header().encoded(), message.body());
    }

    private void content(byte[] properties, byte[] body) {
        content(claim(headLength(properties, body)), properties, body);
    }

    /** The length of the header frame and the first body frame. */
    private int headLength(byte[] properties, byte[] body) {
        int first = Math.min(body.length, FrameWriter.payloadMax(connection.frameMax()));
        return FrameWriter.headerLength(properties) + (first == 0 ? 0 : FrameReader.OVERHEAD + first);
    }

    /**
     * Writes the header frame and the first body frame into {@code head}. Each further body frame gets its own output
     * space, because the allocator does not pool large buffers.
     */
    private void content(ByteBuffer head, byte[] properties, byte[] body) {
        FrameWriter.header(head, number, properties, body.length);
        int max = FrameWriter.payloadMax(connection.frameMax());
        int from = 0;
        while (from < body.length) {
            int length = Math.min(max, body.length - from);
            FrameWriter.body(from == 0 ? head : claim(FrameReader.OVERHEAD + length), number, body, from, length);
            from += length;
        }
    }

    private ByteBuffer claim(int length) {
        return FrameWriter.claim(connection.reserve(length), length);
    }

    private static void writeShort(ByteBuf out, byte[] bytes) {
        out.writeByte(bytes.length);
        out.writeBytes(bytes);
    }
}
