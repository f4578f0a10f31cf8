package io.jumpmq.broker.queue.elastic.turns;

import io.jumpmq.broker.queue.index.IdHeap;
import io.jumpmq.broker.queue.index.PositionList;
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

    // Its keys in that heap and in the lane's heap by age.
    private long key;
    private long ageKey;
    private boolean wasInMemory;

    private long rank;
    private boolean isPreferred;

    /** Whether the message that it offers has waited for a retry or a trial. */
    private boolean isDue;

    /** The number of its lane's turns when it got that rank, or joined the lane. */
    private long waitsSince;

    /** The position of its oldest message when it got that rank. */
    private long rankedHead = PositionList.NONE;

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
        if (next != null && !next.sharesAccountWith(before)) {
            waitsSince = next.turns();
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

    long waitsSince() {
        return waitsSince;
    }

    boolean isDue() {
        return isDue;
    }

    long head() {
        return rankedHead;
    }

    public boolean competesAt(@Nullable Owner owner) {
        return heap != null && Objects.requireNonNull(lane).owner() == owner;
    }

    void setRank(long next, boolean prefers) {
        rank = next;
        isPreferred = prefers;
        waitsSince = lane == null ? 0 : lane.turns();
    }

    /**
     * Lets it compete, because one of its messages may be delivered.
     *
     * @param dueRank the {@linkplain Turns#dueRank rank} of that message's key if it is due; otherwise {@link Turns#NOT_DUE}
     * @param position if that message is on disk, its position. Otherwise that of the line's newest message in memory that is no retry, or -1
     */
    public void offer(boolean isInMemory, long dueRank, long position) {
        Lane own = Objects.requireNonNull(lane);
        isDue = dueRank != Turns.NOT_DUE;
        IdHeap next = own.heapFor(isDue || isPreferred, isInMemory);
        long nextKey = isDue ? dueRank : rank;
        long nextAgeKey = isInMemory ? -position : position;
        if (heap == next && key == nextKey && ageKey == nextAgeKey) {
            return;
        } else if (heap != null && heap != next) {
            heap.remove(id);
        }
        if (heap != null && wasInMemory != isInMemory) {
            own.byAge(wasInMemory).remove(id);
        }
        heap = next;
        key = nextKey;
        ageKey = nextAgeKey;
        wasInMemory = isInMemory;
        next.put(id, key);
        own.byAge(isInMemory).put(id, ageKey);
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
            own.byAge(wasInMemory).remove(id);
            own.update();
        }
    }
}
