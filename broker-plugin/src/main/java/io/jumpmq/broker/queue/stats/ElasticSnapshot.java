package io.jumpmq.broker.queue.stats;

import io.jumpmq.broker.queue.settings.MemberOptions;
import io.jumpmq.broker.queue.settings.Weights;
import io.jumpmq.ring.Assignment;
import io.jumpmq.ring.hash.ElasticHash;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An elastic queue at one moment, for operators. Immutable, so any thread may look up keys and compute previews on it.
 *
 * @param weightScale the factor by which the members' weights are multiplied in the assignment; see {@link Weights}
 * @param members the current members, and the absent ones that the queue still remembers, the oldest first
 * @param buckets by number
 * @param lineKeys by bucket number, the key that stands for each of the {@linkplain #longest(int) longest lines}, if the
 *     queue has one of its messages in memory
 * @param handOverKeys by bucket number, the key whose delivery each of the {@linkplain #waiting hand-overs} waits for
 */
public record ElasticSnapshot(
        Assignment assignment,
        int weightScale,
        List<Member> members,
        List<Bucket> buckets,
        ElasticFigures figures,
        ElasticLoad load,
        Map<Integer, byte[]> lineKeys,
        Map<Integer, byte[]> handOverKeys) {
    /** How many buckets operators see as the longest lines. */
    public static final int LONGEST_LINES = 10;

    private static final int MAX_REASSIGNMENTS = 50;

    /** Whether a member receives messages. */
    public enum State {
        ACTIVE,
        /** It has a consumer, but its weight gives it no bucket. */
        STANDBY,
        /** Its consumer has stopped acknowledging. */
        HANGING,
        /**
         * It has no consumer. It still owns its buckets for a short time after its last consumer has left (the grace
         * period).
         */
        ABSENT
    }

    /**
     * One member.
     *
     * @param id its {@code x-member-id}, or a generated id if it is not {@code named}
     * @param weight the weight in force, as in the assignment
     * @param consumerWeight the {@code x-weight} of its active consumer; 0 if it is absent
     * @param consumerTags its active consumer, and then those that stand by
     * @param ready the ready messages in its buckets
     * @param unsettled the deliveries that its consumers hold
     * @param oldestMillis about how long the oldest ready message has waited at this leader; 0 if there is none
     */
    public record Member(
            String id,
            boolean named,
            State state,
            int weight,
            int consumerWeight,
            List<String> consumerTags,
            int buckets,
            int ready,
            int unsettled,
            long oldestMillis) {}

    /**
     * One bucket.
     *
     * @param owner a member's id; null while no member is present, or buckets have no owners
     * @param holder the id of the member whose consumer has its unsettled deliveries, even if that member has left.
     *     Null if there are
     *     none, or they were fetched
     * @param waitedMillis how long its owner has waited for the holder; -1 if no hand-over waits
     */
    public record Bucket(
            int number, @Nullable String owner, @Nullable String holder, int ready, int unsettled, long waitedMillis) {}

    /**
     * The effect that a change of members or weights would have.
     *
     * @param bucketsMoved how many buckets get another owner
     * @param messagesMoved the ready messages in those buckets
     * @param loadMoved those buckets' share of the recent messages
     * @param hotKeys the hot keys in those buckets
     */
    public record Preview(
            Assignment after,
            int weightScale,
            int bucketsMoved,
            long messagesMoved,
            double loadMoved,
            List<ElasticLoad.HotKey> hotKeys) {}

    /** The bucket of a key, which must be a routing key or a string value. */
    public Bucket locate(byte[] key) {
        return buckets.get(ElasticHash.bucket(key, buckets.size()));
    }

    /** Each present member's fair share of the messages: by weight, or equal if buckets have no owners. */
    public Map<String, Double> targetLoads() {
        Map<String, Double> targets = new HashMap<>();
        for (Member member : members) {
            if (member.state != State.ABSENT || member.buckets > 0) {
                targets.put(member.id, load.hasOwners() ? member.weight : 1.0);
            }
        }
        double total =
                targets.values().stream().mapToDouble(Double::doubleValue).sum();
        targets.replaceAll((id, weight) -> weight / total);
        return targets;
    }

    /** A copy without the names of keys, for a user who may not read the queue's messages. */
    public ElasticSnapshot withoutKeys() {
        List<ElasticLoad.HotKey> unnamed = load.hotKeys().stream()
                .map(hot -> new ElasticLoad.HotKey(null, hot.bucket(), hot.share()))
                .toList();
        return new ElasticSnapshot(
                assignment,
                weightScale,
                members,
                buckets,
                figures,
                new ElasticLoad(load.balance(), load.traffic(), load.byMember(), unnamed),
                Map.of(),
                Map.of());
    }

    /** The buckets that wait for a hand-over, the longest wait first. */
    public List<Bucket> waiting() {
        return buckets.stream()
                .filter(bucket -> bucket.waitedMillis >= 0)
                .sorted(Comparator.comparingLong(Bucket::waitedMillis).reversed())
                .toList();
    }

    /** The buckets with the most ready messages, the longest line first. */
    public List<Bucket> longest(int limit) {
        return longest(buckets, limit);
    }

    /** As {@link #longest(int)}, among the given buckets. */
    public static List<Bucket> longest(List<Bucket> buckets, int limit) {
        return buckets.stream()
                .filter(bucket -> bucket.ready > 0)
                .sorted(Comparator.comparingInt(Bucket::ready).reversed())
                .limit(limit)
                .toList();
    }

    /**
     * Previews the assignment that results if members leave one by one, then the weights change together, and then
     * members of weight 1 join one by one. The new members are called {@code amq.new-1} and so on. A weight for a
     * member that is not present has no effect.
     *
     * @throws IllegalArgumentException if a member to remove is not present, or a weight is out of range
     */
    public Preview preview(int add, Collection<String> remove, Map<String, Integer> weights) {
        List<Consumer<Assignment.Edit>> leaves = new ArrayList<>();
        for (String id : remove) {
            Assignment.Member member = assignment.member(id);
            if (member == null || !member.present()) {
                throw new IllegalArgumentException("no member '" + id + "' is present");
            }
            leaves.add(edit -> edit.leave(id, Long.MAX_VALUE));
        }
        Assignment after = applied(assignment, leaves);
        Map<String, Integer> wanted = new HashMap<>(weights);
        after.members().stream()
                .filter(Assignment.Member::present)
                .forEach(member -> wanted.putIfAbsent(member.id(), Weights.unscaled(member.weight(), weightScale)));
        int scale = Weights.scaleOf(wanted.values());
        Assignment.Edit edit = after.edit();
        for (Assignment.Member member : after.members()) {
            Integer weight = wanted.get(member.id());
            if (member.present() && weight != null) {
                edit.join(member.id(), Weights.scaled(weight, scale), member.named());
            }
        }
        List<Consumer<Assignment.Edit>> joins = new ArrayList<>();
        for (int i = 1; i <= add; i++) {
            String id = MemberOptions.ANONYMOUS_PREFIX + "new-" + i;
            joins.add(next -> next.join(id, scale, false));
        }
        after = applied(edit.apply(), joins);
        BitSet moved = new BitSet();
        if (load.hasOwners()) {
            after.forEachMove(assignment, (bucket, from, to) -> moved.set(bucket));
        }
        return new Preview(
                after,
                scale,
                moved.cardinality(),
                moved.stream().mapToLong(bucket -> buckets.get(bucket).ready).sum(),
                Math.min(1, moved.stream().mapToDouble(load.traffic()::share).sum()),
                load.hotKeys().stream().filter(hot -> moved.get(hot.bucket())).toList());
    }

    /**
     * Applies the steps one by one, as if members came and went singly. More than {@link #MAX_REASSIGNMENTS} steps are
     * applied in groups, because each reassignment visits all buckets.
     */
    private static Assignment applied(Assignment before, List<Consumer<Assignment.Edit>> steps) {
        int group = (steps.size() + MAX_REASSIGNMENTS - 1) / MAX_REASSIGNMENTS;
        Assignment after = before;
        for (int first = 0; first < steps.size(); first += group) {
            Assignment.Edit edit = after.edit();
            steps.subList(first, Math.min(steps.size(), first + group)).forEach(step -> step.accept(edit));
            after = edit.apply();
        }
        return after;
    }
}
