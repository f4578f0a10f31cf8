package io.jumpmq.store.writer;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.Priorities;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** A batch of what one loop wants of the log, in order. Handed to the writer thread as a whole, so it holds only immutable values. */
final class WriteBatch {
    static final byte APPEND = 1;
    static final byte APPEND_PERSISTENT = 2;
    static final byte DELETE = 3;
    static final byte DELETE_RANGE = 4;
    static final byte DELETE_QUEUE = 5;
    static final byte RETURNED = 6;
    static final byte LOAD = 7;
    static final byte ANNOTATED = 8;
    static final byte ANNOTATED_PERSISTENT = 9;

    /** Messages to be read back. */
    record Load(long from, Priorities priorities, int maxMessages, int maxBytes, int ticket) {}

    /** A stored message with a new header. */
    record Annotated(Message message, long expiresAtMillis) {}

    byte[] kinds;
    QueueLog[] logs;

    @Nullable Object[] things;

    long[] first;
    long[] second;
    int size;

    /** About how much memory it keeps from being freed. */
    long bytes;

    /** Whether somebody waits for it, if only for its memory: nobody does for deletions. */
    boolean isAwaited;

    /** An empty one, with room for so much before it has to grow. */
    WriteBatch(int capacity) {
        kinds = new byte[capacity];
        logs = new QueueLog[capacity];
        things = new Object[capacity];
        first = new long[capacity];
        second = new long[capacity];
    }

    void add(byte kind, QueueLog log, @Nullable Object thing, long one, long two) {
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
        isAwaited |= thing != null;
        if (thing instanceof Message message) {
            bytes += message.footprint();
        } else if (thing instanceof Annotated annotated) {
            bytes += annotated.message.footprint();
        }
    }
}
