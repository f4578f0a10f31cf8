package io.jumpmq.broker.queue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.queue.backlog.Backlog;
import io.jumpmq.broker.queue.delivery.DeliveryControl;
import io.jumpmq.broker.queue.limit.BackOff;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.log.StateRecords;
import io.jumpmq.broker.queue.log.StateSlot;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.broker.queue.tenant.Tenant;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The back-offs of a queue and its tenants, until their rises have ended. Each is one state record: the end of the wait
 * in 8 bytes, a byte that is 1 for a tenant, and the tenant's name.
 */
final class BackOffs {
    /** The key of the whole queue's back-off. A tenant's key is its name after {@link #TENANT}. */
    private static final String QUEUE = "\0";

    private static final String TENANT = "\1";

    private record Saved(String key, BackOff backOff, long endMillis, long position) {}

    private final StateRecords records;
    private final DeliveryControl control;
    private final Supplier<Backlog> backlog;
    private final Map<String, Saved> byKey = new HashMap<>(0);
    private final TreeSet<Saved> byEnd =
            new TreeSet<>(Comparator.comparingLong(Saved::endMillis).thenComparing(Saved::key));

    /** @param backlog supplies the current one, which a change of the queue's key or tenant replaces */
    BackOffs(StateRecords records, DeliveryControl control, Supplier<Backlog> backlog) {
        this.records = records;
        this.control = control;
        this.backlog = backlog;
    }

    /** Begins or extends a tenant's back-off, or without a tenant that of the queue. */
    void add(@Nullable Tenant tenant, long untilMillis, long nowMillis) {
        String key = tenant == null ? QUEUE : TENANT + tenant.name();
        Saved old = byKey.get(key);
        BackOff backOff = old == null ? new BackOff(untilMillis) : old.backOff;
        backOff.extend(untilMillis, nowMillis);
        if (old == null || old.endMillis != endOf(backOff)) {
            save(key, backOff);
        }
    }

    /** Ends a tenant's wait, if it has a back-off. */
    void end(String tenant, long nowMillis) {
        Saved saved = byKey.get(TENANT + tenant);
        if (saved != null) {
            end(saved, nowMillis);
        }
    }

    void endAll(long nowMillis) {
        List.copyOf(byEnd).forEach(saved -> end(saved, nowMillis));
    }

    private void end(Saved saved, long nowMillis) {
        saved.backOff.end(nowMillis);
        save(saved.key, saved.backOff);
    }

    private void save(String key, BackOff backOff) {
        Saved old = byKey.get(key);
        byte[] name = key.getBytes(UTF_8);
        byte[] value = ByteBuffer.allocate(Long.BYTES + name.length)
                .putLong(backOff.untilMillis())
                .put(name)
                .array();
        List<Long> replaced = old == null ? List.of() : List.of(old.position);
        put(key, backOff, records.append(StateSlot.BACK_OFFS, value, records.isDurable(), replaced));
        apply(key, backOff);
    }

    private @Nullable Saved put(String key, BackOff backOff, long position) {
        Saved saved = new Saved(key, backOff, endOf(backOff), position);
        Saved old = byKey.put(key, saved);
        if (old != null) {
            byEnd.remove(old);
        }
        byEnd.add(saved);
        return old;
    }

    private static long endOf(BackOff backOff) {
        return backOff.untilMillis() + BackOff.MAX_RISE_MILLIS;
    }

    private void apply(String key, @Nullable BackOff backOff) {
        if (key.equals(QUEUE)) {
            control.setBackOff(backOff);
        } else {
            backlog.get().setBackOff(key.substring(TENANT.length()), backOff);
        }
    }

    /** Reads a record that the log had when the queue started. Records are passed in the order of their positions. */
    void recovered(LogListener.Stored record) {
        byte[] value = record.message().body();
        String key = new String(value, Long.BYTES, value.length - Long.BYTES, UTF_8);
        Saved replaced = put(key, new BackOff(ByteBuffer.wrap(value).getLong()), record.position());
        if (replaced != null) {
            records.delete(replaced.position);
        }
    }

    /** Applies all back-offs to a backlog that has just recovered, or has replaced another. */
    void restore() {
        byEnd.forEach(saved -> apply(saved.key, saved.backOff));
    }

    /** Moves the inherited back-offs after a step of the system clock. Their records stay as they are. */
    void followClock(long stepMillis) {
        for (Saved saved : List.copyOf(byEnd)) {
            if (records.times().isInherited(saved.position)) {
                BackOff moved = new BackOff(saved.backOff.untilMillis() - stepMillis);
                put(saved.key, moved, saved.position);
                apply(saved.key, moved);
            }
        }
    }

    /** Whether the queue or a tenant still gets no deliveries at all. */
    boolean isAnyWaiting(long nowMillis) {
        return !byEnd.isEmpty() && byEnd.last().backOff.untilMillis() > nowMillis;
    }

    long nextDeadline() {
        return byEnd.isEmpty() ? QueueEntry.NEVER : byEnd.first().endMillis;
    }

    void tick(long nowMillis) {
        while (nextDeadline() <= nowMillis) {
            Saved ended = Objects.requireNonNull(byEnd.pollFirst());
            byKey.remove(ended.key);
            records.delete(ended.position);
            apply(ended.key, null);
        }
    }

    /** Forgets the back-offs without changing the log, because the queue is deleted or stops on this node. */
    void close() {
        byKey.clear();
        byEnd.clear();
    }
}
