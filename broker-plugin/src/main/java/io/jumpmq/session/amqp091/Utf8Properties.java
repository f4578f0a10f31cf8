package io.jumpmq.session.amqp091;

import io.jumpmq.amqp.PropertiesCodec;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ShortString;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;

/**
 * Percent-encodes the properties and header names of a shovelled message that are not UTF-8, such as a binary correlation id.
 * RabbitMQ delivers them, but the destination may accept only text. Values that differ stay different, so that
 * deduplication discards no message because of the encoding.
 */
public final class Utf8Properties {
    /** Deeper tables are copied as they are; {@link FieldTable} refuses them. */
    private static final int MAX_DEPTH = 32;

    private Utf8Properties() {}

    /**
     * Returns these encoded properties if they are valid, and otherwise a copy that is.
     *
     * @throws AmqpException or IndexOutOfBoundsException if they are malformed in another way
     */
    public static byte[] of(byte[] properties) {
        try {
            var unused = PropertiesCodec.decode(properties, /* allowsBinaryIds= */ false);
            return properties;
        } catch (AmqpException e) {
            byte[] encoded = copy(Unpooled.wrappedBuffer(properties));
            var unused = PropertiesCodec.decode(encoded);
            return encoded;
        }
    }

    private static byte[] copy(ByteBuf in) {
        int flags = in.readUnsignedShort();
        ByteBuf out = Unpooled.buffer().writeShort(flags);
        for (int flag = PropertiesCodec.CONTENT_TYPE; flag >= PropertiesCodec.CLUSTER_ID; flag >>= 1) {
            switch (flags & flag) {
                case 0 -> {}
                case PropertiesCodec.HEADERS -> copyItems(in, out, true, MAX_DEPTH);
                case PropertiesCodec.DELIVERY_MODE, PropertiesCodec.PRIORITY -> out.writeByte(in.readByte());
                case PropertiesCodec.TIMESTAMP -> out.writeLong(in.readLong());
                default -> copyText(in, out);
            }
        }
        return ByteBufUtil.getBytes(out.writeBytes(in));
    }

    /** Copies a table, whose items have names, or an array. */
    private static void copyItems(ByteBuf in, ByteBuf out, boolean hasNames, int depth) {
        ByteBuf items = block(in);
        int lengthAt = out.writerIndex();
        out.writeInt(0);
        while (items.isReadable() && depth > 0) {
            if (hasNames) {
                copyText(items, out);
            }
            copyValue(items, out, depth);
        }
        out.writeBytes(items).setInt(lengthAt, out.writerIndex() - lengthAt - Integer.BYTES);
    }

    private static void copyValue(ByteBuf in, ByteBuf out, int depth) {
        byte type = in.readByte();
        out.writeByte(type);
        switch (type) {
            case 'F', 'A' -> copyItems(in, out, type == 'F', depth - 1);
            case 'S', 'x' -> {
                ByteBuf bytes = block(in);
                out.writeInt(bytes.readableBytes()).writeBytes(bytes);
            }
            case 'V' -> {}
            case 't', 'b', 'B' -> out.writeBytes(in, Byte.BYTES);
            case 's', 'u' -> out.writeBytes(in, Short.BYTES);
            case 'I', 'i', 'f' -> out.writeBytes(in, Integer.BYTES);
            case 'D' -> out.writeBytes(in, Byte.BYTES + Integer.BYTES);
            case 'l', 'L', 'd', 'T' -> out.writeBytes(in, Long.BYTES);
            default -> throw FieldTable.malformed("unknown field type " + Byte.toUnsignedInt(type));
        }
    }

    private static ByteBuf block(ByteBuf in) {
        return in.readSlice((int) Math.min(in.readUnsignedInt(), Integer.MAX_VALUE));
    }

    private static void copyText(ByteBuf in, ByteBuf out) {
        ShortString.write(out, ShortString.readEscaped(in));
    }
}
