package io.jumpmq.broker.exchange;

import io.jumpmq.plugin.Destination;
import java.time.Duration;
import java.util.LinkedHashMap;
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
    /** How long a return counts. It is long, because applications may bind only when they start. */
    private static final Duration WINDOW = Duration.ofHours(24);

    /** How many of a destination's earlier weights are remembered. */
    private static final int MAX_EARLIER = 8;

    /** How many unbound destinations are remembered, since an application may unbind before it binds. */
    private static final int MAX_UNBOUND = 100;

    /**
     * A bind that has changed the weight of a destination on the ring.
     *
     * @param user who has bound it; empty if the broker did
     * @param isFlap whether it has returned to an earlier weight, soon after another bind did. A single return is only a
     *     rollback
     */
    public record Rebind(int before, int after, long atMillis, String user, boolean isFlap) {
        public boolean isRecent(long nowMillis) {
            return nowMillis - atMillis < WINDOW.toMillis();
        }
    }

    /**
     * What binds have done to one destination's weight since an operator last changed or pinned it.
     *
     * @param weight the weight that the last of them has set
     * @param earlier the weights that they have replaced, the newest first
     * @param lastReturn null if none of them has restored one of those
     */
    public record Series(
            int weight, List<Integer> earlier, @Nullable Rebind lastReturn) {}

    private record Name(boolean isQueue, String name) {
        Name(Destination destination) {
            this(destination.isQueue(), destination.name());
        }
    }

    private final Map<Destination, Series> byDestination = new ConcurrentHashMap<>();
    private final Map<Name, Series> unbound = new LinkedHashMap<>();
    private @Nullable Rebind latest;

    /**
     * Records a bind.
     *
     * @param before 0 if the destination was not on the ring
     * @param note the history's note of the change
     */
    void bound(Destination destination, int before, int after, RingHistory.@Nullable Note note) {
        latest = null;
        Series series = before == 0 ? unbound.remove(new Name(destination)) : seriesAt(destination, before);
        if (series == null) {
            return;
        } else if (series.weight == after) {
            byDestination.put(destination, series);
            return;
        }
        long atMillis = note == null ? 0 : note.atMillis();
        boolean isReturn = series.earlier.contains(after);
        Rebind rebind = new Rebind(
                series.weight,
                after,
                atMillis,
                note == null ? "" : note.user(),
                isReturn && series.lastReturn != null && series.lastReturn.isRecent(atMillis));
        List<Integer> earlier = Stream.concat(Stream.of(series.weight), series.earlier.stream())
                .distinct()
                .limit(MAX_EARLIER)
                .toList();
        byDestination.put(destination, new Series(after, earlier, isReturn ? rebind : series.lastReturn));
        latest = rebind;
    }

    /** A destination's series; a new one if an operator has changed the weight since the last bind. */
    private Series seriesAt(Destination destination, int weight) {
        Series known = byDestination.get(destination);
        return known != null && known.weight == weight ? known : new Series(weight, List.of(), null);
    }

    void unbound(Destination destination, int weight) {
        Series series = seriesAt(destination, weight);
        forget(destination);
        unbound.put(new Name(destination), series);
        if (unbound.size() > MAX_UNBOUND) {
            unbound.remove(unbound.keySet().iterator().next());
        }
    }

    /** Call it when an operator pins a destination, or takes it off the ring. */
    public void forget(Destination destination) {
        byDestination.remove(destination);
        unbound.remove(new Name(destination));
        latest = null;
    }

    /** What the last bind has changed; null if it has changed no weight. Only the catalog's loop may ask. */
    public @Nullable Rebind latest() {
        return latest;
    }

    /** The series of bound destinations. One is outdated if its destination now has another weight. Any thread. */
    public Map<Destination, Series> all() {
        return Map.copyOf(byDestination);
    }
}
