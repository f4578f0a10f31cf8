package io.jumpmq.broker.queue.delivery;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.consumer.RoundRobin;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.stats.HandOverObstacle;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves one consumer, until it leaves or another takes over: in a quorum queue, one of higher priority, and on a ring with {@code
 * x-spread-consumers}, the one that {@link Spreading} chooses. Another consumer takes over only once the active one has settled all its
 * deliveries. If the active one leaves before that, {@link Predecessors} holds back its successor.
 */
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

    /** Null unless the queue's ring spreads its consumers. */
    private @Nullable Spreading spreading;

    // What has happened since deliveries were last prepared.
    private boolean haveConsumersChanged;
    private boolean isActiveNew;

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
        haveConsumersChanged = true;
        isActiveNew |= active == null;
        active = current;
        challenger =
                allowsTakeover && best != null && current != null && best.priority() > current.priority() ? best : null;
    }

    @Override
    public @Nullable QueueConsumer next(QueueEntry entry) {
        boolean isPaused = challenger != null || (spreading != null && spreading.holdsBackMessage());
        return !isPaused && active != null && active.takesTurn() ? active : null;
    }

    @Override
    public void served(QueueConsumer consumer, long nowMillis) {
        if (spreading != null) {
            spreading.patienceWith(consumer, nowMillis).noteDelivery(nowMillis);
        }
    }

    @Override
    public void resume(@Nullable QueueConsumer consumer) {
        // The active consumer is asked for its capacity at each message.
    }

    @Override
    public void prepareDeliveries(long nowMillis) {
        if (challenger != null && active != null && active.unacknowledged() == 0) {
            active = challenger;
            challenger = null;
            isActiveNew = true;
        }
        if (spreading != null) {
            spread(spreading, nowMillis);
        }
        haveConsumersChanged = false;
        isActiveNew = false;
    }

    private void spread(Spreading rule, long nowMillis) {
        if (haveConsumersChanged) {
            rule.setCandidates(all.ofHighestPriority(), nowMillis);
        }
        if (isActiveNew) {
            rule.restart(nowMillis);
            // A consumer that may still work on deliveries of an earlier leader stays active.
            active = active != null && !active.mayBeWorking() ? rule.chooseAtOnce(nowMillis) : active;
        } else if (haveConsumersChanged && active != null && active.delivered() == 0 && !active.mayBeWorking()) {
            active = rule.chooseAgain(active, nowMillis);
        }
        if (active != null) {
            rule.patienceWith(active, nowMillis).noteSettlements(nowMillis);
            active = challenger == null ? rule.advance(active, nowMillis) : active;
        }
    }

    /** See {@link Consumers#spreadBy}. */
    void spreadBy(
            RingShares.@Nullable Place place, LongSupplier consumerTimeoutMillis, Runnable onHandOver, long nowMillis) {
        if (place != null && spreading != null) {
            spreading.moveTo(place, nowMillis);
        } else {
            spreading = place == null ? null : new Spreading(place, consumerTimeoutMillis, onHandOver);
            haveConsumersChanged = true;
        }
    }

    /** See {@link Consumers#isHandingOver}. */
    boolean isHandingOver() {
        return spreading != null && spreading.delaysMessages();
    }

    /** See {@link Consumers#handOverObstacle}. */
    @Nullable HandOverObstacle handOverObstacle() {
        Spreading rule = spreading;
        QueueConsumer current = active;
        return rule == null || current == null ? null : rule.obstacle(current);
    }

    /** The next time at which {@link #prepareDeliveries} has work. */
    long nextDeadline() {
        return spreading == null || challenger != null ? QueueEntry.NEVER : spreading.nextDeadline();
    }

    @Override
    public @Nullable QueueConsumer active() {
        return active;
    }
}
