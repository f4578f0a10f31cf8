package io.jumpmq.management.review;

import io.jumpmq.metrics.DropCounters;
import io.jumpmq.metrics.DropReason;
import io.jumpmq.text.Amounts;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.slf4j.event.Level;

/** Logs dropped messages: for each reason the first at once, and the rest as one line per interval. Not thread-safe. */
final class DropLog {
    private static final long FAULT_INTERVAL_MILLIS = 10_000;
    private static final long RULE_INTERVAL_MILLIS = 60_000;

    private final DropCounters drops;
    private final BiConsumer<Level, String> log;
    private final Map<DropReason, Long> logged = new EnumMap<>(DropReason.class);
    private final Map<DropReason, Long> quietUntilMillis = new EnumMap<>(DropReason.class);

    DropLog(DropCounters drops, BiConsumer<Level, String> log) {
        this.drops = drops;
        this.log = log;
    }

    /** Logs the new drops of each reason whose interval has passed. */
    void report(long nowMillis) {
        for (DropReason reason : DropReason.values()) {
            if (nowMillis >= quietUntilMillis.getOrDefault(reason, Long.MIN_VALUE) && report(reason)) {
                quietUntilMillis.put(
                        reason, nowMillis + (reason.isFault() ? FAULT_INTERVAL_MILLIS : RULE_INTERVAL_MILLIS));
            }
        }
    }

    /** Logs all drops that are not in the log yet, for a shutdown. */
    void flush() {
        Arrays.stream(DropReason.values()).forEach(this::report);
    }

    private boolean report(DropReason reason) {
        long count = drops.total(reason) - logged.getOrDefault(reason, 0L);
        if (count == 0) {
            return false;
        }
        logged.merge(reason, count, Long::sum);
        List<String> places = drops.takePlaces(reason);
        log.accept(
                reason.isFault() ? Level.WARN : Level.INFO,
                "Dropped " + count + " " + Amounts.plural(count, "message") + " (" + reason.label() + "): "
                        + reason.explanation() + (places.isEmpty() ? "" : ". Seen at " + String.join("; ", places)));
        return true;
    }
}
