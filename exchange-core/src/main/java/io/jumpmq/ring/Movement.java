package io.jumpmq.ring;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The exact shares of keys that move between destinations from one state of a ring to another. They are computed, not
 * sampled.
 *
 * <p>When a ring grows from n to m buckets, a consistent hash leaves a key in its bucket with probability n/m, and
 * otherwise puts it into any of the m − n new buckets with equal probability. Shrinking is the inverse. So the
 * probability that a key moves from bucket i to bucket j is 1/max(n, m) if i = j, 1/(n·m) if the larger of the two
 * buckets exists in only one state, and 0 otherwise. All shares are multiples of 1/(n·m), so this class counts in exact
 * integers. If the two states use different hash algorithms or seeds, every pair of buckets has probability 1/(n·m).
 *
 * <p>An empty ring has no destination for any key, which is represented by null.
 */
public final class Movement<D> {
    /**
     * The keys that move between two different destinations. Null means no destination, and {@code share} is in (0, 1].
     */
    public record Flow<D>(@Nullable D from, @Nullable D to, double share) {}

    private record Pair<D>(@Nullable D from, @Nullable D to) {}

    /**
     * The integer that represents all keys. A share is stored as a count, which is the share multiplied by this number.
     */
    private final long whole;

    /**
     * For each pair of old and new owner, the keys that move because their bucket exists in both states and changes its
     * owner. The values are counts, as described at {@link #whole}.
     */
    private final Map<Pair<D>, Long> handedOver;

    /**
     * By destination, the number of buckets that exist in only one of the two states. A share of 1/(n·m) of the keys
     * moves between each such bucket and every bucket of the other state.
     */
    private final Map<@Nullable D, Long> spreadFrom;

    private final Map<@Nullable D, Long> spreadTo;

    private final long kept;

    private Movement(
            long whole,
            Map<Pair<D>, Long> handedOver,
            long keptInPlace,
            Map<@Nullable D, Long> spreadFrom,
            Map<@Nullable D, Long> spreadTo) {
        this.whole = whole;
        this.handedOver = handedOver;
        this.spreadFrom = spreadFrom;
        this.spreadTo = spreadTo;
        long sum = keptInPlace;
        for (Map.Entry<@Nullable D, Long> from : spreadFrom.entrySet()) {
            sum += from.getValue() * spreadTo.getOrDefault(from.getKey(), 0L);
        }
        kept = sum;
    }

    /** The movement between any two states. Takes O(buckets of both). */
    public static <D> Movement<D> between(RingState<D> before, RingState<D> after) {
        Buckets<D> from = before.buckets();
        Buckets<D> to = after.buckets();
        int n = from.size();
        int m = to.size();
        if (n == 0 && m == 0) {
            return new Movement<>(1, Map.of(), 1, Map.of(), Map.of());
        }
        int common = before.algorithm() == after.algorithm() && before.seed() == after.seed() ? Math.min(n, m) : 0;
        Map<Pair<D>, Long> handedOver = new LinkedHashMap<>();
        long perBucket = common; // 1/max(n, m) in units of 1/(n·m).
        long kept = 0;
        for (int start = 0; start < common; start += Buckets.CHUNK) {
            int end = Math.min(common, start + Buckets.CHUNK);
            if (from.sharesChunk(to, start >>> Buckets.CHUNK_SHIFT)) {
                kept += perBucket * (end - start);
                continue;
            }
            for (int i = start; i < end; i++) {
                D giver = from.get(i);
                D taker = to.get(i);
                if (giver.equals(taker)) {
                    kept += perBucket;
                } else {
                    handedOver.merge(new Pair<>(giver, taker), perBucket, Long::sum);
                }
            }
        }
        return new Movement<>(
                (long) Math.max(n, 1) * Math.max(m, 1),
                handedOver,
                kept,
                counts(from, m <= n ? common : 0),
                counts(to, m >= n ? common : 0));
    }

    private static <D> Map<@Nullable D, Long> counts(Buckets<D> buckets, int first) {
        Map<@Nullable D, Long> counts = new LinkedHashMap<>();
        for (int bucket = first; bucket < buckets.size(); bucket++) {
            counts.merge(buckets.get(bucket), 1L, Long::sum);
        }
        if (buckets.size() == 0) {
            counts.put(null, 1L);
        }
        return counts;
    }

    /** The share of all keys whose destination changes, in [0, 1]. */
    public double total() {
        return share(whole - kept);
    }

    /**
     * The share of all keys that move from one destination to another; 0 if both are the same. Null means no
     * destination.
     */
    public double share(@Nullable D from, @Nullable D to) {
        return share(count(from, to));
    }

    /** The share of all keys that move to any of the destinations that a predicate accepts. Null means no destination. */
    public double shareTo(Predicate<@Nullable D> isCounted) {
        long sum = 0;
        for (Map.Entry<Pair<D>, Long> handed : handedOver.entrySet()) {
            sum += isCounted.test(handed.getKey().to) ? handed.getValue() : 0;
        }
        long spread = spreadFrom.values().stream().mapToLong(Long::longValue).sum();
        for (Map.Entry<@Nullable D, Long> to : spreadTo.entrySet()) {
            if (isCounted.test(to.getKey())) {
                sum += to.getValue() * (spread - spreadFrom.getOrDefault(to.getKey(), 0L));
            }
        }
        return share(sum);
    }

