package io.jumpmq.broker.queue;

import java.util.NavigableSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * All ready messages of a queue, in memory or paged out, and which of them leaves next.
 *
 * <p>A classic queue has one line. A quorum queue has one for each {@link Urgency}; each keeps its own order and is paged by itself, so
 * an urgent message passes a backlog that is on disk. Between the two, the rules of RabbitMQ 4.2 hold:
 *
 * <ol>
 *   <li>Requeued messages go first, the oldest first.
 *   <li>Two of three turns go to the urgent line.
 *   <li>The third goes to the older head. So normal messages are never starved, and never pass an urgent one.
 * </ol>
 */
final class Backlog {
    private static final int TURNS = 3;

    /** Messages of one urgency, or all of a classic queue. */
    private static final class Line {
        final ReadyMessages ready;
        final Paging paging;

        /** Its messages up to this position may have been delivered before. */
        long seen = -1;

        Line(ReadyMessages ready, Paging paging) {
            this.ready = ready;
            this.paging = paging;
        }
    }

    private final MessageLog log;
    private final int maxPriority;
    private final Line normal;

    /** In a classic queue, the same as {@link #normal}. */
    private final Line urgent;

    private final Line[] lines;
    private int turn;
    private boolean ignoresUrgency;

    /** The last position of an urgent message that is redelivered although the log has no delivery count for it. */
    private long uncountedReturn = -1;

    /** @param keepBytes {@link QueueOutput#keepBytes} */
    Backlog(QueueSettings settings, MessageLog log, QueueStorage storage, LongSupplier keepBytes) {
        this.log = log;
        this.maxPriority = settings.maxPriority();
        Function<Urgency, Line> line = urgency -> {
            ReadyMessages ready = new ReadyMessages(settings.maxPriority());
            return new Line(ready, new Paging(ready, urgency, log, storage, () -> share(keepBytes.getAsLong())));
        };
        this.normal = line.apply(settings.quorum() ? Urgency.NORMAL : Urgency.ANY);
        this.urgent = settings.quorum() ? line.apply(Urgency.HIGH) : normal;
        this.lines = settings.quorum() ? new Line[] {normal, urgent} : new Line[] {normal};
    }

    // Sums.

    int count() {
        return normal.ready.count() + (urgent == normal ? 0 : urgent.ready.count());
    }

    /** Size of the bodies. */
    long bytes() {
        return normal.ready.bytes() + (urgent == normal ? 0 : urgent.ready.bytes());
    }

    /** How many take memory. */
    int heldCount() {
        return normal.ready.heldCount() + (urgent == normal ? 0 : urgent.ready.heldCount());
    }

    /** Size of the bodies that take memory. */
    long heldBytes() {
        return normal.ready.heldBytes() + (urgent == normal ? 0 : urgent.ready.heldBytes());
    }

    int pagedOutCount() {
        return count() - heldCount();
    }

    /** {@link Paging#comingBytes}. */
    long comingBytes() {
        return normal.paging.comingBytes() + (urgent == normal ? 0 : urgent.paging.comingBytes());
    }

    /** Whether a line has stopped in front of a message that cannot be read. */
    boolean isStopped() {
        return normal.paging.isStopped() || urgent.paging.isStopped();
    }

    // In and out.

    /** Adds a message that was published after all others. */
    void append(QueueEntry entry) {
        lineOf(entry).ready.append(entry);
    }

    /** Puts a delivered message back to its place. */
    void restore(QueueEntry entry) {
        lineOf(entry).ready.restore(entry);
        noteRedelivered(entry);
    }

    /** What leaves next; null if nothing is ready, or it is paged out. */
    @Nullable QueueEntry head() {
        return next().ready.head();
    }

    boolean isHeadHere() {
        return head() != null;
    }

    /** Takes the head away, which must be here. */
    QueueEntry take() {
        Line line = next();
        if (!line.ready.hasReturns()) {
            turn = (turn + 1) % TURNS;
        }
        return line.ready.take();
    }

    /** Whether messages leave in the order of publishing, as they must while the queue moves to another node. */
    void ignoreUrgency(boolean ignores) {
        ignoresUrgency = ignores;
    }

    /** Takes away what was published first; urgency must be {@linkplain #ignoreUrgency ignored}, and the head here. */
    QueueEntry takeOldest() {
        return next().ready.takeOldest();
    }

    /** Drops all messages, and leaves the log as it is. */
    void clear() {
        for (Line line : lines) {
            line.ready.clear();
        }
    }

    private Line lineOf(QueueEntry entry) {
        return entry.urgent ? urgent : normal;
    }

    private boolean areBothInUse() {
        return urgent != normal && urgent.ready.count() > 0 && normal.ready.count() > 0;
    }

    private Line next() {
        if (!areBothInUse()) {
            return urgent.ready.count() > 0 ? urgent : normal;
        }
        boolean hasReturns = normal.ready.hasReturns();
        if (!ignoresUrgency && hasReturns != urgent.ready.hasReturns()) {
            return hasReturns ? normal : urgent;
        }
        // Of a paged-out head only a lower bound is known. If that wins, the head is loaded, and compared again.
        boolean byAge = ignoresUrgency || hasReturns || turn == TURNS - 1;
        return byAge && normal.ready.headPosition() < urgent.ready.headPosition() ? normal : urgent;
    }

    // Expiry: at the head of each line, so that neither keeps the other's messages alive.

