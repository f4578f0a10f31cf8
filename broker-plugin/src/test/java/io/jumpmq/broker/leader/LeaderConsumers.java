package io.jumpmq.broker.leader;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.queue.port.QueueLeader;
import java.lang.reflect.Field;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Reads the options of a leader's consumers, which no port reports. */
public final class LeaderConsumers {
    private LeaderConsumers() {}

    /** The concurrency of each consumer, in ascending order; empty if this broker does not lead the queue. */
    public static List<Integer> concurrencies(Broker broker, String name) {
        QueueRecord queue = Objects.requireNonNull(broker.catalog().vhost("/")).requireQueue(name);
        QueueLeader leader = broker.queues().localQueue(queue.site().id());
        if (leader == null) {
            return List.of();
        }
        Map<?, ?> consumers = (Map<?, ?>) field(field(leader, "consumers"), "byNumber");
        return consumers.values().stream()
                .map(local -> ((LocalConsumer) local).consumer().options().concurrency())
                .sorted()
                .toList();
    }

    private static Object field(Object owner, String name) {
        try {
            Field field = owner.getClass().getDeclaredField(name);
            field.setAccessible(true);
            return field.get(owner);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("cannot read the field " + name + " of " + owner.getClass(), e);
        }
    }
}
