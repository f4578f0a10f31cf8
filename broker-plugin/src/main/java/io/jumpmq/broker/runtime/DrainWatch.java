package io.jumpmq.broker.runtime;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.Drain;
import io.jumpmq.broker.catalog.Drains;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.RingOrdering;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.stored.Remainder;
import io.jumpmq.metrics.QueueEvent;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Ends {@linkplain Drain drains} for a queue's leader: its own when they finish or stall, and those that it waits for when
 * their queues are unreachable. It polls, so that settlements cost nothing, and only while there are such drains.
 * On the queue's loop.
 */
final class DrainWatch {
    private static final long MAX_POLL_MILLIS = 100;
    private static final long MAX_PROBE_MILLIS = 1_000;

    /** A longer time between two polls is a pause of this node, and counts towards no timeout. */
    private static final long PAUSE_MILLIS = 1_000;

    /** An epoch that the catalog lacks for this long may have been lost with it, in a power failure or a restore. */
    private static final long CATALOG_LAG_MILLIS = 2_000;

    /** When an awaited queue was last asked for a sign of life, and when it last gave one. */
    private final class Probe {
        long askedAt = clock;
        long answeredAt = clock;
    }

    private final QueueContext context;
    private final QueueRecord queue;
    private final Loop loop;
    private final QueueMailbox mailbox;
    private final MessageQueue core;
    private final SafetyWaits safety;
    private final Barriers barriers;
    private final Drains drains;
    private final Map<Long, Probe> probes = new HashMap<>();
    private final Set<Command> proposed = new HashSet<>();
    private volatile Remainder remainder;

    /** The milliseconds for which it has watched while the catalog was within reach. All times but the next are of it. */
    private long clock;

    private long polledMillis;
    private long restartedAt;
    private long progressAt;
    private long timers;
    private boolean isPolling;

    // The last epoch that it has found drained, and the last for which that is safe.
    private long drainedEpoch;
    private long safeEpoch;

    DrainWatch(
            QueueContext context,
            QueueRecord queue,
            Loop loop,
            QueueMailbox mailbox,
            MessageQueue core,
            SafetyWaits safety,
            Barriers barriers,
            Drains drains) {
        this.context = context;
        this.queue = queue;
        this.loop = loop;
        this.mailbox = mailbox;
        this.core = core;
        this.safety = safety;
        this.barriers = barriers;
        this.drains = drains;
        this.remainder = core.remainder();
    }

    /** Any thread; a moment old while the queue has drains. */
    Remainder remainder() {
        return remainder;
    }

    /** The drains or barriers have changed. Polls at once, and then less and less often. */
    void restart() {
        restartedAt = clock;
        poll(++timers);
    }

    private void poll(long timer) {
        if (timer != timers || queue.isDeleted()) {
            return;
        }
        boolean isCutOff = context.commands().isCutOff();
        clock += isPolling && !isCutOff ? Math.min(loop.nowMillis() - polledMillis, PAUSE_MILLIS) : 0;
        polledMillis = loop.nowMillis();
        boolean isAhead = barriers.lastEpoch() > queue.epoch();
        if (isAhead && clock - restartedAt >= CATALOG_LAG_MILLIS) {
            propose(
                    new Command.RaiseQueueEpoch(queue.vhost(), queue.name(), queue.id(), barriers.lastEpoch()),
                    () -> {});
        }
        List<Drain> own = drains.ofQueue(queue.id()).stream()
                .filter(drain -> drain.epoch() <= Math.min(queue.epoch(), barriers.lastEpoch()))
                .toList();
        watchOwn(own);
        watchAwaited();
        isPolling = isAhead || !own.isEmpty() || !probes.isEmpty();
        if (isPolling) {
            long delay = isCutOff ? MAX_POLL_MILLIS : Math.min(1 + (clock - restartedAt) / 8, MAX_POLL_MILLIS);
            loop.schedule(() -> mailbox.run(() -> poll(timer)), delay);
        }
    }

