package io.jumpmq.broker.catalog;

import java.util.Collection;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The results of one incarnation's requests that may still be repeated. A result is dropped once its request has been
 * answered.
 */
final class RequestWindow {
    private final TreeMap<Long, Change.RequestDecided> decided = new TreeMap<>();
    private long floor;

    boolean isDecided(long number) {
        return number < floor || decided.containsKey(number);
    }

    /** Returns null if the request has no result yet, or its result was dropped. */
    Change.@Nullable RequestDecided find(long number) {
        return decided.get(number);
    }

    void add(Change.RequestDecided one) {
        floor = Math.max(floor, one.floor());
        decided.headMap(floor).clear();
        decided.put(one.number(), one);
    }

    Collection<Change.RequestDecided> all() {
        return decided.values();
    }
}
