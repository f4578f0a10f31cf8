package io.jumpmq.ring;

import static io.jumpmq.ring.Assignment.NONE;

import io.jumpmq.ring.Assignment.Member;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Computes the owners and homes (see {@link Assignment}) of all buckets after a membership change. Members are indexes
 * into one list.
 *
 * <p>Each present member has a quota of buckets, and fills it in this order:
 *
 * <ol>
 * <li>with the buckets whose home it is, starting with those that it owns already;
 * <li>with the buckets that it has borrowed from absent members;
 * <li>with the remaining buckets, which are dealt in turn.
 * </ol>
 *
 * <p>Takes O(buckets + members · log members).
 */
final class Reassignment {
    private final List<Member> members;
    private final long totalWeight;
    private final boolean anyAbsent;
    private final int[] formerOwners;
    private final int[] owners;
    private final int[] homes;

    /** By member, how many buckets had it as their home before the change. */
    private final int[] homeCounts;

    /** By member, how many buckets it lacks to reach its quota. */
    private final int[] lacking;

    /**
     * Computes the new owners and homes. In both arrays, {@link Assignment#NONE} stands for a forgotten member.
     * Modifies {@code homes} in place.
     */
    Reassignment(List<Member> members, int[] formerOwners, int[] homes) {
        this.members = members;
        this.formerOwners = formerOwners;
        this.homes = homes;
        totalWeight = members.stream().mapToLong(Reassignment::weightOf).sum();
        anyAbsent = members.stream().anyMatch(member -> !member.present());
        owners = new int[homes.length];
        Arrays.fill(owners, NONE);
        for (int bucket = 0; bucket < homes.length; bucket++) {
            if (homes[bucket] == NONE) {
                homes[bucket] = formerOwners[bucket]; // The borrower becomes the home.
            }
        }
        homeCounts = countByMember(homes, members.size());
        lacking = new int[members.size()];
        if (totalWeight > 0) {
            setQuotas();
            keepAtHome();
            offerTo(homes);
            offerTo(formerOwners);
            dealTheRest();
            updateHomes();
        }
    }

    int[] owners() {
        return owners;
    }

    int[] homes() {
        return homes;
    }

    static int[] countByMember(int[] byBucket, int members) {
        int[] counts = new int[members];
        for (int member : byBucket) {
            if (member != NONE) {
                counts[member]++;
            }
        }
        return counts;
    }

    /**
     * Computes how many buckets each member is to own. Each exact share is rounded down, and the buckets left over go
     * first to the members that already have more than that, since this avoids a move.
     */
    private void setQuotas() {
        int[] owned = countByMember(formerOwners, members.size());
        List<Integer> roundedDown = new ArrayList<>();
        int spare = owners.length;
        for (int member = 0; member < lacking.length; member++) {
            lacking[member] = (int) (scaledShare(member) / totalWeight);
            spare -= lacking[member];
            if (scaledShare(member) % totalWeight != 0) {
                roundedDown.add(member);
            }
        }
        // The sort is stable, so the older member wins a tie.
        roundedDown.sort(Comparator.comparing((Integer member) -> homeCounts[member] <= lacking[member])
                .thenComparing(member -> owned[member] <= lacking[member]));
        roundedDown.subList(0, spare).forEach(member -> lacking[member]++);
    }

    private void keepAtHome() {
        for (int bucket = 0; bucket < owners.length; bucket++) {
            if (homes[bucket] == formerOwners[bucket]) {
                offer(bucket, homes[bucket]);
            }
        }
    }

    private void offerTo(int[] candidates) {
        for (int bucket = 0; bucket < owners.length; bucket++) {
            offer(bucket, candidates[bucket]);
        }
    }

    private void offer(int bucket, int member) {
        if (owners[bucket] == NONE && member != NONE && lacking[member] > 0) {
            owners[bucket] = member;
            lacking[member]--;
        }
    }

    private void dealTheRest() {
        int[] takers = IntStream.range(0, lacking.length)
                .filter(member -> lacking[member] > 0)
                .toArray();
        int remaining = takers.length;
        int bucket = 0;
        while (remaining > 0) {
            int inRound = remaining;
            remaining = 0;
            for (int turn = 0; turn < inRound; turn++) {
                while (owners[bucket] != NONE) {
                    bucket++;
                }
                offer(bucket, takers[turn]);
                if (lacking[takers[turn]] > 0) {
                    takers[remaining++] = takers[turn];
                }
            }
        }
    }

    private void updateHomes() {
        for (int bucket = 0; bucket < owners.length; bucket++) {
            int home = homes[bucket];
            if (home != owners[bucket] && (home == NONE || !keepsItsHomes(home))) {
                homes[bucket] = owners[bucket];
            }
        }
    }

    /**
     * Whether a member stays the home of buckets that it no longer owns. An absent member does. While any member is
     * absent, so does a present one that is the home of no more buckets than its share, rounded up. If it loses a
     * bucket, that is only through rounding, and it must get the bucket back when the absent members return.
     */
    private boolean keepsItsHomes(int member) {
        return !members.get(member).present()
                || (anyAbsent && (homeCounts[member] - 1) * totalWeight < scaledShare(member));
    }

    /** The member's exact share of the buckets, multiplied by the total weight. */
    private long scaledShare(int member) {
        return owners.length * weightOf(members.get(member));
    }

    private static long weightOf(Member member) {
        return member.present() ? member.weight() : 0;
    }
}
