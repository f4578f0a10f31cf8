package io.jumpmq.broker.catalog.replica;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/**
 * The latest elections of the catalog's leader. Nodes compare them to check that their logs have the same history, even
 * where snapshots have replaced the entries. Raft terms are not enough for that, because a majority that has lost its
 * record of a term uses the same number again.
 *
 * @param latest oldest first
 */
public record Elections(List<Election> latest) {
    public static final Elections NONE = new Elections(List.of());

    public static final int KEPT = 10_000;

    /**
     * {@link #since} returns at least this many elections if there are that many. A shorter list is therefore known to
     * contain all elections since the cluster was founded.
     */
    public static final int EXCERPT = 32;

    /**
     * One election of a catalog leader.
     *
     * @param index the index of that leader's first log entry
     * @param leader identifies the leader's incarnation
     */
    public record Election(long index, long leader) {}

    public Elections {
        latest = List.copyOf(latest);
    }

    /** Appends later elections. Where both lists overlap, the later list wins. */
    public Elections with(Elections later) {
        if (later.latest.isEmpty()) {
            return this;
        }
        List<Election> all = new ArrayList<>(between(0, later.latest.get(0).index - 1));
        all.addAll(later.latest);
        return new Elections(all.subList(Math.max(0, all.size() - KEPT), all.size()));
    }

    /**
     * Returns the newest elections, going back far enough to compare histories with a node that has applied the log up
     * to this index.
     */
    public Elections since(long index) {
        int first = Math.min(countUpTo(index) - 1, latest.size() - EXCERPT);
        return first <= 0 ? this : new Elections(latest.subList(first, latest.size()));
    }

    /** Whether this list is complete from this log index on, so that histories can be compared at that index. */
    public boolean reaches(long index) {
        return completeFrom() <= index;
    }

    /**
     * Whether two nodes that have both applied the log up to this index may have applied different entries. It is also
     * true if the elections of that time are no longer kept.
     */
    public boolean conflictsWith(Elections other, long index) {
        long from = Math.max(completeFrom(), other.completeFrom());
        return hasDropped(index)
                || other.hasDropped(index)
                || !between(from, index).equals(other.between(from, index));
    }

    private boolean hasDropped(long index) {
        return latest.size() == KEPT && index > 0 && !reaches(index);
    }

    private long completeFrom() {
        return latest.size() < EXCERPT ? 0 : latest.get(0).index;
    }

    private List<Election> between(long first, long last) {
        return first > last ? List.of() : latest.subList(countUpTo(first - 1), countUpTo(last));
    }

    private int countUpTo(long index) {
        int found = Collections.binarySearch(latest, new Election(index, 0), Comparator.comparingLong(Election::index));
        return found < 0 ? -found - 1 : found + 1;
    }
}
