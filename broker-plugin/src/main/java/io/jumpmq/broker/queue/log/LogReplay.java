package io.jumpmq.broker.queue.log;

import io.jumpmq.broker.queue.stored.LogListener.Stored;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Reads scattered entries of a log in order, for a queue that starts.
 *
 * @param isCancelled once it is true, no further call is made
 * @param unreadable receives the position of each entry that no replica can read
 */
public record LogReplay(
        MessageLog log, BooleanSupplier isCancelled, Consumer<Stored> visitor, LongConsumer unreadable) {
    private static final int READS_IN_FLIGHT = 128;

    /** Visits the entries at these ascending positions, and then runs an action: at once if there are none. */
    public void read(List<Long> positions, Runnable then) {
        if (positions.isEmpty()) {
            then.run();
            return;
        }
        int count = Math.min(READS_IN_FLIGHT, positions.size());
        Map<Long, List<Stored>> answers = new TreeMap<>();
        for (long position : positions.subList(0, count)) {
            log.read(position, 1, 1, loaded -> {
                answers.put(position, loaded.messages());
                if (answers.size() == count && !isCancelled.getAsBoolean()) {
                    answers.forEach(this::visit);
                    read(positions.subList(count, positions.size()), then);
                }
            });
        }
    }

    private void visit(long position, List<Stored> found) {
        if (found.isEmpty() || found.get(0).position() != position) {
            unreadable.accept(position);
        } else {
            visitor.accept(found.get(0));
        }
    }
}
