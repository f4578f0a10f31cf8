package io.jumpmq.management.api.problems;

import io.jumpmq.management.api.status.Problem;
import io.jumpmq.management.api.status.ProblemKind;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Finds the nodes whose system clocks differ from those of the others. It serves one request. */
final class ClockComparison {
    private static final long TOLERANCE_MILLIS = 5_000;

    private final long askedMillis;
    private final long answeredMillis;

    /** By node, the least that its clock is ahead of this node's; negative if it is behind. */
    private final Map<String, Long> aheadMillis = new TreeMap<>();

    /** Each node has read its clock between these two times of this node's. */
    ClockComparison(long askedMillis, long answeredMillis) {
        this.askedMillis = askedMillis;
        this.answeredMillis = answeredMillis;
    }

    void add(String node, long clockMillis) {
        aheadMillis.put(node, clockMillis - Math.max(askedMillis, Math.min(answeredMillis, clockMillis)));
    }

    /** The clocks are compared with their median. Of two in the middle, that is the later, since a clock is more often behind. */
    List<Map<String, @Nullable Object>> rows() {
        long median = aheadMillis.values().stream()
                .sorted()
                .skip(aheadMillis.size() / 2)
                .findFirst()
                .orElse(0L);
        long slackMillis = median == 0 ? 0 : answeredMillis - askedMillis;
        return aheadMillis.entrySet().stream()
                .filter(node -> Math.abs(node.getValue() - median) > TOLERANCE_MILLIS + slackMillis)
                .map(node -> row(node.getKey(), node.getValue() - median))
                .toList();
    }

    private static Map<String, @Nullable Object> row(String node, long millis) {
        String cause = String.format(
                Locale.ROOT,
                "Its clock is %,d s %s that of other nodes. After a failover, TTLs and delays are wrong by that much.",
                Math.round(Math.abs(millis) / 1000.0),
                millis > 0 ? "ahead of" : "behind");
        return new Problem("node", null, node)
                .is(ProblemKind.CLOCK_DIFFERS, null, cause)
                .next(
                        "Synchronize the clocks, for example with NTP, while the nodes run.",
                        NodeProblems.CLUSTER_STATUS);
    }
}
