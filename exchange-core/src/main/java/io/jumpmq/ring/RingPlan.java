package io.jumpmq.ring;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The commands that give a ring new weights, and the keys that they will move. A plan is computed on a copy, and
 * changes nothing.
 *
 * <p>Growth comes first, because the appended buckets then fill the freed slots, so that no more keys move than
 * necessary. Shrinking comes first only if the ring would otherwise exceed {@link Ring#MAX_BUCKETS} in between.
 *
 * @param commands in the order to apply them; a destination that already has its weight needs none
 * @param change from the current state to the one after all commands
 */
public record RingPlan<D>(List<RingCommand<D>> commands, RingChange<D> change) {
    public RingPlan {
        commands = List.copyOf(commands);
    }

    /**
     * Plans the weights in {@code wanted}. Other destinations keep theirs.
     *
     * @param wanted each destination's weight, or 0 to remove it; the map's order breaks ties in the order of the
     *     commands
     * @throws IllegalArgumentException if a weight is not in 0…{@value Ring#MAX_WEIGHT}, or the resulting ring would
     *     have more than {@value Ring#MAX_BUCKETS} buckets
     */
    public static <D> RingPlan<D> of(RingState<D> current, Map<D, Integer> wanted) {
        Ring<D> ring = new Ring<>(current);
        return new RingPlan<>(commands(ring, wanted), ring.setWeights(wanted));
    }

    /** The commands that give a ring the wanted weights, in the order to apply them. */
    static <D> List<RingCommand<D>> commands(Ring<D> ring, Map<D, Integer> wanted) {
        List<RingCommand<D>> grow = new ArrayList<>();
        List<RingCommand<D>> shrink = new ArrayList<>();
        long max = ring.state().bucketCount();
        for (Map.Entry<D, Integer> entry : wanted.entrySet()) {
            D destination = entry.getKey();
            int weight = entry.getValue();
            int now = ring.weight(destination);
            if (weight > now) {
                grow.add(new RingCommand.Bind<>(destination, weight));
                max += weight - now;
            } else if (weight < now) {
                shrink.add(
                        weight == 0
                                ? new RingCommand.Remove<>(destination)
                                : new RingCommand.Bind<>(destination, weight));
            }
        }
        boolean fits = max <= Ring.MAX_BUCKETS;
        List<RingCommand<D>> commands = new ArrayList<>(fits ? grow : shrink);
        commands.addAll(fits ? shrink : grow);
        requireRoom(ring, commands);
        return commands;
    }

    private static <D> void requireRoom(Ring<D> ring, List<RingCommand<D>> commands) {
        long buckets = ring.state().bucketCount();
        for (RingCommand<D> command : commands) {
            int weight = command instanceof RingCommand.Bind<D> bind ? bind.weight() : 0;
            int more = weight - ring.weight(command.destination());
            buckets += more;
            if (more > 0) {
                Ring.requireBuckets(command.destination(), weight, buckets);
            }
        }
    }
}
