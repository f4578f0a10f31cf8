package io.jumpmq.broker.queue.delivery;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.consumer.RoundRobin;
import io.jumpmq.broker.queue.log.QueueEntry;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Serves all consumers in turn, those of the highest priority first. */
public final class RoundRobinDispatcher implements Dispatcher {
    /**
     * A consumer that reaches its prefetch limit keeps its place in this order if it has capacity again before it is
     * next.
     */
    private final RoundRobin turns = new RoundRobin();

    private final DeliveryControl control;

    private @Nullable QueueConsumer exclusive;

    public RoundRobinDispatcher(DeliveryControl control) {
        this.control = control;
    }

    @Override
    public void add(QueueConsumer consumer) {
        exclusive = consumer.exclusive() ? consumer : null;
        turns.enter(consumer);
        resume(consumer);
    }

    @Override
    public void remove(List<QueueConsumer> leaving) {
        leaving.forEach(turns::exit);
        exclusive = leaving.contains(exclusive) ? null : exclusive;
    }

    @Override
    public @Nullable QueueConsumer next(QueueEntry entry) {
        QueueConsumer consumer = candidate();
        while (consumer != null && !consumer.takesTurn()) {
            turns.leave(consumer);
            consumer = candidate();
        }
        return consumer;
    }

    private @Nullable QueueConsumer candidate() {
        QueueConsumer first = turns.first();
        return first != null && control.limitsUnsettled() ? RoundRobin.leastBusyFrom(first) : first;
    }

    @Override
    public void served(QueueConsumer consumer, long nowMillis) {
        turns.leave(consumer);
        turns.join(consumer);
    }

    @Override
    public void resume(@Nullable QueueConsumer consumer) {
        if (consumer != null && consumer.hasRoom()) {
            turns.join(consumer);
        }
    }

    @Override
    public @Nullable QueueConsumer active() {
        return exclusive;
    }
}
