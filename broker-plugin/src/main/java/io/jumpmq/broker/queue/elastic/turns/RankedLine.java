package io.jumpmq.broker.queue.elastic.turns;

import io.jumpmq.broker.queue.elastic.index.IdHeap;
import io.jumpmq.broker.queue.elastic.index.PositionLine;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** What the {@link Turns} know of one line: its lane, and its rank there. */
public final class RankedLine {
    private final int id;

    /** Null while it has no ready message or no owner. */
    private @Nullable Lane lane;

    /** The heap of its lane that has it; null while none of its messages may be delivered. */
    private @Nullable IdHeap heap;

    /** The number of its ready messages, without those of parked keys. */
    private int ready;

    // Its keys in that heap and in the lane's heap by newest message.
    private long key;
    private long newestKey;

    private long rank;
    private boolean isPreferred;

    /** The position of its oldest message when it got that rank. */
    private long rankedHead = PositionLine.NONE;

    public RankedLine(int id) {
        this.id = id;
    }

    public int id() {
        return id;
    }

    @Nullable Lane lane() {
        return lane;
    }

    int ready() {
        return ready;
    }

    /** Moves it to a lane, or leaves it in its own, with a new number of ready messages. */
    void join(@Nullable Lane next, int count) {
        Lane before = lane;
        if (next != null) {
            next.recount(next == before ? ready : 0, count);
        }
        if (before != null && before != next) {
            before.recount(ready, 0);
            withdraw();
        }
        lane = next;
        ready = count;
    }

    /** Notes the position of its oldest message. Returns whether that has changed, so that it needs a new rank. */
    public boolean advance(long head) {
        boolean hasChanged = head != rankedHead;
        rankedHead = head;
        return hasChanged;
    }

    long head() {
        return rankedHead;
    }

    public boolean competesAt(@Nullable LineOwner owner) {
        return heap != null && Objects.requireNonNull(lane).owner() == owner;
    }

    void setRank(long next, boolean prefers) {
        rank = next;
        isPreferred = prefers;
    }

    /**
     * Lets it compete, because one of its messages may be delivered.
     *
     * @param dueRank the {@linkplain Turns#dueRank rank} of that message's key if it is due; otherwise {@link Turns#NOT_DUE}
     * @param newest the position of its newest message in memory that is no retry; -1 if there is none
     */
    public void offer(boolean isInMemory, long dueRank, long newest) {
        Lane own = Objects.requireNonNull(lane);
        boolean isDue = dueRank != Turns.NOT_DUE;
        IdHeap next = own.heapFor(isDue || isPreferred, isInMemory);
        long nextKey = isDue ? dueRank : rank;
        long nextNewestKey = isInMemory ? -newest : IdHeap.NO_KEY;
        if (heap == next && key == nextKey && newestKey == nextNewestKey) {
            return;
        } else if (heap != null && heap != next) {
            heap.remove(id);
        }
        heap = next;
        key = nextKey;
        newestKey = nextNewestKey;
        next.put(id, key);
        own.newest().put(id, newestKey);
        own.update();
        if (Turns.isUrgent(dueRank)) {
            own.release();
        }
    }

    /** Ends {@link #offer}. */
    public void withdraw() {
        if (heap != null) {
            Lane own = Objects.requireNonNull(lane);
            heap.remove(id);
            heap = null;
            own.newest().remove(id);
            own.update();
        }
    }
}
