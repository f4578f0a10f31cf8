package io.jumpmq.ring;

import java.util.Arrays;

/** Reads what {@link SnapshotWriter} wrote, and throws {@link RingFormatException} for anything else. */
final class SnapshotReader {
    private final byte[] bytes;
    private int at;
    private int limit;

    SnapshotReader(byte[] bytes) {
        this.bytes = bytes;
        this.limit = bytes.length;
    }

    int offset() {
        return at;
    }

    int remaining() {
        return limit - at;
    }

    /** Treats the input as ending at this offset. */
    void endAt(int offset) {
        limit = offset;
    }

    void requireEnd() {
        if (at != limit) {
            throw new RingFormatException(at, remaining() + " trailing bytes");
        }
    }

    long takeLong() {
        return longAt(take(Long.BYTES), 0);
    }

    long takeEpoch() {
        int offset = at;
        long epoch = takeLong();
        if (epoch < 0) {
            throw new RingFormatException(offset, "negative epoch " + epoch);
        }
        if (epoch > Ring.MAX_EPOCH) {
            throw new RingFormatException(offset, "epoch " + epoch + " exceeds the limit");
        }
        return epoch;
    }

    byte[] take(int length) {
        if (length > limit - at) {
            throw new RingFormatException(at, "length " + length + " exceeds the " + (limit - at) + " bytes remaining");
        }
        at += length;
        return Arrays.copyOfRange(bytes, at - length, at);
    }

    byte[] takeBlock() {
        return take(takeVarint());
    }

    int takeVarint() {
        int offset = at;
        long value = 0;
        for (int shift = 0; shift < 35; shift += 7) {
            byte next = take(1)[0];
            value |= (long) (next & 0x7f) << shift;
            if (next >= 0) {
                if (value > Integer.MAX_VALUE || (next == 0 && shift > 0)) {
                    break;
                }
                return (int) value;
            }
        }
        throw new RingFormatException(offset, "varint too large or not minimally encoded");
    }

    static long longAt(byte[] bytes, int offset) {
        long value = 0;
        for (int i = 0; i < Long.BYTES; i++) {
            value = (value << Byte.SIZE) | (bytes[offset + i] & 0xff);
        }
        return value;
    }
}
