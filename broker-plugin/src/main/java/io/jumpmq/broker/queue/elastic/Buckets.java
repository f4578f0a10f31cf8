package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.queue.backlog.Backlog;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The lines of an elastic queue, their owners, and the heaps that order them. Every change of a line ends in {@link #place}, which
 * keeps this true: a line is in one of its owner's heaps exactly if the owner's active consumer may get its oldest message.
 *
 * <p>With {@link Balance#FREE}, a line's owner is its holder's member, or else the {@link #pool}.
 */
final class Buckets {
    /** The lines that have ready messages. */
    final BucketHeap byAge;

    /** Stands for all members: any of them may take a line from its heaps. */
    final ElasticMember pool;

    private final int[] heapSlots;

    /** Each is created with its first message. */
    private final @Nullable BucketLine[] lines;

    private final @Nullable ElasticMember[] owners;

    /** The members that may be able to take a message. */
    private final ArrayDeque<ElasticMember> awake = new ArrayDeque<>();

    /** All lines with messages in memory, and some that had any. */
    private List<BucketLine> resident = new ArrayList<>();

    private long gate = Backlog.NO_GATE;
    private int limit;
    private boolean isFree;
    private int busyMembers;

    Buckets(ElasticSettings settings) {
        this.lines = new BucketLine[settings.buckets()];
        this.owners = new ElasticMember[settings.buckets()];
        this.byAge = new BucketHeap(new int[settings.buckets()]);
        this.heapSlots = new int[settings.buckets()];
        this.pool = new ElasticMember("", heapSlots);
        adopt(settings);
    }

    /** Takes effect with the next {@link #reassign}. */
    void adopt(ElasticSettings settings) {
        limit = settings.bucketPrefetch() == 0 ? Integer.MAX_VALUE : settings.bucketPrefetch();
        isFree = settings.balance() == Balance.FREE;
    }

    boolean isFree() {
        return isFree;
    }

    ElasticMember newMember(String id) {
        return new ElasticMember(id, heapSlots);
    }

    /** See {@link Backlog#setGate}. */
    void setGate(long position) {
        gate = position;
        forEach(this::place);
    }

    boolean isGated(long position) {
        return position >= gate;
    }

    int size() {
        return lines.length;
    }

    /** A message whose bucket number was lost to damage counts as one of the first bucket. */
    BucketLine line(int bucket) {
        int number = bucket >= 0 && bucket < lines.length ? bucket : 0;
        BucketLine line = lines[number];
        if (line == null) {
            line = new BucketLine(number);
            lines[number] = line;
        }
        return line;
    }

    /** The line with the oldest ready message. */
    @Nullable BucketLine oldest() {
        return byAge.isEmpty() ? null : lines[byAge.first()];
    }

    /** Visits the lines that exist. Another thread may call this for statistics. */
    void forEach(Consumer<BucketLine> visitor) {
        for (BucketLine line : lines) {
            if (line != null) {
                visitor.accept(line);
            }
        }
    }

    @Nullable ElasticMember ownerOf(BucketLine line) {
        return owners[line.number];
    }

    /** The line's owner, if that may get the message at this position once it has capacity. */
    @Nullable ElasticMember receiverOf(BucketLine line, long position) {
        ElasticMember owner = owners[line.number];
        QueueConsumer consumer = owner == null ? null : owner.active;
        boolean isOpen =
                owner == pool ? line.unsettled() == 0 : consumer != null && line.isOpenTo(consumer, position, limit);
        return isOpen && !isGated(position) ? owner : null;
    }

    /** The first of the member's and the pool's lines that are in memory; there must be one. */
    BucketLine nextFor(ElasticMember member) {
        return line((pool.inMemory.firstPosition() < member.inMemory.firstPosition() ? pool : member).inMemory.first());
    }

    /** How many members have ready messages. */
    int busyMembers() {
        return busyMembers;
    }

    /** Puts a ready message into memory. It does not count as a change: a loaded message was in its line before. */
    void insert(BucketLine line, BucketEntry entry) {
        line.insert(entry);
        if (!line.isResident) {
            line.isResident = true;
            resident.add(line);
        }
    }

    /** Returns the lines that may have messages in memory, and forgets them: the caller drains them all. */
    List<BucketLine> takeResident() {
        List<BucketLine> taken = resident;
        taken.forEach(line -> line.isResident = false);
        resident = new ArrayList<>();
        return taken;
    }

    /** A line has gained so many ready messages, or lost them if that is negative. */
    void changed(BucketLine line, int messages) {
        recount(owners[line.number], line.count() - messages, line.count());
        place(line);
    }

    /** The number of an owner's ready messages in one line has changed. */
    private void recount(@Nullable ElasticMember owner, int before, int after) {
        if (owner != null) {
            busyMembers += Integer.signum(owner.ready + after - before) - Integer.signum(owner.ready);
            owner.busyLines += Integer.signum(after) - Integer.signum(before);
            owner.ready += after - before;
        }
    }

    private void transfer(BucketLine line, @Nullable ElasticMember owner) {
        if (owners[line.number] != owner) {
            recount(owners[line.number], line.count(), 0);
            recount(owner, 0, line.count());
            owners[line.number] = owner;
        }
    }

    /** Puts a line into the heaps that it belongs in, and wakes its owner if it is deliverable. */
    void place(BucketLine line) {
        if (isFree) {
            QueueConsumer holder = line.holder();
            transfer(line, holder == null ? pool : ElasticMember.of(holder));
        }
        long head = line.headPosition();
        BucketHeap heap = null;
        if (head == PositionLine.NONE) {
            byAge.remove(line.number);
        } else {
            byAge.put(line.number, head);
            if (head != line.stopsAt && receiverOf(line, head) != null) {
                ElasticMember owner = Objects.requireNonNull(ownerOf(line));
                heap = line.head() == null ? owner.pagedOut : owner.inMemory;
                wake(owner);
            }
        }
        if (line.heap != null && line.heap != heap) {
            line.heap.remove(line.number);
        }
        line.heap = heap;
        if (heap != null) {
            heap.put(line.number, head);
        }
    }

    /** Gives each bucket its owner. Costs O(buckets), however many messages wait. */
    void reassign(IntFunction<@Nullable ElasticMember> ownerOf, long nowMillis) {
        for (int number = 0; number < lines.length; number++) {
            ElasticMember owner = isFree ? pool : ownerOf.apply(number);
            BucketLine line = lines[number];
            if (line == null) {
                owners[number] = owner;
            } else {
                boolean waits =
                        line.holder() != null && owner != null && owner.active != null && owner.active != line.holder();
                line.waitingSinceMillis = waits ? Math.min(line.waitingSinceMillis, nowMillis) : QueueEntry.NEVER;
                transfer(line, owner);
                place(line);
            }
        }
    }

    void wake(ElasticMember member) {
        if (!member.isAwake) {
            member.isAwake = true;
            awake.add(member);
        }
    }

    /** The member that was woken first. It stays awake until {@link #served}. */
    @Nullable ElasticMember nextAwake() {
        return awake.peek();
    }

    /** The member from {@link #nextAwake} has got all that it can take. */
    void served() {
        awake.remove().isAwake = false;
    }
}
