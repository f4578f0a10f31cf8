package io.jumpmq.metrics;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts the messages that a node has dropped. For the log, it remembers a few of the places where that happened, such
 * as queues, exchanges and connections. Thread-safe.
 */
public final class DropCounters {
    /** How many places are remembered for each reason. */
    private static final int MAX_PLACES = 5;

    private record Counter(LongAdder total, Set<Object> places) {}

    private final Map<DropReason, Counter> counters = new EnumMap<>(DropReason.class);

    public DropCounters() {
        for (DropReason reason : DropReason.values()) {
            counters.put(reason, new Counter(new LongAdder(), ConcurrentHashMap.newKeySet(0)));
        }
    }

    private Counter of(DropReason reason) {
        return Objects.requireNonNull(counters.get(reason));
    }

    /**
     * Counts dropped messages.
     *
     * @param place where they were dropped, such as a queue, exchange, connection or node; its {@code toString} names
     *     it in the log
     */
    public void count(DropReason reason, Object place, long messages) {
        if (messages > 0) {
            Counter counter = of(reason);
            if (counter.places.size() < MAX_PLACES) {
                counter.places.add(place);
            }
            counter.total.add(messages);
        }
    }

    /** How many messages were dropped since the node started. */
    public long total(DropReason reason) {
        return of(reason).total.sum();
    }

    /** Returns the names of the first few places where messages were dropped for this reason since the last call. */
    public List<String> takePlaces(DropReason reason) {
        Set<Object> places = of(reason).places;
        List<Object> taken = List.copyOf(places);
        taken.forEach(places::remove);
        return taken.stream().map(String::valueOf).distinct().sorted().toList();
    }
}
