package io.jumpmq.broker.queue;

/** A number of messages and the size of their bodies. */
sealed class Sum {
    int count;
    long bytes;

    /** Negative values subtract. */
    final void add(int messages, long bodyBytes) {
        count += messages;
        bytes += bodyBytes;
    }

    /** The paged-out messages of one sequence. */
    static final class PagedOut extends Sum {
        /** Those of them that are persistent. */
        final Sum persistent = new Sum();
    }
}
