package io.jumpmq.gossip;

/** The values of all {@link Counter}s. */
@SuppressWarnings("EnumOrdinal") // The ordinal is only an index in memory.
final class Counters {
    private final long[] values = new long[Counter.values().length];

    void count(Counter counter) {
        add(counter, 1);
    }

    void add(Counter counter, long amount) {
        values[counter.ordinal()] += amount;
    }

    long get(Counter counter) {
        return values[counter.ordinal()];
    }
}
