package io.jumpmq.broker.runtime;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.RingOrdering;
import io.jumpmq.broker.catalog.RingWait;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.metrics.QueueEvent;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Measures the timeouts of {@linkplain RingWait ring waits}, and proposes the catalog commands that end them. Each
 * component that polls ring waits has its own instance, which runs on that component's loop.
 *
 * <p>Waits form a chain when an awaited queue is itself waiting for another. A chain does not take one full timeout per
 * link. The first timeout ends only the waits for the stuck queue, so that the healthy queues that waited for it can
 * still keep order. Each of those queues then gets a quarter of the timeout to settle its first message. If one of them
 * times out too, all remaining waits of the chain end at once. That does not apply to a queue whose order the application
 * has asked for without setting a timeout.
 */
public final class RingWaitTimeouts {
    /**
     * The most that the interval between two polls adds to {@link #clock}. A longer interval means that this process
     * was paused, which must not make a wait time out.
     */
    private static final long PAUSE_MILLIS = 1_000;

    /** Why a queue does not settle the messages that others wait for. */
    public enum Obstacle {
        UNREACHABLE,
        STALLED,
        /** The queue was itself held back by a ring wait, and has settled nothing since that ended. */
        NOT_STARTED
    }

    private final QueueContext context;
    private final Loop loop;
    private final Set<Command> proposed = new HashSet<>();
    private long clock;
    private long polledMillis;

    public RingWaitTimeouts(QueueContext context, Loop loop) {
        this.context = context;
        this.loop = loop;
    }

    /**
     * The clock for timeouts, in milliseconds. It runs only while this instance is polled and the catalog is reachable.
     */
    public long clock() {
        return clock;
    }

    /**
     * Advances the clock at the start of a poll. The time since the last poll is added only if the caller has been
     * polling without a break, and this node is not cut off from its cluster.
     */
    public void advance(boolean wasPolling) {
        boolean counts = wasPolling && !context.commands().isCutOff();
        clock += counts ? Math.min(loop.nowMillis() - polledMillis, PAUSE_MILLIS) : 0;
        polledMillis = loop.nowMillis();
    }

    /**
     * The settings that apply to a wait. They are the default ones if the ring was deleted or is no longer ordered, since a
     * wait outlasts both.
     */
    public static RingOrdering orderingOf(VirtualHost vhost, RingWait ringWait) {
        ExchangeRecord ring = vhost.exchange(ringWait.exchange());
        RingOrdering ordering = ring == null ? null : ring.ordering();
        return ordering == null ? RingOrdering.DEFAULT : ordering;
    }

    /** The timeout of a wait, or 0 for none. */
    public static long timeoutMillis(VirtualHost vhost, RingWait ringWait) {
        return orderingOf(vhost, ringWait).timeoutMillis();
    }

    /**
     * Ends the oldest wait for the queue {@code losing} if it is overdue. The later waits for that queue on the same
     * ring end with it, unless the queue is itself held back by an earlier wait for another queue.
     *
     * @param stalledMillis the time that counts towards the timeout
     * @param lastEpoch no later wait than this one ends
     */
    public void check(
            VirtualHost vhost,
            QueueRecord losing,
            RingWait first,
            Obstacle obstacle,
            long stalledMillis,
            long lastEpoch) {
        RingOrdering ordering = orderingOf(vhost, first);
        long timeout = ordering.timeoutMillis();
        boolean endsChain = vhost.ringWaits().followsTimeout(first)
                && (ordering.explicitTimeoutMillis().isPresent() || !ordering.isRequestedFor(losing));
        long allowed = endsChain && obstacle == Obstacle.NOT_STARTED ? timeout / 4 : timeout;
        if (timeout == 0 || stalledMillis < allowed || vhost.ringWaits().isChained(first)) {
            return;
        }
        long known = Math.min(losing.epoch(), lastEpoch);
        long last = vhost.ringWaits().ofQueue(losing.id()).stream()
                .takeWhile(ringWait -> ringWait.epoch() <= known
                        && ringWait.exchange().equals(first.exchange())
                        && !vhost.ringWaits().isChained(ringWait))
                .mapToLong(RingWait::epoch)
                .reduce(first.epoch(), Math::max);
        boolean isUnreachable = obstacle == Obstacle.UNREACHABLE;
        Command command = new Command.TimeOutWaits(vhost.name(), losing.id(), last, isUnreachable, endsChain);
        propose(command, changes -> {
            QueueEvent event = endsChain
                    ? new QueueEvent.ChainTimedOut(first.exchange(), first.queue(), isUnreachable)
                    : new QueueEvent.WaitTimedOut(first.exchange(), first.queue(), timeout, isUnreachable);
            context.queues().report(losing, event);
            ExchangeRecord ring = vhost.exchange(first.exchange());
            if (ring != null && ring.router() instanceof ConsistentHashRouter router) {
                router.timeouts()
                        .add(changes.stream()
                                .filter(Change.WaitEnded.class::isInstance)
                                .count());
            }
        });
    }

    /** Proposes a command unless it is in flight. A later poll repeats one that fails. */
    public void propose(Command command, Consumer<List<Change>> ifEffective) {
        if (proposed.add(command)) {
            context.commands().submit(loop, command, "", false, outcome -> {
                proposed.remove(command);
                if (!outcome.changes().isEmpty()) {
                    ifEffective.accept(outcome.changes());
                }
            });
        }
    }
}
