package io.jumpmq.broker.queue.elastic;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The lines of all tenants of an elastic queue. A published message normally enters its tenant's shared line in its bucket
 * at once. It waits in an {@link UnsortedLine} instead if there are too many shared lines, and so does every message after
 * a restart, because the log's index has its tenant but not its bucket.
 */
final class TenantLines {
    /** Once a queue has this many shared lines, only a tenant with less than an equal share of them gets more. */
    int maxLines = 100_000;

    /** That share is at least this many lines. */
    private static final int MIN_SHARE = 4;

    private static final int LINE_BYTES = 400;

    /** The messages of the tenants that have no number. */
    final UnsortedLine common = new UnsortedLine(null);

    /** The unsorted lines that have messages, by the position of their oldest. */
    final TreeMap<Long, UnsortedLine> unsortedByAge = new TreeMap<>();

    /** The same lines, in the order in which they are sorted next. */
    private final Set<UnsortedLine> turns = new LinkedHashSet<>();

    private final List<@Nullable SharedLine> byId = new ArrayList<>();
    private final ArrayDeque<Integer> freeIds = new ArrayDeque<>();
    private int tenantsWithLines;

    /** Whether an unsorted line may have become one whose messages {@link #chooseForSorting} takes. */
    private boolean maySort;

    SharedLine get(int id) {
        return Objects.requireNonNull(byId.get(id));
    }

    private int count() {
        return byId.size() - freeIds.size();
    }

    long footprint() {
        return (long) count() * LINE_BYTES;
    }

    /** How many more shared lines the tenants of an unsorted line may get. */
    int allowance(UnsortedLine of) {
        int share = Math.max(Math.min(MIN_SHARE, maxLines), maxLines / Math.max(1, tenantsWithLines));
        return Math.max(maxLines - count(), (of == common ? maxLines : share) - of.sharedLines);
    }

    /** Finds or creates a tenant's line in a bucket. */
    SharedLine open(TenantBacklog tenant, BucketLine bucket) {
        SharedLine line = tenant.lines.get(bucket);
        if (line == null) {
            if (freeIds.isEmpty()) {
                freeIds.push(byId.size());
                byId.add(null);
            }
            line = new SharedLine(bucket, tenant, freeIds.pop());
            byId.set(line.id, line);
            bucket.add(line);
            tenantsWithLines += tenant.lines.isEmpty() ? 1 : 0;
            tenant.lines.put(bucket, line);
            tenant.unsorted().sharedLines++;
        }
        return line;
    }

    /** Updates a tenant's count of messages after a line has changed. Discards an empty line, and returns whether it did. */
    boolean recount(SharedLine line, TenantBacklog tenant) {
        int count = line.totalCount();
        tenant.sorted += count - line.countedForTenant;
        line.countedForTenant = count;
        if (count == 0) {
            discard(line, tenant);
        }
        return count == 0;
    }

    private void discard(SharedLine line, TenantBacklog tenant) {
        tenant.waiting.remove(line);
        byId.set(line.id, null);
        freeIds.push(line.id);
        line.id = SharedLine.DISCARDED;
        line.bucket.remove(line);
        tenant.lines.remove(line.bucket);
        tenant.unsorted().sharedLines--;
        maySort = true;
        if (tenant.lines.isEmpty()) {
            tenantsWithLines--;
            tenant.nextRanks.clear();
        }
    }

    // Unsorted lines.

    /** Reindexes a line that has gained or lost messages. */
    void changed(UnsortedLine line) {
        if (line.headPosition() != line.indexedHead) {
            unsortedByAge.remove(line.indexedHead);
            line.indexedHead = line.headPosition();
            if (line.count() == 0) {
                turns.remove(line);
            } else {
                unsortedByAge.put(line.indexedHead, line);
                turns.add(line);
                maySort = true;
            }
        }
    }

    /** The position of the oldest unsorted message, or {@link PositionLine#NONE}. */
    long firstUnsorted() {
        return unsortedByAge.isEmpty() ? PositionLine.NONE : unsortedByAge.firstKey();
    }

    /** Whether {@link #chooseForSorting} may find messages. */
    boolean maySort() {
        return maySort && !turns.isEmpty();
    }

    /**
     * Divides about {@code most} messages among the unsorted lines whose turn it is, and passes each of those lines with its
     * number of messages to the chooser.
     */
    void chooseForSorting(int most, ObjIntConsumer<UnsortedLine> chooser) {
        int each = Math.max(1, most / turns.size());
        int chosen = 0;
        for (int left = turns.size(); left > 0 && chosen < most; left--) {
            UnsortedLine line = turns.iterator().next();
            turns.remove(line);
            turns.add(line);
            int count = line.needsLoad() ? Math.min(each, allowance(line)) : 0;
            if (count > 0) {
                chooser.accept(line, count);
                chosen += count;
            }
        }
        maySort = chosen > 0;
    }
}