    private void watchOwn(List<Drain> own) {
        long oldestRemoved = core.takeOldestRemoved();
        if (own.isEmpty()) {
            progressAt = clock;
            return;
        }
        remainder = core.remainder();
        own.stream()
                .filter(drain -> isSettledBefore(drain.epoch()))
                .reduce((a, b) -> b)
                .ifPresent(this::awaitSafety);
        own.stream()
                .filter(drain -> drain.epoch() <= safeEpoch && !drains.isChained(drain))
                .reduce((a, b) -> b)
                .ifPresent(drain -> propose(end(drain), () -> {}));
        Drain first = own.get(0);
        boolean waitsAtGate = drains.isChained(first) && isSettledBefore(drains.firstAwaitedBy(queue.id()));
        if (waitsAtGate || first.epoch() <= safeEpoch || oldestRemoved < barriers.positionOf(first.epoch())) {
            progressAt = clock;
        }
        timeOut(first, progressAt, false);
    }

    private boolean isSettledBefore(long epoch) {
        return remainder.before(barriers.positionOf(epoch)) == 0;
    }

    /** Until then, a restart or a failover could bring back a message or lose the barrier. */
    private void awaitSafety(Drain drained) {
        if (drained.epoch() > drainedEpoch) {
            drainedEpoch = drained.epoch();
            safety.add(
                    () -> mailbox.send(loop, () -> {
                        safeEpoch = Math.max(safeEpoch, drained.epoch());
                        restart();
                    }),
                    () -> {});
        }
    }

    private void watchAwaited() {
        Set<Long> losing = new HashSet<>();
        for (Drain drain : drains.awaitedBy(queue.id())) {
            QueueRecord other = drains.queue(drain.queueId());
            if (losing.add(drain.queueId())) {
                Probe probe = probes.computeIfAbsent(drain.queueId(), unused -> new Probe());
                long timeout = timeoutMillis(drain);
                if (other == null || timeout == 0) {
                    probe.answeredAt = clock;
                } else if (clock - probe.askedAt >= Math.min(timeout / 4, MAX_PROBE_MILLIS)) {
                    ask(other, probe);
                }
                timeOut(drain, probe.answeredAt, true);
            }
        }
        probes.keySet().retainAll(losing);
    }

    private void ask(QueueRecord other, Probe probe) {
        probe.askedAt = clock;
        other.port().statNow(loop, reply -> {
            if (reply instanceof QueueReply.Answered) {
                probe.answeredAt = clock;
            }
        });
    }

    private void timeOut(Drain drain, long since, boolean isUnreachable) {
        long timeout = timeoutMillis(drain);
        if (timeout > 0 && clock - since >= timeout && !drains.isChained(drain)) {
            QueueEvent event = new QueueEvent.DrainTimedOut(drain.exchange(), drain.queue(), timeout, isUnreachable);
            propose(end(drain), () -> {
                context.queues().report(queue, event);
                ExchangeRecord ring = ring(drain);
                if (ring != null && ring.router() instanceof ConsistentHashRouter router) {
                    router.timeouts().increment();
                }
            });
        }
    }

    private @Nullable ExchangeRecord ring(Drain drain) {
        VirtualHost vhost = context.commands().catalog().vhost(queue.vhost());
        return vhost == null ? null : vhost.exchange(drain.exchange());
    }

    /** A drain outlasts its ring's deletion, and the policy that made the ring ordered. */
    private long timeoutMillis(Drain drain) {
        ExchangeRecord ring = ring(drain);
        RingOrdering ordering = ring == null ? null : ring.ordering();
        return (ordering == null ? RingOrdering.DEFAULT : ordering).timeoutMillis();
    }

    private Command end(Drain drain) {
        return new Command.EndDrains(queue.vhost(), drain.queueId(), drain.epoch());
    }

    /** A later poll repeats a command that fails. */
    private void propose(Command command, Runnable ifEffective) {
        if (proposed.add(command)) {
            context.commands().submit(loop, command, "", false, outcome -> {
                proposed.remove(command);
                if (!outcome.changes().isEmpty()) {
                    ifEffective.run();
                }
            });
        }
    }
}