    /** The destinations from which any key moves. This method lists no flows, so it is cheap for large rings. */
    public Set<D> losing() {
        Set<D> losing = endsOf(spreadFrom, spreadTo);
        handedOver.keySet().forEach(pair -> losing.add(Objects.requireNonNull(pair.from)));
        return Collections.unmodifiableSet(losing);
    }

    /** The destinations to which any key moves. This method lists no flows, so it is cheap for large rings. */
    public Set<D> gaining() {
        Set<D> gaining = endsOf(spreadTo, spreadFrom);
        handedOver.keySet().forEach(pair -> gaining.add(Objects.requireNonNull(pair.to)));
        return Collections.unmodifiableSet(gaining);
    }

    /** The destinations on one side that exchange keys with a different one on the other side. */
    private Set<D> endsOf(Map<@Nullable D, Long> side, Map<@Nullable D, Long> otherSide) {
        Set<D> ends = new LinkedHashSet<>();
        for (D end : side.keySet()) {
            if (end != null && otherSide.size() > (otherSide.containsKey(end) ? 1 : 0)) {
                ends.add(end);
            }
        }
        return ends;
    }

    /** The number of {@link #flows}, which can reach the square of the number of destinations. */
    public long flowCount() {
        long onBothSides =
                spreadFrom.keySet().stream().filter(spreadTo::containsKey).count();
        long onlyHandedOver = handedOver.keySet().stream()
                .filter(pair -> !spreadFrom.containsKey(pair.from) || !spreadTo.containsKey(pair.to))
                .count();
        return (long) spreadFrom.size() * spreadTo.size() - onBothSides + onlyHandedOver;
    }

    /**
     * The largest flows, the largest first. If there are no more than {@code limit}, the result equals {@link #flows}.
     * Otherwise this method does not compute all the others.
     *
     * @throws IllegalArgumentException if the limit is negative
     */
    public List<Flow<D>> largestFlows(int limit) {
        if (limit < 0) {
            throw new IllegalArgumentException("the limit must not be negative: " + limit);
        } else if (flowCount() <= limit) {
            return flows();
        }
        Set<Pair<D>> pairs = new LinkedHashSet<>(handedOver.keySet());
        List<@Nullable D> givers = largestFirst(spreadFrom);
        List<@Nullable D> takers = largestFirst(spreadTo);
        for (int i = 0; i < givers.size(); i++) {
            // The givers up to this one already have more flows than the limit to these takers, and none of those flows
            // is smaller than this giver's other flows. One taker is added because a giver has no flow to itself.
            long needed = Math.min(takers.size(), limit / (i + 1) + 2L);
            D from = givers.get(i);
            for (int j = 0; j < needed; j++) {
                D to = takers.get(j);
                if (!Objects.equals(from, to)) {
                    pairs.add(new Pair<>(from, to));
                }
            }
        }
        return new ArrayList<>(sorted(flowsOf(pairs)).subList(0, limit));
    }

    private List<@Nullable D> largestFirst(Map<@Nullable D, Long> buckets) {
        List<@Nullable D> owners = new ArrayList<>(buckets.keySet());
        owners.sort((one, other) -> Long.compare(buckets.getOrDefault(other, 0L), buckets.getOrDefault(one, 0L)));
        return owners;
    }

    /**
     * All flows, the largest first. Equal flows are in bucket order. A change of 1,000 weights has about a million, so
     * prefer {@link #largestFlows} if the ring may be large.
     */
    public List<Flow<D>> flows() {
        // The pairs go into no map: destinations with consecutive hash codes would collide in it by the dozen.
        List<Flow<D>> flows = flowsOf(handedOver.keySet());
        spreadFrom.forEach((from, f) -> spreadTo.forEach((to, t) -> {
            if (!Objects.equals(from, to) && !handedOver.containsKey(new Pair<>(from, to))) {
                flows.add(new Flow<>(from, to, share(f * t)));
            }
        }));
        return sorted(flows);
    }

    private List<Flow<D>> flowsOf(Set<Pair<D>> pairs) {
        List<Flow<D>> flows = new ArrayList<>(pairs.size());
        pairs.forEach(pair -> flows.add(new Flow<>(pair.from, pair.to, share(pair.from, pair.to))));
        return flows;
    }

    private List<Flow<D>> sorted(List<Flow<D>> flows) {
        flows.sort(Comparator.comparingDouble((Flow<D> flow) -> flow.share).reversed());
        return flows;
    }

    private long count(@Nullable D from, @Nullable D to) {
        if (Objects.equals(from, to)) {
            return 0;
        }
        return handedOver.getOrDefault(new Pair<>(from, to), 0L)
                + spreadFrom.getOrDefault(from, 0L) * spreadTo.getOrDefault(to, 0L);
    }

    private double share(long count) {
        return (double) count / whole;
    }
}
