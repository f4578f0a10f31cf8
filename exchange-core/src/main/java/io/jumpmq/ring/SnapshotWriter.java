package io.jumpmq.ring;

import java.io.ByteArrayOutputStream;

/** Writes the numbers and blocks that {@link RingSnapshot} describes. */
final class SnapshotWriter extends ByteArrayOutputStream {
    void writeLong(long value) {
        for (int shift = Long.SIZE - Byte.SIZE; shift >= 0; shift -= Byte.SIZE) {
            write((int) (value >>> shift));
        }
    }

    void writeVarint(int value) {
        int rest = value;
        while (rest >= 0x80) {
            write((rest & 0x7f) | 0x80);
            rest >>>= 7;
        }
        write(rest);
    }

    void writeBlock(byte[] bytes) {
        writeVarint(bytes.length);
        writeBytes(bytes);
    }
}
