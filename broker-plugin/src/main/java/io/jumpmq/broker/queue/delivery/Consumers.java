package io.jumpmq.broker.queue.delivery;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.retry.OutageGate;
import io.jumpmq.broker.queue.stats.HandOverObstacle;
import io.jumpmq.broker.queue.stats.SuccessorWait;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A queue's consumers: which may join, and which of them wait. Its {@link Dispatcher} chooses among them. */
public final class Consumers implements OutageGate {
    private final DeliveryControl control;

    /** All consumers, in the order in which they subscribed. */
    private final Set<QueueConsumer> all = new LinkedHashSet<>(0);

    private final Predecessors predecessors = new Predecessors();

    /**
     * The consumers with an AMQP 1.0 drain request. Their unused credit is returned once they have received all ready
     * messages.
     */
    private final List<QueueConsumer> draining = new ArrayList<>();

    /** Null unless the queue has a single active consumer. */
    private @Nullable ActiveRole role;

    /** Whether the queue has a single active consumer without having been declared with one. */
    private boolean isSingleActiveGiven;

    private Dispatcher dispatcher;
    private boolean prefersNewest;

    public Consumers(boolean singleActive, Dispatcher dispatcher, DeliveryControl control) {
        this.role = singleActive ? new ActiveRole() : null;
        this.dispatcher = dispatcher;
        this.control = control;
    }

    /**
     * Whether a consumer may be added. It may not if an exclusive consumer exists, if it asks for exclusive use and
     * cannot have it, or if it is a {@linkplain Subscription#SHOVEL_TAG_PREFIX shovel} that already has a consumer.
     */
    public boolean mayJoin(QueueConsumer consumer) {
        if (isShovel(consumer) && all.stream().anyMatch(other -> other.tag().equals(consumer.tag()))) {
            return false;
        }
        if (hasSingleActive() && !isSingleActiveGiven) {
            return !consumer.exclusive();
        }
        return all.isEmpty() || (!consumer.exclusive() && !all.iterator().next().exclusive());
    }

    /** Whether a shovel of this cluster has unacknowledged deliveries. */
    public boolean hasBusyShovel() {
        return all.stream().anyMatch(consumer -> isShovel(consumer) && consumer.unacknowledged() > 0);
    }

    static boolean isShovel(QueueConsumer consumer) {
        return consumer.tag().startsWith(Subscription.SHOVEL_TAG_PREFIX);
    }

    /** Adds a consumer that {@linkplain #mayJoin may join}. */
    public void add(QueueConsumer consumer) {
        all.add(consumer);
        dispatcher.add(consumer);
        tellRole(consumer);
    }

    /** Tells a consumer with the next {@link #prepareDeliveries} whether it is the single active one, if the queue has one. */
    public void tellRole(QueueConsumer consumer) {
        if (role != null) {
            role.joined(consumer);
        }
    }

    /**
     * Removes consumers of one channel, ignoring any that are not this queue's.
     *
     * @param closing whether the channel is closing, and so requeues all their unsettled deliveries
     * @return whether any consumer was removed
     */
    public boolean remove(List<QueueConsumer> leaving, boolean closing) {
        List<QueueConsumer> known = leaving.stream().filter(all::remove).toList();
        for (QueueConsumer consumer : known) {
            draining.remove(consumer);
            if (hasSingleActive() || closing) {
                predecessors.add(consumer);
            }
            if (role != null) {
                role.left(consumer, closing);
            }
        }
        dispatcher.remove(new ArrayList<>(known));
        return !known.isEmpty();
    }

    /** Notes that a consumer has kept a delivery across a failover or a reconnection. */
    void claimed(@Nullable QueueConsumer consumer) {
        if (hasSingleActive() && consumer != null) {
            predecessors.add(consumer);
        }
    }

    boolean hasSingleActive() {
        return role != null;
    }

    Predecessors predecessors() {
        return predecessors;
    }

    /** Removes all consumers, without waiting for their unsettled deliveries. */
    public List<QueueConsumer> removeAll() {
        List<QueueConsumer> leaving = new ArrayList<>(all);
        all.clear();
        predecessors.clear();
        draining.clear();
        role = null;
        dispatcher.remove(leaving);
        return leaving;
    }

    /**
     * Passes all consumers to the dispatcher of an elastic queue.
     *
     * @param holders the consumers that have unsettled deliveries, some of which may have left
     */
    public void handOver(Dispatcher successor, Collection<QueueConsumer> holders) {
        List<QueueConsumer> gone =
                holders.stream().filter(holder -> !all.contains(holder)).toList();
        dispatcher.remove(new ArrayList<>(all));
        dispatcher = successor;
        endSingleActive();
        gone.forEach(successor::add); // Each then belongs to a member, as if it had left this dispatcher.
        successor.remove(gone);
        all.forEach(successor::add);
    }

