package io.jumpmq.broker.queue;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.delivery.UnackedMessages;
import io.jumpmq.broker.queue.log.QueueEntry;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One pass over the unsettled deliveries of a plain queue. It proceeds in slices, because a consumer without a prefetch limit may
 * hold millions. It sees every delivery that stays unsettled throughout, and its results omit those that have ended meanwhile.
 */
final class DeliveryScan {
    /** At most half of the table's slots are used, so a slice has up to about 8,000 deliveries. */
    static final int SLOTS_PER_SLICE = 16_384;

    record Held(QueueEntry entry, int attempt) {}

    private final UnackedMessages unacked;
    private final Predicate<QueueEntry> mayBeLate;

    /** The earliest delivery of each consumer. All fetched messages count as those of one consumer. */
    private final Map<@Nullable QueueConsumer, Held> earliest = new HashMap<>();

    private @Nullable Held head;
    private @Nullable Held oldestBuffered;
    private int slots;
    private int nextSlot;

    /** @param mayBeLate selects the candidates for {@link #oldestBuffered} */
    DeliveryScan(UnackedMessages unacked, Predicate<QueueEntry> mayBeLate) {
        this.unacked = unacked;
        this.mayBeLate = mayBeLate;
    }

    /** Reads the next slice, and returns whether the pass is complete. */
    boolean advance() {
        if (slots != unacked.slots()) { // A table of another size has its entries in other slots.
            slots = unacked.slots();
            nextSlot = 0;
        }
        nextSlot = unacked.scan(nextSlot, SLOTS_PER_SLICE, (entry, attempt) -> visit(new Held(entry, attempt)));
        return nextSlot >= slots;
    }

    private void visit(Held held) {
        head = isOlder(held, head) ? held : head;
        Held other = earliest.putIfAbsent(held.entry.consumer(), held);
        if (other != null && other.attempt != held.attempt) {
            boolean isEarlier = UnackedMessages.isEarlier(held.attempt, other.attempt);
            if (isEarlier) {
                earliest.put(held.entry.consumer(), held);
            }
            Held later = isEarlier ? other : held;
            if (isOlder(later, oldestBuffered) && isUnsettled(later) && mayBeLate.test(later.entry)) {
                oldestBuffered = later;
            }
        }
    }

    private static boolean isOlder(Held held, @Nullable Held other) {
        return other == null || held.entry.position() < other.entry.position();
    }

    private boolean isUnsettled(Held held) {
        return unacked.get(held.entry.position(), held.attempt) != null;
    }

    /** The delivery with the lowest position; null if there was none. It may have ended. */
    @Nullable Held head() {
        return head;
    }

    Stream<Held> earliestOfEachConsumer() {
        return earliest.values().stream().filter(this::isUnsettled);
    }

    /** The consumers that have deliveries. */
    Stream<QueueConsumer> holders() {
        return earliestOfEachConsumer().flatMap(held -> Stream.ofNullable(held.entry.consumer()));
    }

    /** The oldest message among the deliveries that are not their consumer's earliest; null if there is none. */
    @Nullable QueueEntry oldestBuffered() {
        return oldestBuffered != null && isUnsettled(oldestBuffered) ? oldestBuffered.entry : null;
    }
}
