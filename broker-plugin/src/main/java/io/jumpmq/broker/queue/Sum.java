package io.jumpmq.broker.queue;

import io.jumpmq.broker.message.Message;

/** A number of messages and the size of their bodies. */
sealed class Sum {
    int count;
    long bytes;

    /** Negative values subtract. */
    final void add(int messages, long bodyBytes) {
        count += messages;
        bytes += bodyBytes;
    }

    /** About how much memory these messages take when they are not paged out. */
    final long footprint() {
        return (long) count * Message.OVERHEAD_BYTES + bytes;
    }

    /** The paged-out messages of one sequence. */
    static final class PagedOut extends Sum {
        /** Those of them that are persistent. */
        final Sum persistent = new Sum();
    }
}
