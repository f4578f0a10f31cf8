package io.jumpmq.broker.queue.stored;

import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.roaringbitmap.longlong.Roaring64NavigableMap;

/**
 * A listing of what a replica holds, without the messages themselves. The receiver owns the bitmaps.
 *
 * @param live the positions of all messages, except the damaged ones
 * @param annotated those live positions whose header changed after the message was enqueued
 * @param checksums one for each annotated position, in ascending order of position. It covers the message without its
 *     body and state, and is {@link #NO_CHECKSUM} if the replica does not know or report it
 * @param damaged the positions of messages that the replica cannot read
 * @param states by position, the packed delivery count and death reason (see {@link #state}) of each message that has
 *     either
 * @param bytes the size of the live messages' bodies
 * @param table an elastic queue's table of bucket owners, if the replica has one. A follower does not report it to its
 *     leader
 */
@SuppressWarnings("ArrayRecordComponent") // No array is ever changed, and no inventories are tested for equality.
public record Inventory(
        Roaring64NavigableMap live,
        Roaring64NavigableMap annotated,
        long[] checksums,
        Roaring64NavigableMap damaged,
        Map<Long, Integer> states,
        long bytes,
        byte @Nullable [] table) {
    /** Stands for an unknown checksum, which matches no other. */
    public static final long NO_CHECKSUM = 0;

    private static final int DEATH_SHIFT = 24;
    private static final int MAX_COUNT = (1 << DEATH_SHIFT) - 1;

    public static Inventory empty() {
        return new Inventory(
                new Roaring64NavigableMap(),
                new Roaring64NavigableMap(),
                new long[0],
                new Roaring64NavigableMap(),
                Map.of(),
                0,
                null);
    }

    /**
     * Packs a delivery count and a death reason into the lower 27 bits. The values are stored and sent, so they must
     * not change.
     */
    public static int state(int count, @Nullable DeathReason death) {
        return Math.min(count, MAX_COUNT) | number(death) << DEATH_SHIFT;
    }

    public static int count(int state) {
        return state & MAX_COUNT;
    }

    /** The death reason in a packed state; null if the message has not died. */
    public static @Nullable DeathReason death(int state) {
        return switch (state >>> DEATH_SHIFT) {
            case 1 -> DeathReason.REJECTED;
            case 2 -> DeathReason.EXPIRED;
            case 3 -> DeathReason.MAXLEN;
            case 4 -> DeathReason.DELIVERY_LIMIT;
            default -> null;
        };
    }

    private static int number(@Nullable DeathReason death) {
        return death == null
                ? 0
                : switch (death) {
                    case REJECTED -> 1;
                    case EXPIRED -> 2;
                    case MAXLEN -> 3;
                    case DELIVERY_LIMIT -> 4;
                };
    }
}
