package io.jumpmq.store.messages;

import io.jumpmq.broker.queue.stored.BucketedPositions;
import io.jumpmq.broker.queue.stored.Inventory;
import io.jumpmq.broker.queue.stored.LogListener.Died;
import io.jumpmq.broker.queue.stored.LogListener.Group;
import io.jumpmq.broker.queue.stored.LogListener.Recovered;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.roaringbitmap.longlong.Roaring64NavigableMap;

/**
 * Collects statistics about a queue's stored messages. It receives each message once, in ascending order of position.
 */
interface Census {
    /**
     * Counts a message.
     *
     * @param state see {@link DeliveryState}
     * @param checksum see {@link Inventory#checksums}
     */
    void add(long position, int bodyBytes, int state, long checksum, int priority, boolean persistent, int bucket);

    /** Counts persistent messages at consecutive positions that have no state, priority or bucket. */
    void addRun(long from, int count, long bodyBytes);

    /** Counts a message that is still in memory because it has not been written yet. */
    default void add(Stored message) {
        add(
                message.position(),
                message.message().body().length,
                DeliveryState.of(message),
                Inventory.NO_CHECKSUM,
                message.message().header().priority(),
                message.persistent(),
                message.bucket());
    }

    /**
     * Collects what a queue needs to resume from its stored messages: their positions, buckets, and counts and sizes by
     * priority.
     */
    final class OfQueue implements Census {
        private final boolean isElastic;
        private final List<Died> dead = new ArrayList<>();
        private final Map<Integer, Sums> ready = new TreeMap<>();
        private final PackedPositions buckets = new PackedPositions();
        private final List<Long> states = new ArrayList<>();
        private long first = Long.MAX_VALUE;
        private long last = -1;

        private static final class Sums {
            int count;
            long bytes;
            int persistentCount;
            long persistentBytes;
        }

        /** @param isElastic whether it also lists the messages that were stored before the queue became elastic */
        OfQueue(boolean isElastic) {
            this.isElastic = isElastic;
        }

        @Override
        public void add(
                long position, int bodyBytes, int state, long checksum, int priority, boolean persistent, int bucket) {
            if (bucket == Stored.STATE) {
                states.add(position);
                return;
            }
            first = Math.min(first, position);
            last = Math.max(last, position);
            if (DeliveryState.reason(state) != null) {
                dead.add(new Died(position, bodyBytes));
                return;
            }
            if (bucket != Stored.NO_BUCKET || isElastic) {
                buckets.add(position, Math.max(0, bucket));
            }
            Sums sums = ready.computeIfAbsent(priority, unused -> new Sums());
            sums.count++;
            sums.bytes += bodyBytes;
            if (persistent) {
                sums.persistentCount++;
                sums.persistentBytes += bodyBytes;
            }
        }

        @Override
        public void addRun(long from, int count, long bodyBytes) {
            first = Math.min(first, from);
            last = Math.max(last, from + count - 1);
            for (int i = 0; isElastic && i < count; i++) {
                buckets.add(from + i, 0);
            }
            Sums sums = ready.computeIfAbsent(0, unused -> new Sums());
            sums.count += count;
            sums.bytes += bodyBytes;
            sums.persistentCount += count;
            sums.persistentBytes += bodyBytes;
        }

        Recovered result(long seen, byte @Nullable [] table) {
            if (last < 0) {
                return table == null && states.isEmpty()
                        ? Recovered.NOTHING
                        : new Recovered(-1, -1, -1, List.of(), List.of(), BucketedPositions.NONE, table, states);
            }
            dead.sort(Comparator.comparingLong(Died::position));
            List<Group> groups = new ArrayList<>();
            ready.forEach((priority, sums) -> groups.add(
                    new Group(priority, sums.count, sums.bytes, sums.persistentCount, sums.persistentBytes)));
            return new Recovered(first, last, seen, dead, groups, buckets.finish(), table, states);
        }
    }

    /** Collects the {@link Inventory} by which this replica's messages are compared with another replica's. */
    final class OfReplica implements Census {
        private final Set<Long> unreadable;
        private final Roaring64NavigableMap live = new Roaring64NavigableMap();
        private final Roaring64NavigableMap annotated = new Roaring64NavigableMap();
        private final LongStream.Builder checksums = LongStream.builder();
        private final Roaring64NavigableMap damaged = new Roaring64NavigableMap();
        private final Map<Long, Integer> states = new HashMap<>();
        private long bytes;

        OfReplica(Set<Long> unreadable) {
            this.unreadable = unreadable;
        }

        @Override
        public void add(
                long position, int bodyBytes, int state, long checksum, int priority, boolean persistent, int bucket) {
            if (!unreadable.isEmpty() && unreadable.contains(position)) {
                damaged.addLong(position);
                return;
            }
            live.addLong(position);
            bytes += bodyBytes;
            if (DeliveryState.isAnnotated(state)) {
                annotated.addLong(position);
                checksums.add(checksum);
            }
            if (DeliveryState.deliveries(state) != 0) {
                states.put(position, DeliveryState.deliveries(state));
            }
        }

        @Override
        public void addRun(long from, int count, long bodyBytes) {
            live.addRange(from, from + count);
            bytes += bodyBytes;
        }

        Inventory result(byte @Nullable [] table) {
            live.runOptimize();
            return new Inventory(live, annotated, checksums.build().toArray(), damaged, states, bytes, table);
        }
    }
}
