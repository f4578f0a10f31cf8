package io.jumpmq.broker.heap;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Counts one user's connections to one virtual host on this node, and what they have opened. Thread-safe. */
record UserObjects(String vhost, String name, Map<ObjectKind, Long> counts) {
    UserObjects(String vhost, String name) {
        this(vhost, name, new ConcurrentHashMap<>());
    }

    long count(ObjectKind kind) {
        return counts.getOrDefault(kind, 0L);
    }

    void add(ObjectKind kind, long more) {
        counts.merge(kind, more, Long::sum);
    }
}
