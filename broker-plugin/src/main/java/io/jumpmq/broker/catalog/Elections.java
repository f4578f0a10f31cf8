package io.jumpmq.broker.catalog;

import java.util.ArrayList;
import java.util.List;

/**
 * The latest elections in the cluster's log. They identify its history, also where snapshots have replaced the entries. Terms cannot do
 * that: a majority that has forgotten a term uses its number again.
 *
 * @param latest oldest first
 */
public record Elections(List<Election> latest) {
    public static final Elections NONE = new Elections(List.of());

    static final int KEPT = 32;

    /**
     * A leader's first entry.
     *
     * @param leader identifies the leader's incarnation
     */
    public record Election(long index, long leader) {}

    public Elections {
        latest = List.copyOf(latest);
    }

    /** These and a later one. */
    public Elections with(Election election) {
        List<Election> all = new ArrayList<>(latest);
        all.add(election);
        return new Elections(all.subList(Math.max(0, all.size() - KEPT), all.size()));
    }

    /** Whether two nodes that have both applied the log up to this index have applied different entries. */
    public boolean conflictsWith(Elections other, long index) {
        long from = Math.max(completeFrom(), other.completeFrom());
        return !between(from, index).equals(other.between(from, index));
    }

    private long completeFrom() {
        return latest.size() < KEPT ? 0 : latest.get(0).index;
    }

    private List<Election> between(long first, long last) {
        return latest.stream()
                .filter(election -> election.index >= first && election.index <= last)
                .toList();
    }
}
