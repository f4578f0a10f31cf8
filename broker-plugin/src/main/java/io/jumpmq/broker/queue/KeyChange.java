package io.jumpmq.broker.queue;

import io.jumpmq.broker.queue.backlog.QueueStorage;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.elastic.BucketBacklog;
import io.jumpmq.broker.queue.elastic.ElasticFeed;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.log.StateSlot;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stored.BucketedPositions;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.broker.queue.stored.LogListener.Recovered;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Passes a queue's messages and consumers to the parts for a new key or tenant. Those start as a new leader's do: the
 * messages in the log wait unsorted, and each unsettled delivery holds its bucket. Reasons: {@code
 * docs/decisions/0027-changing-a-queue.md}.
 */
record KeyChange(QueueParts before, QueueParts after) {
    /** The state that refers to keys or tenants, and so ends with a change. */
    static final List<StateSlot> STATE_OF_KEYS = List.of(StateSlot.PAUSES, StateSlot.TIMED_PAUSES, StateSlot.TENANTS);

    /**
     * Returns the position from which the log has its messages and state under the key of these settings. If the log does
     * not know that key yet, that is the next position, and the log gets a record of it: the number of the change in 4
     * bytes, and the position in 8.
     */
    static long position(QueueSettings settings, QueueStorage storage) {
        ByteBuffer saved = ByteBuffer.wrap(storage.states().get(StateSlot.KEY_CHANGE));
        if (settings.keyChanges() == (saved.hasRemaining() ? saved.getInt() : 0)) {
            return saved.hasRemaining() ? saved.getLong() : 0;
        }
        long position = storage.nextPosition();
        ByteBuffer record = ByteBuffer.allocate(Integer.BYTES + Long.BYTES);
        storage.states()
                .save(
                        StateSlot.KEY_CHANGE,
                        record.putInt(settings.keyChanges()).putLong(position).array());
        return position;
    }

    /** @param listed what the log holds now */
    void run(QueueSettings settings, Recovered listed, long nowMillis) {
        QueueStorage storage = before.storage();
        BucketBacklog ready = (BucketBacklog) after.ready();
        storage.log().detachEntries();
        long seen = -1;
        if (before.ready() instanceof BucketBacklog elastic) {
            ready.inheritSeen(elastic.seenPositions()); // It has not delivered in the order of positions.
            ready.inheritWaits(elastic);
        } else {
            seen = before.ready().noteSeen(false, storage.nextPosition());
        }
        List<QueueEntry> unlogged = closeEarlierParts();

        STATE_OF_KEYS.forEach(storage.states()::clear);
        ready.restoreState(position(settings, storage));
        connect(settings, listed.table(), nowMillis);
        ((ElasticFeed) after.feed()).takeOver(before.feed());
        ready.recover(readyIn(listed).withSeen(seen));
        unlogged.forEach(entry -> ready.restore(ready.takeOver(entry)));
    }

    /**
     * Passes on the gate and the consumers, which is all that a queue needs if it has not recovered yet.
     *
     * @param table the buckets' owners; null if they are unknown
     */
    void connect(QueueSettings settings, byte @Nullable [] table, long nowMillis) {
        after.gate().attach(after.ready());
        after.feed().adopt(settings, nowMillis);
        if (table != null) {
            after.feed().restoreTable(table);
        }
        after.consumers().handOver(((BucketBacklog) after.ready()).members(), holders());
    }

    /** Returns the ready messages that the log cannot supply, the oldest first. */
    private List<QueueEntry> closeEarlierParts() {
        QueueStorage storage = before.storage();
        List<QueueEntry> unlogged = new ArrayList<>();
        before.relays().handOver(after.relays());
        before.feed().close();
        before.retries().close();
        before.ready().clear(entry -> {
            if (entry.logged() && storage.log().loads()) {
                storage.release(entry);
            } else {
                unlogged.add(entry);
            }
        });
        before.ready().abandonLoads();
        unlogged.sort(Comparator.comparingLong(QueueEntry::position));
        return unlogged;
    }

    private List<QueueConsumer> holders() {
        return before.unacked()
                .entries()
                .sorted(Comparator.comparingLong(QueueEntry::position))
                .flatMap(entry -> Stream.ofNullable(entry.consumer()))
                .distinct()
                .toList();
    }

    /** Leaves out what the log takes for ready messages: the unsettled deliveries, and dead letters in flight. */
    private Recovered readyIn(Recovered listed) {
        Map<Long, QueueEntry> others = new HashMap<>();
        Consumer<QueueEntry> add = entry -> others.put(entry.position(), entry);
        after.unacked().entries().forEach(add);
        after.deadLetters().forEachHeld(add);
        after.forwarding().paging.forEachHeld(add);
        after.forwarding().paging.forEachUncounted(add);

        List<LogListener.Group> groups = new ArrayList<>(listed.ready());
        listed.buckets().forEach((position, bucket) -> {
            QueueEntry other = others.get(position);
            if (other != null) {
                int persistent = after.storage().isPersistent(other.message()) ? -1 : 0;
                groups.add(new LogListener.Group(
                        0, -1, -other.bodyBytes(), persistent, (long) persistent * other.bodyBytes()));
            }
        });
        BucketedPositions ready = visitor -> listed.buckets().forEach((position, bucket) -> {
            if (!others.containsKey(position)) {
                visitor.visit(position, bucket);
            }
        });
        return new Recovered(listed.first(), listed.last(), listed.seen(), List.of(), groups, ready, null, List.of());
    }
}
