package io.jumpmq.store.writer;

import io.jumpmq.broker.queue.stored.LogListener.Stored;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The ordered log operations of one event loop. The whole batch is passed to the writing thread, so it holds only
 * immutable values.
 */
final class WriteBatch {
    static final byte APPEND = 1;
    static final byte PUT = 2;
    static final byte REPLACE = 3;
    static final byte DELETE = 4;
    static final byte DELETE_RANGE = 5;
    static final byte DELETE_QUEUE = 6;
    static final byte RETURNED = 7;
    static final byte REQUEST = 8;
    static final byte PROGRESS = 9;

    byte[] kinds;

    @Nullable QueueLog[] logs;

    @Nullable Object[] things;

    long[] first;
    long[] second;
    int size;

    /** The approximate memory that the batch retains. */
    long bytes;

    /** Whether someone waits for this batch: it has a request such as a read, or a message that needs a confirm. */
    boolean isAwaited;

    /** Creates an empty batch with this initial capacity. */
    WriteBatch(int capacity) {
        kinds = new byte[capacity];
        logs = new QueueLog[capacity];
        things = new Object[capacity];
        first = new long[capacity];
        second = new long[capacity];
    }

    void add(byte kind, @Nullable QueueLog log, @Nullable Object thing, long one, long two) {
        if (size == kinds.length) {
            int grown = size * 2;
            kinds = Arrays.copyOf(kinds, grown);
            logs = Arrays.copyOf(logs, grown);
            things = Arrays.copyOf(things, grown);
            first = Arrays.copyOf(first, grown);
            second = Arrays.copyOf(second, grown);
        }
        kinds[size] = kind;
        logs[size] = log;
        things[size] = thing;
        first[size] = one;
        second[size] = two;
        size++;
        isAwaited |= kind == REQUEST;
        if (thing instanceof Stored stored) {
            bytes += stored.message().footprint();
            isAwaited |= kind == APPEND && stored.persistent();
        }
    }
}
