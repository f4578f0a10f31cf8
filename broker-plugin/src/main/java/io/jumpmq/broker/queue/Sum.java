package io.jumpmq.broker.queue;

/** A number of messages and the size of their bodies, and the same for those of them that are persistent. */
final class Sum {
    int count;
    long bytes;
    int persistent;
    long persistentBytes;

    /** Negative values subtract. */
    void add(int messages, long bodyBytes) {
        count += messages;
        bytes += bodyBytes;
    }

    void addPersistent(int messages, long bodyBytes) {
        persistent += messages;
        persistentBytes += bodyBytes;
    }
}
