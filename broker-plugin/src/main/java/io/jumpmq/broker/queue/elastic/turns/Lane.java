package io.jumpmq.broker.queue.elastic.turns;

import io.jumpmq.broker.queue.index.IdHeap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The lines of one tenant at one owner. The owner's lanes take turns by their <i>starts</i> on its {@link FairClock}. Within
 * a lane, the preferred lines and the regular ones alternate, so that neither can starve the other.
 */
final class Lane {
    /** The deliverable lines of one kind, by rank, and by where their next message is. */
    record Heaps(IdHeap inMemory, IdHeap pagedOut) {

        /** Whether a line on disk has its turn, or few of the {@code share} that may be in memory are left. */
        boolean wantLoad(int share) {
            return pagedOut.firstKey() < inMemory.firstKey()
                    || (!pagedOut.isEmpty() && inMemory.size() <= Math.min(share, pagedOut.size()) / 2);
        }
    }

    private enum State {
        /** It has no deliverable line. */
        IDLE,
        /** It competes at its owner. */
        OFFERED,
        /** It is among its tenant's waiting lanes. */
        WAITING
    }

    private final int id;
    private final Owner owner;
    private final TenantShare tenant;
    private final Heaps regular;
    private final Heaps preferred;

    /**
     * All its deliverable lines again. Those in memory go by the negated position of their newest message, and those on disk
     * by the position of their next.
     */
    private final Heaps byAge;

    /** The number of its lines in memory that its owner counts. */
    private int countedInMemory;

    private long turns;

    private final MissedTurns missed = new MissedTurns();

    /** The lane that counts its turns: itself, or with free buckets the tenant's lane at the pool. */
    private final Lane account;

    private State state = State.IDLE;
    private long start;
    private boolean hadPreferredTurn;

    // Its ready messages without those of parked keys, and the number of lines that have any.
    private int ready;
    private int lines;

    /** The longest of its lines that was ranked lately. */
    private @Nullable RankedLine longest;

    /** Creates a lane without lines.
     *
     * @param slots where its heaps by rank record the place of each line; all lanes share them
     * @param ageSlots the same for its heaps by age */
    Lane(int id, Owner owner, TenantShare tenant, @Nullable Lane account, IdHeap.Slots slots, IdHeap.Slots ageSlots) {
        this.byAge = new Heaps(new IdHeap(ageSlots), new IdHeap(ageSlots));
        this.id = id;
        this.owner = owner;
        this.tenant = tenant;
        this.account = account == null ? this : account;
        this.regular = new Heaps(new IdHeap(slots), new IdHeap(slots));
        this.preferred = new Heaps(new IdHeap(slots), new IdHeap(slots));
    }

    int id() {
        return id;
    }

    Owner owner() {
        return owner;
    }

    TenantShare tenant() {
        return tenant;
    }

    int lines() {
        return lines;
    }

    /** The number of turns that it has had, with those of the lanes that share its account. */
    long turns() {
        return account.turns;
    }

    boolean sharesAccountWith(@Nullable Lane other) {
        return other != null && other.account == account;
    }

    int ready() {
        return ready;
    }

    // Its lines.

    /** Notes that the number of ready messages in one of its lines has changed. */
    void recount(int before, int after) {
        lines += Integer.signum(after) - Integer.signum(before);
        ready += after - before;
        assert lines >= 0 && ready >= lines : "each line has a ready message";
        if (!tenant.isRestrained()) {
            owner.addReady(after - before);
        }
    }

    /** Whether a line is its longest, or would outlast the rest of a backlog that this many deliveries work off. */
    boolean isAmongLongest(RankedLine line, int deliveries) {
        RankedLine known = account.longest;
        Lane ofKnown = known == null ? null : known.lane();
        if (known == null || ofKnown == null || ofKnown.account != account || known.ready() <= line.ready()) {
            account.longest = line;
        }
        return account.longest == line || (long) line.ready() * deliveries >= ready;
    }

    IdHeap heapFor(boolean isPreferred, boolean isInMemory) {
        Heaps kind = isPreferred ? preferred : regular;
        return isInMemory ? kind.inMemory : kind.pagedOut;
    }

    IdHeap byAge(boolean isInMemory) {
        return isInMemory ? byAge.inMemory : byAge.pagedOut;
    }

    // Its turns.

