package io.jumpmq.broker.queue.elastic.lines;

import io.jumpmq.broker.queue.backlog.Backlog;
import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.elastic.keys.BucketInts;
import io.jumpmq.broker.queue.elastic.turns.Owner;
import io.jumpmq.broker.queue.elastic.turns.RankedLine;
import io.jumpmq.broker.queue.elastic.turns.TenantRestraints;
import io.jumpmq.broker.queue.elastic.turns.Turns;
import io.jumpmq.broker.queue.index.IdHeap;
import io.jumpmq.broker.queue.index.PositionList;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.ring.hash.ElasticHash;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The buckets of an elastic queue, with their owners and lines. Every change of a line ends with a call of {@link #place},
 * which keeps this invariant: a line competes in the {@link Turns} if its owner's consumer may get one of its messages. It may
 * still compete when a delivery has since closed its bucket, so the queue checks each message before it leaves.
 *
 * <p>With {@link Balance#FREE}, or while its member {@linkplain Owner#lends lends} it, a bucket's owner is the member whose
 * consumer has its unsettled deliveries, or else the pool.
 */
public final class Buckets {
    private final Turns turns = new Turns();
    private final TenantRestraints restraints = new TenantRestraints();
    private final LineTable table = new LineTable();
    private final GetOwner gets = new GetOwner(turns, table);
    private final ResidentLines resident = new ResidentLines();
    private final Sorting unsorted;
    private final ParkedKeys parked;
    private final WaitingKeys waiting;
    private final OrderRule order;
    private final int size;

    /** The buckets by number, in a two-level array. A bucket and its inner array are created with their first message. */
    private final @Nullable Bucket[] @Nullable [] pages;

    /** Gives the owner of a bucket that has not been created yet. */
    private IntFunction<@Nullable Owner> assigned = bucket -> null;

    private int unsettled;

    /** @param mover adds a message to its key's line, after it was removed from the shared line */
    public Buckets(
            ElasticSettings settings,
            Capacities capacities,
            BooleanSupplier hasKeyMemory,
            BiConsumer<KeyLine, BucketEntry> mover) {
        this.size = settings.buckets();
        this.pages = new Bucket[BucketInts.pageCount(size)][];
        this.unsorted = new Sorting(table, capacities.lines(), hasKeyMemory);
        this.parked = new ParkedKeys(new PackedMessages(this), hasKeyMemory, mover);
        this.waiting = new WaitingKeys(this, capacities.waitingKeys(), hasKeyMemory);
        this.order = new OrderRule(turns.pool(), gets, parked, capacities.keysInFlight());
        adopt(settings);
    }

    /** Applies new settings. A call of {@link #reassign} must follow before the next delivery. */
    public void adopt(ElasticSettings settings) {
        order.adopt(settings);
        boolean isFree = settings.balance() == Balance.FREE;
        if (isFree != isFree()) {
            forEach(bucket -> transfer(bucket, null));
            turns.setFree(isFree);
        }
        forEach(this::place);
    }

    /** See {@link Backlog#setGate}. */
    public void setGate(long position) {
        order.setGate(position);
        forEach(this::place);
    }

    public boolean isFree() {
        return turns.isFree();
    }

    public int size() {
        return size;
    }

    /** The number of unsettled deliveries. */
    public int unsettled() {
        return unsettled;
    }

    public Turns turns() {
        return turns;
    }

    public TenantRestraints restraints() {
        return restraints;
    }

    public LineTable table() {
        return table;
    }

    public GetOwner gets() {
        return gets;
    }

    public ResidentLines resident() {
        return resident;
    }

    public Sorting unsorted() {
        return unsorted;
    }

    public ParkedKeys parked() {
        return parked;
    }

    public WaitingKeys waiting() {
        return waiting;
    }

    public OrderRule order() {
        return order;
    }

    // Tenants.

    /** Creates the backlog of a tenant, which may be {@linkplain TenantBacklog#isImplicit implicit}. */
    public TenantBacklog newTenant(String name, boolean isImplicit) {
        return new TenantBacklog(name, isImplicit, this, table.newHeap());
    }

    void restraintChanged(TenantBacklog tenant) {
        restraints.changed(tenant);
        if (tenant.id() != IdHeap.NONE) {
            table.index(tenant);
            gets.changed(tenant);
        }
    }

    // Finding lines.

    /**
     * Returns a bucket, and creates it if necessary. An invalid bucket number, which can come from a damaged log, is
     * treated as 0.
     */
    public Bucket get(int bucket) {
        int number = bucket >= 0 && bucket < size ? bucket : 0;
        @Nullable Bucket[] page = pages[number >> BucketInts.PAGE_BITS];
        if (page == null) {
            page = new Bucket[BucketInts.PAGE_SIZE];
            pages[number >> BucketInts.PAGE_BITS] = page;
        }
        int index = number & (BucketInts.PAGE_SIZE - 1);
        Bucket found = page[index];
        if (found == null) {
            found = new Bucket(number);
            assign(found, QueueEntry.NEVER);
            page[index] = found;
        }
        return found;
    }

    public Bucket ofKey(long hash) {
        return get(ElasticHash.bucket(hash, size));
    }

    /**
     * The line in which a published, requeued or sorted message keeps its key's order.
     *
     * @param mayStayUnsorted whether it can wait on disk if there are too many shared lines, because its tenant has no
     *     newer message outside the common line
     */
    public MessageLine lineFor(BucketEntry entry, boolean mayStayUnsorted) {
        Bucket bucket = get(entry.bucket());
        unpack(bucket, entry.key());
        SharedLine shared = entry.tenant().lineIn(bucket);
        UnsortedLine waiting = unsorted.lineFor(entry, shared == null && mayStayUnsorted);
        if (waiting != null) {
            return waiting;
        }
        shared = shared == null ? table.open(entry.tenant(), bucket) : shared;
        KeyLine own = shared.lineOf(entry.key());
        if (own != null && own.covers(entry.position())) {
            return own;
        }
        shared.entering(entry);
        return shared;
    }

    /** Whether a new message would overtake no ready one of its shared line, and none that waits for its tenant. */
    public boolean isFirst(BucketEntry entry) {
        TenantBacklog tenant = entry.tenant();
        SharedLine shared = tenant.lineIn(get(entry.bucket()));
        return (shared == null || shared.unparkedCount() == 0) && !tenant.isWaiting() && !tenant.hasUnsorted();
    }

    /** The line with the oldest ready message. If that {@linkplain WaitingKeys waits}, all parked keys are left out. */
    public @Nullable MessageLine oldest() {
        long first = firstPosition();
        if (first == PositionList.NONE) {
            return null;
        } else if (first == table.firstPosition()) {
            return table.oldest().front();
        }
        unpackOldest(first == parked.packed().firstPosition() ? 1 : 0);
        KeyLine own = parked.byAge().get(first);
        if (own != null && !waiting.has(own.hash())) {
            return own;
        }
        long next = firstUnparkedPosition();
        return next != PositionList.NONE && next == table.firstPosition()
                ? table.oldest().front()
                : unsorted.byAge().get(next);
    }

    /** The position of the oldest ready message, or {@link PositionList#NONE}. */
    public long firstPosition() {
        return Math.min(
                firstUnparkedPosition(),
                Math.min(firstKey(parked.byAge()), parked.packed().firstPosition()));
    }

    /** The same, without the messages that are known to belong to parked keys. */
    public long firstUnparkedPosition() {
        return Math.min(table.firstPosition(), firstKey(unsorted.byAge()));
    }

    private static long firstKey(NavigableMap<Long, ?> lines) {
        return lines.isEmpty() ? PositionList.NONE : lines.firstKey();
    }

    /** Visits the buckets that exist. Another thread may call this for statistics. */
    public void forEach(Consumer<Bucket> visitor) {
        for (@Nullable Bucket[] page : pages) {
            for (int index = 0; page != null && index < page.length; index++) {
                Bucket found = page[index];
                if (found != null) {
                    visitor.accept(found);
                }
            }
        }
    }

    /** Visits all lines, and so no {@link PackedMessages}. The visitor may change the lines. */
    public void forEachLine(Consumer<MessageLine> visitor) {
        forEach(bucket -> bucket.lines().forEach(visitor));
        List.copyOf(unsorted.byAge().values()).forEach(visitor);
    }

    // Changing lines.

    /** Updates the indexes after a line has gained or lost messages, or its messages were paged in or out. */
    public void changed(MessageLine line) {
        if (line instanceof UnsortedLine own) {
            unsorted.changed(own);
            return;
        } else if (line instanceof KeyLine key) {
            parked.changed(key);
            if (key.count() == 0) {
                resident.forget(key);
            }
        }
        place(line.shared());
    }

    /** See {@link Backlog#park}. Only a search of the bucket finds a key that has no line of its own. */
    public void park(long hash, boolean searches) {
        if (waiting.setDelayed(hash, true)) {
            return;
        }
        Bucket bucket = ofKey(hash);
        KeyLine own = parked.lineOf(hash);
        parked.park(bucket, hash);
        if (bucket.isBlocked() || (own == null && searches)) {
            place(bucket);
        } else if (own != null) {
            place(own.shared());
        }
    }

    /** Resumes a key. Its next message has waited, and so is preferred. */
    public void unpark(long hash) {
        if (waiting.setDelayed(hash, false)) {
            return;
        }
        Bucket bucket = ofKey(hash);
        unpack(bucket, hash);
        if (parked.unpark(bucket, hash)) {
            place(bucket);
        }
        stopBlocking();
        KeyLine own = parked.lineOf(hash);
        if (own != null) {
            setDue(own, false);
            place(own.shared());
        }
    }

    /** Lets other keys pass those that stop their lines, as far as there is memory for that now. */
    public void stopBlocking() {
        for (Bucket bucket = parked.stopBlocking(); bucket != null; bucket = parked.stopBlocking()) {
            place(bucket);
        }
    }

    /** Replaces a parked key's line with {@link PackedMessages}. Its messages must all be paged out. */
    public void pack(KeyLine line) {
        parked.pack(line);
        resident.forget(line);
        place(line.shared());
    }

    /** Gives a key its line back, if it is packed. */
    public void unpack(Bucket bucket, long hash) {
        KeyLine line = parked.unpack(bucket, hash);
        if (line != null) {
            place(line.shared());
        }
    }

    /** Unpacks up to this many keys, those with the oldest messages. */
    public void unpackOldest(int keys) {
        for (int i = 0; i < keys && parked.packed().firstPosition() < firstUnparkedPosition(); i++) {
            long hash = parked.packed().oldestKey();
            unpack(ofKey(hash), hash);
        }
    }

    /** See {@link Backlog#putFirst}. */
    public boolean putFirst(long hash, long position) {
        KeyLine own = parked.lineOf(hash);
        if (own == null || own.isParked() || own.headPosition() != position) {
            return false;
        }
        setDue(own, true);
        place(own.shared());
        return true;
    }

    private void setDue(KeyLine line, boolean isUrgent) {
        Objects.requireNonNull(line.shared().keys()).setDue(line, turns.dueRank(isUrgent));
    }

    /** Moves the line of a requeued message behind the other lines of its tenant. */
    public void sendBehind(BucketEntry entry) {
        SharedLine line = entry.tenant().lineIn(get(entry.bucket()));
        if (line != null && line.bucket().owner() != null) {
            turns.sendBehind(line.ranked());
            place(line);
        }
    }

    /** Counts a message as an unsettled delivery. The consumer is null for a get. */
    public void hold(BucketEntry entry, @Nullable QueueConsumer consumer, long nowMillis) {
        Bucket bucket = get(entry.bucket());
        unsettled++;
        entry.tenant().held();
        entry.delivered(consumer, bucket.hold(consumer, entry.position()), nowMillis);
        if (order.tracks(bucket) && entry.isWithHolder()) {
            bucket.track(entry);
        }
        followHolder(bucket);
        placeLineOf(entry, bucket);
    }

    /** Ends {@link #hold}. That mostly does not affect the lines of other tenants, which may be many. */
    public void release(BucketEntry entry) {
        Bucket bucket = get(entry.bucket());
        Owner owner = bucket.owner();
        boolean wasOpen = order.isPerKey() && order.isOpen(bucket, entry.position());
        unsettled--;
        bucket.untrack(entry);
        bucket.release(entry.isWithHolder());
        followHolder(bucket);
        placeLineOf(entry, bucket);
        if (!wasOpen || owner != bucket.owner()) {
            for (SharedLine line = bucket.first(); line != null; line = line.nextInBucket()) {
                if (!line.ranked().competesAt(bucket.owner())) {
                    place(line);
                }
            }
        }
        entry.tenant().settled();
    }

    private void placeLineOf(BucketEntry entry, Bucket bucket) {
        SharedLine own = entry.tenant().lineIn(bucket);
        if (own != null) {
            place(own);
        }
    }

    private void followHolder(Bucket bucket) {
        if (isFree() || bucket.isLent()) {
            QueueConsumer holder = bucket.holder();
            bucket.setOwner(holder == null ? turns.pool() : (Owner) holder.member());
        }
    }

    /** Places all lines of a bucket. */
    public void place(Bucket bucket) {
        followHolder(bucket);
        transfer(bucket, bucket.owner());
    }

    /**
     * Indexes a line by its age, and lets it compete at its owner if it is deliverable. An empty line is discarded, unless
     * the bucket can have no other.
     */
    public void place(SharedLine line) {
        if (line.isDiscarded()) {
            return;
        }
        parked.clearHead(line, order.isPerKey());
        MessageLine front = line.front();
        TenantBacklog tenant = line.tenant();
        RankedLine ranked = line.ranked();
        tenant.addSorted(line.recount());
        turns.assign(ranked, tenant, line.bucket().owner(), line.unparkedCount());
        long head = front.headPosition();
        if (ranked.advance(head)) {
            unsorted.addBusyLines(tenant, table.index(line, head));
            BucketEntry first = front.head();
            boolean hasHadTurn = first != null && first.wasDelivered(); // A returned message keeps its place.
            turns.rank(ranked, order.isPerKey() && !hasHadTurn, unsettled);
        }
        gets.changed(tenant);
        MessageLine next = order.deliverable(line, front);
        line.setNext(next);
        if (next != null) {
            long untried = next.dueRank() == Turns.NOT_DUE ? next.headPosition() : -1; // Probes prefer those.
            boolean isInMemory = next.head() != null;
            ranked.offer(
                    isInMemory,
                    next.dueRank(),
                    isInMemory ? Math.max(line.lastPositionInMemory(), untried) : next.headPosition());
        } else {
            ranked.withdraw();
            if (line.totalCount() == 0 && !tenant.isImplicit()) {
                table.discard(line);
                resident.forget(line);
            }
        }
    }

    private void transfer(Bucket bucket, @Nullable Owner owner) {
        bucket.setOwner(owner);
        for (SharedLine line = bucket.first(); line != null; line = line.nextInBucket()) {
            place(line);
        }
    }

    /**
     * Gives each bucket its owner. Costs O(buckets), plus the shared lines of those that get another consumer.
     *
     * @param ownerOf must give the same answers until the next call
     */
    public void reassign(IntFunction<@Nullable Owner> ownerOf, long nowMillis) {
        assigned = isFree() ? bucket -> turns.pool() : ownerOf;
        forEach(bucket -> {
            if (assign(bucket, nowMillis)) {
                place(bucket);
            }
        });
    }

    private boolean assign(Bucket bucket, long nowMillis) {
        Owner member = assigned.apply(bucket.number());
        return (member != null && member.lends())
                ? bucket.assign(turns.pool(), member, nowMillis)
                : bucket.assign(member, null, nowMillis);
    }
}
