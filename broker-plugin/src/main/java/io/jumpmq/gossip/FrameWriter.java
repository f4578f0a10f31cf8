package io.jumpmq.gossip;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;

/** Builds one frame. Numbers are unsigned varints, low bits first. */
final class FrameWriter {
    private final FrameType type;
    private byte[] body = new byte[24];
    private int length;

    FrameWriter(FrameType type) {
        this.type = type;
    }

    static void requireFits(String what, String text, int maxBytes) {
        if (text.length() > maxBytes / 3 && text.getBytes(UTF_8).length > maxBytes) {
            throw new IllegalArgumentException("the " + what + " is longer than " + maxBytes + " bytes");
        }
    }

    /** Writes a number, and returns the position after it. */
    static int putNumber(byte[] out, int position, long value) {
        int at = position;
        long rest = value;
        for (; rest > 0x7F; rest >>>= 7) {
            out[at++] = (byte) (rest | 0x80);
        }
        out[at] = (byte) rest;
        return at + 1;
    }

    /** Writes the low {@code bytes} bytes of a value, and returns the position after them. */
    static int putFixed(byte[] out, int position, long value, int bytes) {
        for (int i = 0; i < bytes; i++) {
            out[position + i] = (byte) (value >>> (Byte.SIZE * i));
        }
        return position + bytes;
    }

    FrameWriter number(long value) {
        reserve(FrameReader.MAX_NUMBER_BYTES);
        length = putNumber(body, length, value);
        return this;
    }

    FrameWriter int64(long value) {
        reserve(Long.BYTES);
        length = putFixed(body, length, value, Long.BYTES);
        return this;
    }

    FrameWriter int32(int value) {
        reserve(Integer.BYTES);
        length = putFixed(body, length, value, Integer.BYTES);
        return this;
    }

    FrameWriter bytes(byte[] value) {
        number(value.length).reserve(value.length);
        System.arraycopy(value, 0, body, length, value.length);
        length += value.length;
        return this;
    }

    FrameWriter text(String value) {
        return bytes(value.getBytes(UTF_8));
    }

    private void reserve(int bytes) {
        if (length + bytes > body.length) {
            body = Arrays.copyOf(body, Math.max(length + bytes, 2 * body.length));
        }
    }

    @SuppressWarnings("EnumOrdinal") // The ordinal is the type's number on the wire.
    byte[] frame() {
        byte[] frame = new byte[(length > 0x7F ? 3 : 2) + length];
        int start = putNumber(frame, putNumber(frame, 0, type.ordinal()), length);
        System.arraycopy(body, 0, frame, start, length);
        return frame;
    }
}
