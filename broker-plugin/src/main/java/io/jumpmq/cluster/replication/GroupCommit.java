package io.jumpmq.cluster.replication;

import io.jumpmq.broker.loop.Loop;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Batches the replication of all queues that one loop leads. A <i>commit</i> sends their new records in one batch per
 * lane, and causes one flush on each node. The next commit begins when this node has flushed the previous one. Records
 * that nothing waits for, such as the deletions of acknowledged messages, start a commit only after {@link
 * #MAX_DELAY_MILLIS}.
 */
final class GroupCommit {
    /** The longest that a record waits for its commit to begin, even if this node's disk stalls. */
    static final long MAX_DELAY_MILLIS = 10;

    private final Loop loop;
    private final Consumer<Runnable> flush;
    private final List<Safety> queues = new ArrayList<>();
    private final List<LeaderLane> lanes = new ArrayList<>();
    private int flushesInFlight;
    private boolean isRequested;
    private boolean isTimerSet;
    private long deadlineMillis;

    /** @param flush flushes this node's store, and then runs the action on the loop */
    GroupCommit(Loop loop, Consumer<Runnable> flush) {
        this.loop = loop;
        this.flush = flush;
    }

    /** Includes a queue in the next commit. */
    void add(Safety queue) {
        setDeadline();
        queues.add(queue);
    }

    /** Includes a lane in the next commit. */
    void add(LeaderLane lane) {
        setDeadline();
        lanes.add(lane);
    }

    /** Starts a commit as soon as the previous one is flushed, because a queue waits for it. */
    void request() {
        if (!isRequested) {
            isRequested = true;
            commitIfReady();
        }
    }

    private void commitIfReady() {
        if (isRequested && flushesInFlight == 0) {
            loop.atRoundEnd(this::commit);
        }
    }

    private boolean isEmpty() {
        return queues.isEmpty() && lanes.isEmpty();
    }

    private void setDeadline() {
        if (isEmpty()) {
            deadlineMillis = loop.nowMillis() + MAX_DELAY_MILLIS;
            setTimer();
        }
    }

    private void setTimer() {
        if (!isTimerSet) {
            isTimerSet = true;
            loop.schedule(this::onTimer, deadlineMillis - loop.nowMillis());
        }
    }

    /** Commits if the deadline has passed. Otherwise the timer was set for an earlier commit, and is set again. */
    private void onTimer() {
        isTimerSet = false;
        if (isEmpty()) {
            return;
        }
        if (loop.nowMillis() < deadlineMillis) {
            setTimer();
        } else {
            loop.atRoundEnd(this::commit);
        }
    }

    private void commit() {
        isRequested = false;
        long nanos = loop.nanoTime();
        List<Runnable> marked = new ArrayList<>(queues.size());
        for (Safety queue : queues) {
            Safety.Mark mark = queue.commit(nanos);
            if (mark != null) {
                marked.add(() -> queue.flushedHere(mark));
            }
        }
        queues.clear();
        lanes.forEach(LeaderLane::commit);
        lanes.clear();
        if (!marked.isEmpty()) {
            flushesInFlight++;
            flush.accept(() -> flushed(marked));
        }
    }

    private void flushed(List<Runnable> marked) {
        flushesInFlight--;
        commitIfReady();
        marked.forEach(Runnable::run);
    }
}
