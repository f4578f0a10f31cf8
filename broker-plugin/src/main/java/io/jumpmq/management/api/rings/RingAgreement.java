package io.jumpmq.management.api.rings;

import io.jumpmq.management.api.common.Listing;
import io.jumpmq.management.api.common.ScatterGather;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Compares the state of one ring on all nodes. */
final class RingAgreement {
    private static final String EPOCH = "epoch";
    private static final String DIGEST = "digest";
    private static final String INDEX = "applied_index";

    /** The result of the comparison, from best to worst. */
    private enum Verdict {
        SAME,
        /** A node has not applied the last changes yet. */
        BEHIND,
        /** A node did not answer. */
        UNKNOWN,
        /** Nodes that have applied the same changes have different rings: they route keys differently. */
        DIFFERENT;

        String text() {
            return name().toLowerCase(java.util.Locale.ROOT);
        }

        Verdict or(Verdict other) {
            return compareTo(other) < 0 ? other : this;
        }
    }

    private RingAgreement() {}

    static Map<String, @Nullable Object> of(List<ScatterGather.Part> parts) {
        List<Map<String, @Nullable Object>> nodes = new ArrayList<>();
        for (ScatterGather.Part part : parts) {
            Map<String, @Nullable Object> view = Listing.map(part.document());
            Map<String, @Nullable Object> node = new LinkedHashMap<>();
            node.put("name", part.from().member().name());
            node.put(EPOCH, view.get(EPOCH));
            node.put(DIGEST, view.get(DIGEST));
            node.put(INDEX, view.get(INDEX));
            nodes.add(node);
        }
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("verdict", verdict(nodes).text());
        map.put("nodes", nodes);
        return map;
    }

    private static Verdict verdict(List<Map<String, @Nullable Object>> nodes) {
        Verdict verdict = Verdict.SAME;
        Map<@Nullable Object, @Nullable Object> byEpoch = new HashMap<>();
        Map<@Nullable Object, @Nullable Object> byIndex = new HashMap<>();
        for (Map<String, @Nullable Object> node : nodes) {
            if (node.get(DIGEST) == null) {
                verdict = verdict.or(Verdict.UNKNOWN);
            } else if (differs(byEpoch, node.get(EPOCH), node.get(DIGEST))
                    || differs(byIndex, String.valueOf(node.get(INDEX)), String.valueOf(node.get(EPOCH)))) {
                verdict = verdict.or(Verdict.DIFFERENT);
            }
        }
        return byEpoch.size() > 1 ? verdict.or(Verdict.BEHIND) : verdict;
    }

    /**
     * Records the value that a node reports, and returns whether another node that has applied the same changes has
     * reported a different value.
     *
     * @param place identifies the last change that the node has applied
     */
    private static boolean differs(
            Map<@Nullable Object, @Nullable Object> seen, @Nullable Object place, @Nullable Object value) {
        Object other = seen.putIfAbsent(String.valueOf(place), value);
        return other != null && !Objects.equals(other, value);
    }
}
