package io.jumpmq.broker.runtime;

import io.jumpmq.broker.queue.stored.DeathReason;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;

/**
 * Counts the messages that the queues of one loop have dead-lettered or dropped. That loop writes the counters, and any
 * thread may read them.
 */
public final class DeathCounters {
    /** What a queue does with its dead messages. */
    public enum Strategy {
        /** They are dropped: there is no dead-letter exchange. */
        DISABLED,
        AT_MOST_ONCE,
        AT_LEAST_ONCE;

        /** The name in metrics. */
        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** The counts by reason and strategy, each for quorum queues and for all other queues. */
    private final Map<DeathReason, Map<Strategy, long[]>> counts = new EnumMap<>(DeathReason.class);

    private long confirmed;

    DeathCounters() {
        for (DeathReason reason : DeathReason.values()) {
            Map<Strategy, long[]> ofReason = new EnumMap<>(Strategy.class);
            for (Strategy strategy : Strategy.values()) {
                ofReason.put(strategy, new long[2]);
            }
            counts.put(reason, ofReason);
        }
    }

    public void died(boolean quorum, Strategy strategy, DeathReason reason) {
        of(strategy, reason)[quorum ? 0 : 1]++;
    }

    public void confirmed() {
        confirmed++;
    }

    /** The count for quorum queues, or for all other queues. */
    public long of(boolean quorum, Strategy strategy, DeathReason reason) {
        return of(strategy, reason)[quorum ? 0 : 1];
    }

    /** How many at-least-once dead letters their targets have confirmed. */
    public long ofConfirmed() {
        return confirmed;
    }

    private long[] of(Strategy strategy, DeathReason reason) {
        return Objects.requireNonNull(counts.getOrDefault(reason, Map.of()).get(strategy));
    }
}
