package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.queue.index.IdHeap;
import io.jumpmq.broker.queue.index.KeyRows;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.tenant.Tenant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The delayed keys of an elastic queue that the {@link KeyTable} keeps in a compact form, and the limit on keys that are
 * <i>due</i>: their delay has ended, but their message has not been delivered yet. A due key cannot be packed. So when a
 * million delays end together, their keys become due only as fast as the consumers take them. Each tenant has its own share
 * of that limit, so a tenant that is paused or slow delays no other's keys.
 */
final class PackedKeys {
    /** A tenant may always have this many due keys. */
    private static final int MIN_DUE_KEYS = 4;

    private static final int ARRAY_HEADER_BYTES = 16;

    /** The measured memory of a {@link Group} with few keys. */
    private static final int GROUP_BYTES = 220;

    /** The packed and the due keys of one tenant. The packed ones are ranked by the end of their delays. */
    static final class Group implements KeyRows.Group {
        private final @Nullable Tenant tenant;
        private final IdHeap rows;
        private final long serial;

        /** The outage that counts its failures, if one of its packed keys has failed. */
        private @Nullable Outage outage;

        private int dueKeys;

        /** How many due keys it may have beyond its share. */
        private int extraKeys;

        /** Whether one of its due keys has been delivered since the last {@link #widenStalled}. */
        private boolean hasProgress = true;

        /** Its place in {@link #next}; {@link QueueEntry#NEVER} while it is not there. */
        private long nextMillis = QueueEntry.NEVER;

        private Group(@Nullable Tenant tenant, IdHeap rows, long serial) {
            this.tenant = tenant;
            this.rows = rows;
            this.serial = serial;
        }

        @Override
        public IdHeap rows() {
            return rows;
        }
    }

    private final int maxDueKeys;
    private final KeyRows<Group, byte[]> rows = new KeyRows<>();
    private final Map<@Nullable Tenant, Group> byTenant = new HashMap<>(0);

    /** The groups that have packed keys and may have a further due one, by the time at which their next delay ends. */
    private final TreeSet<Group> next = new TreeSet<>(
            Comparator.<Group>comparingLong(group -> group.nextMillis).thenComparingLong(group -> group.serial));

    private long lastSerial;
    private int postponed;
    private long rowBytes;

    PackedKeys(int maxDueKeys) {
        this.maxDueKeys = maxDueKeys;
    }

    // Any thread may call the next three methods, and the values may be slightly stale.

    int size() {
        return rows.size();
    }

    /** How many of its keys are postponed, and so not stuck. */
    int postponed() {
        return postponed;
    }

    long footprint() {
        return rowBytes + (long) byTenant.size() * GROUP_BYTES;
    }

    // Packing.

    /** Adds a key, whose state must not be used again. */
    void pack(KeyState state) {
        Group group = groupOf(state);
        byte[] bytes = KeyStateFormat.encode(state);
        group.outage = state.outage == null ? group.outage : state.outage;
        rows.add(state.id, group, state.dueMillis, bytes);
        count(state, bytes, 1);
        changed(group);
    }

    /** Removes a key, and returns its state; null if it is not packed. */
    @Nullable KeyState unpack(long id) {
        int row = rows.find(id);
        if (row == IdHeap.NONE) {
            return null;
        }
        KeyState state = copyOf(row);
        Group group = groupOf(row);
        count(state, rows.value(row), -1);
        rows.remove(row);
        changed(group);
        return state;
    }

    private void count(KeyState state, byte[] bytes, int sign) {
        postponed += state.isPostponed ? sign : 0;
        rowBytes += (long) sign * (KeyRows.ROW_BYTES + ((ARRAY_HEADER_BYTES + bytes.length + 7) & ~7));
    }

    // Reading. A change of a copy has no effect.

    /** A copy of a key's state; null if it is not packed. */
    @Nullable KeyState peek(long id) {
        int row = rows.find(id);
        return row == IdHeap.NONE ? null : copyOf(row);
    }

    /** Copies of all states. No key may be packed or unpacked while the stream is in use. */
    Stream<KeyState> copies() {
        return IntStream.range(0, rows.size()).mapToObj(this::copyOf);
    }

