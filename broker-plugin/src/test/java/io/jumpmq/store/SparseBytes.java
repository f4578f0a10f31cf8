package io.jumpmq.store;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;

/** The bytes of a simulated file. Zeros at its end take no memory: most of a preallocated file is never written. */
final class SparseBytes {
    /** The memory that all files have allocated in order to grow. */
    static final AtomicLong GROWTH_BYTES = new AtomicLong();

    private static final ByteBuffer ZEROS = ByteBuffer.allocate(256 << 10);

    /** The first bytes of the file. All later bytes are zero. */
    private byte[] head = {};

    private int length;

    int length() {
        return length;
    }

    /** Truncates the file, or extends it with zeros. */
    void resize(int newLength) {
        length = newLength;
        if (head.length > length) {
            head = Arrays.copyOf(head, length);
        }
    }

    SparseBytes copy() {
        SparseBytes copy = new SparseBytes();
        copy.head = head.clone();
        copy.length = length;
        return copy;
    }

    /** A copy without the zeros at its end that were never written. */
    SparseBytes trimmed() {
        SparseBytes copy = copy();
        copy.length = head.length;
        return copy;
    }

    /** The whole content, which the caller may modify in place. */
    byte[] array() {
        allocate(length);
        return head;
    }

    /** Flips a bit in each occurrence of these bytes. Returns false if there is none. */
    boolean damage(byte[] bytes) {
        boolean found = false;
        for (int at = 0; at + bytes.length <= head.length; at++) {
            if (head[at] == bytes[0] && Arrays.equals(head, at, at + bytes.length, bytes, 0, bytes.length)) {
                head[at] ^= 1;
                found = true;
            }
        }
        return found;
    }

    void read(ByteBuffer into, int at) {
        if (at < head.length) {
            into.put(head, at, Math.min(into.remaining(), head.length - at));
        }
        while (into.hasRemaining()) {
            into.put(zeros(into.remaining()));
        }
    }

    void write(ByteBuffer from, int at) {
        int count = from.remaining();
        length = Math.max(length, at + count);
        if (at >= head.length && from.equals(zeros(count))) {
            from.position(from.limit());
        } else {
            allocate(at + count);
            from.get(head, at, count);
        }
    }

    /** Copies a range from another file of the same length. */
    void copyFrom(SparseBytes other, int from, int to) {
        if (from < head.length) {
            Arrays.fill(head, from, Math.min(to, head.length), (byte) 0);
        }
        if (from < other.head.length) {
            write(ByteBuffer.wrap(other.head, from, Math.min(to, other.head.length) - from), from);
        }
    }

    private void allocate(int end) {
        if (end > head.length) {
            head = Arrays.copyOf(head, Math.min(length, Math.max(end, 2 * head.length)));
            GROWTH_BYTES.addAndGet(head.length);
        }
    }

    private static ByteBuffer zeros(int max) {
        return ZEROS.slice(0, Math.min(max, ZEROS.capacity()));
    }
}
