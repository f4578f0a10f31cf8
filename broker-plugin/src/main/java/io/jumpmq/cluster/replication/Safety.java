package io.jumpmq.cluster.replication;

import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.runtime.ReplicationStatus;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a leader's log records are safe (rule 1 of {@code docs/decisions/0012-replication.md}). Records are sent
 * and flushed in batches, called <i>commits</i> (see {@link GroupCommit}). Each commit that a confirm or an action
 * waits for ends with a numbered <i>mark</i>, and each replica reports the last mark that it has flushed.
 * Each mark covers all earlier marks, and passes through these states in the order of the numbers:
 *
 * <pre>
 * (none) -> due      a persistent message or an action waits, or a follower has caught up
 * due    -> unsafe   the loop commits: the mark gets its number, and is sent to each follower that has caught up
 * unsafe -> safe     the leader and all awaited followers have flushed the mark, and Leadership.mayConfirm holds
 * </pre>
 *
 * <p>When a mark becomes safe, the queue confirms its messages, and the waiting actions run. Once the {@link
 * Leadership} has ended, the remaining marks never become safe.
 *
 * <p><b>Threads.</b> This object belongs to the queue's loop. Other threads call only {@link #bytes} and {@link
 * #batches}, and may get stale values.
 *
 * <p><b>Races.</b> Flushes and changes of the replica set arrive in any order, so {@link #advance} counts no
 * acknowledgements. It takes the minimum of the replicas' current marks each time.
 *
 * <ul>
 *   <li>The catalog may add a follower to the in-sync set, and make it the leader, before this leader learns of either.
 *       So {@link InSyncPolicy} marks a follower as awaited before it proposes the addition (rule 4).
 *   <li>A follower that was removed may not know it. So the leader confirms without that follower only when the minimum
 *       number of replicas has flushed the removal (rule 4).
 *   <li>A follower may have lost records between two sessions. So its mark falls to 0 when its session ends, and
 *       nothing more becomes safe until it has caught up and flushed a new mark, or is no longer awaited (rule 7).
 *   <li>After a failover, the old leader may keep running for a while. It still waits for its successor, which ends the
 *       old session before it leads. So the old leader confirms nothing that the successor lacks (rule 6).
 * </ul>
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
            assert message.position() > position
                    : leadership + " appends position " + message.position() + " after " + position;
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
        assert mark.number > flushedHere && mark.number <= lastMark
                : leadership + " has flushed mark " + mark.number + " after " + flushedHere + ", of " + lastMark;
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
            assert follower.flushed() <= lastMark : follower + " is ahead of the last mark, " + lastMark;
            if (follower.isAwaited()) {
                flushed = Math.min(flushed, follower.flushed());
            }
        }
        while (!unsafe.isEmpty() && unsafe.element().number <= flushed) {
            Mark mark = unsafe.remove();
            assert mark.number == safe + 1 && mark.position >= safePosition
                    : mark + " of " + leadership + " becomes safe after mark " + safe + " at position " + safePosition;
            assert isFlushedEverywhere(mark)
                    : "mark " + mark.number + " of " + leadership + " becomes safe too early: the leader has flushed "
                            + flushedHere + ", and the followers are " + Arrays.toString(leadership.sessions())
                            + "; the leader has adopted " + leadership.adopted() + ", and the catalog has "
                            + leadership.decided();
            safe = mark.number;
            safePosition = mark.position;
            shared.counters.commits.increment();
            shared.counters.commitNanos.add(shared.loop.nanoTime() - mark.nanos);
            leadership.log().safe(mark.position);
            mark.waiting.forEach(Runnable::run);
        }
    }

    /**
     * Checks rules 1, 4 and 10 for an assertion. Unlike {@link #advance}, it reads the in-sync set itself, both as the
     * leader has adopted it and as the catalog has decided it since.
     */
    private boolean isFlushedEverywhere(Mark mark) {
        ReplicaSet adopted = leadership.adopted();
        ReplicaSet decided = leadership.decided();
        boolean isFlushed = flushedHere >= mark.number
                && adopted.inSync().size() >= adopted.minimum()
                && adopted.candidates().isEmpty()
                && isFlushedByFollowersInSync(adopted, mark)
                && (decided == null || decided.epoch() != adopted.epoch() || isFlushedByFollowersInSync(decided, mark));
        for (FollowerSession follower : leadership.sessions()) {
            isFlushed &= !follower.isAwaited() || follower.flushed() >= mark.number;
        }
        return isFlushed;
    }

    private boolean isFlushedByFollowersInSync(ReplicaSet set, Mark mark) {
        for (int i = 0; i < set.inSync().size(); i++) {
            NodeId node = set.inSync().get(i);
            FollowerSession follower = leadership.session(node);
            if (!node.equals(set.leader().node()) && (follower == null || follower.flushed() < mark.number)) {
                return false;
            }
        }
        return true;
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
