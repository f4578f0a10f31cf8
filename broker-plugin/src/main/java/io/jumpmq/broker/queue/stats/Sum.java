package io.jumpmq.broker.queue.stats;

import io.jumpmq.broker.message.Message;

/** A number of messages and the size of their bodies. */
public sealed class Sum {
    private int count;
    private long bytes;

    public final int count() {
        return count;
    }

    public final long bytes() {
        return bytes;
    }

    /** Negative values subtract. */
    public final void add(int messages, long bodyBytes) {
        count += messages;
        bytes += bodyBytes;
    }

    /** About how much memory these messages take when they are not paged out. */
    public final long footprint() {
        return (long) count * Message.OVERHEAD_BYTES + bytes;
    }

    /** The number and size of the messages that one {@code Pager} has paged out. */
    public static final class PagedOut extends Sum {
        /** The persistent messages among them. */
        public final Sum persistent = new Sum();
    }
}
