package io.jumpmq.cluster.replication;

import io.jumpmq.broker.queue.stored.Inventory;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.roaringbitmap.longlong.LongIterator;
import org.roaringbitmap.longlong.Roaring64NavigableMap;

/**
 * The changes that make a follower's replica equal to the leader's.
 *
 * @param surplus the position ranges to delete, the highest first, so that after a crash no message remains whose
 *     predecessors were deleted
 * @param states the delivery counts and death reasons to set, by position
 * @param missing the positions of messages to send
 */
record Difference(List<Range> surplus, Map<Long, Integer> states, Roaring64NavigableMap missing) {
    record Range(long first, long last) {}

    /**
     * Compares two replicas. A message that is damaged on the leader is not deleted on the follower, and counts as
     * missing if the follower lacks it.
     */
    static Difference of(Inventory leader, Inventory follower) {
        Roaring64NavigableMap kept = union(leader.live(), leader.damaged());
        Roaring64NavigableMap held = union(follower.live(), follower.damaged());
        Roaring64NavigableMap surplus = union(held);
        surplus.andNot(kept);

        Roaring64NavigableMap changed = union(leader.annotated(), follower.annotated());
        changed.andNot(annotatedAlike(leader, follower));
        Roaring64NavigableMap equal = union(follower.live());
        equal.andNot(changed);
        Roaring64NavigableMap missing = union(leader.live());
        missing.andNot(equal);
        Roaring64NavigableMap toHeal = union(leader.damaged());
        toHeal.andNot(held);
        missing.or(toHeal);

        Map<Long, Integer> states = new HashMap<>();
        for (Inventory either : List.of(leader, follower)) {
            for (long position : either.states().keySet()) {
                int wanted = leader.states().getOrDefault(position, 0);
                if (wanted != follower.states().getOrDefault(position, 0)
                        && leader.live().contains(position)
                        && equal.contains(position)) {
                    states.put(position, wanted);
                }
            }
        }
        return new Difference(ranges(surplus, kept), states, missing);
    }

    /** The positions of the annotated messages for which both replicas have the same checksum. */
    private static Roaring64NavigableMap annotatedAlike(Inventory leader, Inventory follower) {
        Roaring64NavigableMap alike = new Roaring64NavigableMap();
        LongIterator ours = leader.annotated().getLongIterator();
        LongIterator theirs = follower.annotated().getLongIterator();
        long theirPosition = -1;
        int theirIndex = -1;
        for (long checksum : leader.checksums()) {
            long position = ours.next();
            while (theirPosition < position && theirs.hasNext()) {
                theirPosition = theirs.next();
                theirIndex++;
            }
            if (theirPosition == position
                    && checksum != Inventory.NO_CHECKSUM
                    && checksum == follower.checksums()[theirIndex]) {
                alike.addLong(position);
            }
        }
        return alike;
    }

    /** The fewest ranges that cover all surplus positions and no kept one. */
    private static List<Range> ranges(Roaring64NavigableMap surplus, Roaring64NavigableMap kept) {
        List<Range> ranges = new ArrayList<>();
        LongIterator positions = surplus.getReverseLongIterator();
        if (!positions.hasNext()) {
            return ranges;
        }
        long last = positions.next();
        long first = last;
        while (positions.hasNext()) {
            long next = positions.next();
            if (next != first - 1 && kept.rankLong(next) != kept.rankLong(first)) {
                ranges.add(new Range(first, last));
                last = next;
            }
            first = next;
        }
        ranges.add(new Range(first, last));
        return ranges;
    }

    private static Roaring64NavigableMap union(Roaring64NavigableMap... parts) {
        Roaring64NavigableMap all = new Roaring64NavigableMap();
        for (Roaring64NavigableMap part : parts) {
            all.or(part);
        }
        return all;
    }
}
