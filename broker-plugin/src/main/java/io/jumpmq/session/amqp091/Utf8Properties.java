package io.jumpmq.session.amqp091;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.amqp.PropertiesCodec;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ShortString;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.HexFormat;
import java.util.UUID;

/**
 * Percent-encodes the properties and header names of a shovelled message that are not UTF-8, such as a binary correlation id.
 * RabbitMQ delivers them, but every part of this broker relies on text. Values that differ stay different, so that
 * deduplication discards no message because of the encoding.
 */
public final class Utf8Properties {
    private static final HexFormat HEX = HexFormat.of().withUpperCase();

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
            var unused = PropertiesCodec.decode(properties);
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
        byte[] bytes = ShortString.readBytes(in);
        ShortString.write(out, ByteBufUtil.isText(Unpooled.wrappedBuffer(bytes), UTF_8) ? bytes : encode(bytes));
    }

    /** If the result is too long for a short string, a digest of the bytes replaces its end. */
    private static byte[] encode(byte[] bytes) {
        StringBuilder text = new StringBuilder();
        for (byte octet : bytes) {
            if (octet < ' ' || octet > '~' || octet == '%') {
                text.append('%').append(HEX.toHexDigits(octet));
            } else {
                text.append((char) octet);
            }
        }
        if (text.length() > ShortString.MAX_BYTES) {
            String digest = "-" + UUID.nameUUIDFromBytes(bytes);
            text.replace(ShortString.MAX_BYTES - digest.length(), text.length(), digest);
        }
        return text.toString().getBytes(US_ASCII);
    }
}
