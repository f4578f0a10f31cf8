package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.log.StateRecords;
import io.jumpmq.broker.queue.log.StateSlot;
import io.jumpmq.broker.queue.stored.LogListener;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Stores the pauses of a queue's keys in its log. Each pause is one state record, which is deleted when the pause ends.
 */
final class PauseRecords {
    /**
     * A key's pause by an operator, or at the delivery limit.
     *
     * @param position of the message at the limit; {@link KeyState#NO_MESSAGE} for an operator's pause
     * @param untilMillis when the pause ends by itself, or {@link QueueEntry#NEVER}
     */
    @SuppressWarnings("ArrayRecordComponent") // The key is never changed, and pauses are not compared.
    record Pause(long untilMillis, long id, long position, long sinceMillis, int attempts, byte[] key) {
        private static final int FIXED_BYTES = 3 * Long.BYTES + Integer.BYTES;

        private boolean isTimed() {
            return untilMillis != QueueEntry.NEVER;
        }

        private Pause until(long millis) {
            return new Pause(millis, id, position, sinceMillis, attempts, key);
        }

        StateSlot slot() {
            return isTimed() ? StateSlot.TIMED_PAUSES : StateSlot.PAUSES;
        }

        byte[] encode() {
            ByteBuffer out = ByteBuffer.allocate((isTimed() ? Long.BYTES : 0) + FIXED_BYTES + key.length);
            if (isTimed()) {
                out.putLong(untilMillis);
            }
            return out.putLong(id)
                    .putLong(position)
                    .putLong(sinceMillis)
                    .putInt(attempts)
                    .put(key)
                    .array();
        }

        static Pause decode(LogListener.Stored record) {
            ByteBuffer in = ByteBuffer.wrap(record.message().body());
            return new Pause(
                    StateSlot.TIMED_PAUSES.has(record) ? in.getLong() : QueueEntry.NEVER,
                    in.getLong(),
                    in.getLong(),
                    in.getLong(),
                    in.getInt(),
                    Arrays.copyOfRange(in.array(), in.position(), in.limit()));
        }
    }

    private record Saved(Pause pause, long recordPosition) {}

    private final StateRecords records;
    private final boolean isDurable;

    // The saved pauses by key id. The first map has the operators' pauses, and the second those at the delivery limit.
    // A key may have both.
    private final Map<Long, Saved> byOperator = new HashMap<>();
    private final Map<Long, Saved> atLimit = new HashMap<>();

    PauseRecords(StateRecords records, boolean isDurable) {
        this.records = records;
        this.isDurable = isDurable;
    }

    /** Appends or deletes state records so that the log matches a key's pauses. */
    void update(KeyState state) {
        update(byOperator, state, state.isPausedByOperator, KeyState.NO_MESSAGE, state.pausedUntilMillis);
        update(atLimit, state, state.dueMillis == KeyState.AT_LIMIT, state.position, QueueEntry.NEVER);
    }

    private void update(Map<Long, Saved> saved, KeyState state, boolean isPaused, long position, long untilMillis) {
        Saved old = saved.get(state.id);
        if (isPaused && (old == null || old.pause.position != position || old.pause.untilMillis != untilMillis)) {
            Pause pause = new Pause(untilMillis, state.id, position, state.sinceMillis, state.acquiredCount, state.key);
            List<Long> replaced = old == null ? List.of() : List.of(old.recordPosition);
            saved.put(state.id, new Saved(pause, records.append(pause.slot(), pause.encode(), isDurable, replaced)));
        } else if (!isPaused && old != null) {
            saved.remove(state.id);
            records.delete(old.recordPosition);
        }
    }

    /**
     * Restores a record that the log had when the queue started. Records are passed in the order of their positions.
     */
    void recovered(LogListener.Stored record) {
        Pause pause = Pause.decode(record);
        Saved replaced = (pause.position == KeyState.NO_MESSAGE ? byOperator : atLimit)
                .put(pause.id, new Saved(pause, record.position()));
        if (replaced != null) {
            records.delete(replaced.recordPosition);
        }
    }

    /** Moves the ends of the inherited pauses after a step of the system clock, and returns the operators' pauses. */
    Stream<Pause> followClock(long stepMillis) {
        byOperator.replaceAll((id, saved) -> new Saved(
                saved.pause.until(records.times().afterStep(saved.recordPosition, saved.pause.untilMillis, stepMillis)),
                saved.recordPosition));
        return byOperator.values().stream().map(Saved::pause);
    }

    /** All pauses, the oldest first. */
    List<Pause> all() {
        return Stream.concat(byOperator.values().stream(), atLimit.values().stream())
                .map(Saved::pause)
                .sorted(Comparator.comparingLong(Pause::sinceMillis))
                .toList();
    }
}