    /** Tells its owner whether and when it competes. A lane that begins to compete passes none that wait for its tenant. */
    void update() {
        boolean hasInMemory = !byAge.inMemory.isEmpty();
        boolean hasPagedOut = !byAge.pagedOut.isEmpty();
        if (!hasInMemory && !hasPagedOut) {
            leaveWaiting(State.IDLE);
        } else if (state == State.IDLE) {
            start = account.owner.clock().enter(account.start);
            missed.restart(tenant.deliveries());
            state = State.OFFERED;
            if (tenant.isWaiting()) {
                enterWaiting();
            }
        }
        long key = !isOffered() ? IdHeap.NO_KEY : isUrgent() ? Turns.URGENT : start;
        owner.index(
                id,
                hasInMemory ? key : IdHeap.NO_KEY,
                hasPagedOut ? key : IdHeap.NO_KEY,
                isOffered() ? byAge.inMemory.firstKey() : IdHeap.NO_KEY,
                isOffered() ? byAge.pagedOut.firstKey() : IdHeap.NO_KEY);
        int inMemory = isOffered() ? byAge.inMemory.size() : 0;
        owner.addLinesInMemory(inMemory - countedInMemory);
        countedInMemory = inMemory;
    }

    private boolean isUrgent() {
        return preferred.inMemory.firstKey() <= Turns.URGENT || preferred.pagedOut.firstKey() <= Turns.URGENT;
    }

    boolean isOffered() {
        return state == State.OFFERED;
    }

    /** Takes it out of the competition, as a whole, until its tenant may deliver and its turn among the tenant's lanes has come. */
    void setAside() {
        enterWaiting();
        update();
    }

    /** Ends {@link #setAside}. */
    void release() {
        leaveWaiting(State.OFFERED);
        update();
    }

    private void enterWaiting() {
        leaveWaiting(State.WAITING);
        if (isUrgent()) {
            tenant.waiting().addFirst(this);
        } else {
            tenant.waiting().add(this);
        }
    }

    private void leaveWaiting(State next) {
        if (state == State.WAITING) {
            tenant.waiting().remove(this);
        }
        state = next;
    }

    /**
     * The id of the line that goes next, among those in memory of this lane and another of its tenant.
     *
     * @param prefersNewest whether a probe is due. What looks like an outage may be a long run of bad messages, which probes
     *     from the front would take hours to pass
     */
    int next(Lane other, boolean prefersNewest) {
        IdHeap ahead = earlier(preferred.inMemory, other.preferred.inMemory);
        IdHeap usual = earlier(regular.inMemory, other.regular.inMemory);
        if (prefersNewest && ahead.firstKey() > Turns.URGENT) {
            return earlier(byAge.inMemory, other.byAge.inMemory).first();
        }
        boolean isUsualsTurn = ahead.isEmpty() || (account.hadPreferredTurn && ahead.firstKey() > Turns.URGENT);
        return (isUsualsTurn && !usual.isEmpty() ? usual : ahead).first();
    }

    /** The id of its first line in memory apart from this one, if it has that and another; otherwise the given id. */
    int otherThan(int line) {
        int other = regular.inMemory.first(one -> one != line);
        other = other == IdHeap.NONE ? preferred.inMemory.first(one -> one != line) : other;
        return other == IdHeap.NONE || !byAge.inMemory.contains(line) ? line : other;
    }

    private static IdHeap earlier(IdHeap one, IdHeap other) {
        return other.firstKey() < one.firstKey() ? other : one;
    }

    /** Ends its turn, before the message is removed from this line. That will {@link #update} it. */
    void served(RankedLine line) {
        account.turns++;
        account.hadPreferredTurn = preferred.inMemory.contains(line.id());
        start = account.owner
                .clock()
                .serve(
                        Math.max(account.start, start),
                        account.owner.lanes(false).firstKey(),
                        tenant);
        missed.restart(tenant.deliveries());
        if (account != this) {
            account.start = start;
            account.update();
        }
        if (tenant.isWaiting()) {
            enterWaiting();
        }
    }

    /** Gives up a turn that the lane with its account may use in its place. It could otherwise stay first for ever. */
    void followAccount() {
        if (start < account.start) {
            start = account.start;
            update();
        }
    }

    /** See {@link MissedTurns#sample}. */
    long sampleMissedTurns() {
        return state == State.IDLE
                ? 0
                : missed.sample(tenant.deliveries(), tenant.lanes().size());
    }

    /** Adds the ids of its first deliverable lines to a list, until that has this many. */
    void addFirstLines(List<Integer> ids, long most) {
        for (IdHeap heap : List.of(preferred.inMemory, preferred.pagedOut, regular.inMemory, regular.pagedOut)) {
            heap.visit(line -> ids.size() < most && ids.add(line));
        }
    }

    /** Whether it needs a load, if it may have {@code share} messages in memory. */
    boolean wantsLoad(int share) {
        return regular.wantLoad(share) || preferred.wantLoad(share);
    }
}
