package io.jumpmq.broker.leader;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.Settling;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.elastic.members.ElasticMember;
import io.jumpmq.broker.queue.port.ConsumeOutcome;
import io.jumpmq.broker.queue.port.ConsumerExit;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.Resumed;
import io.jumpmq.broker.queue.port.Resumption;
import io.jumpmq.broker.queue.port.Settlement;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The consumers of a local queue, by the numbers that {@link QueuePort#subscribe} returns. Methods run on the queue's
 * loop, unless stated otherwise.
 */
final class LocalConsumers {
    private final QueueRecord queue;
    private final Loop loop;
    private final QueueMailbox mailbox;
    private final MessageQueue core;
    private final QueueDeletion deletion;
    private final Map<Long, LocalConsumer> byNumber = new ConcurrentHashMap<>();
    private final AtomicLong lastNumber = new AtomicLong();

    LocalConsumers(LeaderContext leader, MessageQueue core, QueueDeletion deletion) {
        this.queue = leader.queue();
        this.loop = leader.loop();
        this.mailbox = leader.mailbox();
        this.core = core;
        this.deletion = deletion;
    }

    /** Allocates a consumer number. Any thread may call it. */
    long nextNumber() {
        return lastNumber.incrementAndGet();
    }

    /** A counter that changes with each new consumer. Any thread may call it. */
    long subscriptions() {
        return lastNumber.get();
    }

    void subscribe(long number, LocalConsumer consumer) {
        ConsumeOutcome outcome = deletion.isOpen() ? core.check(consumer.consumer()) : whyClosed();
        consumer.subscribed(outcome); // The subscriber must get this answer before its first delivery.
        if (outcome == ConsumeOutcome.ACCEPTED) {
            byNumber.put(number, consumer);
            core.add(consumer.consumer(), loop.nowMillis());
        }
    }

    /** The reason for refusing a subscription once the queue no longer accepts consumers. */
    ConsumeOutcome whyClosed() {
        return queue.isDeleted() ? ConsumeOutcome.QUEUE_DELETED : ConsumeOutcome.QUEUE_UNREACHABLE;
    }

    /**
     * Adds a consumer that was subscribed at an earlier leader, without delivering to it yet. Returns its number, or
     * {@link Resumed#REFUSED}.
     */
    long join(LocalConsumer consumer) {
        consumer.consumer().notePossibleSkip(); // This leader does not know what the earlier one has skipped.
        return core.join(consumer.consumer(), loop.nowMillis()) == ConsumeOutcome.ACCEPTED
                ? register(consumer)
                : Resumed.REFUSED;
    }

    /**
     * Gives a suspended consumer another subscriber and a new number. Returns {@link Resumed#REFUSED} if it has left.
     */
    long replace(long number, Loop from, Resumption.Consumer resumed) {
        LocalConsumer old = byNumber.remove(number);
        if (old == null) {
            return Resumed.REFUSED;
        }
        LocalConsumer successor = old.successor(from, resumed.subscriber());
        core.reattach(old.consumer(), successor, resumed.terms());
        return register(successor);
    }

    private long register(LocalConsumer consumer) {
        long number = nextNumber();
        byNumber.put(number, consumer);
        return number;
    }

    /** The consumer with this number; null if it has left. */
    @Nullable LocalConsumer get(long number) {
        return byNumber.get(number);
    }

    /** See {@link QueuePort#serves}. Any thread. */
    boolean serves(long number) {
        QueueConsumer active = core.activeConsumer();
        LocalConsumer known = byNumber.get(number);
        return active == null
                ? known == null || !known.consumer().standsBy()
                : known != null && known.consumer() == active;
    }

    /** See {@link QueuePort#memberOf}. Any thread. */
    @Nullable String memberOf(long number) {
        LocalConsumer known = byNumber.get(number);
        ElasticMember member = known == null ? null : ElasticMember.of(known.consumer());
        return member == null ? null : member.id();
    }

    /**
     * Removes a consumer.
     *
     * @param then runs once the consumer has left or, if that auto-deletes the queue, once the queue is deleted
     */
    void unsubscribe(long number, Runnable then) {
        LocalConsumer known = byNumber.remove(number);
        if (known != null) {
            core.remove(known.consumer(), loop.nowMillis());
        }
        deletion.consumersLeft(ConsumerExit.LEFT, then);
    }

    /**
     * Removes a closing channel's consumers and requeues its deliveries; see {@link QueuePort#close}.
     *
     * @param then as for {@link #unsubscribe}
     */
    void close(List<Long> numbers, List<Delivery> unsettled, ConsumerExit exit, Runnable then) {
        List<QueueConsumer> known = numbers.stream()
                .map(byNumber::remove)
                .filter(Objects::nonNull)
                .map(LocalConsumer::consumer)
                .toList();
        Settling requeue;
        if (exit == ConsumerExit.INTERRUPTED) {
            core.remove(known, List.of(), loop.nowMillis());
            requeue = core.settling(Settlement.RELEASE, unsettled, loop.nowMillis());
        } else {
            requeue = core.removing(known, unsettled, loop.nowMillis());
        }
        mailbox.settle(requeue, () -> deletion.consumersLeft(exit, then), then);
    }

    /** Cancels all consumers because the queue gets another leader. */
    void moved() {
        byNumber.values().forEach(LocalConsumer::moved);
        clear();
    }

    void clear() {
        byNumber.clear();
    }
}
