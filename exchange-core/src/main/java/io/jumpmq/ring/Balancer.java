package io.jumpmq.ring;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Moves buckets between the members of an elastic queue until their loads are proportional to their weights. A member's
 * <i>level</i> is its load divided by its fair share of the total load.
 *
 * <ol>
 * <li>A member is overloaded if its level exceeds {@value #START_LEVEL}, and also exceeds 1 by {@value #ERRORS}
 *     standard errors of the load estimate. Once the member has given or taken buckets, {@value #ERRORS_AFTER_MOVES}
 *     standard errors suffice, so that moves based on an early, rough estimate are corrected soon.
 * <li>The busiest overloaded member gives a bucket to another member. The bucket is chosen to minimize the higher of
 *     their two levels.
 * <li>A member stops giving at level {@value #STOP_LEVEL}, or when no move helps. One call moves at most 1 % of the
 *     buckets, or {@value #MIN_BUDGET} if that is more.
 * </ol>
 */
public final class Balancer {
    private static final double START_LEVEL = 1.07;
    private static final double STOP_LEVEL = 1.02;
    private static final int ERRORS = 5;
    private static final int ERRORS_AFTER_MOVES = 3;
    private static final int MIN_BUDGET = 8;

    /** A move that lowers a level by less than this is not worth a hand-over. */
    private static final double MIN_GAIN = 1e-6;

    private record Bucket(int number, double load) {}

    private record Move(Bucket bucket, Member giver, Member taker) {
        double peak() {
            return Math.max(giver.levelWith(-bucket.load), taker.levelWith(bucket.load));
        }
    }

    private static final class Member {
        final String id;
        final int weight;

        /** The buckets that the member can give away; empty unless it is overloaded. */
        final NavigableSet<Bucket> buckets =
                new TreeSet<>(Comparator.comparingDouble(Bucket::load).thenComparingInt(Bucket::number));

        double load;
        double variance;
        double target;

        /** Whether the member has given or taken buckets. */
        boolean hasMoves;

        Member(Assignment.Member member) {
            this.id = member.id();
            this.weight = member.weight();
        }

        double level() {
            return levelWith(0);
        }

        double levelWith(double change) {
            return (load + change) / target;
        }

        boolean isOverloaded() {
            double margin = (hasMoves ? ERRORS_AFTER_MOVES : ERRORS) * Math.sqrt(variance);
            return level() > START_LEVEL && levelWith(-margin) > 1;
        }
    }

    private final Map<String, Member> members = new LinkedHashMap<>();

    private Balancer(Assignment assignment, Traffic traffic, Set<String> working) {
        assignment.members().stream()
                .filter(member -> member.present() && working.contains(member.id()))
                .forEach(member -> members.put(member.id(), new Member(member)));
        for (int bucket = 0; bucket < assignment.bucketCount(); bucket++) {
            Member owner = members.get(assignment.ownerOf(bucket));
            if (owner != null) {
                owner.load += traffic.share(bucket);
                owner.variance += Math.pow(traffic.error(bucket), 2);
            }
            Member home = members.get(assignment.homeOf(bucket));
            if (home != null && owner != null && home != owner) {
                home.hasMoves = true;
                owner.hasMoves = true;
            }
        }
        double loadPerWeight = members.values().stream()
                        .mapToDouble(member -> member.load)
                        .sum()
                / members.values().stream().mapToDouble(member -> member.weight).sum();
        members.values().forEach(member -> member.target = member.weight * loadPerWeight);
        for (int bucket = 0; bucket < assignment.bucketCount(); bucket++) {
            Member owner = members.get(assignment.ownerOf(bucket));
            if (owner != null && owner.isOverloaded()) {
                owner.buckets.add(new Bucket(bucket, traffic.share(bucket)));
            }
        }
    }

    /**
     * Returns the assignment after one batch of moves, or {@code assignment} itself if nothing moves. It has no side
     * effects.
     *
     * @param working the ids of the members that may give and take buckets
     * @throws IllegalArgumentException if assignment and traffic differ in their number of buckets
     */
    public static Assignment rebalance(Assignment assignment, Traffic traffic, Set<String> working) {
        traffic.requireBuckets(assignment.bucketCount());
        int budget = Math.max(MIN_BUDGET, assignment.bucketCount() / 100);
        return assignment.withOverrides(new Balancer(assignment, traffic, working).newOwners(budget));
    }

    private Map<Integer, String> newOwners(int budget) {
        List<Member> givers = new ArrayList<>(members.values());
        givers.removeIf(member -> !member.isOverloaded());
        Map<Integer, String> owners = new HashMap<>();
        while (!givers.isEmpty() && owners.size() < budget) {
            Member giver = Collections.max(givers, Comparator.comparingDouble(Member::level));
            Move move = bestMove(giver).orElse(null);
            if (move == null) {
                givers.remove(giver);
            } else {
                giver.buckets.remove(move.bucket);
                giver.load -= move.bucket.load;
                move.taker.load += move.bucket.load;
                owners.put(move.bucket.number, move.taker.id);
            }
        }
        return owners;
    }

    /**
     * Finds the best move of a bucket away from an overloaded member. It considers two receivers: the member with the
     * lowest level, and the one whose level would be lowest with the giver's busiest bucket. They can differ, because a
     * bucket raises the level of a member of high weight less.
     */
    private Optional<Move> bestMove(Member giver) {
        if (giver.level() <= STOP_LEVEL || giver.buckets.isEmpty()) {
            return Optional.empty();
        }
        return Stream.of(idlestWith(0), idlestWith(giver.buckets.last().load))
                .flatMap(taker -> candidates(giver, taker))
                .filter(move -> move.peak() < giver.level() - MIN_GAIN)
                .min(Comparator.comparingDouble(Move::peak));
    }

    private Member idlestWith(double load) {
        return Collections.min(members.values(), Comparator.comparingDouble(member -> member.levelWith(load)));
    }

    /**
     * Returns the moves of the giver's two buckets whose loads are nearest to the amount that would make both members'
     * levels equal.
     */
    private static Stream<Move> candidates(Member giver, Member taker) {
        double load = (giver.load * taker.target - taker.load * giver.target) / (giver.target + taker.target);
        Bucket ideal = new Bucket(0, load);
        return Stream.of(giver.buckets.floor(ideal), giver.buckets.ceiling(ideal))
                .filter(Objects::nonNull)
                .map(bucket -> new Move(bucket, giver, taker));
    }
}
