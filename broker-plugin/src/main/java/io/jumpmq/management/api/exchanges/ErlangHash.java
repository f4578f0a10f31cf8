package io.jumpmq.management.api.exchanges;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * Computes Erlang's {@code phash2(Term, 1 bsl 32)} of a term that starts with a tuple, as RabbitMQ does for the
 * arguments in a binding's {@link PropertiesKey}. The caller passes the term's parts in the order in which Erlang
 * prints them. Message keys are hashed by a separate implementation, which allocates nothing but handles no nested
 * terms.
 */
final class ErlangHash {
    private static final int GOLDEN_RATIO = 0x9e3779b9;
    private static final int BLOCK_BYTES = 12;
    private static final long SMALL_INTEGER_LIMIT = 1 << 27;
    private static final int[][] MIX_SHIFTS = {{13, 8, 13}, {12, 16, 5}, {3, 10, 15}};

    // The constant that phash2 mixes in for each type of Erlang term.
    private static final int SMALL_INTEGER = seed(1);
    private static final int LIST_END = seed(2);
    private static final int ATOM = seed(3);
    private static final int TUPLE = seed(9);
    private static final int LARGE_NEGATIVE = seed(10);
    private static final int LARGE_POSITIVE = seed(11);
    private static final int FLOAT = seed(12);
    private static final int BINARY = seed(13);

    private int a;
    private int b;
    private int hash;

    private static int seed(int type) {
        return type * GOLDEN_RATIO;
    }

    int value() {
        return hash;
    }

    /** Starts a tuple; its elements follow. */
    void tuple(int arity) {
        add(TUPLE, arity, 0);
    }

    /** Ends a list of tuples. The start of a list is not hashed. */
    void endList() {
        add(LIST_END, 2, 0);
    }

    /** Adds an ASCII name by its PJW hash. */
    void atom(String name) {
        int pjw = 0;
        for (byte letter : name.getBytes(UTF_8)) {
            pjw = (pjw << 4) + letter;
            int top = pjw & 0xf0000000;
            pjw ^= top ^ (top >>> 24);
        }
        add(ATOM, pjw, 0);
    }

    void integer(long number) {
        if (number < -SMALL_INTEGER_LIMIT || number >= SMALL_INTEGER_LIMIT) {
            long magnitude = Math.abs(number);
            add(number < 0 ? LARGE_NEGATIVE : LARGE_POSITIVE, (int) magnitude, (int) (magnitude >>> 32));
            return;
        }
        if (number < 0) {
            add(SMALL_INTEGER, (int) -number, 0);
        }
        add(SMALL_INTEGER, (int) number, 0);
    }

    void floating(double number) {
        long bits = number == 0 ? 0 : Double.doubleToLongBits(number);
        add(FLOAT, (int) (bits >>> 32), (int) bits);
    }

    void binary(String text) {
        byte[] bytes = text.getBytes(UTF_8);
        hash += BINARY;
        if (bytes.length == 0) {
            return;
        }
        int padded = (bytes.length / BLOCK_BYTES + 1) * BLOCK_BYTES;
        ByteBuffer blocks = ByteBuffer.wrap(Arrays.copyOf(bytes, padded)).order(ByteOrder.LITTLE_ENDIAN);
        a = GOLDEN_RATIO;
        b = GOLDEN_RATIO;
        while (blocks.hasRemaining()) {
            a += blocks.getInt();
            b += blocks.getInt();
            int third = blocks.getInt();
            hash += blocks.hasRemaining() ? third : (third << 8) + bytes.length;
            mix();
        }
    }

    private void add(int seed, int first, int second) {
        a = seed + first;
        b = seed + second;
        mix();
    }

    /** B. Jenkins' 96-bit mix. */
    private void mix() {
        for (int[] shifts : MIX_SHIFTS) {
            a = (a - b - hash) ^ (hash >>> shifts[0]);
            b = (b - hash - a) ^ (a << shifts[1]);
            hash = (hash - a - b) ^ (b >>> shifts[2]);
        }
    }
}
