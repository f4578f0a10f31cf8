package io.jumpmq.broker.queue.log;

import io.jumpmq.broker.queue.stored.LogListener.Stored;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Reads entries of a log in order, for a queue that is starting.
 *
 * @param isCancelled once it returns true, no further callback is made
 */
public record LogReplay(MessageLog log, BooleanSupplier isCancelled) {
    private static final int READS_IN_FLIGHT = 128;
    private static final int READ_BYTES = 1 << 20;

    /**
     * Visits the entries at these ascending positions, and then runs an action: at once if there are none.
     *
     * @param unreadable receives the position of each entry that no replica can read
     */
    public void read(List<Long> positions, Consumer<Stored> visitor, LongConsumer unreadable, Runnable then) {
        if (positions.isEmpty()) {
            then.run();
            return;
        }
        int count = Math.min(READS_IN_FLIGHT, positions.size());
        Map<Long, Optional<Stored>> answers = new TreeMap<>();
        for (long position : positions.subList(0, count)) {
            log.read(position, 1, 1, loaded -> {
                answers.put(
                        position,
                        loaded.messages().stream()
                                .filter(found -> found.position() == position)
                                .findAny());
                if (answers.size() == count && !isCancelled.getAsBoolean()) {
                    answers.forEach((at, found) -> found.ifPresentOrElse(visitor, () -> unreadable.accept(at)));
                    read(positions.subList(count, positions.size()), visitor, unreadable, then);
                }
            });
        }
    }

    /** Visits the readable entries from a position up to, and excluding, another, and then runs an action. */
    public void readRange(long from, long end, Consumer<Stored> visitor, Runnable then) {
        if (from >= end) {
            then.run();
            return;
        }
        log.read(from, (int) (end - from), READ_BYTES, loaded -> {
            if (!isCancelled.getAsBoolean()) {
                loaded.messages().stream()
                        .filter(found -> found.position() < end)
                        .forEach(visitor);
                readRange(loaded.last().orElse(end) + 1, end, visitor, then);
            }
        });
    }
}
