package io.jumpmq.broker.leader;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.Routing;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.broker.queue.backlog.DelayOutput;
import io.jumpmq.broker.queue.backlog.QueueOutput;
import io.jumpmq.broker.queue.backlog.UnusedReason;
import io.jumpmq.broker.queue.forward.DeadLetter;
import io.jumpmq.broker.queue.log.MessageLog;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.log.StoredTimes;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stored.DeathReason;
import io.jumpmq.broker.runtime.DeathCounters.Strategy;
import io.jumpmq.broker.runtime.QueueContext;
import io.jumpmq.metrics.DropReason;
import io.jumpmq.metrics.NodeCounters;
import io.jumpmq.metrics.QueueEvent;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Connects a {@link MessageQueue} to its node's services: dead-lettering, the memory budget, counters and deletion. It
 * runs on the queue's loop.
 */
final class LocalOutput implements QueueOutput, Forwarder.Failures {

    private final QueueContext context;
    private final QueueRecord queue;
    private final Loop loop;

    private final QueueMemory memory;
    private final Forwarder forwarder;

    private final Runnable wake;
    private final StoredTimes times;
    private final @Nullable DelayOutput delays;
    private final MessageQueue core;
    private final QueueDeletion deletion;

    /**
     * Creates the output and its {@link MessageQueue}. The time for {@code x-expires} starts with the first call of
     * {@link MessageQueue#update}, which is made when the queue starts.
     *
     * @param wake schedules a call of {@link MessageQueue#tick}
     */
    LocalOutput(LeaderContext leader, QueueMemory memory, MessageLog log, StoredTimes times, Runnable wake) {
        this.times = times;
        this.context = leader.node();
        this.queue = leader.queue();
        this.loop = leader.loop();

        this.memory = memory;
        this.forwarder = new Forwarder(leader, wake, () -> core().tick(loop.nowMillis()));
        this.wake = wake;
        this.delays = queue.isHolding() ? new DelayedPublisher(leader, forwarder) : null;
        this.core = new MessageQueue(queue.name(), queue.settings(), this, log, 0);
        core.counters().countPublishesIn(context.counters().queues(loop));
        this.deletion = new QueueDeletion(leader, core);
    }

    MessageQueue core() {
        return core;
    }

    QueueDeletion deletion() {
        return deletion;
    }

    @Override
    public StoredTimes storedTimes() {
        return times;
    }

    @Override
    public Route route(QueueEntry entry) {
        return route(entry, core.settings().deadLettersAtLeastOnce() ? new Routing() : Routing.dropping());
    }

    @Override
    public Route reroute(QueueEntry entry) {
        return route(entry, Routing.uncounted());
    }

    private Route route(QueueEntry entry, Routing routing) {
        // Decoding and encoding a header costs about one step for each byte.
        loop.countWork(entry.message().header().encoded().length);
        DeadLetter letter = DeadLetter.of(entry, queue.name(), core.settings(), loop.wallMillis());
        return forwarder.route(letter.message(), routing, targets(letter, routing), this);
    }

    private Stream<QueueRecord> targets(DeadLetter letter, Routing routing) {
        String exchangeName = core.settings().deadLetterExchange();
        VirtualHost vhost = context.commands().catalog().vhost(queue.vhost());
        ExchangeRecord exchange = vhost == null || exchangeName == null ? null : vhost.exchange(exchangeName);
        if (vhost == null || exchange == null) {
            return Stream.of();
        }
        vhost.routeOrDrop(exchange, letter.message(), routing);
        return routing.queueStream()
                .flatMap(target ->
                        Stream.ofNullable(avoidingCycles(letter, target, vhost, routing.orderedRingOf(target))))
                .distinct();
    }

