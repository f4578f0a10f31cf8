package io.jumpmq.broker.queue.delivery;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Activity;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Tells each consumer of a queue with a single active consumer whether it is that one: when it joins, and at each change. */
final class ActiveRole {
    /** The consumers that do not know their role. */
    private final Set<QueueConsumer> uninformed = new LinkedHashSet<>(0);

    private @Nullable QueueConsumer holder;

    /** Why the holder has the role or, if there is none, why the next one will get it. */
    private Activity cause = Activity.FIRST;

    /** Notes a consumer that is new, or may have missed a change. */
    void joined(QueueConsumer consumer) {
        uninformed.add(consumer);
    }

    void left(QueueConsumer consumer, boolean closing) {
        uninformed.remove(consumer);
        if (consumer == holder) {
            holder = null;
            cause = closing ? Activity.AFTER_CLOSE : Activity.AFTER_CANCEL;
        }
    }

    /**
     * Sends what has changed since the last call.
     *
     * @param isHeldBack whether the active consumer must still wait for {@link Predecessors}. It gets the role only afterwards, so
     *     that it can then load the state that they have left
     */
    void announce(@Nullable QueueConsumer active, boolean isHeldBack) {
        QueueConsumer previous = holder;
        if (previous != null && previous != active) {
            boolean isOutranked = active != null && active.priority() > previous.priority();
            cause = isOutranked ? Activity.PRIORITY : Activity.BALANCE;
            holder = null;
            uninformed.add(previous);
        }
        if (holder == null && active != null && !isHeldBack) {
            holder = active;
            uninformed.add(active);
        }
        if (!uninformed.isEmpty()) {
            uninformed.forEach(one -> one.endpoint().activityChanged(one, one == holder ? cause : Activity.STANDBY));
            uninformed.clear();
        }
    }

    /** Tells the consumers that the queue now serves them all. */
    static void end(Collection<QueueConsumer> all) {
        all.forEach(one -> one.endpoint().activityChanged(one, Activity.SHARED));
    }
}
