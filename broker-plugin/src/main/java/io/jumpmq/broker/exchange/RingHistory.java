package io.jumpmq.broker.exchange;

import io.jumpmq.ring.RingChange;
import io.jumpmq.ring.RingState;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The last changes of one ring. Each entry stores the state before its change, which is also the state after the
 * previous one. The catalog's loop writes it, and any thread may read it.
 */
public final class RingHistory {
    /** The most changes that are kept. */
    static final int MAX_ENTRIES = 100;

    private final Deque<Kept> kept = new ArrayDeque<>();

    /**
     * The record of a change, taken just before it was applied.
     *
     * @param atMillis its time in milliseconds since 1970
     * @param user who made it; empty if the broker did
     */
    public record Note(long atMillis, String user, RingState<RingMember> before) {}

    /** An applied change, with the time and user of its {@link Note}. */
    public record Entry(long atMillis, String user, RingChange<RingMember> change) {}

    /** A note with its cached change, which is costly to compute and is read often. */
    private static final class Kept {
        private final Note note;
        private @Nullable RingChange<RingMember> change;

        Kept(Note note) {
            this.note = note;
        }

        RingChange<RingMember> change(RingState<RingMember> after) {
            RingChange<RingMember> known = change;
            if (known == null || known.after().epoch() != after.epoch()) {
                known = new RingChange<>(note.before, after);
                change = known;
            }
            return known;
        }
    }

    /**
     * Adds a note in place of those from its epoch on. Such a note announced a bind that moved no key, or is repeated by
     * the snapshot with which this node catches up.
     */
    synchronized void add(Note note) {
        kept.removeIf(one -> one.note.before.epoch() >= note.before.epoch());
        if (kept.size() == MAX_ENTRIES) {
            kept.removeLast();
        }
        kept.addFirst(new Kept(note));
    }

    /** The note of the last change; null if there is none. */
    synchronized @Nullable Note latest() {
        return kept.isEmpty() ? null : kept.getFirst().note;
    }

    /** All notes, the newest first. */
    synchronized List<Note> notes() {
        return kept.stream().map(one -> one.note).toList();
    }

    /** The recorded changes that led to this state, the newest first. */
    synchronized List<Entry> entries(RingState<RingMember> now) {
        List<Entry> entries = new ArrayList<>();
        RingState<RingMember> after = now;
        for (Kept one : kept) {
            Note note = one.note;
            // Skips the note of a change that has not been applied yet.
            if (note.before.epoch() < after.epoch()) {
                entries.add(new Entry(note.atMillis, note.user, one.change(after)));
                after = note.before;
            }
        }
        return entries;
    }
}
