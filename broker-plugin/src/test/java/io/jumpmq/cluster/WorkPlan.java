package io.jumpmq.cluster;

import io.jumpmq.broker.queue.DrawnCapacities;
import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.broker.queue.port.DeliveryRequest.Verb;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What kind of run a {@link KeyedWorkStory} is. The choices are independent, unless one needs or excludes another.
 * {@link WorkPlans} gives each seed its plan.
 *
 * @param hasFailures whether nodes crash, stall and are partitioned. Otherwise operators only drain them
 * @param losesNode whether the run ends with a node permanently down
 * @param wakesEarly whether a stalled leader or worker may wake while the others are still replacing it
 * @param protectsOrder whether the run avoids the settings and operations that give up the ring's order. Other runs
 *     nearly always give it up somewhere, and then cannot check it
 * @param isOrdered whether the ring is ordered. Only a ring that is not gets an exchange as a destination
 * @param timeoutMillis the timeout of the ring's waits. With 0, the ring has none, or no argument at all
 * @param retiresAbandonedQueues whether the ring has the policy key {@code retire-after}, which retires queues without
 *     consumers. If so, a queue whose consumers are redeployed gets no new ones until the next deployment
 * @param hasIncidents whether the ring has a {@linkplain WorkQueue#STANDARD standard queue}, which {@link
 *     WorkIncidents} strike
 * @param hangsLong whether a message hangs until the list of problems shows it, which takes 30 s
 * @param hasTenants whether messages name their tenants, and most elastic queues have tenants and limits
 * @param takesTime whether some handlers of the usual traffic take from a millisecond to 9 s
 * @param lacksKeyMemory whether each queue has only its guaranteed memory for parked keys
 * @param statesWait whether the ring's queues have {@code x-expected-wait}
 * @param capacities the internal limits of the queues
 * @param spread how the run's {@link SharedRing} gets {@code spread-consumers}; null if it has no such ring
 * @param incidents those that strike the standard queue. This and the remaining choices apply only if there is one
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
        boolean hasTenants,
        boolean takesTime,
        boolean lacksKeyMemory,
        boolean statesWait,
        Capacities capacities,
        SharedRing.@Nullable Setting spread,
        List<WorkIncidents.Kind> incidents,
        Verb verb,
        BacklogIncidents.Kind backlog,
        HandlerIncidents.Delay delay,
        HandlerIncidents.Load load) {
    static WorkPlan draw(Dice dice) {
        boolean hasFailures = !dice.oneIn(3);
        boolean protectsOrder = dice.below(5) < 2;
        boolean isOrdered = protectsOrder || !dice.oneIn(4);
        boolean hasTenants = dice.oneIn(2);
        boolean hasIncidents = hasTenants || !dice.oneIn(3);
        boolean spreads = dice.oneIn(2);
        // A run with tenants has all their incidents, and would be twice as long with all the others too. A shared ring
        // takes as long as half of the others.
        List<WorkIncidents.Kind> incidents = new ArrayList<>(List.of(WorkIncidents.Kind.values()));
        int count = hasTenants ? 1 : !hasIncidents ? 0 : spreads ? incidents.size() / 2 : incidents.size();
        while (incidents.size() > count) {
            incidents.remove(dice.below(incidents.size()));
        }
        return new WorkPlan(
                hasFailures,
                hasFailures && dice.oneIn(2),
                hasFailures && dice.oneIn(3),
                dice.oneIn(2),
                protectsOrder,
                isOrdered,
                protectsOrder || !isOrdered ? 0 : dice.pick(List.of(0, 0, 2_000, 10_000)),
                dice.oneIn(3),
                hasIncidents,
                incidents.contains(WorkIncidents.Kind.HANG) && dice.oneIn(3),
                hasTenants,
                dice.oneIn(2),
                dice.oneIn(3),
                dice.oneIn(2),
                (dice.oneIn(5) ? Capacities.DEFAULT : DrawnCapacities.from(dice.random()))
                        .with(SharedRing.drawLimits(dice, 300)),
                spreads ? dice.pick(List.of(SharedRing.Setting.values())) : null,
                List.copyOf(incidents),
                dice.pick(List.of(Verb.values())),
                dice.pick(Stream.of(BacklogIncidents.Kind.values())
                        // With tenants, each routing key begins with its tenant, so no message lacks a key.
                        .filter(kind -> kind != BacklogIncidents.Kind.NO_KEY || !hasTenants)
                        .toList()),
                dice.pick(List.of(HandlerIncidents.Delay.values())),
                dice.pick(List.of(HandlerIncidents.Load.values())));
    }

    /** The names of its choices and incidents. */
    List<String> features() {
        Map<String, Boolean> choices = new LinkedHashMap<>();
        choices.put(hasFailures ? "failures" : "no failures", true);
        choices.put("a dead node", losesNode);
        choices.put("early wake-ups", wakesEarly);
        choices.put("classic queues", hasClassicQueues);
        choices.put("protected order", protectsOrder);
        choices.put("an unordered ring", !isOrdered);
        choices.put("a ring timeout", timeoutMillis > 0);
        choices.put("retire-after", retiresAbandonedQueues);
        choices.put("a long hang", hangsLong);
        choices.put("tenants and their incidents", hasTenants);
        choices.put("handlers that take time", takesTime);
        choices.put("little key memory", lacksKeyMemory);
        choices.put("an expected wait", statesWait);
        choices.put("spread-consumers", spread != null);
        choices.put("few lines", isSmall(Capacities::lines));
        choices.put("few tenant numbers", isSmall(Capacities::tenantNumbers));
        choices.put("few remembered tenants", isSmall(Capacities::rememberedTenants));
        choices.put("few unpacked keys", isSmall(Capacities::unpackedKeys));
        choices.put("few due keys", isSmall(Capacities::dueKeys));
        choices.put("few keys in flight", isSmall(Capacities::keysInFlight));
        choices.put("small loads", isSmall(Capacities::loadMessages));
        List<String> features = new ArrayList<>(choices.keySet());
        features.removeIf(name -> !choices.get(name));
        if (hasIncidents) {
            Stream.concat(incidents.stream(), Stream.of(verb, backlog, delay, load))
                    .forEach(kind -> features.add(kind.name()));
        }
        return features;
    }

    private boolean isSmall(ToIntFunction<Capacities> limit) {
        return limit.applyAsInt(capacities) < limit.applyAsInt(Capacities.DEFAULT);
    }
}
