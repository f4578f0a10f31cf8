package io.jumpmq.cluster;

import java.util.List;

/**
 * What kind of run a {@link KeyedWorkStory} is. Most properties follow from the seed's remainders, so that a few
 * consecutive seeds cover them all.
 *
 * @param hasFailures whether nodes crash, stall and are partitioned. Otherwise operators only drain them
 * @param losesNode whether the run ends with a node permanently down
 * @param wakesEarly whether a stalled leader or worker may wake while the others are still replacing it
 * @param protectsOrder whether the run avoids the settings and operations that give up the ring's order. Other runs
 *     nearly always give it up somewhere, and then cannot check it
 * @param isOrdered whether the ring is ordered. Only a ring that is not can have an exchange as a destination
 * @param timeoutMillis the timeout of the ring's waits; 0 for none
 * @param retiresAbandonedQueues whether the ring has the policy key {@code retire-after}, which retires queues without
 *     consumers. If so, a queue whose consumers are redeployed gets no new ones until the next deployment
 * @param hasIncidents whether the ring has a {@linkplain WorkQueue#STANDARD standard queue}, which {@link
 *     WorkIncidents} strike
 * @param hangsLong whether a message hangs until the list of problems shows it, which takes 30 s
 * @param hasTenants whether messages name their tenants, and most elastic queues have tenants and limits
 */
record WorkPlan(
        boolean hasFailures,
        boolean losesNode,
        boolean wakesEarly,
        boolean hasClassicQueues,
        boolean protectsOrder,
        boolean isOrdered,
        long timeoutMillis,
        boolean retiresAbandonedQueues,
        boolean hasIncidents,
        boolean hangsLong,
        boolean hasTenants) {
    static WorkPlan draw(long seed, boolean hasTenants, Dice dice) {
        boolean hasFailures = seed % 3 != 0;
        boolean protectsOrder = seed % 5 < 2;
        return new WorkPlan(
                hasFailures,
                hasFailures && seed % 7 < 4,
                seed % 8 > 5,
                seed % 4 > 1,
                protectsOrder,
                seed % 10 != 2,
                protectsOrder ? 0 : dice.pick(List.of(0, 0, 2_000, 10_000)),
                seed % 4 == 0,
                hasTenants || seed % 11 < 7,
                seed % 9 == 8,
                hasTenants);
    }
}
