package io.jumpmq.management.review;

import io.jumpmq.management.node.StuckQueue;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Warns of queues in which a key has been stuck for a minute. It names no key, since keys need read permission. */
final class StuckLog {
    private static final long MIN_AGE_MILLIS = 60_000;
    private static final long QUIET_MILLIS = 3_600_000;
    private static final int MAX_LINES = 10;

    private final Consumer<String> log;

    /** When each queue was last reported, by its id. */
    private final Map<Long, Long> reported = new HashMap<>();

    StuckLog(Consumer<String> log) {
        this.log = log;
    }

    void report(Stream<StuckQueue> queues, long nowMillis) {
        reported.values().removeIf(millis -> nowMillis - millis >= QUIET_MILLIS);
        queues.filter(stuck -> stuck.oldestMillis() >= MIN_AGE_MILLIS && !stuck.isHarmless())
                .filter(stuck -> !reported.containsKey(stuck.queue().id()))
                .limit(MAX_LINES)
                .forEach(stuck -> {
                    reported.put(stuck.queue().id(), nowMillis);
                    log.accept(stuck.queue() + " has stuck keys: "
                            + stuck.figures().stuckKeys() + ", the oldest for " + stuck.oldestMillis() / 1000
                            + " s. List them with 'jumpmq queues stuck'");
                });
    }
}
