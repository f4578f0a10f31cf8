package io.jumpmq.broker.leader;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.queue.stats.RetirementProgress;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Holds a queue's {@link RetirementWatch}, and creates it only when the queue is first drained from a ring, because most
 * queues never are. It runs on the queue's loop.
 */
final class RetirementSlot {
    private final LeaderContext leader;
    private final Function<VirtualHost, RetirementWatch> factory;

    /** Null until the queue is first drained from a ring. */
    private volatile @Nullable RetirementWatch watch;

    RetirementSlot(LeaderContext leader, Function<VirtualHost, RetirementWatch> factory) {
        this.leader = leader;
        this.factory = factory;
    }

    /**
     * Runs an action on the watch, which it creates if the queue is being drained from a ring. It does nothing if the
     * queue has never been drained.
     */
    void withWatch(Consumer<RetirementWatch> action) {
        QueueRecord queue = leader.queue();
        VirtualHost vhost = leader.node().commands().catalog().vhost(queue.vhost());
        RetirementWatch current = watch;
        if (current == null && vhost != null && vhost.retirements().of(queue) != null) {
            current = factory.apply(vhost);
            watch = current;
        }
        if (current != null) {
            action.accept(current);
        }
    }

    /** See {@link RetirementWatch#update}. It runs for each message, so it does not ask the catalog. */
    void update() {
        RetirementWatch current = watch;
        if (current != null) {
            current.update();
        }
    }

    /** See {@link RetirementWatch#purge}. */
    int purge() {
        RetirementWatch current = watch;
        return current == null ? 0 : current.purge();
    }

    /** See {@link RetirementWatch#progress}. Any thread may call it. */
    @Nullable RetirementProgress progress() {
        RetirementWatch current = watch;
        return current == null ? null : current.progress();
    }
}
