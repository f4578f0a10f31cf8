package io.jumpmq.broker.queue.elastic.lines;

import io.jumpmq.broker.queue.index.IdHeap;
import io.jumpmq.broker.queue.index.IdTable;
import java.util.Arrays;
import java.util.List;
import java.util.function.ObjIntConsumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** The shared lines of an elastic queue and the tenants that have any, by id and by the age of their messages. */
public final class LineTable {
    /** The measured memory of a shared line. */
    private static final int LINE_BYTES = 400;

    private final IdTable<SharedLine> lines = new IdTable<>();
    private final IdTable<TenantBacklog> tenants = new IdTable<>();
    private final IdHeap.Slots lineSlots = new IdHeap.Slots();

    // The tenants whose messages are lag, and the restrained ones, by their oldest message of a key that is not parked.
    private final IdHeap lagging;
    private final IdHeap restrained;

    private int busyLines;

    LineTable() {
        IdHeap.Slots tenantSlots = new IdHeap.Slots();
        this.lagging = new IdHeap(tenantSlots);
        this.restrained = new IdHeap(tenantSlots);
    }

    /** A heap for {@link TenantBacklog#byAge}. */
    IdHeap newHeap() {
        return new IdHeap(lineSlots);
    }

    public SharedLine line(int id) {
        return lines.get(id);
    }

    TenantBacklog tenant(int id) {
        return tenants.get(id);
    }

    int lineCount() {
        return lines.size();
    }

    int tenantCount() {
        return tenants.size();
    }

    public long footprint() {
        return (long) lines.size() * LINE_BYTES;
    }

    /** Finds or creates a tenant's line in a bucket. */
    public SharedLine open(TenantBacklog tenant, Bucket bucket) {
        SharedLine line = tenant.lineIn(bucket);
        if (line == null) {
            line = new SharedLine(bucket, tenant, lines.nextId());
            lines.add(line);
            if (tenant.add(line, tenants.nextId())) {
                tenants.add(tenant);
            }
        }
        return line;
    }

    void discard(SharedLine line) {
        int tenantId = line.tenant().id();
        lines.remove(line.ranked().id());
        line.discard();
        if (line.tenant().remove(line)) {
            tenants.remove(tenantId);
        }
    }

    // By age.

    /** Indexes a line by the position of its oldest message of a key that is not parked. Returns 1 if it had no such message
     * before, -1 if it has none now, and otherwise 0. */
    int index(SharedLine line, long position) {
        IdHeap byAge = line.tenant().byAge();
        int before = byAge.size();
        byAge.put(line.ranked().id(), position);
        index(line.tenant());
        busyLines += byAge.size() - before;
        return byAge.size() - before;
    }

    /** The number of lines with messages of keys that are not parked. */
    public int busyLines() {
        return busyLines;
    }

    /** Reindexes a tenant that has shared lines, after its oldest message or its restraint has changed. */
    void index(TenantBacklog tenant) {
        (tenant.isRestrained() ? lagging : restrained).remove(tenant.id());
        (tenant.isRestrained() ? restrained : lagging)
                .put(tenant.id(), tenant.byAge().firstKey());
    }

    /** Whether messages wait that are lag: those of keys that are not parked, and of tenants that are not restrained. */
    public boolean hasLag() {
        return !lagging.isEmpty();
    }

    /** Whether another tenant than this one has such messages. */
    public boolean hasLagBeside(TenantBacklog tenant) {
        return lagging.first(id -> id != tenant.id()) != IdHeap.NONE;
    }

    /** A copy of the list of the tenants whose messages are lag. */
    public List<TenantBacklog> laggingTenants() {
        return Arrays.stream(lagging.ids()).mapToObj(this::tenant).toList();
    }

    /** The same with the restrained tenants. */
    List<TenantBacklog> tenantsWithMessages() {
        return IntStream.concat(Arrays.stream(lagging.ids()), Arrays.stream(restrained.ids()))
                .mapToObj(this::tenant)
                .toList();
    }

    /** Shows each tenant's lines to a visitor, the oldest first, until it returns false for that tenant. */
    public void visitByAge(Predicate<SharedLine> visitor) {
        tenantsWithMessages().forEach(tenant -> tenant.byAge().visit(id -> visitor.test(line(id))));
    }

    /** The position of the oldest of those, or {@code PositionList.NONE}. */
    public long firstLagPosition() {
        return lagging.firstKey();
    }

    /** The same with the messages of restrained tenants. */
    long firstPosition() {
        return Math.min(lagging.firstKey(), restrained.firstKey());
    }

    /** The line with that message, which must exist. */
    SharedLine oldest() {
        IdHeap first = lagging.firstKey() < restrained.firstKey() ? lagging : restrained;
        return line(tenant(first.first()).byAge().first());
    }

    /** As {@link #visitOldest(IdHeap, int, ObjIntConsumer)}, beginning with the tenants that have the oldest messages. */
    public void visitOldest(int messages, ObjIntConsumer<SharedLine> visitor) {
        int ofRestrained = restrained.isEmpty() ? 0 : lagging.isEmpty() ? messages : messages / 2;
        visitOldest(lagging, messages - ofRestrained, visitor);
        visitOldest(restrained, ofRestrained, visitor);
    }

    /** Divides a number of messages equally among a heap's first tenants and their oldest lines, and visits those lines. */
    void visitOldest(IdHeap order, int messages, ObjIntConsumer<SharedLine> visitor) {
        int share = Math.max(1, messages / Math.max(1, order.size()));
        int[] left = {messages};
        order.visit(id -> {
            if (left[0] <= 0) {
                return false;
            }
            IdHeap byAge = tenant(id).byAge();
            int depth = Math.max(1, share / byAge.size());
            int end = left[0] - share;
            byAge.visit(line -> {
                visitor.accept(line(line), depth);
                left[0] -= depth;
                return left[0] > end;
            });
            return true;
        });
    }
}