    /**
     * Gives a plain queue a single active consumer although it was declared without one, or ends that. The consumer with the most
     * unsettled deliveries becomes active. It does not wait for those of the others, which have had no order to keep.
     *
     * @param allowsTakeover see {@link SingleActiveDispatcher}
     */
    public void setSingleActive(boolean on, boolean allowsTakeover) {
        if (on ? !(dispatcher instanceof RoundRobinDispatcher) : !isSingleActiveGiven) {
            return;
        }
        dispatcher.remove(new ArrayList<>(all));
        dispatcher = on ? new SingleActiveDispatcher(allowsTakeover) : new RoundRobinDispatcher(control);
        if (on) {
            role = new ActiveRole();
            isSingleActiveGiven = true;
            all.forEach(this::tellRole);
        } else {
            endSingleActive();
        }
        all.stream()
                .sorted(Comparator.comparingInt(QueueConsumer::unacknowledged).reversed())
                .forEach(dispatcher::add);
    }

    private void endSingleActive() {
        if (role != null) {
            ActiveRole.end(all);
        }
        role = null;
        isSingleActiveGiven = false;
        predecessors.clear();
    }

    /** See {@link Dispatcher#prepareDeliveries}. */
    void prepareDeliveries(long nowMillis) {
        dispatcher.prepareDeliveries(nowMillis);
        if (role != null) {
            predecessors.noteSettlements(active());
            role.announce(active(), predecessors.holdBack(active()));
        }
    }

    /** Looks for a single active consumer that waits for a predecessor. To be called every few seconds. */
    public void reviewSuccession(UnackedMessages unacked, long nowMillis) {
        if (role != null) {
            predecessors.review(active(), unacked, nowMillis);
        }
    }

    /** Null unless {@link #reviewSuccession} has found a wait that still lasts. Any thread may call it. */
    public @Nullable SuccessorWait successorWait() {
        return predecessors.successorWait();
    }

    /**
     * Lets a ring choose the single active consumer, or ends that if the place is null. It takes effect when the queue next delivers.
     *
     * @param consumerTimeoutMillis gives 0 if the queue sets none
     * @param onHandOver runs each time that the queue passes from one consumer to another for the ring's balance
     */
    public void spreadBy(
            RingShares.@Nullable Place place, LongSupplier consumerTimeoutMillis, Runnable onHandOver, long nowMillis) {
        if (dispatcher instanceof SingleActiveDispatcher single) {
            single.spreadBy(place, consumerTimeoutMillis, onHandOver, nowMillis);
        }
    }

    /** Whether messages wait because the queue passes from one single active consumer to another. */
    public boolean isHandingOver() {
        return dispatcher instanceof SingleActiveDispatcher single
                && (single.isHandingOver() || predecessors.holdBack(active()));
    }

    /** Null unless the queue's ring has assigned it to another worker than the active one. Any thread may call it. */
    public @Nullable HandOverObstacle handOverObstacle() {
        return dispatcher instanceof SingleActiveDispatcher single ? single.handOverObstacle() : null;
    }

    /** The consumer that is to get this message; null if none can take it now. */
    @Nullable QueueConsumer next(QueueEntry entry) {
        return predecessors.holdBack(active()) ? null : dispatcher.next(entry);
    }

    /** Starts an AMQP 1.0 drain. {@link #endWaits} returns the credit that the consumer cannot use. */
    public void drainCredit(QueueConsumer consumer) {
        if (!draining.contains(consumer)) {
            draining.add(consumer);
        }
    }

    /**
     * Ends the AMQP 1.0 drain requests, and returns the consumers' unused credit. A consumer's request stays open if a
     * message that it could take is being loaded.
     */
    public void endWaits(Feed feed) {
        for (int i = draining.size() - 1; i >= 0; i--) {
            QueueConsumer consumer = draining.get(i);
            if (consumer.credit() == 0) {
                draining.remove(i);
            } else if (!feed.isLoadingFor(consumer)
                    || !consumer.hasRoom()
                    || control.holdsBack()
                    || (active() != null && active() != consumer)) {
                draining.remove(i);
                consumer.returnCredit();
            }
        }
    }

    /** The next time at which the dispatcher has work, or {@link Long#MAX_VALUE}. */
    public long nextDeadline() {
        return dispatcher instanceof SingleActiveDispatcher single ? single.nextDeadline() : QueueEntry.NEVER;
    }

    void served(QueueConsumer consumer, long nowMillis) {
        dispatcher.served(consumer, nowMillis);
    }

    /** See {@link Dispatcher#resume}. */
    public void resume(@Nullable QueueConsumer consumer) {
        dispatcher.resume(consumer);
    }

    @Override
    public void setPausedForOutage(boolean on) {
        control.setPaused(DeliveryControl.Pause.OUTAGE, on);
    }

    @Override
    public void setPrefersNewest(boolean on) {
        prefersNewest = on;
    }

    /** See {@link #setPrefersNewest}. */
    public boolean prefersNewest() {
        return prefersNewest;
    }

    public DeliveryControl control() {
        return control;
    }

    /** Whether a test holds for the single active consumer, or without one, for any consumer. */
    public boolean anyServed(Predicate<QueueConsumer> test) {
        QueueConsumer active = active();
        return active == null ? all.stream().anyMatch(test) : test.test(active);
    }

    public int count() {
        return all.size();
    }

    public @Nullable QueueConsumer active() {
        return dispatcher.active();
    }
}
