package io.jumpmq.broker.heap;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Counts one user's connections to one virtual host on this node, and what they have opened. Thread-safe. */
final class UserObjects {
    private final String vhost;
    private final String name;
    private final Map<ObjectKind, Long> counts = new ConcurrentHashMap<>();
    private volatile long markedBytes;

    UserObjects(String vhost, String name) {
        this.vhost = vhost;
        this.name = name;
    }

    String vhost() {
        return vhost;
    }

    String name() {
        return name;
    }

    long count(ObjectKind kind) {
        return counts.getOrDefault(kind, 0L);
    }

    void add(ObjectKind kind, long more) {
        counts.merge(kind, more, Long::sum);
    }

    private long typicalBytes() {
        long bytes = 0;
        for (ObjectKind kind : ObjectKind.values()) {
            bytes += count(kind) * kind.typicalBytes();
        }
        return bytes;
    }

    /** Notes what the user has now, when the heap has become full. */
    void mark() {
        markedBytes = typicalBytes();
    }

    /** A worker that reconnects adds nothing to this, because its old connection has ended. */
    long bytesSinceMark() {
        return typicalBytes() - markedBytes;
    }
}
