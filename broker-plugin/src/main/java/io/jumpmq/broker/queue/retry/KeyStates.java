package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.queue.log.QueueEntry;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Stores the {@link KeyState}s of a {@link KeyTable}, and knows which keys are <i>stuck</i>: all but those whose only wait is
 * a postponement. Beyond a few thousand delayed keys, it packs those that wait longest.
 */
final class KeyStates {
    /** Recomputing the age of the oldest stuck key reads all packed keys, so it happens at most once in this time. */
    private static final long RECOUNT_MILLIS = 30_000;

    private final int keyBytes;
    private final int maxDueKeys;

    // The keys that are not packed.
    private final Map<Long, KeyState> stuck = new LinkedHashMap<>();
    private final Map<Long, KeyState> postponed = new LinkedHashMap<>(0);

    private volatile PackedKeys packed;
    private long footprint;

    /** Since when the first key of {@link #stuck} is stuck. */
    private long firstSinceMillis = QueueEntry.NEVER;

    /** A lower bound for that time among the stuck keys that have been packed, and so have lost their order. */
    private long packedSinceMillis = QueueEntry.NEVER;

    private boolean isPackedSinceStale;
    private long recountMillis = Long.MIN_VALUE;

    /** @param keyBytes the memory that each key takes while it is not packed, without its text */
    KeyStates(int keyBytes, int maxDueKeys) {
        this.keyBytes = keyBytes;
        this.maxDueKeys = maxDueKeys;
        this.packed = new PackedKeys(maxDueKeys);
    }

    PackedKeys packed() {
        return packed;
    }

    boolean isEmpty() {
        return stuck.isEmpty() && postponed.isEmpty() && packed.size() == 0;
    }

    /** Null if the key has no state, or is packed. */
    @Nullable KeyState unpacked(long id) {
        KeyState state = stuck.get(id);
        return state == null ? postponed.get(id) : state;
    }

    Stream<KeyState> unpacked() {
        return Stream.concat(stuck.values().stream(), postponed.values().stream());
    }

    // The next three methods are for reading. They return copies of packed keys.

    @Nullable KeyState peek(long id) {
        KeyState state = unpacked(id);
        return state == null ? packed.peek(id) : state;
    }

    @Nullable KeyState peekStuck(long id) {
        KeyState state = stuck.get(id);
        KeyState copy = state == null ? packed.peek(id) : null;
        return copy == null || copy.isPostponed ? state : copy;
    }

    Stream<KeyState> stuck() {
        return packed.size() == packed.postponed()
                ? stuck.values().stream()
                : Stream.concat(stuck.values().stream(), packed.copies().filter(state -> !state.isPostponed));
    }

    /** Adds a key that has no state, or was just unpacked. */
    void add(KeyState state) {
        footprint += keyBytes + state.key.length;
        (state.isPostponed ? postponed : stuck).put(state.id, state);
        noteFirst();
    }

    /** Makes a key stuck from now on, unless it is already. */
    void setStuck(KeyState state, long nowMillis) {
        if (postponed.remove(state.id) != null) {
            state.sinceMillis = nowMillis;
            stuck.put(state.id, state);
            noteFirst();
        }
    }

    void setPostponed(KeyState state) {
        leaveStuck(state);
        postponed.put(state.id, state);
    }

    void remove(KeyState state) {
        leaveStuck(state);
        postponed.remove(state.id);
        footprint -= keyBytes + state.key.length;
    }

    void pack(KeyState state) {
        remove(state);
        packedSinceMillis = state.isPostponed ? packedSinceMillis : Math.min(packedSinceMillis, state.sinceMillis);
        packed.pack(state);
    }

    private void leaveStuck(KeyState state) {
        if (stuck.remove(state.id) != null) {
            isPackedSinceStale |= state.sinceMillis == packedSinceMillis;
            packedSinceMillis = stuckCount() == 0 ? QueueEntry.NEVER : packedSinceMillis;
            noteFirst();
        }
    }

    private void noteFirst() {
        firstSinceMillis =
                stuck.isEmpty() ? QueueEntry.NEVER : stuck.values().iterator().next().sinceMillis;
    }

    /** Corrects {@link #oldestSinceMillis} after the oldest of the keys that had been packed has recovered. */
    void review(long nowMillis) {
        if (isPackedSinceStale && nowMillis >= recountMillis) {
            isPackedSinceStale = false;
            recountMillis = nowMillis + RECOUNT_MILLIS;
            packedSinceMillis = stuck().mapToLong(KeyState::sinceMillis).min().orElse(QueueEntry.NEVER);
        }
    }

    void clear() {
        stuck.clear();
        postponed.clear();
        packed = new PackedKeys(maxDueKeys);
        footprint = 0;
        firstSinceMillis = QueueEntry.NEVER;
        packedSinceMillis = QueueEntry.NEVER;
    }

    // Statistics. Any thread may call these, and the values may be slightly stale.

    int stuckCount() {
        PackedKeys current = packed;
        return stuck.size() + Math.max(0, current.size() - current.postponed());
    }

    long oldestSinceMillis() {
        return Math.min(firstSinceMillis, packedSinceMillis);
    }

    long footprint() {
        return footprint + packed.footprint();
    }
}
