package io.jumpmq.broker.queue.delivery;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.log.QueueEntry;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A queue's consumers: which may join, and when deliveries pause. Its {@link Dispatcher} chooses among them. */
public final class Consumers {
    /**
     * How long the successor of a cancelled single active consumer waits for what that still holds. Clients cancel their
     * consumers just before they close the channel; but one that goes on without them must not stop the queue.
     */
    public static final long CANCELLED_WAIT_MILLIS = 1000;

    private final boolean singleActive;

    private final Dispatcher dispatcher;

    /** In the order in which they came. */
    private final Set<QueueConsumer> all = new LinkedHashSet<>(0);

    /**
     * Consumers that have left while they held messages which come back: surely if their channel has closed, probably
     * if it was the single active one. Deliveries wait for these messages, so that later ones do not overtake them. An
     * elastic queue does not need this: its buckets have holders.
     */
    private final List<Awaited> awaited = new ArrayList<>();

    /** Those whose credit goes back once they have what is ready. */
    private final List<QueueConsumer> draining = new ArrayList<>();

    private boolean isPaused;

    private record Awaited(QueueConsumer consumer, long untilMillis) {}

    public Consumers(boolean singleActive, Dispatcher dispatcher) {
        this.singleActive = singleActive;
        this.dispatcher = dispatcher;
    }

    /** Whether a consumer can be taken on: not if one has the queue for itself, or wants it and cannot have it. */
    public boolean mayJoin(QueueConsumer consumer) {
        return singleActive ? !consumer.exclusive() : active() == null && (!consumer.exclusive() || all.isEmpty());
    }

    /** Adds a consumer that {@linkplain #mayJoin may join}. */
    public void add(QueueConsumer consumer) {
        consumer.setPaused(isPaused);
        all.add(consumer);
        dispatcher.add(consumer);
    }

    /**
     * Parts with consumers of one channel; those that are not known here are left out.
     *
     * @param closing whether the channel gives everything back that was delivered to them
     * @return whether any was known
     */
    public boolean remove(List<QueueConsumer> leaving, boolean closing, long nowMillis) {
        List<QueueConsumer> known = leaving.stream().filter(all::remove).toList();
        for (QueueConsumer consumer : known) {
            draining.remove(consumer);
            if (consumer.unacknowledged() > 0 && (closing || (singleActive && consumer == active()))) {
                awaited.add(new Awaited(consumer, closing ? QueueEntry.NEVER : nowMillis + CANCELLED_WAIT_MILLIS));
            }
        }
        dispatcher.remove(new ArrayList<>(known));
        return !known.isEmpty();
    }

    /** Removes all consumers, whatever they hold. */
    public List<QueueConsumer> removeAll() {
        List<QueueConsumer> leaving = new ArrayList<>(all);
        all.clear();
        awaited.clear();
        draining.clear();
        dispatcher.remove(leaving);
        return leaving;
    }

    /** The consumer that is to get this message; null if none can take it now. */
    @Nullable QueueConsumer next(QueueEntry entry) {
        return isAwaiting() ? null : dispatcher.next(entry);
    }

    /** What credit a consumer cannot use goes back with {@link #endWaits}. */
    public void drainCredit(QueueConsumer consumer) {
        if (!draining.contains(consumer)) {
            draining.add(consumer);
        }
    }

    /** A consumer that could take a message which is being loaded waits for it. */
    public void endWaits(Feed feed) {
        for (int i = draining.size() - 1; i >= 0; i--) {
            QueueConsumer consumer = draining.get(i);
            if (consumer.credit() == 0) {
                draining.remove(i);
            } else if (!feed.isLoadingFor(consumer)
                    || !consumer.hasRoom()
                    || (active() != null && active() != consumer)) {
                draining.remove(i);
                consumer.returnCredit();
            }
        }
    }

    private boolean isAwaiting() {
        awaited.removeIf(left -> left.consumer.unacknowledged() == 0);
        return !awaited.isEmpty();
    }

    /** Waits no longer for those who have kept their messages for too long. */
    public void tick(long nowMillis) {
        awaited.removeIf(left -> left.untilMillis <= nowMillis);
    }

    /** When {@link #tick} has something to do; {@link Long#MAX_VALUE}: never. */
    public long awaitedUntilMillis() {
        return isAwaiting()
                ? awaited.stream().mapToLong(Awaited::untilMillis).min().getAsLong()
                : QueueEntry.NEVER;
    }

    void served(QueueConsumer consumer) {
        dispatcher.served(consumer);
    }

    /** See {@link Dispatcher#resume}. */
    public void resume(@Nullable QueueConsumer consumer) {
        dispatcher.resume(consumer);
    }

    /** While they are paused, no consumer gets a message. */
    public void setPaused(boolean on) {
        isPaused = on;
        all.forEach(consumer -> consumer.setPaused(on));
        all.forEach(dispatcher::resume);
    }

    public boolean isPaused() {
        return isPaused;
    }

    public int count() {
        return all.size();
    }

    public @Nullable QueueConsumer active() {
        return dispatcher.active();
    }
}
