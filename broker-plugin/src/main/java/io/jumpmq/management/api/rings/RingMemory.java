package io.jumpmq.management.api.rings;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.management.api.common.Documents;
import io.jumpmq.management.http.Call;
import io.jumpmq.ring.Ring;
import io.jumpmq.ring.RingChange;
import io.jumpmq.ring.RingState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Reserves the memory for a request about a ring. A small request can produce millions of buckets, or thousands of pairs
 * of destinations between which keys move.
 */
final class RingMemory {
    /** Each bucket takes one entry in the new ring's array, and one in the index of each destination's buckets. */
    private static final long BYTES_PER_BUCKET = 8;

    private static final long BYTES_PER_FLOW = 450;
    private static final long BYTES_PER_RUN = 64;

    private RingMemory() {}

    /** Reserves memory for the ring that these weights would produce. */
    static void reservePlan(Call call, RingState<RingMember> ring, List<Command.Weight> weights) {
        Map<List<String>, Integer> present = new HashMap<>();
        ring.weights()
                .forEach((member, weight) -> present.put(
                        List.of(Documents.kind(member.destination()), Documents.name(member.destination())), weight));
        long after = ring.bucketCount();
        long added = 0;
        for (Command.Weight wanted : weights) {
            int before = present.getOrDefault(List.of(Documents.kind(wanted.kind()), wanted.destination()), 0);
            int more = Math.max(0, Math.min(Ring.MAX_WEIGHT, wanted.weight())) - before;
            after += more;
            added += Math.max(0, more);
        }
        if (after <= Ring.MAX_BUCKETS) { // A larger ring is refused with its own error before it is built.
            reserveBuckets(call, ring.bucketCount() + added);
        }
    }

    static void reserveBuckets(Call call, long buckets) {
        call.memory().add(BYTES_PER_BUCKET * buckets);
    }

    /** Reserves memory for the flows that a change's document lists: the pairs of destinations between which keys move. */
    static void reserveFlows(Call call, RingChange<RingMember> change) {
        call.memory().add(BYTES_PER_FLOW * Math.min(change.movement().flowCount(), RingDocuments.MAX_FLOWS));
    }

    /** Reserves memory for a document that lists the ring's buckets. */
    static void reserveRuns(Call call, RingState<RingMember> ring) {
        ring.forEachRun((member, length) -> call.memory().add(BYTES_PER_RUN));
    }
}
