package io.jumpmq.broker.queue.elastic.lines;

import io.jumpmq.broker.queue.settings.RetrySettings.Incidents;
import io.jumpmq.broker.queue.tenant.Tenants;
import java.util.LinkedHashSet;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.ObjIntConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The messages that wait to be sorted into their buckets. A published message normally enters its tenant's shared line at
 * once. It waits in an {@link UnsortedLine} instead if there are too many shared lines. So does every message of a queue
 * with tenants after a restart, because the log's index has its tenant but not its bucket, and every message
 * after a change of the queue's key or tenant.
 *
 * <p>The log does not say whose a message is if its tenant has no number, or if it is older than a change. Such messages wait in
 * the <i>common line</i>. Each moves on as soon as it is read, to its shared line or to its tenant's unsorted line. So a tenant
 * that waits for lines delays no other.
 *
 * <p>Order rests on one invariant: a tenant's sorted messages are older than those in its unsorted line, and those are older
 * than its messages in the common line.
 */
public final class Sorting {
    /** A tenant's share of the lines is at least this many, so that enough of its keys can fail to show its outage. */
    private static final int MIN_SHARE = Incidents.OUTAGE_KEYS;

    /** The capacity is divided by this while the memory for keys is used up. */
    private static final int SHORTAGE_DIVISOR = 16;

    private final LineTable table;
    private final int capacity;
    private final BooleanSupplier hasKeyMemory;

    /** The messages whose tenants are not known yet. */
    private final UnsortedLine common = new UnsortedLine();

    /** The lines that have messages, by the position of their oldest. */
    private final TreeMap<Long, UnsortedLine> byAge = new TreeMap<>();

    /** The same lines in the order in which they are sorted next, unless they have been found to exceed their share. */
    private final Set<UnsortedLine> turns = new LinkedHashSet<>(0);

    /** Those that have. They continue when one of their shared lines is empty, or the queue has fewer than its limit. */
    private final Set<UnsortedLine> overShare = new LinkedHashSet<>(0);

    /** @param capacity once the queue has this many shared lines, only a tenant with less than an equal share gets more */
    Sorting(LineTable table, int capacity, BooleanSupplier hasKeyMemory) {
        this.table = table;
        this.capacity = capacity;
        this.hasKeyMemory = hasKeyMemory;
    }

    public UnsortedLine common() {
        return common;
    }

    NavigableMap<Long, UnsortedLine> byAge() {
        return byAge;
    }

    /**
     * The unsorted line in which a message must wait; null if it can enter its shared line.
     *
     * @param needsNewLine whether its tenant has no line in its bucket, and the message is the newest of those that have left
     *     the common line. No other may wait for lack of lines, because later ones of its key may be sorted already
     */
    @Nullable UnsortedLine lineFor(BucketEntry entry, boolean needsNewLine) {
        TenantBacklog tenant = entry.tenant();
        UnsortedLine own = tenant.unsorted();
        if (tenant.mayBeInCommonLine() && common.headPosition() < entry.position()) {
            return common;
        } else if (own.headPosition() < entry.position()) {
            return own;
        } else if (!needsNewLine || tenant.isImplicit() || freeLines() > 0) {
            return null;
        }
        boolean isNewcomer = tenant.number() == Tenants.NO_NUMBER && tenant.isIdle() && common.count() == 0;
        return isNewcomer && ownLines(common) <= 0 ? common : ownLines(own) <= 0 ? own : null;
    }

    /** The lines share the memory of the parked keys, behind which they would otherwise pile up until the memory alarm. */
    private int maxLines() {
        return hasKeyMemory.getAsBoolean() ? capacity : capacity / SHORTAGE_DIVISOR;
    }

    private int freeLines() {
        return maxLines() - table.lineCount();
    }

    /**
     * How many more shared lines a tenant may get even if none is free. For the common line, it is how many more tenants
     * may leave it, each of which takes memory.
     */
    private int ownLines(UnsortedLine of) {
        int share = Math.max(Math.min(MIN_SHARE, capacity), maxLines() / Math.max(1, table.tenantCount()));
        return (of == common ? capacity : share) - of.busyLines();
    }

    /** Reindexes a line that has gained or lost messages. */
    void changed(UnsortedLine line) {
        long before = line.reindex();
        if (line.headPosition() != before) {
            byAge.remove(before);
            overShare.remove(line);
            if (line.count() == 0) {
                turns.remove(line);
            } else {
                byAge.put(line.headPosition(), line);
                turns.add(line);
            }
        }
    }

    /** Notes that a tenant has more shared lines with messages, or fewer. */
    void addBusyLines(TenantBacklog tenant, int count) {
        UnsortedLine own = tenant.unsorted();
        int before = own.busyLines();
        addBusyLines(own, count);
        if (tenant.number() == Tenants.NO_NUMBER) {
            addBusyLines(common, Integer.signum(own.busyLines()) - Integer.signum(before));
        }
    }

    private void addBusyLines(UnsortedLine of, int count) {
        of.addBusyLines(count);
        if (count < 0 && !overShare.isEmpty() && overShare.remove(of)) {
            turns.add(of);
        }
    }

    /** Whether {@link #chooseForSorting} may find messages. */
    public boolean maySort() {
        return !turns.isEmpty() || (!overShare.isEmpty() && freeLines() > 0);
    }

    /** The lines with messages, apart from those that wait for their tenant's older messages to free a shared line. */
    public Stream<UnsortedLine> awaitingLoads() {
        return byAge.values().stream().filter(line -> line == common || !overShare.contains(line));
    }

    /**
     * Divides about {@code most} messages among the lines whose turn it is, and passes each of those lines with its number
     * of messages to the chooser.
     */
    public void chooseForSorting(int most, ObjIntConsumer<UnsortedLine> chooser) {
        for (int back = Math.min(most, freeLines()); back > 0 && !overShare.isEmpty(); back--) {
            turns.add(takeFirst(overShare));
        }
        int each = Math.max(1, most / Math.max(1, turns.size()));
        int chosen = 0;
        for (int left = turns.size(); left > 0 && chosen < most; left--) {
            UnsortedLine line = takeFirst(turns);
            int count = Math.min(each, Math.max(freeLines() - chosen, ownLines(line)));
            if (line.needsLoad() && count > 0) {
                chooser.accept(line, count);
                chosen += count;
                turns.add(line);
            } else if (line.needsLoad()) {
                overShare.add(line);
            }
        }
    }

    private static UnsortedLine takeFirst(Set<UnsortedLine> lines) {
        UnsortedLine first = lines.iterator().next();
        lines.remove(first);
        return first;
    }
}
