package io.jumpmq.broker.queue.elastic.lines;

import java.util.LinkedHashSet;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.ObjIntConsumer;

/**
 * The messages that wait to be sorted into their buckets. A published message normally enters its tenant's shared line at
 * once. It waits in an {@link UnsortedLine} instead if there are too many shared lines. So does every message of a queue
 * with tenants after a restart, because the log's index has its tenant but not its bucket, and every message
 * after a change of the queue's key or tenant.
 *
 * <p>Order rests on one invariant: each sorted message of a tenant is older than all its unsorted ones.
 */
public final class UnsortedLines {
    /** A tenant's share of the lines is at least this many. */
    private static final int MIN_SHARE = 4;

    private final LineTable table;
    private final int maxLines;

    /** The messages of the tenants that have no number. */
    private final UnsortedLine common = new UnsortedLine();

    /** The lines that have messages, by the position of their oldest. */
    private final TreeMap<Long, UnsortedLine> byAge = new TreeMap<>();

    /** The same lines in the order in which they are sorted next, unless they have been found to exceed their share. */
    private final Set<UnsortedLine> turns = new LinkedHashSet<>(0);

    /** Those that have. They continue when one of their shared lines is empty, or the queue has fewer than its limit. */
    private final Set<UnsortedLine> overShare = new LinkedHashSet<>(0);

    /** @param maxLines once the queue has this many shared lines, only a tenant with less than an equal share gets more */
    UnsortedLines(LineTable table, int maxLines) {
        this.table = table;
        this.maxLines = maxLines;
    }

    public UnsortedLine common() {
        return common;
    }

    NavigableMap<Long, UnsortedLine> byAge() {
        return byAge;
    }

    /** Whether a published or requeued message must wait unsorted. Only a published one does so for lack of lines. */
    boolean takes(BucketEntry entry, boolean needsNewLine) {
        UnsortedLine own = entry.tenant().unsorted();
        return own.headPosition() < entry.position()
                || (needsNewLine && !entry.tenant().isImplicit() && Math.max(freeLines(), ownLines(own)) <= 0);
    }

    private int freeLines() {
        return maxLines - table.lineCount();
    }

    /** How many more shared lines the tenants of an unsorted line may get even if none is free. */
    private int ownLines(UnsortedLine of) {
        int share = Math.max(Math.min(MIN_SHARE, maxLines), maxLines / Math.max(1, table.tenantCount()));
        return (of == common ? maxLines : share) - of.busyLines();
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

    /** Notes that one of a line's tenants has more shared lines with messages, or fewer. */
    void addBusyLines(UnsortedLine of, int count) {
        of.addBusyLines(count);
        if (count < 0 && !overShare.isEmpty() && overShare.remove(of)) {
            turns.add(of);
        }
    }

    /** Whether {@link #chooseForSorting} may find messages. */
    public boolean maySort() {
        return !turns.isEmpty() || (!overShare.isEmpty() && freeLines() > 0);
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
