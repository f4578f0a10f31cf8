package io.jumpmq.broker.queue.elastic.turns;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.index.IdHeap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A member of an elastic queue as the owner of lines, or the {@linkplain Turns#pool pool}. It has a {@link Lane} for each tenant. */
public class Owner implements QueueConsumer.Member {

    private static final int MAX_STREAK = 16;

    private final Turns turns;
    private final FairClock clock = new FairClock();
    private final MissedTurns missed = new MissedTurns();

    // Its lanes that have a deliverable line in memory, and those that have one on disk, by their starts.
    private final IdHeap inMemory;
    private final IdHeap pagedOut;

    /** The first kind again, by the negated position of their newest message. */
    private final IdHeap newest;

    /** The second kind again, by the position of their oldest message on disk. */
    private final IdHeap oldest;

    /** The number of lines in its competing lanes whose next message is in memory. */
    private int linesInMemory;

    private @Nullable QueueConsumer active;
    private int ready;
    private boolean isAwake;

    private boolean lends;
    private boolean borrows = true;
    private boolean hadPoolsTurn;

    /** Since when each bit of room that its consumer got was filled at once; {@link Long#MAX_VALUE} if it has room. */
    private long fullSinceMillis = Long.MAX_VALUE;

    private long receivedMillis = Long.MIN_VALUE;

    // With free buckets: the line that was last offered to it, and how many times in a row.
    private int offered;
    private int streak;

    protected Owner(Turns turns) {
        this.turns = turns;
        this.inMemory = new IdHeap(turns.laneSlots().inMemory());
        this.pagedOut = new IdHeap(turns.laneSlots().pagedOut());
        this.newest = new IdHeap(turns.laneSlots().newest());
        this.oldest = new IdHeap(turns.laneSlots().oldest());
    }

    /** The consumer that gets its messages; null for the pool, and for a member in its grace period. */
    public final @Nullable QueueConsumer active() {
        return active;
    }

    protected final void setActive(@Nullable QueueConsumer consumer) {
        active = consumer;
        setLending(false, true);
        hadRoom();
    }

    /** The number of its consumer's deliveries that may still wait for a handler. */
    protected int buffered() {
        return 0;
    }

    /** Its ready messages as far as they are lag: without those of parked keys and restrained tenants. */
    public final int ready() {
        return ready;
    }

    final void addReady(int count) {
        turns.addBusyOwners(Integer.signum(ready + count) - Integer.signum(ready));
        ready += count;
    }

    protected final FairClock clock() {
        return clock;
    }

    /** Whether it is among the {@link AwakeOwners}. */
    final boolean isAwake() {
        return isAwake;
    }

    final void setAwake(boolean on) {
        isAwake = on;
    }

    // Lending.

    /** Whether its buckets are in the pool for now, so that any member with room can take their messages. */
    public final boolean lends() {
        return lends;
    }

    /** Whether it may take messages from the pool. */
    public final boolean borrows() {
        return borrows;
    }

    /** Returns whether anything has changed. The buckets must then be assigned again. */
    public final boolean setLending(boolean nowLends, boolean nowBorrows) {
        boolean changes = nowLends != lends || nowBorrows != borrows;
        lends = nowLends;
        borrows = nowBorrows;
        return changes;
    }

    /** Returns true and false by turns. */
    final boolean isPoolsTurn() {
        hadPoolsTurn = !hadPoolsTurn;
        return hadPoolsTurn;
    }

    /** Notes a delivery to its consumer, which counts as full until {@link #hadRoom}. */
    public final void received(long nowMillis) {
        receivedMillis = nowMillis;
        wasFull(nowMillis);
    }

    public final void wasFull(long nowMillis) {
        fullSinceMillis = Math.min(fullSinceMillis, nowMillis);
    }

    /** Notes that its consumer has room, and that the queue has no message for it now. */
    public final void hadRoom() {
        fullSinceMillis = Long.MAX_VALUE;
    }

    public final long fullSinceMillis() {
        return fullSinceMillis;
    }

    /** The time of its latest delivery. */
    public final long receivedMillis() {
        return receivedMillis;
    }

    // Its lanes.

    /** Gives a lane its keys in the four heaps; see {@link IdHeap#put}. */
    final void index(int lane, long inMemoryKey, long pagedOutKey, long newestKey, long oldestKey) {
        if (!hasDeliverable()) {
            restartMissedTurns();
        }
        inMemory.put(lane, inMemoryKey);
        pagedOut.put(lane, pagedOutKey);
        newest.put(lane, newestKey);
        oldest.put(lane, oldestKey);
        if (inMemoryKey != IdHeap.NO_KEY || pagedOutKey != IdHeap.NO_KEY) {
            turns.awake().wake(this);
        }
    }

    final void addLinesInMemory(int count) {
        linesInMemory += count;
    }

    public final boolean hasInMemory() {
        return !inMemory.isEmpty();
    }

    public final boolean hasPagedOut() {
        return !pagedOut.isEmpty();
    }

    public final boolean hasDeliverable() {
        return hasInMemory() || hasPagedOut();
    }

    /** The start of its first lane with a line in memory, or {@link Turns#URGENT}. */
    final long firstKey() {
        return inMemory.firstKey();
    }

    /** The ids of its lanes that can deliver a message from memory. The first has the next turn, or else has the newest message. */
    final IdHeap lanes(boolean byNewest) {
        return byNewest ? newest : inMemory;
    }

    /** Counts that a line is offered to it. Returns true at every {@link #MAX_STREAK}th offer of one line in a row. */
    final boolean repeats(int lineId) {
        streak = lineId == offered ? streak + 1 : 1;
        offered = lineId;
        return streak % MAX_STREAK == 0;
    }

    final void restartMissedTurns() {
        missed.restart(turns.deliveries());
    }

    /** See {@link MissedTurns#sample}. */
    final long sampleMissedTurns(int owners) {
        return hasDeliverable() ? missed.sample(turns.deliveries(), owners) : 0;
    }

    /** Adds the ids of its first deliverable lines to a list, until that has this many. */
    final void addFirstLines(List<Integer> ids, long most) {
        for (IdHeap lanes : List.of(inMemory, pagedOut)) {
            lanes.visit(lane -> {
                turns.lane(lane).addFirstLines(ids, most);
                return ids.size() < most;
            });
        }
    }

    // Loading. The lanes with lines on disk divide the owner's share of the messages in memory equally.

    /** Whether the lane on disk that goes first lacks messages, and its turn has come or few other lanes have any. */
    public final boolean wantsLoad(int share) {
        return hasPagedOut()
                && (pagedOut.firstKey() <= inMemory.firstKey() || inMemory.size() <= share / 2)
                && turns.lane(pagedOut.first()).wantsLoad(laneShare(share));
    }

    /** Its lanes that have a line on disk, in the order of their turns or of their oldest messages there. */
    final IdHeap lanesOnDisk(boolean byOldest) {
        return byOldest ? oldest : pagedOut;
    }

    final int linesInMemory() {
        return linesInMemory;
    }

    final int laneShare(int share) {
        return Math.max(1, share / Math.max(1, pagedOut.size()));
    }
}
