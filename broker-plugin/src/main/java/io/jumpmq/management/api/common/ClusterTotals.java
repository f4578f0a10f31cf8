package io.jumpmq.management.api.common;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Adds up the statistics that several nodes report for the same object. */
public final class ClusterTotals {
    /** The field with the time of a sample, which must not be summed. */
    private static final String TIMESTAMP = "timestamp";

    /** The fields that each node counts separately, and that must therefore be combined. */
    private static final Set<String> COUNTED = Set.of(
            "message_stats",
            "messages",
            "messages_delayed",
            "messages_ready",
            "messages_unacknowledged",
            "recv_oct",
            "send_oct",
            "cluster_state");

    private static final String DETAILS = "_details";

    private ClusterTotals() {}

    /** The document of the first node that has answered, with the fields in {@link #COUNTED} summed over all nodes. */
    static Map<String, @Nullable Object> ofDocuments(List<ScatterGather.Part> parts) {
        Map<String, @Nullable Object> sum = new LinkedHashMap<>();
        for (ScatterGather.Part part : parts) {
            add(sum, Listing.map(part.document()));
        }
        return sum;
    }

    private static void add(Map<String, @Nullable Object> sum, Map<String, @Nullable Object> other) {
        if (sum.isEmpty()) {
            sum.putAll(other);
            return;
        }
        other.forEach((name, value) -> {
            if (COUNTED.contains(name.endsWith(DETAILS) ? name.substring(0, name.length() - DETAILS.length()) : name)) {
                sum.put(name, of(sum.get(name), value));
            }
        });
    }

    /** As {@link #ofDocuments}, for each item of a list. {@code key} names the fields that identify an item. */
    static ScatterGather.Part ofThings(List<ScatterGather.Part> parts, List<String> key) {
        List<ScatterGather.Part> told =
                parts.stream().filter(part -> part.document() != null).toList();
        Map<String, @Nullable Object> page =
                new LinkedHashMap<>(Listing.map(told.get(0).document()));
        Map<List<String>, Map<String, @Nullable Object>> sums = new LinkedHashMap<>();
        Listing.maps(page.get("items")).forEach(item -> sums.put(name(item, key), new LinkedHashMap<>(item)));
        for (ScatterGather.Part part : told.subList(1, told.size())) {
            for (Map<String, @Nullable Object> item :
                    Listing.maps(Listing.map(part.document()).get("items"))) {
                Map<String, @Nullable Object> sum = sums.get(name(item, key));
                if (sum != null) {
                    add(sum, item);
                }
            }
        }
        page.put("items", new ArrayList<>(sums.values()));
        return new ScatterGather.Part(told.get(0).from(), page);
    }

    private static List<String> name(Map<String, @Nullable Object> item, List<String> key) {
        return key.stream().map(field -> String.valueOf(item.get(field))).toList();
    }

    /**
     * Merges two values. Numbers are added, also inside objects, and lists of samples are added pairwise from the
     * newest on. For any other value, the first one wins.
     */
    public static @Nullable Object of(@Nullable Object a, @Nullable Object b) {
        if (a == null || b == null) {
            return a == null ? b : a;
        } else if (a instanceof Map<?, ?> one && b instanceof Map<?, ?> other) {
            return ofMaps(one, other);
        } else if (a instanceof List<?> one && b instanceof List<?> other) {
            return ofLists(one, other);
        }
        return a instanceof Number one && b instanceof Number other ? ofNumbers(one, other) : a;
    }

    private static Map<Object, @Nullable Object> ofMaps(Map<?, ?> one, Map<?, ?> other) {
        Map<Object, @Nullable Object> sum = new LinkedHashMap<>(one);
        other.forEach((name, value) -> {
            if (!name.equals(TIMESTAMP)) {
                sum.put(name, of(sum.get(name), value));
            }
        });
        return sum;
    }

    private static List<@Nullable Object> ofLists(List<?> one, List<?> other) {
        List<@Nullable Object> sum = new ArrayList<>(one);
        for (int i = 0; i < Math.min(one.size(), other.size()); i++) {
            sum.set(i, of(one.get(i), other.get(i)));
        }
        return sum;
    }

    private static Number ofNumbers(Number one, Number other) {
        return isWhole(one) && isWhole(other)
                ? (Number) (one.longValue() + other.longValue())
                : new BigDecimal(one.toString()).add(new BigDecimal(other.toString()));
    }

    private static boolean isWhole(Number number) {
        return number instanceof Long || number instanceof Integer;
    }
}
