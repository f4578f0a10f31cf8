package io.jumpmq.broker.queue.elastic.lines;

import io.jumpmq.broker.queue.elastic.turns.Turns;
import io.jumpmq.broker.queue.index.PositionList;

/**
 * The messages of one key that were moved out of their shared line, because the key was parked or had a delivery in
 * flight. The line exists until they have all been delivered.
 */
public final class KeyLine extends MessageLine {
    private final long hash;
    private final SharedLine shared;
    private boolean isParked;

    /** The highest position that has entered it. No older message of the key is in the shared line. */
    private long lastMoved;

    // Its first position and its number of messages when ParkedKeys last indexed it.
    private long indexedHead = PositionList.NONE;
    private int indexedCount;

    private long dueRank = Turns.NOT_DUE;
    private long delayedUntilMillis = Long.MIN_VALUE;
    private boolean wasPostponed;

    KeyLine(SharedLine shared, long hash, boolean isParked) {
        this.shared = shared;
        this.hash = hash;
        this.isParked = isParked;
    }

    @Override
    public SharedLine shared() {
        return shared;
    }

    public long hash() {
        return hash;
    }

    public boolean isParked() {
        return isParked;
    }

    void entering(long position) {
        lastMoved = Math.max(lastMoved, position);
    }

    long lastMoved() {
        return lastMoved;
    }

    @Override
    public long delayedUntilMillis() {
        return wasPostponed || dueRank != Turns.NOT_DUE ? delayedUntilMillis : Long.MIN_VALUE;
    }

    /** See {@code Backlog.delayEnded}. */
    public void delayEnded(long dueMillis, boolean postponed) {
        delayedUntilMillis = dueMillis;
        wasPostponed = postponed;
    }

    /** Whether a requeued message of its key belongs here, and not into the shared line. */
    boolean covers(long position) {
        return position <= lastMoved;
    }

    void indexed(boolean parks) {
        isParked = parks;
        indexedHead = headPosition();
        indexedCount = count();
    }

    long indexedHead() {
        return indexedHead;
    }

    int indexedCount() {
        return indexedCount;
    }

    @Override
    long dueRank() {
        return dueRank;
    }

    void setDueRank(long rank) {
        dueRank = rank;
    }
}