    /** The ids of the keys with this text. */
    LongStream idsOf(byte[] key) {
        return IntStream.range(0, rows.size())
                .filter(row -> KeyStateFormat.hasKey(rows.value(row), key))
                .mapToLong(rows::key);
    }

    private KeyState copyOf(int row) {
        Group group = groupOf(row);
        KeyState state = KeyStateFormat.decode(rows.key(row), rows.value(row), group.outage);
        state.tenant = group.tenant;
        state.dueMillis = group.rows.keyOf(row);
        return state;
    }

    // Delays.

    /** Ends a key's delay at this time at the latest, without unpacking it. Returns false if the key is not packed. */
    boolean shortenDelay(long id, long latestMillis) {
        int row = rows.find(id);
        if (row != IdHeap.NONE) {
            Group group = groupOf(row);
            group.rows.put(row, Math.min(latestMillis, group.rows.keyOf(row)));
            changed(group);
        }
        return row != IdHeap.NONE;
    }

    /** The same for the keys that pass a test, of one tenant or, with null, of all. */
    void shortenDelays(@Nullable Tenant tenant, long latestMillis, Predicate<KeyState> applies) {
        for (Group group : tenant == null
                ? List.copyOf(byTenant.values())
                : Stream.ofNullable(byTenant.get(tenant)).toList()) {
            for (int row : group.rows.ids()) {
                if (group.rows.keyOf(row) > latestMillis && applies.test(copyOf(row))) {
                    group.rows.put(row, latestMillis);
                }
            }
            changed(group);
        }
    }

    /** When the next packed key may become due; {@link QueueEntry#NEVER} if time alone lets none. */
    long nextDueMillis() {
        return next.isEmpty() ? QueueEntry.NEVER : next.first().nextMillis;
    }

    /** The id of that key, which must exist. */
    long nextId() {
        return rows.key(next.first().rows.first());
    }

    /** Whether a key's tenant has fewer due keys than its share. */
    boolean mayBecomeDue(KeyState state) {
        Group group = byTenant.get(state.tenant);
        return group == null || hasRoom(group);
    }

    private boolean hasRoom(Group group) {
        return group.dueKeys - group.extraKeys
                < Math.max(Math.min(MIN_DUE_KEYS, maxDueKeys), maxDueKeys / byTenant.size());
    }

    /**
     * Doubles the limit of each tenant whose due keys have not moved since the last call, although it may get deliveries. They
     * may all wait for one consumer that hangs, which must not delay the keys of the others. Returns whether there was one.
     */
    boolean widenStalled(Predicate<@Nullable Tenant> mayDeliver) {
        boolean hasWidened = false;
        for (Group group : List.copyOf(byTenant.values())) {
            boolean isWithheld = group.outage != null && group.outage.isProbing();
            if (!group.hasProgress
                    && !hasRoom(group)
                    && !group.rows.isEmpty()
                    && !isWithheld
                    && mayDeliver.test(group.tenant)) {
                group.extraKeys += group.dueKeys;
                hasWidened = true;
                changed(group);
            }
            group.hasProgress = false;
        }
        return hasWidened;
    }

    /** Sets whether a key that is not packed counts as due. */
    void setDue(KeyState state, boolean isDue) {
        if (state.isDue != isDue) {
            Group group = groupOf(state);
            state.isDue = isDue;
            group.dueKeys += isDue ? 1 : -1;
            group.hasProgress |= !isDue;
            group.extraKeys = isDue ? group.extraKeys : Math.min(group.extraKeys, group.dueKeys);
            changed(group);
        }
    }

    private Group groupOf(KeyState state) {
        return byTenant.computeIfAbsent(state.tenant, tenant -> new Group(tenant, rows.newHeap(), ++lastSerial));
    }

    private Group groupOf(int row) {
        return Objects.requireNonNull(rows.group(row));
    }

    private void changed(Group group) {
        long millis = hasRoom(group) ? group.rows.firstKey() : QueueEntry.NEVER;
        if (millis != group.nextMillis) {
            next.remove(group);
            group.nextMillis = millis;
            if (millis != QueueEntry.NEVER) {
                next.add(group);
            }
        }
        if (group.dueKeys == 0 && group.rows.isEmpty()) {
            byTenant.remove(group.tenant);
        }
    }
}
