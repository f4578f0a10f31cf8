package io.jumpmq.broker.exchange;

import io.jumpmq.plugin.Destination;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The binds that have changed weights on one ring. Each node derives this from the changes that it applies, and no
 * snapshot contains it. The catalog's loop writes it.
 */
public final class Rebinds {
    /** How many of a destination's earlier weights are remembered. */
    static final int MAX_EARLIER = 8;

    /**
     * A bind that has changed the weight of a destination on the ring.
     *
     * @param user who has bound it; empty if the broker did
     * @param isReturn whether it has restored a weight that an earlier bind had replaced
     */
    public record Rebind(
            Destination destination, int before, int after, long atMillis, String user, boolean isReturn) {}

    /**
     * What binds have done to one destination's weight since an operator last changed it.
     *
     * @param weight the weight that the last of them has set
     * @param earlier the weights that they have replaced, the newest first
     * @param lastReturn null if none of them has restored one of those
     */
    public record Series(
            int weight, List<Integer> earlier, @Nullable Rebind lastReturn) {}

    private final Map<Destination, Series> byDestination = new ConcurrentHashMap<>();
    private @Nullable Rebind latest;

    /**
     * Records a bind.
     *
     * @param before 0 if the destination was not on the ring
     * @param note the history's note of the change
     */
    void bound(Destination destination, int before, int after, RingHistory.@Nullable Note note) {
        if (before == 0 || before == after) {
            latest = null;
            return;
        }
        Series known = byDestination.get(destination);
        Series series = known != null && known.weight == before ? known : new Series(before, List.of(), null);
        Rebind rebind = new Rebind(
                destination,
                before,
                after,
                note == null ? 0 : note.atMillis(),
                note == null ? "" : note.user(),
                series.earlier.contains(after));
        List<Integer> earlier = Stream.concat(Stream.of(before), series.earlier.stream())
                .distinct()
                .limit(MAX_EARLIER)
                .toList();
        byDestination.put(destination, new Series(after, earlier, rebind.isReturn ? rebind : series.lastReturn));
        latest = rebind;
    }

    /** Call it when a destination leaves the ring. */
    void forget(Destination destination) {
        byDestination.remove(destination);
        latest = null;
    }

    /** What the last bind has changed; null if it has changed no weight. Only the catalog's loop may ask. */
    public @Nullable Rebind latest() {
        return latest;
    }

    /** The series of all destinations. One is outdated if its destination now has another weight. Any thread. */
    public List<Series> all() {
        return List.copyOf(byDestination.values());
    }
}
