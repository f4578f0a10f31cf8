package io.jumpmq.management.api.rings;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.jumpmq.management.api.common.ScatterGather;
import io.jumpmq.management.api.rings.document.Agreement;
import io.jumpmq.management.api.rings.document.RingHead;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Json;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Compares the state of one ring on all nodes. */
final class RingAgreement {
    /** One node's answer. Nodes of different versions exchange it: add fields, and change none. */
    record View(@JsonUnwrapped RingHead head, long appliedIndex) {}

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

    /** Only a monitoring user sees the applied indexes, because they count the changes of all virtual hosts. */
    static Agreement of(Call call, List<ScatterGather.Part> parts) {
        List<Agreement.Node> nodes = parts.stream().map(RingAgreement::node).toList();
        return new Agreement(
                verdict(nodes).text(),
                call.isMonitor()
                        ? nodes
                        : nodes.stream().map(RingAgreement::withoutIndex).toList());
    }

    private static Agreement.Node withoutIndex(Agreement.Node node) {
        return new Agreement.Node(node.name(), node.epoch(), node.digest(), null);
    }

    private static Agreement.Node node(ScatterGather.Part part) {
        String name = part.from().member().name();
        Object document = part.document();
        if (document == null) {
            return new Agreement.Node(name, null, null, null);
        }
        View view = Json.recordOf(document, View.class);
        return new Agreement.Node(name, view.head.epoch(), view.head.digest(), view.appliedIndex);
    }

    private static Verdict verdict(List<Agreement.Node> nodes) {
        Verdict verdict = Verdict.SAME;
        Map<@Nullable Object, @Nullable Object> byEpoch = new HashMap<>();
        Map<@Nullable Object, @Nullable Object> byIndex = new HashMap<>();
        for (Agreement.Node node : nodes) {
            if (node.digest() == null) {
                verdict = verdict.or(Verdict.UNKNOWN);
            } else if (differs(byEpoch, node.epoch(), node.digest())
                    || differs(byIndex, node.appliedIndex(), node.epoch())) {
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
        Object other = seen.putIfAbsent(place, value);
        return other != null && !Objects.equals(other, value);
    }
}
