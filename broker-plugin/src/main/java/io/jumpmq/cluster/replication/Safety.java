package io.jumpmq.cluster.replication;

import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.runtime.ReplicationStatus;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a leader's records are safe (rule 1). Each commit of something awaited ends with a mark, and each replica
 * reports the last mark that it has flushed.
 */
final class Safety {
    /**
     * The end of one commit's records.
     *
     * @param position of the last persistent message so far
     * @param bytes the size of all messages so far
     * @param millis by {@link ReplicaLoop#runningMillis}
     */
    record Mark(long number, long position, long bytes, long millis, long nanos, List<Runnable> waiting) {}

    private final ReplicaLoop shared;
    private final Leadership leadership;
    private final ArrayDeque<Mark> unsafe = new ArrayDeque<>(0);
    private List<Runnable> waiting = List.of();
    private boolean awaitsCommit;
    private boolean isMarkDue;

    // Numbers of marks: safe <= flushedHere <= lastMark.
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

    /** The queue waits for its messages up to this position. */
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

    /** The queue has written to its log since the last commit. */
    void written() {
        if (!awaitsCommit) {
            awaitsCommit = true;
            shared.commits.add(this);
        }
    }

    /** Ends a commit's records, on all replicas. Returns their mark, or null if none of them is awaited. */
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

    /** Releases what has become safe. To be called when a replica has flushed, or the awaited ones have changed. */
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

    /** Any thread; the numbers may be a moment old. */
    ReplicationStatus.Batches batches() {
        long committed = safe;
        return new ReplicationStatus.Batches(committed, Math.max(0, lastMark - committed));
    }
}
