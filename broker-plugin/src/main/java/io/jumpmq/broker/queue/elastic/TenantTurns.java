package io.jumpmq.broker.queue.elastic;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Ranks the lines of a queue with tenants, by start-time fair queueing at each member. A tenant's lines follow each other at
 * a distance that grows with its messages' processing time and shrinks with its weight. A tenant without a waiting line
 * starts at the member's current rank, so its message goes ahead of any backlog.
 */
final class TenantTurns {
    /** The distance between two lines of a tenant with the weight 1 and messages of average cost. */
    private static final int DISTANCE = 1 << 16;

    /** Tenants that start at the current rank follow each other at this distance, and so cannot starve a backlog. */
    private static final int START_DISTANCE = DISTANCE / 256;

    // The weight of one message in its tenant's average processing time, and in the queue's.
    private static final double TENANT_SMOOTHING = 1.0 / 64;
    private static final double QUEUE_SMOOTHING = 1.0 / 1024;

    /** A tenant's lines are ranked anew if its cost has changed by this factor, which is more than its usual noise. */
    private static final double COST_CHANGE = 1.5;

    /** The tenants whose lines have ranks from another weight or cost. */
    private final Set<TenantBacklog> changed = new LinkedHashSet<>(0);

    private double averageMillis;
    private long measured;

    /**
     * Gives a deliverable line a rank, unless it has one that is still valid.
     *
     * @param clock the member whose lines it competes with
     */
    void rank(SharedLine line, TenantBacklog tenant, ElasticMember clock) {
        if (line.rankedFor == clock && (line.heap != null || line.rank >= clock.currentRank)) {
            return;
        }
        if (tenant.nextRanks.isEmpty()) {
            tenant.rankedCost = tenant.cost;
            tenant.rankedWeight = tenant.rules().weight();
        }
        long first = clock.firstRank();
        long next = tenant.nextRanks.getOrDefault(clock, 0L);
        clock.currentRank = Math.max(clock.currentRank, first == PositionLine.NONE ? next : first);
        if (next <= clock.currentRank) {
            clock.currentRank += START_DISTANCE;
            next = clock.currentRank;
        }
        if (Integer.bitCount(tenant.nextRanks.size()) == 1 && !tenant.nextRanks.containsKey(clock)) {
            tenant.nextRanks.keySet().removeIf(member -> member.active == null); // Each time that the size has doubled.
        }
        line.rank = next;
        line.rankedFor = clock;
        tenant.nextRanks.put(
                clock,
                next + 1 + (long) (DISTANCE * tenant.cost / tenant.rules().weight()));
    }

    /** Records how long a consumer took for a tenant's message. Below a millisecond, all messages cost the same. */
    void took(TenantBacklog tenant, long millis) {
        averageMillis += (millis - averageMillis) * Math.max(QUEUE_SMOOTHING, 1.0 / ++measured);
        tenant.cost += ((1 + millis) / (1 + averageMillis) - tenant.cost) * TENANT_SMOOTHING;
        double change = Math.max(tenant.cost / tenant.rankedCost, tenant.rankedCost / tenant.cost);
        if (change > COST_CHANGE || tenant.rules().weight() != tenant.rankedWeight) {
            changed.add(tenant);
        }
    }

    /**
     * Ranks the lines of the tenants anew whose weight or cost has changed, and keeps their order. A flood's ranks would
     * otherwise last for a whole round of its thousands of lines. To be called about once a second.
     */
    void review(Consumer<SharedLine> place) {
        for (TenantBacklog tenant : changed) {
            tenant.nextRanks.clear();
            List<SharedLine> lines = new ArrayList<>(tenant.lines.values());
            lines.sort(Comparator.comparingLong(line -> line.rank));
            for (SharedLine line : lines) {
                line.rankedFor = null;
                place.accept(line);
            }
        }
        changed.clear();
    }
}
