package io.jumpmq.cluster.replication;

import io.jumpmq.broker.catalog.replica.Replica;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.stored.Inventory;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.runtime.ReplicationStatus;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A leader's view of one follower of one queue. The leader sends its log records in batches (<i>commits</i>), and ends
 * a batch with a numbered {@linkplain Safety.Mark mark}. The follower's progress is the last mark that it has flushed.
 *
 * <pre>
 * disconnected -> catching up   the follower accepts the session, and lists the messages that it has
 * catching up  -> following     the follower has been sent all that it lacked
 * following    -> catching up   no confirm waits for it, and its disk is full or it is far behind
 * any          -> disconnected  the lane closes, or either end ends the session
 * </pre>
 *
 * <p>The follower ends the session when it learns of a new epoch or generation, finds a damaged message, or has no disk
 * space for its catch-up. The leader then begins another session at once, with a new id. When the leader itself adopts
 * a new epoch or generation, it replaces this object. Whether confirms {@linkplain #isAwaited wait} for the follower is
 * not part of these states: {@link InSyncPolicy} decides that, and may wait for a disconnected follower too.
 *
 * <p><b>Threads.</b> This object belongs to the queue's loop. Other threads only read it, through {@link #status}
 * and {@link #isAwaited}. The statistics in the status may be stale.
 *
 * <p><b>Races.</b> A follower's report may be outdated when it arrives:
 *
 * <ul>
 *   <li>Answers and pending marks carry the session's id, and the {@link LeaderLane} drops those of an ended session.
 *   <li>A follower may fall back to catching up while marks are in flight, and keeps its id then. So a report counts
 *       only while the follower is following, and only for a mark that was sent since it last caught up.
 *   <li>A follower ignores the records of a session that it has ended, but still reports flushes for the whole lane. It
 *       reports the end first, so the leader never takes such a flush to cover the ignored records.
 *   <li>While a {@link CatchUp} reads the store, it holds this follower's new records back, so that they cannot
 *       overtake the result of the read.
 * </ul>
 */
final class FollowerSession {
    private static final long NOT_BEHIND = Long.MIN_VALUE;

    private final ReplicaLoop shared;
    private final Leadership leadership;
    private final Replica replica;
    private volatile LeaderLane lane;

    /** The session's id on the lane; 0 if no session is open. */
    private int id;

    private volatile ReplicationStatus.State state = ReplicationStatus.State.DISCONNECTED;
    private volatile @Nullable CatchUp catchUp;
    private volatile boolean isAwaited;

    /**
     * The last mark that the follower has flushed since it caught up; 0 if there is none. It starts at 0, so nothing is
     * safe under a new leader until its followers have caught up and flushed.
     */
    private long flushed;

    /** The newest version of the replica set that the follower has flushed. */
    private long adoptedVersion;

    /** The first mark that the follower was sent since it caught up, and the latest mark. */
    private long firstMark;

    private long lastMark;

    /**
     * A mark that the majority of replicas had flushed at {@link #majorityMillis}. It is replaced only once this
     * follower has flushed it too, so its age shows how far the follower trails.
     */
    private long majorityMark;

    private long majorityMillis;

    // The size of the messages that the follower has flushed. It is a statistic for operators, which any thread may
    // read.
    private long flushedBytes;
    private long behindSinceNanos = NOT_BEHIND;

    FollowerSession(ReplicaLoop shared, Leadership leadership, Replica replica) {
        this.shared = shared;
        this.leadership = leadership;
        this.replica = replica;
        this.flushedBytes = leadership.safety().bytes();
        this.lane = shared.lane(replica.node(), shared.loop.index());
    }

    Replica replica() {
        return replica;
    }

    NodeId node() {
        return replica.node();
    }

    LeaderLane lane() {
        return lane;
    }

    long flushed() {
        return flushed;
    }

    /** Whether records are safe only once this follower has flushed them. Any thread may call it. */
    boolean isAwaited() {
        return isAwaited;
    }

    void await(boolean awaited) {
        isAwaited = awaited;
    }

    boolean isAccepted() {
        return state != ReplicationStatus.State.DISCONNECTED;
    }

    /** Whether the follower has caught up and flushed a mark since, and is sent each new record. */
    boolean isFollowing() {
        return flushed > 0;
    }

    boolean isBacklogged() {
        return lane.isBacklogged();
    }

    /**
     * Notes the last mark that the majority has flushed, and returns for how long this follower has been behind the
     * majority.
     */
    long trail(long mark) {
        long now = shared.runningMillis();
        if (flushed >= majorityMark) {
            majorityMark = mark;
            majorityMillis = now;
        }
        return now - majorityMillis;
    }

    /**
     * For about how long the follower has had a mark to flush; 0 if it has flushed the latest one. While it stays
     * behind, this is the age of the last mark that it has flushed.
     */
    private long lagMillis() {
        long since = behindSinceNanos;
        return since == NOT_BEHIND ? 0 : (shared.loop.nanoTime() - since) / 1_000_000;
    }

    // The session.

    void open() {
        lane.add(this);
    }

    void close() {
        end();
        lane.remove(this);
    }

    /**
     * Begins a session on an open lane. If the follower keeps this replica on a different loop than the one that this
     * lane leads to, it switches to the right lane instead, which then begins the session.
     */
    void begin() {
        end();
        int itsLoop = lane.loopOf(leadership.queueId());
        if (!lane.leadsTo(itsLoop)) {
            lane.remove(this);
            lane = shared.lane(node(), itsLoop);
            lane.add(this);
            leadership.reviewSoon();
            return;
        }
        id = lane.begin(this, leadership.queueId(), leadership.epoch(), replica);
    }

    private void end() {
        if (id != 0) {
            lane.end(id);
        }
        disconnected();
    }

    void disconnected() {
        id = 0;
        flushed = 0;
        majorityMark = 0;
        catchUp = null;
        lane.comparisons().ended(this);
        state = ReplicationStatus.State.DISCONNECTED;
        leadership.healing().disconnected(this);
    }

    /**
     * Makes the leader check its followers again, because the lane has opened, closed or fallen silent, or the
     * follower's disk alarm has changed.
     */
    void laneChanged() {
        leadership.review();
    }

    void adopted(long version) {
        adoptedVersion = version;
        leadership.review();
    }

    boolean hasAdopted(long version) {
        return adoptedVersion >= version;
    }

    void accepted(Inventory inventory) {
        CatchUp comparison = beginCatchUp();
        comparison.compareWith(inventory);
        leadership.review();
    }

    private CatchUp beginCatchUp() {
        assert id != 0 : this + " catches up without a session";
        CatchUp begun = new CatchUp(leadership, this);
        catchUp = begun;
        flushed = 0;
        state = ReplicationStatus.State.CATCHING_UP;
        return begun;
    }

    boolean isCatchingUpBy(CatchUp which) {
        return catchUp == which;
    }

    /** Continues a catch-up that the follower's disk alarm has stopped, if the queue needs it now. */
    void reviewCatchUp() {
        CatchUp current = catchUp;
        if (current != null && lane.isFull()) {
            lane.catchUp().review(current);
        }
    }

    void caughtUp() {
        assert state == ReplicationStatus.State.CATCHING_UP && !isHolding() && flushed == 0
                : this + " cannot begin to follow";
        catchUp = null;
        state = ReplicationStatus.State.FOLLOWING;
        firstMark = lastMark + 1;
        leadership.safety().requestMark();
    }

    // Records.

    void put(Stored message) {
        if (state == ReplicationStatus.State.FOLLOWING && !isAwaited && !lane.hasRoom()) {
            beginCatchUp().resumeAt(message.position());
        }
        CatchUp current = catchUp;
        assert (current != null) == (state == ReplicationStatus.State.CATCHING_UP)
                : this + (current == null ? " has no catch-up" : " still has a catch-up");
        if (current == null) {
            send(message);
        } else {
            current.put(message);
        }
    }

    /** Sends a message at once, and returns the record's size. */
    int send(Stored message) {
        return isAccepted() ? lane.send(Protocol.Request.PUT, id, message) : 0;
    }

    void replace(Stored message) {
        if (isHolding()) {
            hold(() -> replace(message));
        } else if (isAccepted()) {
            lane.send(Protocol.Request.REPLACE, id, message);
        }
    }

    void delete(long first, long last) {
        if (isHolding()) {
            hold(() -> delete(first, last));
            return;
        }
        if (isAccepted() && first == last) {
            lane.send(Protocol.Request.DELETE, id, first);
        } else if (isAccepted()) {
            deleteRange(first, last);
        }
        CatchUp current = catchUp;
        if (current != null) {
            current.deleted(first, last);
            if (lane.isFull()) {
                leadership.reviewSoon(); // The follower may now lack little enough to rejoin.
            }
        }
    }

    /** Sends the deletion of a range. Unlike single deletions, ranges reach the follower's disk in the order sent. */
    void deleteRange(long first, long last) {
        assert isAccepted() && first <= last : this + " is sent the deletion of " + first + " to " + last;
        lane.send(Protocol.Request.DELETE_RANGE, id, first, last);
    }

    void setState(long position, int packed) {
        if (isHolding()) {
            hold(() -> setState(position, packed));
        } else if (isAccepted()) {
            lane.send(Protocol.Request.STATE, id, position, packed);
        }
    }

    void saveTable(byte[] table) {
        if (isHolding()) {
            hold(() -> saveTable(table));
        } else if (isAccepted()) {
            lane.sendTable(id, table);
        }
    }

    private boolean isHolding() {
        CatchUp current = catchUp;
        return current != null && current.isHolding();
    }

    private void hold(Runnable record) {
        Objects.requireNonNull(catchUp).hold(record);
    }

    void fetch(long position) {
        assert isAccepted() : this + " is asked for position " + position;
        lane.send(Protocol.Request.FETCH, id, position);
    }

    void fetched(long position, @Nullable Stored message) {
        leadership.healing().fetched(this, position, message);
    }

    /**
     * Sends the counter that shows, in an election, which replica is the newest: see {@link
     * ReplicatingLog#saveProgress}. It is sent only to a follower that lacks no record.
     */
    void saveProgress(long epoch, long step) {
        if (state == ReplicationStatus.State.FOLLOWING) {
            lane.send(Protocol.Request.PROGRESS, id, epoch, step);
        }
    }

    // Flushes.

    void mark(Safety.Mark mark) {
        assert mark.number() > lastMark : this + " is sent mark " + mark.number() + " after " + lastMark;
        lastMark = mark.number();
        if (behindSinceNanos == NOT_BEHIND) {
            behindSinceNanos = mark.nanos();
        }
        if (state == ReplicationStatus.State.FOLLOWING) {
            lane.mark(id, mark);
        }
    }

    void flushed(Safety.Mark mark) {
        if (state != ReplicationStatus.State.FOLLOWING || mark.number() < firstMark) {
            return;
        }
        assert mark.number() > flushed && mark.number() <= lastMark
                : this + " flushes mark " + mark.number() + " of " + lastMark;
        boolean isFirst = flushed == 0;
        flushed = mark.number();
        flushedBytes = mark.bytes();
        behindSinceNanos = flushed == lastMark ? NOT_BEHIND : mark.nanos();
        leadership.safety().advance();
        if (isFirst) {
            leadership.review();
        }
    }

    /** The follower's state and lag, for operators. Any thread may call it. */
    ReplicationStatus.Follower status() {
        CatchUp current = catchUp;
        return new ReplicationStatus.Follower(
                node(),
                state,
                Math.max(0, leadership.safety().bytes() - flushedBytes),
                lagMillis(),
                current == null ? 0 : current.bytesLeft());
    }

    @Override
    public String toString() {
        return "the follower of " + leadership + " on " + node() + " (" + state + ", flushed mark " + flushed
                + (isAwaited ? ", awaited)" : ", not awaited)");
    }
}
