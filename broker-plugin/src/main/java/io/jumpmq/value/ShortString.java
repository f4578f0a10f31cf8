package io.jumpmq.value;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.util.HexFormat;
import java.util.UUID;

/** Reads and writes AMQP short strings: a length octet followed by up to 255 bytes of UTF-8. */
public final class ShortString {
    public static final int MAX_BYTES = 255;

    private static final String MORE = "...";
    private static final HexFormat HEX = HexFormat.of().withUpperCase();

    /** The character that a decoder substitutes for invalid UTF-8. */
    private static final char REPLACEMENT = '\uFFFD';

    private ShortString() {}

    /**
     * Reads a short string.
     *
     * @throws AmqpException if it is not UTF-8
     */
    public static String read(ByteBuf in) {
        int length = in.readUnsignedByte();
        int start = in.readerIndex();
        String text = in.readCharSequence(length, UTF_8).toString();
        if (text.indexOf(REPLACEMENT) >= 0) {
            requireUtf8(in, start, length);
        }
        return text;
    }

    /**
     * Rejects invalid UTF-8, because it would be encoded again as different, and possibly more, bytes.
     *
     * @throws AmqpException if the bytes are not UTF-8
     */
    private static void requireUtf8(ByteBuf in, int start, int length) {
        if (!ByteBufUtil.isText(in, start, length, UTF_8)) {
            throw new AmqpException(ReplyCode.FRAME_ERROR, "Malformed UTF-8 in shortstr");
        }
    }

    /**
     * Reads a short string, and percent-encodes it if it is not UTF-8. If the result is too long for a short string, a digest
     * of the bytes replaces its end, so that different values stay different.
     */
    public static String readEscaped(ByteBuf in) {
        int length = in.readUnsignedByte();
        int start = in.readerIndex();
        String text = in.readCharSequence(length, UTF_8).toString();
        return text.indexOf(REPLACEMENT) < 0 || ByteBufUtil.isText(in, start, length, UTF_8)
                ? text
                : escape(ByteBufUtil.getBytes(in, start, length));
    }

    private static String escape(byte[] bytes) {
        StringBuilder text = new StringBuilder();
        for (byte octet : bytes) {
            if (octet < ' ' || octet > '~' || octet == '%') {
                text.append('%').append(HEX.toHexDigits(octet));
            } else {
                text.append((char) octet);
            }
        }
        if (text.length() > MAX_BYTES) {
            String digest = "-" + UUID.nameUUIDFromBytes(bytes);
            text.replace(MAX_BYTES - digest.length(), text.length(), digest);
        }
        return text.toString();
    }

    /** Reads a short string as raw bytes. */
    public static byte[] readBytes(ByteBuf in) {
        byte[] bytes = new byte[in.readUnsignedByte()];
        in.readBytes(bytes);
        return bytes;
    }

    /**
     * Writes a short string.
     *
     * @throws IllegalArgumentException if it is too long
     */
    public static void write(ByteBuf out, String text) {
        write(out, text.getBytes(UTF_8));
    }

    /** Writes a short string from its encoded bytes. */
    public static void write(ByteBuf out, byte[] bytes) {
        if (bytes.length > MAX_BYTES) {
            throw new IllegalArgumentException(
                    "short string of " + bytes.length + " bytes exceeds the limit of " + MAX_BYTES);
        }
        out.writeByte(bytes.length);
        out.writeBytes(bytes);
    }

    /** Whether the text fits into a short string. */
    public static boolean fits(String text) {
        return text.length() <= MAX_BYTES / 3 || text.getBytes(UTF_8).length <= MAX_BYTES;
    }

    /** Truncates a text that is too long for a short string, and marks the truncation. */
    static String cut(String text) {
        int max = MAX_BYTES - MORE.length();
        int length = Math.min(text.length(), max);
        while (text.substring(0, length).getBytes(UTF_8).length > max) {
            length--;
        }
        return text.substring(0, length) + MORE;
    }
}
