package io.jumpmq.broker.exchange;

import io.jumpmq.ring.RingChange;
import io.jumpmq.ring.RingState;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The last changes of one ring. Each entry stores the state before its change, which is also the state after the
 * previous one. The catalog's loop writes it, and any thread may read it.
 */
public final class RingHistory {
    /** The most changes that are kept. */
    static final int MAX_ENTRIES = 100;

    private final Deque<Kept> kept = new ArrayDeque<>();

    // The last result of entries(), and the state that it leads to. Each queue of the ring reads it for each of its
    // waits.
    private List<Entry> entries = List.of();
    private @Nullable RingState<RingMember> entriesLeadTo;

    /**
     * The record of a change, taken just before it was applied.
     *
     * @param atMillis its time in milliseconds since 1970
     * @param user who made it; empty if the broker did
     */
    public record Note(long atMillis, String user, RingState<RingMember> before) {}

    /** An applied change, with the time and user of its {@link Note}. */
    public record Entry(long atMillis, String user, RingChange<RingMember> change) {}

    /** A member that a change has taken off the ring, with the time of that change. */
    public record Departure(RingMember member, long atMillis) {}

    /** The departures of the change that led to an epoch. */
    private record Departures(long epoch, List<Departure> all) {}

    /** A note with its cached change and departures, which are costly to compute and are read often. */
    private static final class Kept {
        private final Note note;
        private @Nullable RingChange<RingMember> change;
        private volatile @Nullable Departures departures;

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

        List<Departure> departures(RingChange<RingMember> applied) {
            Departures known = departures;
            if (known == null || known.epoch != applied.after().epoch()) {
                known = new Departures(
                        applied.after().epoch(),
                        applied.weights().entrySet().stream()
                                .filter(weight -> weight.getValue().after() == 0)
                                .map(weight -> new Departure(weight.getKey(), note.atMillis))
                                .toList());
                departures = known;
            }
            return known.all;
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
        entries = List.of();
        entriesLeadTo = null;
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
    @SuppressWarnings("ReferenceEquality") // Comparing two states would read all their buckets.
    synchronized List<Entry> entries(RingState<RingMember> now) {
        if (now != entriesLeadTo) {
            entriesLeadTo = now;
            entries = changes(now).entrySet().stream()
                    .map(one -> new Entry(one.getKey().note.atMillis, one.getKey().note.user, one.getValue()))
                    .toList();
        }
        return entries;
    }

    /** The departures in the {@link #entries}. It reads the buckets without the lock, which the catalog's loop needs. */
    List<Departure> departures(RingState<RingMember> now) {
        return changes(now).entrySet().stream()
                .flatMap(one -> one.getKey().departures(one.getValue()).stream())
                .toList();
    }

    private synchronized Map<Kept, RingChange<RingMember>> changes(RingState<RingMember> now) {
        Map<Kept, RingChange<RingMember>> changes = new LinkedHashMap<>();
        RingState<RingMember> after = now;
        for (Kept one : kept) {
            // Skips the note of a change that has not been applied yet.
            if (one.note.before.epoch() < after.epoch()) {
                changes.put(one, one.change(after));
                after = one.note.before;
            }
        }
        return changes;
    }
}
