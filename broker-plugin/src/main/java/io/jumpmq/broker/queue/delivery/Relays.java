package io.jumpmq.broker.queue.delivery;

import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.retry.Retries;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.Optional;

/**
 * The deliveries that a queue relays from retiring queues to its own consumers; see {@code QueuePort.relay}. They wait
 * here for a consumer with capacity, ahead of the backlog. Each is answered exactly once.
 */
public final class Relays {
    /** The most messages that may wait for a consumer. Further ones are declined. */
    private static final int MAX_WAITING = 256;

    /** A message that no consumer has taken after this time is declined. */
    private static final long MAX_WAIT_MILLIS = 5_000;

    private record Waiting(QueueEntry entry, Receiver<Optional<Settlement>> answer, long untilMillis) {}

    private final Feed feed;
    private final Consumers consumers;
    private final Retries retries;
    private final ArrayDeque<Waiting> waiting = new ArrayDeque<>(0);

    /** The answers for the unsettled deliveries, by position. */
    private final Map<Long, Receiver<Optional<Settlement>>> delivered = new HashMap<>(0);

    public Relays(Feed feed, Consumers consumers, Retries retries) {
        this.feed = feed;
        this.consumers = consumers;
        this.retries = retries;
    }

    /** Whether {@link #add} may be called. */
    public boolean accepts() {
        return isServed() && waiting.size() < MAX_WAITING;
    }

    private boolean isServed() {
        return consumers.count() > 0
                && !consumers.control().isPaused(DeliveryControl.Pause.RETIREMENT)
                && !consumers.control().isPaused(DeliveryControl.Pause.OPERATOR);
    }

    public void add(QueueEntry entry, boolean isSuspect, Receiver<Optional<Settlement>> answer, long nowMillis) {
        entry.markRelayed();
        if (isSuspect) {
            retries.suspects().addRelayed(entry);
        }
        waiting.add(new Waiting(entry, answer, nowMillis + MAX_WAIT_MILLIS));
    }

    /** Delivers the waiting messages that a consumer can take, and declines those that can wait no longer. */
    void deliver(Deliveries deliveries, long nowMillis) {
        if (waiting.isEmpty()) {
            return;
        }
        for (Iterator<Waiting> each = waiting.iterator(); each.hasNext(); ) {
            Waiting next = each.next();
            boolean isDeclined = !isServed() || next.untilMillis <= nowMillis;
            QueueConsumer consumer = isDeclined || !consumers.control().mayDeliver(nowMillis)
                    ? null
                    : feed.receiverOfRelayed(next.entry, nowMillis);
            if (isDeclined) {
                each.remove();
                retries.forget(next.entry);
                next.answer.receive(Optional.empty());
            } else if (consumer != null && deliveries.admit(consumer, next.entry, nowMillis)) {
                each.remove();
                delivered.put(next.entry.position(), next.answer);
                deliveries.deliver(consumer, next.entry, nowMillis);
            }
        }
    }

    /** Passes a consumer's settlement to the message's own queue. */
    void settled(QueueEntry entry, Settlement how) {
        Receiver<Optional<Settlement>> answer = delivered.remove(entry.position());
        if (answer != null) {
            answer.receive(Optional.of(how));
        }
    }

    /** The time at which the next waiting message is declined, or {@link QueueEntry#NEVER}. */
    public long nextDeadline() {
        return waiting.isEmpty() ? QueueEntry.NEVER : waiting.element().untilMillis;
    }

    /** Declines the waiting messages, and leaves the unsettled deliveries to a successor. */
    public void handOver(Relays successor) {
        successor.delivered.putAll(delivered);
        delivered.clear();
        close();
    }

    /** Returns all messages to their own queues, because this one is deleted or stops on this node. */
    public void close() {
        waiting.forEach(one -> one.answer.receive(Optional.empty()));
        waiting.clear();
        delivered.values().forEach(answer -> answer.receive(Optional.of(Settlement.RELEASE)));
        delivered.clear();
    }
}
