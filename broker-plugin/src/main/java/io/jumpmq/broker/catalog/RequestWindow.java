package io.jumpmq.broker.catalog;

import java.util.Collection;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the results of the catalog requests from one run of a node, so that a resent request is not executed twice.
 * A result is dropped once the sender has received its answer.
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
