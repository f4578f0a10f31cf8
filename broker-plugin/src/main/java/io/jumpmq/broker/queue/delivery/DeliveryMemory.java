package io.jumpmq.broker.queue.delivery;

import io.jumpmq.broker.queue.backlog.QueueStorage;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.log.MessageLog;
import io.jumpmq.broker.queue.log.QueueEntry;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Bounds the memory of a queue's unsettled deliveries when the node is short of memory. First the queue drops their
 * bodies from memory (<i>releases</i> them), and reads a body from the log again if its message is requeued. If that
 * frees too little, it <i>throttles</i> its consumers to one unsettled delivery each. Both measures need a log from
 * which messages can be read back. A large body is also released while there is memory, if that needs no write
 * and no other queue shares it.
 * Reasons: {@code docs/decisions/0002-event-loops.md}.
 */
public final class DeliveryMemory {
    /** From this size on, keeping a body costs the garbage collector more than a rare requeue costs the disk. */
    private static final int LARGE_BODY_BYTES = 256 << 10;

    private final UnackedMessages unacked;
    private final Consumers consumers;
    private final QueueStorage storage;

    /** The throttled consumers that have unsettled deliveries. */
    private final Set<QueueConsumer> throttled = new LinkedHashSet<>(0);

    private boolean releasesBodies;
    private boolean isThrottled;

    public DeliveryMemory(UnackedMessages unacked, Consumers consumers, QueueStorage storage) {
        this.unacked = unacked;
        this.consumers = consumers;
        this.storage = storage;
    }

    /** The memory of unsettled deliveries and of loads in flight; 0 if the queue cannot bound it. */
    public long footprint() {
        return storage.log().loads() ? unacked.footprint() + storage.reservedBytes() : 0;
    }

    /** The part of the {@link #footprint} that is bodies which other queues may hold too. */
    public long sharedBytes() {
        return storage.log().loads() ? unacked.sharedBytes() : 0;
    }

    public boolean hasReleasedBodies() {
        return unacked.releasedBytes() > 0;
    }

    /**
     * Sets whether the bodies of unsettled deliveries are dropped from memory, so that only the log has them. It also
     * applies to the deliveries that are already unsettled.
     */
    public void setReleasesBodies(boolean on) {
        if (on != releasesBodies && storage.log().loads()) {
            releasesBodies = on;
            if (on) {
                unacked.entries()
                        .filter(entry -> entry.message().hasReleasableBody())
                        .sorted(Comparator.comparingLong(QueueEntry::position))
                        .forEach(this::releaseBody);
            }
        }
    }

    /** Called after this entry has become an unsettled delivery. */
    void handedOut(QueueEntry entry) {
        if ((releasesBodies || isWorthReleasing(entry)) && entry.message().hasReleasableBody()) {
            releaseBody(entry);
        }
    }

    private boolean isWorthReleasing(QueueEntry entry) {
        MessageLog log = storage.log();
        return entry.bodyBytes() >= LARGE_BODY_BYTES
                && entry.message().sharedBody() == null
                && entry.logged()
                && log.loads()
                && !log.hasDelayedWrites();
    }

    private void releaseBody(QueueEntry entry) {
        unacked.update(entry, storage::releaseBody);
    }

    public boolean isThrottled() {
        return isThrottled;
    }

    /**
     * Sets whether a consumer gets its next message only when it has settled all others. It delivers nothing, so {@code
     * MessageQueue.tick} must be called when throttling ends.
     */
    public void setThrottled(boolean on) {
        isThrottled = on;
        if (!on) {
            for (QueueConsumer consumer : throttled) {
                consumer.setThrottled(false);
                consumers.resume(consumer);
            }
            throttled.clear();
        }
    }

    /** Called after a delivery to this consumer. It throttles the consumer if throttling is on. */
    void delivered(QueueConsumer consumer) {
        recount(consumer);
        if (isThrottled && consumer.unacknowledged() > 0) {
            consumer.setThrottled(true);
            throttled.add(consumer);
        }
    }

    /** Called after a settlement. It lifts the consumer's throttle once the consumer has no unsettled delivery. */
    void settled(QueueConsumer consumer) {
        recount(consumer);
        if (isThrottled && consumer.unacknowledged() == 0) {
            consumer.setThrottled(false);
            throttled.remove(consumer);
        }
    }

    /** Recounts the bytes that were delivered to a consumer but not yet written to its socket. */
    public void recount(QueueConsumer consumer) {
        unacked.addUnwritten(consumer.recountUnwritten());
    }
}
