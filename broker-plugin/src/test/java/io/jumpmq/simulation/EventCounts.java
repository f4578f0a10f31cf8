package io.jumpmq.simulation;

import java.util.Map;
import java.util.TreeMap;

/** How often each named event happened in one or more {@linkplain Story seeded simulations}. */
public final class EventCounts {
    private final Map<String, Long> counts = new TreeMap<>();

    public void add(String event) {
        add(event, 1);
    }

    public void add(String event, long times) {
        counts.merge(event, times, Long::sum);
    }

    void addAll(EventCounts other) {
        other.counts.forEach(this::add);
    }

    public long of(String event) {
        return counts.getOrDefault(event, 0L);
    }

    @Override
    public String toString() {
        return counts.toString();
    }
}
