package io.jumpmq.broker.queue.settings;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/** How an elastic queue shares its buckets among its members: the values of {@code x-balance}. */
public enum Balance {
    /** Each member's number of buckets is proportional to its weight. */
    KEYS,
    /** Buckets move until each member's share of the messages is proportional to its weight. */
    LOAD,
    /**
     * Buckets have no owners: any member with capacity gets the oldest message among the buckets that no consumer
     * holds.
     */
    FREE,
    /** Buckets move only from a member that lags to members that keep up, and return once it has recovered. */
    AUTO;

    public static final List<String> TEXTS =
            Arrays.stream(values()).map(Balance::text).toList();

    /** The value for one of {@link #TEXTS}. */
    public static Balance of(String text) {
        return valueOf(text.toUpperCase(Locale.ROOT));
    }

    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Whether a member that falls behind loses its waiting keys to the others. */
    public boolean movesByLag() {
        return this == AUTO || this == FREE;
    }
}
