package io.jumpmq.broker.queue.elastic.lines;

import io.jumpmq.broker.queue.elastic.turns.TenantShare;
import io.jumpmq.broker.queue.index.IdHeap;
import io.jumpmq.broker.queue.index.PositionList;
import io.jumpmq.broker.queue.tenant.Tenants;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A tenant with its ready messages: a shared line in each bucket that has any, and the newer ones that are unsorted. */
public final class TenantBacklog extends TenantShare {
    private final Buckets buckets;
    private final boolean isImplicit;
    private final UnsortedLine own = new UnsortedLine();

    /** Its shared lines with messages of keys that are not parked, by the position of the oldest such message. */
    private final IdHeap byAge;

    private Map<Bucket, SharedLine> lines = Map.of();

    /** Identifies it in the heaps of tenants, while it has shared lines. */
    private int id = IdHeap.NONE;

    /** The number of messages in those lines. */
    private int sorted;

    private PackedMessages.@Nullable OfTenant packed;

    TenantBacklog(String name, boolean isImplicit, Buckets buckets, IdHeap byAge) {
        super(name);
        this.isImplicit = isImplicit;
        this.buckets = buckets;
        this.byAge = byAge;
    }

    /** Whether it is the one tenant of a queue without tenants. The log then stores the buckets. */
    public boolean isImplicit() {
        return isImplicit;
    }

    public UnsortedLine unsorted() {
        return own;
    }

    /** Whether some of its messages may be in the {@linkplain Sorting#common common line}. */
    public boolean mayBeInCommonLine() {
        return number() == Tenants.NO_NUMBER && buckets.unsorted().common().count() > 0;
    }

    /** Whether it may have messages that are in no bucket yet. */
    boolean hasUnsorted() {
        return own.count() > 0 || mayBeInCommonLine();
    }

    /** Null unless it has packed messages. */
    PackedMessages.@Nullable OfTenant packed() {
        return packed;
    }

    void setPacked(PackedMessages.@Nullable OfTenant next) {
        packed = next;
    }

    /** A lower bound for the positions of its packed messages above this one; {@link PositionList#NONE} if there are none. */
    public long packedAfter(long position) {
        return packed == null ? PositionList.NONE : packed.after(position);
    }

    IdHeap byAge() {
        return byAge;
    }

    int id() {
        return id;
    }

    /** Its shared line in a bucket; null if it has none. */
    public @Nullable SharedLine lineIn(Bucket bucket) {
        SharedLine first = bucket.first();
        return first == null || first.tenant() == this ? first : lines.get(bucket);
    }

    /** Adds a shared line. The id applies if it is the first; the result tells whether it is. */
    boolean add(SharedLine line, int freeId) {
        boolean isFirst = lines.isEmpty();
        if (isFirst) {
            lines = new LinkedHashMap<>(2);
            id = freeId;
        }
        lines.put(line.bucket(), line);
        return isFirst;
    }

    /** Removes a shared line, and returns whether it was the last. An idle tenant keeps no memory from its backlog. */
    boolean remove(SharedLine line) {
        lines.remove(line.bucket());
        if (lines.isEmpty()) {
            lines = Map.of();
            id = IdHeap.NONE;
            byAge.trim();
        }
        return lines.isEmpty();
    }

    void addSorted(int count) {
        sorted += count;
    }

    /** Whether it may have messages of keys that are not parked in another bucket than this one. */
    public boolean hasReadyOutside(Bucket bucket) {
        SharedLine line = lineIn(bucket);
        return hasUnsorted() || byAge.size() > (line != null && line.unparkedCount() > 0 ? 1 : 0);
    }

    /** The lines that have only its messages. */
    public Stream<MessageLine> allLines() {
        return Stream.concat(lines.values().stream().flatMap(line -> line.parts().stream()), Stream.of(own));
    }

    @Override
    public int ready() {
        return sorted + own.count() + (packed == null ? 0 : packed.count());
    }

    @Override
    public long oldestPosition() {
        return allLines().mapToLong(MessageLine::headPosition).reduce(packedAfter(-1), Math::min);
    }

    /** The position of its oldest sorted message of a key that is not parked, or {@link PositionList#NONE}. */
    public long oldestUnparkedPosition() {
        return byAge.firstKey();
    }

    @Override
    protected void restraintChanged() {
        buckets.restraintChanged(this);
    }

    @Override
    protected void opens() {
        buckets.gets().changed(this);
    }
}
