package io.jumpmq.store.format;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Arrays;

/** A buffer of variable-length integers in LEB128: seven bits per byte, the lowest bits first. */
public final class Varints {
    private static final int SEVEN_BITS = 0x7f;
    private static final int MORE = 0x80;
    private static final int MAX_SHIFT = 63;

    private static final int MAX_BYTES = 10;
    private static final byte[] NONE = {};

    private byte[] bytes = NONE;
    private int size;

    /** Appends a number. Not thread-safe. */
    public Varints put(long number) {
        if (size + MAX_BYTES > bytes.length) {
            bytes = Arrays.copyOf(bytes, 2 * (size + MAX_BYTES));
        }
        long rest = number;
        while ((rest & ~SEVEN_BITS) != 0) {
            bytes[size++] = (byte) (rest | MORE);
            rest >>>= 7;
        }
        bytes[size++] = (byte) rest;
        return this;
    }

    /** The number of bytes in the buffer. */
    public int size() {
        return size;
    }

    /** Returns the content and releases the buffer's memory. */
    public byte[] take() {
        byte[] taken = Arrays.copyOf(bytes, size);
        bytes = NONE;
        size = 0;
        return taken;
    }

    /**
     * Reads a number.
     *
     * @throws BufferUnderflowException if it is truncated
     */
    public static long get(ByteBuffer in) {
        long number = 0;
        for (int shift = 0; shift <= MAX_SHIFT; shift += 7) {
            byte next = in.get();
            number |= (long) (next & SEVEN_BITS) << shift;
            if (next >= 0) {
                return number;
            }
        }
        throw new BufferUnderflowException();
    }
}
