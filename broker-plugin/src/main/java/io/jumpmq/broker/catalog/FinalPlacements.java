package io.jumpmq.broker.catalog;

import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Finds each queue's final placement in a batch of changes, such as those of one command, a recovery or an installed
 * snapshot. The catalog notifies its observer only of that placement. Otherwise a node might briefly start as the
 * leader of a queue that a later change in the batch places elsewhere.
 */
final class FinalPlacements {
    /** Maps each queue declaration and placement in the batch to that queue's final placement. */
    private final IdentityHashMap<Change, Change.Placement> last = new IdentityHashMap<>(0);

    /** For queues that are declared in this batch: maps the final placement to the declaration. */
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

    /**
     * Returns the final placement of a queue that this batch declares, so that the queue can be created there at once;
     * null if the batch does not place it.
     */
    Change.@Nullable Placement of(Change.QueueDeclared queue) {
        return last.get(queue);
    }

    /**
     * Whether this placement can be skipped, because a later one replaces it or it was already applied together with
     * the queue's declaration.
     */
    boolean isRedundant(Change.Placement placement) {
        return declared.containsKey(placement) || !placement.equals(last.getOrDefault(placement, placement));
    }
}
