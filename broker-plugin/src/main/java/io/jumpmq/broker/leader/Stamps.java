package io.jumpmq.broker.leader;

import io.jumpmq.broker.queue.port.Origin;
import io.jumpmq.broker.queue.stored.Stamp;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.roaringbitmap.longlong.Roaring64NavigableMap;

/**
 * Remembers the last {@link Stamp} of each origin, by which a leader recognizes publishes that are sent again. It runs
 * on the queue's loop.
 *
 * <p>It remembers one origin for each loop of each node, and at most {@value #MAX_ORIGINS} in all. Dropping one is
 * harmless: its publishes are answered as unreachable until it resumes, and then its stamps are read from the log.
 */
final class Stamps {
    static final int MAX_ORIGINS = 4096;

    /** An upper bound for an origin's unanswered publishes. Its credit keeps it below this number. */
    private static final int MAX_UNANSWERED = 1 << 16;

    private static final int MAX_RUNS = 32;

    /**
     * A range of publish numbers that the queue has accepted: those above {@code after}, up to and including {@code
     * last}.
     */
    record Run(long after, long last) {}

    /**
     * The part of a {@link History} that is saved for a later leader: the highest publish number, the highest refused
     * number, and the ranges of accepted numbers below that refused one.
     */
    record Summary(long highest, long refused, List<Run> taken) {}

    /** What a leader knows of one origin's publishes. */
    static final class History {
        final Origin origin;
        private long highest;
        private long refused;

        /**
         * The number of the last publish that was refused because its route was outdated. If that publish is sent
         * again, it counts as {@linkplain #isNew new}, unless a later one has been accepted meanwhile.
         */
        private long stale;

        /**
         * The publish numbers of the origin's messages that were in the log at its last resumption. They are kept only
         * while a resend may need them.
         */
        private @Nullable Roaring64NavigableMap live;

        /** The ranges of numbers up to {@link #refused} that are known to have been accepted, the oldest first. */
        private final ArrayDeque<Run> taken = new ArrayDeque<>(0);

        /** Whether the log has lost a message that may be one of this origin's. */
        private boolean isDamaged;

        private boolean hasRecalled;

        History(Origin origin) {
            this.origin = origin;
        }

        /** Records the stamp of a live message in the log, if it belongs to this origin. */
        void read(@Nullable Stamp stamp) {
            if (stamp != null && stamp.origin() == origin.id()) {
                highest = Math.max(highest, stamp.number());
                refused = Math.max(refused, stamp.refused());
                live = live == null ? new Roaring64NavigableMap() : live;
                live.addLong(stamp.number());
            }
        }

        /** Whether the queue has yet to accept or refuse this publish. */
        boolean isNew(long number) {
            return number > highest;
        }

        /**
         * For a publish that is not new: whether the queue is known to have accepted it, even if it has been consumed
         * since. If not, it may have been refused.
         */
        boolean wasTaken(long number) {
            return number > refused
                    || (live != null && live.contains(number))
                    || taken.stream().anyMatch(run -> run.after < number && number <= run.last);
        }

        /** Records a new publish. */
        void take(long number) {
            refuseUpTo(Math.min(stale, number - 1), highest);
            highest = number;
            live = null; // An origin sends all its resends before any new publish, so none can follow.
        }

        /** The stamp of the last new publish. */
        Stamp stamp() {
            return new Stamp(origin.id(), highest, refused);
        }

        void refuseRoute(long number) {
            stale = Math.max(stale, number);
        }

        /** Records that the queue has refused the last publish because it is full. */
        void refuseFull() {
            refuseUpTo(highest, highest - 1);
        }

        /** Records that the log is damaged, so that any publish up to the last one may have been lost. */
        void refuseLast() {
            refused = highest;
            isDamaged = true;
        }

        /**
         * Raises {@link #refused} to {@code number}, and remembers that the publishes after the previous refusal, up to
         * {@code lastTaken}, were accepted.
         */
        private void refuseUpTo(long number, long lastTaken) {
            if (number > refused) {
                addRun(new Run(refused, Math.min(number, lastTaken)));
                refused = number;
            }
        }

        private void addRun(Run run) {
            if (run.last > run.after && !taken.contains(run)) {
                taken.add(run);
            }
            while (taken.size() > MAX_RUNS || (!taken.isEmpty() && taken.element().last < highest - MAX_UNANSWERED)) {
                taken.remove();
            }
        }

        Summary summary() {
            return new Summary(highest, refused, List.copyOf(taken));
        }

        /** Merges in what was recorded about this origin earlier, by this leader or a previous one. */
        private void merge(Summary other) {
            refuseUpTo(other.refused, highest);
            highest = Math.max(highest, other.highest);
            if (!isDamaged) {
                other.taken.forEach(this::addRun);
                addRun(new Run(other.refused, Math.min(other.highest, refused)));
            }
        }

        /**
         * On its first call, merges what an earlier leader has saved about this origin. It merges nothing if the log is
         * damaged, because a message that was lost there must not count as accepted.
         */
        void recall(SavedStamps saved) {
            Summary earlier = hasRecalled ? null : saved.of(origin.id());
            hasRecalled = true;
            if (earlier != null && !isDamaged) {
                merge(earlier);
            }
        }
    }

    /** The histories by origin id, in the order of their last resumptions. */
    private final Map<Long, History> histories = new LinkedHashMap<>(0);

    /** Caches the last lookup, so that only the first publish of a batch needs one. */
    private @Nullable History last;

    /** An origin's history; null if the origin has not resumed. */
    @Nullable History of(long origin) {
        if (last == null || last.origin.id() != origin) {
            last = histories.get(origin);
        }
        return last;
    }

    /** Makes an origin resume before its next publish. */
    void forget(long origin) {
        histories.remove(origin);
        last = null;
    }

    /** Whether the log must be read to find out which of an origin's publishes were accepted. */
    boolean needsLog(Origin origin) {
        History known = histories.get(origin.id());
        return known == null || known.refused > 0;
    }

    /**
     * Registers the {@link History} that was read from the log for a resuming origin, after merging it with what this
     * leader already knows of that origin.
     */
    void resume(History read) {
        Origin origin = read.origin;
        History known = histories.remove(origin.id());
        if (known != null) {
            read.merge(known.summary());
        }
        read.live = read.refused == 0 ? null : read.live;
        histories
                .values()
                .removeIf(other -> other.origin.loop() == origin.loop()
                        && other.origin.node().equals(origin.node()));
        if (histories.size() >= MAX_ORIGINS) {
            histories.remove(histories.keySet().iterator().next());
        }
        histories.put(origin.id(), read);
        last = read;
    }
}
