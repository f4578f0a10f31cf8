package io.jumpmq.cluster;

import static io.jumpmq.cluster.ReplicatedCluster.VHOST;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.value.FieldTable;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A shovel of a {@link KeyedWorkStory}, from the exchange to which clients publish to the queues from which they
 * consume.
 *
 * @param outlets the queues that only this shovel feeds; none if it publishes to the ring
 */
record ShovelRoute(Source source, Target target, List<WorkQueue> outlets) {
    /** The destination of the shovel into a fanout. It is missing when that shovel starts. */
    static final String LATE_EXCHANGE = "late";

    enum Source {
        /** A queue that is bound to the inlet. */
        QUEUE,
        /** The inlet itself. */
        EXCHANGE,
        /** As {@link #QUEUE}, but the shovel deletes itself once it has moved the backlog. */
        BACKLOG
    }

    enum Target {
        RING,
        ELASTIC_QUEUE,
        FANOUT
    }

    static ShovelRoute draw(Source source, Target target, WorkPlan plan, Dice dice) {
        List<WorkQueue> outlets = switch (target) {
            case RING -> List.of();
            case ELASTIC_QUEUE -> List.of(drawOutlet("elastic", dice.oneIn(2), plan, dice));
            case FANOUT -> List.of(drawOutlet("roomy", false, plan, dice), drawOutlet("limited", true, plan, dice));
        };
        return new ShovelRoute(source, target, outlets);
    }

    private static WorkQueue drawOutlet(String name, boolean isLimited, WorkPlan plan, Dice dice) {
        return WorkQueue.drawLossless(name, !plan.hasClassicQueues() || dice.oneIn(2), isLimited, dice.random());
    }

    String name() {
        return switch (target) {
            case RING -> "to-ring";
            case ELASTIC_QUEUE -> "to-elastic";
            case FANOUT -> "to-fanout";
        };
    }

    /** The topic exchange to which clients publish. It has the shovel's name. */
    String inlet() {
        return name();
    }

    String sourceQueue() {
        return name() + "-source";
    }

    List<String> outletNames() {
        return outlets.stream().map(WorkQueue::name).toList();
    }

    /** A definition with a random prefetch, and one of two binding keys that both match every message. */
    Command drawDefinition(Dice dice) {
        Map<String, Object> keys = new TreeMap<>(Map.of("src-uri", "amqp://", "dest-uri", "amqp://"));
        keys.put("src-prefetch-count", dice.pick(List.of(5, 20, 1_000)));
        keys.put("reconnect-delay", 1);
        keys.putAll(
                switch (source) {
                    case QUEUE -> Map.of("src-queue", sourceQueue());
                    case EXCHANGE ->
                        Map.of("src-exchange", inlet(), "src-exchange-key", dice.pick(List.of("#", "*.#")));
                    case BACKLOG -> Map.of("src-queue", sourceQueue(), "src-delete-after", "queue-length");
                });
        keys.putAll(
                switch (target) {
                    case RING -> Map.of("dest-exchange", RingClient.RING);
                    case ELASTIC_QUEUE -> Map.of("dest-queue", outlets.get(0).name());
                    case FANOUT -> Map.of("dest-exchange", LATE_EXCHANGE);
                });
        return new Command.SetShovel(new Shovel(VHOST, name(), "guest", FieldTable.of(keys)));
    }
}