    /**
     * Returns the target, unless the dead letter would close a cycle there. A retiring queue only passes its former
     * keys on, so such a letter goes straight to where that queue would move it. Any other is dropped, and the result
     * is null.
     *
     * @param ringName the ring that chose the target, if it is ordered or the target is retiring from it
     */
    private static @Nullable QueueRecord avoidingCycles(
            DeadLetter letter, QueueRecord target, VirtualHost vhost, @Nullable String ringName) {
        if (!letter.closesCycle(target.name())) {
            return target;
        }
        ExchangeRecord exchange = ringName == null ? null : vhost.exchange(ringName);
        if (exchange == null || !(exchange.router() instanceof ConsistentHashRouter ring)) {
            return null;
        }
        QueueRecord next = vhost.retirements().successor(target, ring, ring.hashOf(letter.message()));
        return next == null || next.equals(target) ? null : avoidingCycles(letter, next, vhost, ringName);
    }

    @Override
    public boolean retries(PublishOutcome outcome, @Nullable QueueRecord target) {
        DropReason failure = switch (outcome) {
            case UNROUTABLE -> DropReason.DEAD_LETTER_UNROUTABLE;
            case REFUSED -> DropReason.DEAD_LETTER_REFUSED;
            default -> DropReason.DEAD_LETTER_UNREACHABLE;
        };
        boolean retries = core.settings().deadLettersAtLeastOnce()
                || (failure == DropReason.DEAD_LETTER_UNREACHABLE && deletion.isOpen());
        if (!retries) {
            context.counters().drops().count(failure, queue, 1);
            core.counters().countDroppedFailure();
        }
        return retries;
    }

    @Override
    public boolean retriesRefusal() {
        return core.settings().deadLettersAtLeastOnce();
    }

    @Override
    public void forwarded() {
        if (core.settings().deadLettersAtLeastOnce()) {
            context.counters().deaths(loop).confirmed();
        }
    }

    @Override
    public boolean hasCredit() {
        return forwarder.hasCredit();
    }

    Forwarder forwarder() {
        return forwarder;
    }

    @Override
    public @Nullable DelayOutput delays() {
        return delays;
    }

    @Override
    public boolean reserve(long bytes, long outstandingBytes) {
        return memory.reserve(bytes, outstandingBytes);
    }

    @Override
    public Capacities capacities() {
        return context.queues().capacities();
    }

    @Override
    public long holdIds(long bytes) {
        return memory.holdIds(bytes);
    }

    @Override
    public void holdKeys(long bytes) {
        memory.holdKeys(bytes);
    }

    @Override
    public void addShared(long bytes, long forDeliveries) {
        context.memory().add(bytes, forDeliveries);
    }

    @Override
    public boolean hasKeyMemory() {
        return memory.hasKeyMemory();
    }

    @Override
    public void wake() {
        wake.run();
    }

    @Override
    public long keysVersion() {
        return context.queues().keyGains().versionOf(queue);
    }

    @Override
    public long keepBytes() {
        return context.memory().keepBytes();
    }

    @Override
    public int defaultDeliveryLimit() {
        return context.queues().defaultDeliveryLimit();
    }

    @Override
    public boolean isReplicated() {
        return queue.replicas() != null;
    }

    @Override
    public void died(DeathReason reason) {
        QueueSettings settings = core.settings();
        Strategy strategy = settings.deadLettersAtLeastOnce() ? Strategy.AT_LEAST_ONCE : Strategy.AT_MOST_ONCE;
        context.counters()
                .deaths(loop)
                .died(settings.quorum(), settings.deadLetterExchange() == null ? Strategy.DISABLED : strategy, reason);
    }

    @Override
    public void dropped(DeathReason reason) {
        context.counters().drops().count(reason.dropReason(), queue, 1);
        if (reason == DeathReason.REJECTED || reason == DeathReason.DELIVERY_LIMIT) {
            core.counters().countDroppedFailure();
        }
    }

    @Override
    public void discardedDuplicate() {
        context.counters().drops().count(DropReason.DUPLICATE, queue, 1);
    }

    @Override
    public void handedOver() {
        context.counters().events().count(NodeCounters.Event.CONSUMER_HAND_OVER);
    }

    @Override
    public void report(QueueEvent event) {
        context.queues().report(queue, event);
    }

    @Override
    public void unused(UnusedReason reason) {
        deletion.unused(reason);
    }
}
