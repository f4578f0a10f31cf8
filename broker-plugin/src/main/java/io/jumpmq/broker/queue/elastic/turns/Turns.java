package io.jumpmq.broker.queue.elastic.turns;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.index.IdHeap;
import io.jumpmq.broker.queue.index.IdTable;
import io.jumpmq.broker.queue.index.PositionList;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The order in which an elastic queue offers its lines to consumers. It has three levels, and each takes turns, so no line
 * is overtaken without a bound:
 *
 * <ol>
 * <li>Each {@link Owner} is served by itself. While the queue has a limit, the {@link AwakeOwners} take turns.
 * <li>An owner's tenants share its time by their weights. A queue without tenants has one.
 * <li>A tenant's lines at an owner form a {@link Lane}, and go in the order of their {@link Ranks}.
 * </ol>
 *
 * <p>An <i>urgent</i> line goes first on all three levels. Reasons: {@code docs/decisions/0026-tenants.md}.
 */
public final class Turns {
    /** The {@link #dueRank} of a key that is not due. */
    public static final long NOT_DUE = 0;

    /** The highest rank of an urgent line, and the key of its lane. */
    static final long URGENT = -1;

    /** An average over messages, of the queue, a bucket or a member, gives little weight to those before the last so many. */
    public static final int AVERAGED_MESSAGES = 1_024;

    /** The measured memory of a lane. */
    private static final int LANE_BYTES = 550;

    record LaneSlots(IdHeap.Slots inMemory, IdHeap.Slots pagedOut, IdHeap.Slots newest, IdHeap.Slots oldest) {}

    private final Ranks ranks = new Ranks();
    private final AwakeOwners awake = new AwakeOwners();
    private final IdTable<Lane> lanes = new IdTable<>();

    // The places of the lines in their lanes' heaps, and of the lanes in their owners'; see IdHeap.
    private final IdHeap.Slots rankSlots = new IdHeap.Slots();
    private final IdHeap.Slots ageSlots = new IdHeap.Slots();
    private final LaneSlots laneSlots =
            new LaneSlots(new IdHeap.Slots(), new IdHeap.Slots(), new IdHeap.Slots(), new IdHeap.Slots());

    private final Owner pool = new Owner(this);
    private boolean isFree;
    private int busyOwners;
    private long deliveries;
    private @Nullable Owner lastReceiver;
    private double averageMillis;
    private long measured;

    /** The owner of the free and the lent buckets that no consumer holds. Any member may take a message from them. */
    public Owner pool() {
        return pool;
    }

    public AwakeOwners awake() {
        return awake;
    }

    public boolean isFree() {
        return isFree;
    }

    /** Sets whether all buckets are in the {@link #pool}. No line may have an owner while that changes. */
    public void setFree(boolean on) {
        assert on == isFree || lanes.size() == 0 : "lanes keep their accounts";
        isFree = on;
    }

    /** How many owners have ready messages. */
    public int busyOwners() {
        return busyOwners;
    }

    void addBusyOwners(int count) {
        busyOwners += count;
    }

    public long footprint() {
        return (long) lanes.size() * LANE_BYTES;
    }

    // Lines and their lanes.

    /** Puts a line into its tenant's lane at an owner, if it has an owner and ready messages. */
    public void assign(RankedLine line, TenantShare tenant, @Nullable Owner owner, int ready) {
        Lane before = line.lane();
        Lane lane = owner == null || ready == 0
                ? null
                : before != null && before.owner() == owner ? before : laneOf(tenant, owner);
        line.join(lane, ready);
        if (before != null && before != lane) {
            dropIfUnused(before);
        }
    }

    private Lane laneOf(TenantShare tenant, Owner owner) {
        Lane lane = tenant.lanes().get(owner);
        if (lane == null) {
            Lane account = isFree && owner != pool ? laneOf(tenant, pool) : null;
            lane = new Lane(lanes.nextId(), owner, tenant, account, rankSlots, ageSlots);
            lanes.add(lane);
            tenant.lanes().put(owner, lane);
        }
        return lane;
    }

