package io.jumpmq.broker.catalog;

import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The last placement of each queue in a list of changes from a decision, a recovery or an installed snapshot. The
 * observer is told only that one. Otherwise a node might briefly lead a queue that it should only follow.
 */
final class FinalPlacements {
    /** For each declaration and placement, the last placement of the same queue. */
    private final IdentityHashMap<Change, Change.Placement> last = new IdentityHashMap<>(0);

    /** The last placements of the queues that the run also declares. */
    private final IdentityHashMap<Change, Change.QueueDeclared> declared = new IdentityHashMap<>(0);

    FinalPlacements(List<Change> changes) {
        Map<List<String>, Change.Placement> byName = new HashMap<>();
        for (var earlier = changes.listIterator(changes.size()); earlier.hasPrevious(); ) {
            Change change = earlier.previous();
            if (change instanceof Change.Placement placement) {
                last.put(
                        change,
                        byName.computeIfAbsent(List.of(placement.vhost(), placement.name()), unused -> placement));
            } else if (change instanceof Change.QueueDeclared queue && !byName.isEmpty()) {
                Change.Placement placement = byName.remove(List.of(queue.vhost(), queue.name()));
                if (placement != null) {
                    last.put(queue, placement);
                    declared.put(placement, queue);
                }
            }
        }
    }

    /** The placement to give a queue with its declaration; null if none follows. */
    Change.@Nullable Placement of(Change.QueueDeclared queue) {
        return last.get(queue);
    }

    /** Whether a later placement replaces this one, or the queue's declaration has brought it already. */
    boolean isRedundant(Change.Placement placement) {
        return declared.containsKey(placement) || !placement.equals(last.getOrDefault(placement, placement));
    }
}
