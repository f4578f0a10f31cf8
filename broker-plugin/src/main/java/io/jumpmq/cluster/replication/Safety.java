package io.jumpmq.cluster.replication;

import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.runtime.ReplicationStatus;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a leader's log records are safe (rule 1 of {@code docs/decisions/0012-replication.md}). Records are sent
 * and flushed in batches, called <i>commits</i> (see {@link GroupCommit}). Each commit that a confirm or an action
 * waits for ends with a numbered <i>mark</i>, and each replica reports the last mark that it has flushed.
 */
final class Safety {
    /**
     * The end of one commit's records.
     *
     * @param position the position of the last persistent message so far
     * @param bytes the size of all messages so far
     * @param millis the time of the commit, by {@link ReplicaLoop#runningMillis}
     */
    record Mark(long number, long position, long bytes, long millis, long nanos, List<Runnable> waiting) {}

    private final ReplicaLoop shared;
    private final Leadership leadership;
    private final ArrayDeque<Mark> unsafe = new ArrayDeque<>(0);
    private List<Runnable> waiting = List.of();
    private boolean awaitsCommit;
    private boolean isMarkDue;

    // The numbers of the last mark that is safe, the last that this node has flushed, and the last that was written.
    private long safe;
    private long flushedHere;
    private long lastMark;

    private long lastAwaited;
    private long safePosition = -1;
    private long position = -1;

    /** The size of all messages so far. Any thread may read it. */
    private long bytes;

    Safety(ReplicaLoop shared, Leadership leadership) {
        this.shared = shared;
        this.leadership = leadership;
    }

    void appended(Stored message) {
        bytes += message.message().bodyBytes();
        if (message.persistent()) {
            appendedUpTo(message.position());
        }
    }

    /** Requests a commit, and reports to the queue when its messages up to this position are safe. */
    void appendedUpTo(long last) {
        position = Math.max(position, last);
        lastAwaited = lastMark + 1;
        requestMark();
    }

    void whenSafe(Runnable action) {
        if (waiting.isEmpty()) {
            waiting = new ArrayList<>();
        }
        waiting.add(action);
        lastAwaited = lastMark + 1;
        requestMark();
    }

    void requestMark() {
        isMarkDue = true;
        written();
        shared.commits.request();
    }

    /** Includes the queue in the next commit, because the queue has written to its log. */
    void written() {
        if (!awaitsCommit) {
            awaitsCommit = true;
            shared.commits.add(this);
        }
    }

    /**
     * Ends this queue's part of a commit, and sends a mark to all followers. Returns the mark, or null if nothing waits
     * for the records and so no mark is needed.
     */
    @Nullable Mark commit(long nanos) {
        awaitsCommit = false;
        leadership.log().saveProgress();
        if (!isMarkDue) {
            return null;
        }
        isMarkDue = false;
        Mark mark = new Mark(++lastMark, position, bytes, shared.runningMillis(), nanos, waiting);
        waiting = List.of();
        unsafe.add(mark);
        for (FollowerSession follower : leadership.sessions()) {
            follower.mark(mark);
        }
        if (isAwaited()) {
            leadership.reviewSoon();
        }
        return mark;
    }

    void flushedHere(Mark mark) {
        assert mark.number > flushedHere && mark.number <= lastMark : "the leader's store flushes marks in order";
        flushedHere = mark.number;
        advance();
    }

    /**
     * Confirms the messages that have become safe, and runs the actions that wait for them. Call it when a replica has
     * flushed, or the set of awaited followers has changed.
     */
    void advance() {
        long flushed = leadership.mayConfirm() ? flushedHere : 0;
        for (FollowerSession follower : leadership.sessions()) {
            assert follower.flushed() <= lastMark : "a follower reports only marks that it was sent";
            if (follower.isAwaited()) {
                flushed = Math.min(flushed, follower.flushed());
            }
        }
        while (!unsafe.isEmpty() && unsafe.element().number <= flushed) {
            Mark mark = unsafe.remove();
            assert mark.number == safe + 1 && mark.position >= safePosition : "marks become safe in order";
            assert isFlushedEverywhere(mark) : "a mark is safe only when the leader and all awaited followers have it";
            safe = mark.number;
            safePosition = mark.position;
            shared.counters.commits.increment();
            shared.counters.commitNanos.add(shared.loop.nanoTime() - mark.nanos);
            leadership.log().safe(mark.position);
            mark.waiting.forEach(Runnable::run);
        }
    }

    private boolean isFlushedEverywhere(Mark mark) {
        boolean isFlushed = flushedHere >= mark.number;
        for (FollowerSession follower : leadership.sessions()) {
            isFlushed &= !follower.isAwaited() || follower.flushed() >= mark.number;
        }
        return isFlushed;
    }

    /** Whether the queue waits for something to become safe. */
    boolean isAwaited() {
        return lastAwaited > safe;
    }

    /** The number of the last mark that is safe. */
    long safe() {
        return safe;
    }

    long safePosition() {
        return safePosition;
    }

    long flushedHere() {
        return flushedHere;
    }

    long bytes() {
        return bytes;
    }

    @Nullable Mark oldestUnsafe() {
        return unsafe.peek();
    }

    /** The numbers of safe and pending commits. Any thread may call it; they may be slightly stale. */
    ReplicationStatus.Batches batches() {
        long committed = safe;
        return new ReplicationStatus.Batches(committed, Math.max(0, lastMark - committed));
    }
}
