package io.jumpmq.broker.queue;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Who consumes from a queue, who of them may be served, and who is next. Times are those of its {@link MessageQueue}. */
final class Consumers {
    /**
     * How long the successor of a cancelled single active consumer waits for what that still holds. Clients cancel their
     * consumers just before they close the channel; but one that goes on without them must not stop the queue.
     */
    static final long CANCELLED_WAIT_MILLIS = 1000;

    private final boolean singleActive;

    /** Whether a consumer of higher priority takes over from the single active one. */
    private final boolean takesOver;

    /** In the order in which they came. */
    private final List<QueueConsumer> all = new ArrayList<>();

    /**
     * Those of them that may be served and were not found without room when their turn came. Who fills up and has room
     * again before the next turn keeps it.
     */
    private final RoundRobin roundRobin = new RoundRobin();

    /** If there is one, nobody else is served: the single active consumer or the exclusive one. */
    private @Nullable QueueConsumer active;

    /**
     * Outranks the active one, which gets nothing more, and takes over when that has settled all it holds: so no two consumers work at
     * once, and order holds.
     */
    private @Nullable QueueConsumer challenger;

    /**
     * Consumers that have left while they held messages which come back: surely if their channel has closed, probably if it
     * was the single active one. Before that nobody is served: another consumer would see what was published later first.
     */
    private final List<Awaited> awaited = new ArrayList<>();

    /** Those whose credit goes back once they have what is ready. */
    private final List<QueueConsumer> draining = new ArrayList<>();

    private record Awaited(QueueConsumer consumer, long untilMillis) {}

    Consumers(boolean singleActive, boolean isQuorum) {
        this.singleActive = singleActive;
        this.takesOver = singleActive && isQuorum;
    }

    /** Whether a consumer can be taken on: not if one has the queue for itself, or wants it and cannot have it. */
    boolean mayJoin(QueueConsumer consumer) {
        return !(singleActive ? consumer.exclusive() : isTaken(consumer));
    }

    /** Takes a consumer on, which {@linkplain #mayJoin may join}. */
    void add(QueueConsumer consumer) {
        if (active == null && (singleActive || consumer.exclusive())) {
            active = consumer;
        }
        all.add(consumer);
        roundRobin.enter(consumer);
        findChallenger();
        resume(consumer);
    }

    private boolean isTaken(QueueConsumer newcomer) {
        return active != null || (newcomer.exclusive() && !all.isEmpty());
    }

    /**
     * Parts with consumers of one channel; those that are not known here are left out.
     *
     * @param closing whether the channel gives everything back that was delivered to them
     * @return whether any was known
     */
    boolean remove(List<QueueConsumer> leaving, boolean closing, long nowMillis) {
        boolean any = false;
        for (QueueConsumer consumer : leaving) {
            if (all.remove(consumer)) {
                roundRobin.exit(consumer);
                draining.remove(consumer);
                any = true;
                if (consumer.unacknowledged > 0 && (closing || (singleActive && consumer == active))) {
                    long untilMillis = closing ? QueueEntry.NEVER : nowMillis + CANCELLED_WAIT_MILLIS;
                    awaited.add(new Awaited(consumer, untilMillis));
                }
            }
        }
        if (active != null && leaving.contains(active)) {
            active = singleActive ? successor() : null;
        }
        findChallenger();
        resume(active);
        return any;
    }

    /** Parts with all, whatever they hold. */
    List<QueueConsumer> removeAll() {
        List<QueueConsumer> leaving = all();
        all.clear();
        leaving.forEach(roundRobin::exit);
        awaited.clear();
        draining.clear();
        active = null;
        challenger = null;
        return leaving;
    }

    /**
     * Who gets the next message; null if nobody can. Those whose turn comes while they have no room lose it; so do those
     * who only lack credit, and they ask for it.
     */
    @Nullable QueueConsumer next() {
        if (challenger != null || isAwaiting()) {
            return null;
        }
        QueueConsumer consumer = roundRobin.first();
        while (consumer != null) {
            if (consumer.hasRoom()) {
                if (!consumer.lacksCredit()) {
                    return consumer;
                }
                consumer.wantsCredit = true;
                consumer.endpoint().wantsCredit(consumer);
            }
            roundRobin.leave(consumer);
            consumer = roundRobin.first();
        }
        return null;
    }

    /** What credit a consumer cannot use goes back with {@link #endDrains}. */
    void drain(QueueConsumer consumer) {
        if (!draining.contains(consumer)) {
            draining.add(consumer);
        }
    }

    /** @param isMoreComing whether a message is ready that is not here yet: who could take it waits for it */
    void endDrains(boolean isMoreComing) {
        for (int i = draining.size() - 1; i >= 0; i--) {
            QueueConsumer consumer = draining.get(i);
            int unused = consumer.credit;
            if (unused == 0) {
                draining.remove(i);
            } else if (!isMoreComing || !consumer.hasRoom() || (active != null && active != consumer)) {
                draining.remove(i);
                consumer.credit = 0;
                consumer.endpoint().creditReturned(consumer, unused);
            }
        }
    }

    private boolean isAwaiting() {
        awaited.removeIf(left -> left.consumer.unacknowledged == 0);
        return !awaited.isEmpty();
    }

    /** Waits no longer for those who have kept their messages for too long. */
    void tick(long nowMillis) {
        awaited.removeIf(left -> left.untilMillis <= nowMillis);
    }

    /** When {@link #tick} has something to do; {@link Long#MAX_VALUE}: never. */
    long awaitedUntilMillis() {
        return isAwaiting()
                ? awaited.stream().mapToLong(Awaited::untilMillis).min().getAsLong()
                : QueueEntry.NEVER;
    }

    /** A consumer has been served: it has its next turn after the others. */
    void served(QueueConsumer consumer) {
        roundRobin.leave(consumer);
        roundRobin.join(consumer);
    }

    /** Gives a consumer that lost its turn a new one, if it has room again and may be served. A takeover that is due happens first. */
    void resume(@Nullable QueueConsumer consumer) {
        QueueConsumer next = challenger;
        if (next != null && active != null && active.unacknowledged == 0) {
            roundRobin.leave(active);
            active = next;
            challenger = null;
            rejoin(next);
        }
        rejoin(consumer);
    }

    private void rejoin(@Nullable QueueConsumer consumer) {
        if (consumer != null && consumer.hasRoom() && (active == null || active == consumer)) {
            roundRobin.join(consumer);
        }
    }

    int count() {
        return all.size();
    }

    List<QueueConsumer> all() {
        return List.copyOf(all);
    }

    @Nullable QueueConsumer active() {
        return active;
    }

    private void findChallenger() {
        QueueConsumer best = takesOver ? successor() : null;
        challenger = best != null && active != null && best.priority() > active.priority() ? best : null;
    }

    /** Who becomes the single active consumer: of those with the highest priority the one that came first. */
    private @Nullable QueueConsumer successor() {
        QueueConsumer best = null;
        for (QueueConsumer consumer : all) {
            if (best == null || consumer.priority() > best.priority()) {
                best = consumer;
            }
        }
        return best;
    }
}