    /** With free buckets, a tenant's lane at the pool goes last, because it counts the turns of its other lanes. */
    private void dropIfUnused(@Nullable Lane lane) {
        if (lane != null
                && lane.ready() == 0
                && (!isFree || lane.owner() != pool || lane.tenant().lanes().size() == 1)) {
            lanes.remove(lane.id());
            lane.tenant().lanes().remove(lane.owner());
            dropIfUnused(isFree ? lane.tenant().lanes().get(pool) : null);
        }
    }

    Lane lane(int id) {
        return lanes.get(id);
    }

    LaneSlots laneSlots() {
        return laneSlots;
    }

    // Ranks. They take effect with the line's next offer.

    /**
     * Ranks a line that has {@linkplain RankedLine#advance advanced}; see {@link Ranks#rank}.
     *
     * @param unsettled the number of the queue's unsettled deliveries
     */
    public void rank(RankedLine line, boolean takesTurns, int unsettled) {
        if (line.head() != PositionList.NONE) {
            Lane lane = line.lane();
            QueueConsumer consumer = lane == null ? null : lane.owner().active();
            ranks.rank(line, takesTurns, consumer == null ? unsettled : consumer.unacknowledged());
        }
    }

    /** Ranks a line behind the others of its lane, but ahead of messages that are published later. */
    public void sendBehind(RankedLine line) {
        ranks.sendBehind(line);
    }

    /** The rank of a key whose wait has ended. Its line is preferred for its next message, or is even urgent. */
    public long dueRank(boolean isUrgent) {
        return ranks.nextPreferred() + (isUrgent ? Long.MIN_VALUE : 0);
    }

    public static boolean isUrgent(long dueRank) {
        return dueRank <= URGENT;
    }

    // Deliveries.

    /**
     * The id of the line from which a member gets its next message. It or the pool must have one in memory.
     *
     * <p>A member that is offered the same line from the pool many times in a row skips it once. Otherwise a busy bucket
     * could stay with a slow member for ever: under a backlog, the member that has just settled the bucket's message is the
     * only one with capacity.
     *
     * @param prefersNewest whether the whole queue is due for a probe; see {@link Lane#next}
     */
    public int next(Owner member, boolean prefersNewest) {
        boolean byNewest = prefersNewest && Math.min(pool.firstKey(), member.firstKey()) != URGENT;
        Owner first = takesFromPool(member, byNewest) ? pool : member;
        Lane lane = lane(first.lanes(byNewest).first());
        Lane twin = isFree ? lane.tenant().lanes().get(first == pool ? member : pool) : null;
        Lane other = twin != null && twin.isOffered() ? twin : lane;
        if (other != lane) {
            lane.followAccount();
        }
        int line = lane.next(other, prefersNewest || lane.tenant().prefersNewest());
        return isFree && member.repeats(line) ? (first == pool ? lane : other).otherThan(line) : line;
    }

    /** With free buckets, all lanes share the pool's clock. Otherwise a member's own lines and the lent ones alternate. */
    private boolean takesFromPool(Owner member, boolean byNewest) {
        if (!pool.hasInMemory() || !member.borrows()) {
            return false;
        } else if (isFree || !member.hasInMemory() || Math.min(pool.firstKey(), member.firstKey()) == URGENT) {
            return pool.lanes(byNewest).firstKey() < member.lanes(byNewest).firstKey();
        }
        return member.isPoolsTurn();
    }

    /** Ends the turn of a line that {@link #next} has chosen. The caller must then remove its message, and place it again. */
    public void served(RankedLine line) {
        Objects.requireNonNull(line.lane()).served(line);
    }

    /** Counts a delivery to a member, whether or not the message has waited in a line. */
    public void delivered(TenantShare tenant, Owner member) {
        deliveries++;
        lastReceiver = member;
        tenant.deliveredTo(member);
        member.restartMissedTurns();
    }

    /** The number of deliveries to members. */
    public long deliveries() {
        return deliveries;
    }

    @Nullable Owner lastReceiver() {
        return lastReceiver;
    }

    /** Records how long a client took for a tenant's message. Below a millisecond, all messages cost the same. */
    public void took(TenantShare tenant, long millis) {
        averageMillis += (millis - averageMillis) / Math.min(AVERAGED_MESSAGES, ++measured);
        tenant.measured((1 + millis) / (1 + averageMillis));
    }
}
