package io.jumpmq.management.api.cluster;

import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Plans leader transfers that spread queue leaders evenly over the nodes. It moves a queue as long as one of its
 * candidate nodes leads at least two queues fewer than its present leader does.
 */
final class LeaderBalance {
    private LeaderBalance() {}

    /** A queue, its leader, and the nodes that could lead it. */
    record Lead<Q, N>(Q queue, N leader, List<N> candidates) {}

    /** The new leader of each queue that needs one. */
    static <Q, N> Map<Q, N> plan(List<Lead<Q, N>> leads) {
        Map<N, Integer> counts = new HashMap<>();
        leads.forEach(lead -> counts.merge(lead.leader(), 1, Integer::sum));
        Comparator<N> byCount = Comparator.comparingInt(node -> counts.getOrDefault(node, 0));
        Map<Q, N> plan = new LinkedHashMap<>();
        // The loop ends, because each transfer lowers the sum of the squares of the nodes' leader counts.
        for (boolean changed = true; changed; ) {
            changed = false;
            for (Lead<Q, N> lead : leads) {
                N from = plan.getOrDefault(lead.queue(), lead.leader());
                N to = lead.candidates().stream().min(byCount).orElse(from);
                if (counts.getOrDefault(from, 0) - counts.getOrDefault(to, 0) > 1) {
                    counts.merge(from, -1, Integer::sum);
                    counts.merge(to, 1, Integer::sum);
                    plan.put(lead.queue(), to);
                    changed = true;
                }
            }
        }
        leads.forEach(lead -> plan.remove(lead.queue(), lead.leader()));
        return plan;
    }
}