    /** Takes away a head that has expired; null if there is none in memory. */
    @Nullable QueueEntry takeExpired(long nowMillis) {
        for (Line line : lines) {
            QueueEntry head = line.ready.head();
            if (head != null && head.expiresAtMillis() <= nowMillis) {
                return line.ready.take();
            }
        }
        return null;
    }

    /** The paging of a line whose head has to be loaded because it may have expired; null if there is none. */
    @Nullable Paging dueToExpire(long nowMillis) {
        for (Line line : lines) {
            if (!line.ready.isHeadHere() && expiresAtMillis(line, false) <= nowMillis) {
                return line.paging;
            }
        }
        return null;
    }

    /** When a head expires, of those that do not wait for the log. */
    long nextExpiryMillis(boolean isLoadPutOff) {
        return Math.min(expiresAtMillis(normal, isLoadPutOff), expiresAtMillis(urgent, isLoadPutOff));
    }

    private static long expiresAtMillis(Line line, boolean isLoadPutOff) {
        boolean waits =
                line.paging.isHeadComing() || ((isLoadPutOff || line.paging.isStopped()) && !line.ready.isHeadHere());
        return waits ? QueueEntry.NEVER : line.ready.headExpiresAtMillis();
    }

    // What only the log has.

    /** The paging of the line whose turn it is. Only that one reads ahead: two would push each other out of memory for ever. */
    Paging paging() {
        return next().paging;
    }

    private long share(long keepBytes) {
        return areBothInUse() ? keepBytes / 2 : keepBytes;
    }

    /** Pages out what will leave last, until about so much is held. */
    void pageOut(long keepBytes) {
        for (Line line : lines) {
            line.paging.pageOut(share(keepBytes));
        }
    }

    /** The log has these, from before a restart. */
    void recover(LogListener.Recovered found) {
        for (Line line : lines) {
            line.seen = Math.min(found.seen(), found.last());
        }
        if (urgent == normal) {
            normal.paging.recover(found, found.count(), found.bytes());
        } else {
            Priorities low = Urgency.NORMAL.priorities();
            Priorities high = Urgency.HIGH.priorities();
            normal.paging.recover(found, found.count(low), found.bytes(low));
            urgent.paging.recover(found, found.count(high), found.bytes(high));
        }
    }

    /** {@link Paging#loaded}, for the line that has asked. */
    boolean loaded(LogListener.Loaded loaded, Function<LogListener.Stored, QueueEntry> entries) {
        for (Line line : lines) {
            if (line.paging.loaded(loaded, stored -> joined(line, entries.apply(stored)))) {
                return true;
            }
        }
        return false;
    }

    private QueueEntry joined(Line line, QueueEntry loaded) {
        loaded.urgent = line != normal;
        loaded.acquiredCount = Math.max(loaded.acquiredCount, loaded.position() <= line.seen ? 1 : 0);
        return loaded;
    }

    /** One that died cannot be read. */
    void noteUnreadable(LogListener.Unreadable dead) {
        normal.paging.noteUnreadable(dead);
    }

    /**
     * Drops all messages, in the log too.
     *
     * @param unacknowledged positions to spare: those of one line lie between those of the other
     * @param forget called with each message that is in memory
     */
    void purge(NavigableSet<Long> unacknowledged, Consumer<QueueEntry> forget) {
        for (Line line : lines) {
            line.paging.purge((first, last) -> {
                long from = first;
                for (long spared : unacknowledged.subSet(first, true, last, true)) {
                    deleteAll(from, spared - 1);
                    from = spared + 1;
                }
                deleteAll(from, last);
            });
            while (line.ready.count() > 0) {
                forget.accept(line.ready.take());
            }
        }
    }

    private void deleteAll(long first, long last) {
        if (first <= last) {
            log.deleteAll(first, last);
        }
    }

    // Which messages are redelivered when they come from the log.

    /** A message is delivered, here or at the queue's former home. */
    void markSeen(QueueEntry entry) {
        Line line = lineOf(entry);
        line.seen = Math.max(line.seen, entry.position());
        noteRedelivered(entry);
    }

    private void noteRedelivered(QueueEntry entry) {
        if (entry.urgent && entry.redelivered() && entry.deliveryCount == 0) {
            uncountedReturn = Math.max(uncountedReturn, entry.position());
        }
    }

    /**
     * {@link MessageQueue#noteSeen}. An urgent message that has passed the backlog must not make all of that redelivered, so it counts
     * only if the log could not tell by its delivery count.
     */
    long noteSeen(boolean hasUnacknowledged, long nextPosition) {
        if (maxPriority > 0) {
            return hasUnacknowledged ? Long.MAX_VALUE : noteSeenByPriority(nextPosition);
        }
        boolean hasUncounted = urgent.ready.count() > 0 && urgent.ready.headPosition() <= uncountedReturn;
        return Math.max(normal.seen, hasUnacknowledged || hasUncounted ? urgent.seen : -1);
    }

    private long noteSeenByPriority(long nextPosition) {
        ReadyMessages ready = normal.ready;
        long[] fresh = {ready.pagedOutCount() > 0 ? normal.seen + 1 : nextPosition};
        ready.forEach(entry -> fresh[0] = entry.redelivered() ? fresh[0] : Math.min(fresh[0], entry.position()));
        ready.forEach(entry -> {
            if (entry.redelivered() && entry.logged && entry.position() > fresh[0]) {
                entry.deliveryCount = Math.max(1, entry.deliveryCount);
                log.returned(entry);
            }
        });
        return fresh[0] - 1;
    }
}
