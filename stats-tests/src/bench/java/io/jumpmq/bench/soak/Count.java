package io.jumpmq.bench.soak;

import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The counters of the soak test's client operations. */
enum Count {
    MESSAGES,
    CONNECTIONS,
    RESETS,
    CHANNELS,
    CONSUMERS,
    QUEUES,
    BINDINGS,
    ERRORS;

    static final class Totals {
        private final Map<Count, Long> totals = new EnumMap<>(Count.class);

        synchronized void add(Count count, long amount) {
            totals.merge(count, amount, Long::sum);
        }

        @Override
        public synchronized String toString() {
            return Stream.of(Count.values())
                    .map(count -> String.format("%,d %s", totals.getOrDefault(count, 0L), count)
                            .toLowerCase(Locale.ROOT))
                    .collect(Collectors.joining(", "));
        }
    }
}
