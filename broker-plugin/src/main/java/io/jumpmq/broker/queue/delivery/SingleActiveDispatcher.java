package io.jumpmq.broker.queue.delivery;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.consumer.RoundRobin;
import io.jumpmq.broker.queue.log.QueueEntry;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Serves one consumer, until it leaves or, in a quorum queue, one of higher priority takes over. */
public final class SingleActiveDispatcher implements Dispatcher {
    private final boolean allowsTakeover;

    /** All consumers, by priority and then in the order in which they subscribed. */
    private final RoundRobin all = new RoundRobin();

    private @Nullable QueueConsumer active;

    /**
     * A consumer of higher priority than the active one, which takes over once the active one has settled everything.
     * So two consumers never work at once, and order is preserved.
     */
    private @Nullable QueueConsumer challenger;

    public SingleActiveDispatcher(boolean allowsTakeover) {
        this.allowsTakeover = allowsTakeover;
    }

    @Override
    public void add(QueueConsumer consumer) {
        all.enter(consumer);
        all.join(consumer);
        choose();
    }

    @Override
    public void remove(List<QueueConsumer> leaving) {
        leaving.forEach(all::exit);
        active = leaving.contains(active) ? null : active;
        choose();
    }

    /**
     * Chooses the active consumer if there is none, and the challenger. The best candidate is the oldest consumer of
     * the highest priority.
     */
    private void choose() {
        QueueConsumer best = all.first();
        QueueConsumer current = active == null ? best : active;
        active = current;
        challenger =
                allowsTakeover && best != null && current != null && best.priority() > current.priority() ? best : null;
    }

    @Override
    public @Nullable QueueConsumer next(QueueEntry entry) {
        return challenger == null && active != null && active.takesTurn() ? active : null;
    }

    @Override
    public void served(QueueConsumer consumer) {
        // The active consumer stays active.
    }

    @Override
    public void resume(@Nullable QueueConsumer consumer) {
        // The active consumer is asked for its capacity at each message.
    }

    @Override
    public void prepareDeliveries() {
        if (challenger != null && active != null && active.unacknowledged() == 0) {
            active = challenger;
            challenger = null;
        }
    }

    @Override
    public @Nullable QueueConsumer active() {
        return active;
    }
}
