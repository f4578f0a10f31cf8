package io.jumpmq.gossip;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;

/** Reads what {@link FrameWriter} writes. Bad input causes a {@link DropException} and nothing else. */
final class FrameReader {
    static final int MAX_NUMBER_BYTES = 9;

    /** The largest accepted number. It is low enough that adding a count to it cannot overflow. */
    static final long MAX_NUMBER = 1L << 62;

    private final byte[] bytes;
    private final int end;
    private int position;

    FrameReader(byte[] bytes) {
        this(bytes, 0, bytes.length);
    }

    private FrameReader(byte[] bytes, int position, int end) {
        this.bytes = bytes;
        this.position = position;
        this.end = end;
    }

    private static void require(boolean condition) {
        if (!condition) {
            throw new DropException(Counter.DROPPED_MALFORMED);
        }
    }

    boolean hasMore() {
        return position < end;
    }

    long number() {
        long value = 0;
        for (int i = 0; ; i++) {
            require(position < end && i < MAX_NUMBER_BYTES);
            byte next = bytes[position++];
            value |= (next & 0x7FL) << (7 * i);
            if (next >= 0) {
                require(value <= MAX_NUMBER);
                return value;
            }
        }
    }

    int number(int max) {
        long value = number();
        require(value <= max);
        return (int) value;
    }

    long int64() {
        return fixed(Long.BYTES);
    }

    int int32() {
        return (int) fixed(Integer.BYTES);
    }

    private long fixed(int count) {
        int start = skip(count);
        long value = 0;
        for (int i = 0; i < count; i++) {
            value |= (bytes[start + i] & 0xFFL) << (Byte.SIZE * i);
        }
        return value;
    }

    private int skip(int count) {
        require(count <= end - position);
        position += count;
        return position - count;
    }

    byte[] bytes(int max) {
        int start = skip(number(max));
        return Arrays.copyOfRange(bytes, start, position);
    }

    String text(int maxBytes) {
        byte[] encoded = bytes(maxBytes);
        String text = new String(encoded, UTF_8);
        require(Arrays.equals(encoded, text.getBytes(UTF_8)));
        return text;
    }

    /** Reads a frame's length, and returns a reader for its body. */
    FrameReader body() {
        int start = skip(number(Gossip.MAX_DATAGRAM_BYTES));
        return new FrameReader(bytes, start, position);
    }
}
