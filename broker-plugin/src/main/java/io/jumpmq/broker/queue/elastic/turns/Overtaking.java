package io.jumpmq.broker.queue.elastic.turns;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A member that keeps missing its turns under a limit. A delivery needs a consumer with capacity at a moment when the limit
 * allows it, and the queue reserves neither for the other, because one slow consumer would then stall all. So other members
 * can take everything that the limit allows.
 *
 * @param receiver the member that had the latest turn
 * @param lineIds the first lines that wait, about one for each missed turn
 */
public record Overtaking(Owner member, Owner receiver, List<Integer> lineIds) {
    /** Fewer missed turns may be chance. */
    private static final int MIN_MISSED = 4;

    /**
     * Finds the members that have had no turn since the previous call, under the queue's limit or under a tenant's.
     *
     * @param isAtLimit whether a limit determines the queue's speed
     */
    public static List<Overtaking> sample(
            Turns turns, TenantRestraints restraints, List<? extends Owner> members, boolean isAtLimit) {
        List<Overtaking> found = new ArrayList<>();
        for (Owner member : members) {
            long missed = member.sampleMissedTurns(members.size());
            if (isAtLimit && missed >= MIN_MISSED) {
                member.addFirstLines(add(found, member, turns.lastReceiver()), missed);
            }
        }
        for (TenantShare tenant : restraints.tenants()) {
            for (Lane lane : tenant.lanes().values()) {
                long missed = lane.sampleMissedTurns();
                if (missed >= MIN_MISSED && lane.owner() != turns.pool()) {
                    lane.addFirstLines(add(found, lane.owner(), tenant.lastReceiver()), missed);
                }
            }
        }
        return found;
    }

    private static List<Integer> add(List<Overtaking> found, Owner member, @Nullable Owner receiver) {
        List<Integer> lineIds = new ArrayList<>();
        found.add(new Overtaking(member, Objects.requireNonNull(receiver), lineIds));
        return lineIds;
    }
}
