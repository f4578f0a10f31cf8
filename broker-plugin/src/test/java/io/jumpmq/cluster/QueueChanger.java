package io.jumpmq.cluster;

import static io.jumpmq.cluster.WorkNodes.record;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.value.FieldTable;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;

/**
 * Changes the queues of a {@link KeyedWorkStory} in place: it makes a plain queue elastic, moves the key between the routing
 * key and a header with the same value, and adds or removes tenants that the key contains. So every key stays the same, and
 * must stay in order, although the queue sorts its backlog anew.
 */
final class QueueChanger {
    static final String KEY_HEADER = "job-key";

    private final WorkContext context;

    /** By queue, the number of changes that were asked for, and of those whose outcome is unknown. */
    private final Map<String, Integer> asked = new HashMap<>();

    private final Map<String, Integer> unanswered = new HashMap<>();

    QueueChanger(WorkContext context) {
        this.context = context;
    }

    void change(ClusteredNode node, String name, String event) {
        QueueRecord queue = record(node, name);
        if (queue == null) {
            return;
        }
        Map<String, Object> values = new TreeMap<>();
        List<String> removed = new ArrayList<>();
        boolean togglesTenants = context.plan().hasTenants()
                && !name.equals(WorkQueue.STANDARD)
                && context.dice().oneIn(2);
        String toggled = togglesTenants ? "x-tenant-word" : "x-hash-header";
        if (!queue.isElastic()) {
            values.putAll(Map.of("x-elastic", true, "x-elastic-buckets", 16));
            removed.add("x-single-active-consumer");
        } else if (queue.arguments().has(toggled)) {
            removed.add(toggled);
        } else {
            values.put(toggled, togglesTenants ? 1 : KEY_HEADER);
        }
        String kind = queue.isElastic() ? "changes of " + toggled : "queues that became elastic";
        context.cluster().trace("change " + name + ": " + values + " without " + removed);
        context.jobs().keysMayChange(name);
        asked.merge(name, 1, Integer::sum);
        unanswered.merge(name, 1, Integer::sum);
        context.nodes()
                .ask(
                        node,
                        new Command.ChangeQueue(queue.vhost(), name, FieldTable.of(values), removed, List.of()),
                        () -> {
                            unanswered.merge(name, -1, Integer::sum);
                            context.counts().add(kind);
                            context.counts().add(event);
                        });
    }

    /** Returns a test of whether no change of a queue can have taken effect since this call, and ended its keys' pauses. */
    BooleanSupplier staysUnchanged(String name) {
        int before = asked.getOrDefault(name, 0);
        boolean isSettled = unanswered.getOrDefault(name, 0) == 0
                && context.nodes()
                                .running()
                                .map(node -> record(node, name))
                                .map(queue ->
                                        queue == null ? -1 : queue.settings().keyChanges())
                                .distinct()
                                .count()
                        == 1;
        return () -> asked.getOrDefault(name, 0) == before && (before == 0 || isSettled);
    }
}
