package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.queue.backlog.Backlog;
import io.jumpmq.broker.queue.backlog.QueueOutput;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.retry.Outage.Excuse;
import io.jumpmq.broker.queue.retry.OutageEvidence.Marks;
import io.jumpmq.broker.queue.tenant.Tenant;
import io.jumpmq.metrics.QueueEvent;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Passes each delivery and outcome to the {@link Outage} of the whole queue, and to that of the message's tenant. */
final class Outages {
    /** The most that one tenant spends of the queue's budget. So a few tenants that fail cannot stop the others. */
    private static final int TENANTS_SHARE = FailureBudget.SIZE / OutageEvidence.MIN_KEYS;

    /** About the memory of a tenant's outage with its evidence. */
    private static final int TENANT_BYTES = 900;

    private final KeyTable keys;
    private final Backlog ready;
    private final QueueOutput output;
    private final Outage queue;

    /** The tenants that fail or recover. */
    private final Map<Tenant, TenantOutage> byTenant = new LinkedHashMap<>(0);

    private final TreeSet<TenantOutage> scheduled = new TreeSet<>(
            Comparator.<TenantOutage>comparingLong(own -> own.scheduledMillis).thenComparingLong(own -> own.id));

    private long lastId;

    Outages(OutageGate gate, KeyTable keys, Backlog ready, QueueOutput output) {
        this.keys = keys;
        this.ready = ready;
        this.output = output;
        this.queue = new Outage(gate, keys);
    }

    Outage ofQueue() {
        return queue;
    }

    void setEnabled(boolean enabled) {
        queue.setEnabled(enabled);
        for (TenantOutage own : List.copyOf(byTenant.values())) {
            own.outage.setEnabled(enabled);
            changed(own);
        }
    }

    // Tenants.

    private @Nullable TenantOutage find(QueueEntry entry) {
        return byTenant.isEmpty() ? null : byTenant.get(ready.tenantOf(entry));
    }

    private TenantOutage create(Tenant tenant) {
        return new TenantOutage(tenant, ++lastId, keys, queue, this::noKeyFails);
    }

    private void noKeyFails(Tenant tenant) {
        TenantOutage own = byTenant.get(tenant);
        if (own != null) {
            changed(own);
        }
    }

    /** Follows each change of a tenant's outage: sets its timer or forgets it, and reports its beginning and its end. */
    private void changed(TenantOutage own) {
        long dueMillis = own.outage.nextDueMillis();
        if (dueMillis != own.scheduledMillis) {
            scheduled.remove(own);
            own.scheduledMillis = dueMillis;
            if (dueMillis != QueueEntry.NEVER) {
                scheduled.add(own);
            }
        }
        if (own.outage.isOver()) {
            byTenant.remove(own.tenant);
            own.outage.close();
        }
        own.tenant.setHasOutage(own.outage.isOn());
        // An outage that returns during the recovery counts as the same one.
        boolean lasts = own.isKnown() || (own.isReported && own.outage.isRecovering());
        if (lasts != own.isReported) {
            own.isReported = lasts;
            output.report(new QueueEvent.TenantOutage(own.tenant.name(), !lasts));
        }
    }

    // Deliveries and their outcomes.

    void delivered(QueueEntry entry, boolean noAck, long nowMillis) {
        queue.delivered(noAck, nowMillis);
        TenantOutage own = find(entry);
        if (own != null) {
            own.outage.delivered(noAck, nowMillis);
            changed(own);
        }
    }

    /**
     * Counts a failed attempt, and returns whether an outage excuses it.
     *
     * @param isLast whether the message is given up unless the attempt is excused
     * @param isOverdue see {@link Outage.Failure}
     */
    Excuse failed(KeyState key, QueueEntry entry, boolean isGet, boolean isLast, boolean isOverdue, long nowMillis) {
        Outage.Failure failure =
                new Outage.Failure(key.id, isGet, isLast, isOverdue, deliveredMillis(entry, nowMillis), nowMillis);
        Tenant tenant = ready.tenantOf(entry);
        TenantOutage own = tenant == null ? null : byTenant.computeIfAbsent(tenant, this::create);
        boolean isFirstAttempt = key.outage == null && !isGet;
        key.setOutage(own == null ? queue : own.outage);
        if (isFirstAttempt && (own == null || own.outage.budget().spent() < TENANTS_SHARE)) {
            queue.spend();
        }
        boolean ownKeysWait = ready.hasOtherKeys(entry);
        if (own == null) {
            return queue.failed(failure, key.queueMarks(), ownKeysWait);
        } else if (isFirstAttempt) {
            own.outage.spend();
        }
        // A tenant whose outage lasts while others succeed is known to be bad, as a key would be.
        own.marks = own.isKnown() ? own.marks : new Marks();
        Excuse ofQueue = queue.failed(
                failure, own.isKnown() ? own.marks : key.queueMarks(), ownKeysWait || ready.hasOtherTenants(entry));
        Excuse ofTenant = own.outage.failed(failure, key.tenantMarks(), ownKeysWait);
        changed(own);
        return ofQueue.compareTo(ofTenant) > 0 ? ofQueue : ofTenant;
    }

    /** Notes that a consumer has rejected a delivery without requeue, or has gone away with it. */
    void unsuccessful(QueueEntry entry, long nowMillis) {
        queue.unsuccessful(deliveredMillis(entry, nowMillis), nowMillis);
        TenantOutage own = find(entry);
        if (own != null) {
            own.outage.unsuccessful(deliveredMillis(entry, nowMillis), nowMillis);
            changed(own);
        }
    }

    /** Notes that a worker has postponed a delivery of this key, or has backed off. */
    void postponed(KeyState key, QueueEntry entry, long nowMillis) {
        queue.postponed(key, deliveredMillis(entry, nowMillis), nowMillis);
        TenantOutage own = find(entry);
        if (own != null) {
            own.outage.postponed(key, deliveredMillis(entry, nowMillis), nowMillis);
            changed(own);
        }
    }

    /**
     * Notes an acknowledgement, and returns whether it has ended an outage.
     *
     * @param key null unless the message has failed before
     * @param isProcessed false if a get or a shovel has taken the message
     */
    boolean acknowledged(@Nullable KeyState key, QueueEntry entry, boolean isProcessed, long nowMillis) {
        long deliveredMillis = deliveredMillis(entry, nowMillis);
        TenantOutage own = find(entry);
        boolean hadOutage = hasOutage(own);
        Marks ofQueue = key == null ? null : key.queueMarks();
        if (isProcessed) {
            queue.succeeded(ofQueue, own != null || ready.tenantOf(entry) == null, deliveredMillis, nowMillis);
        } else {
            queue.fetched(ofQueue, deliveredMillis, nowMillis);
        }
        if (own != null) {
            Marks ofTenant = key == null ? null : key.tenantMarks();
            if (isProcessed) {
                own.outage.succeeded(ofTenant, true, deliveredMillis, nowMillis);
            } else {
                own.outage.fetched(ofTenant, deliveredMillis, nowMillis);
            }
            changed(own);
        }
        return hadOutage && !hasOutage(own);
    }

    /** Notes that the {@link Lookahead} has chosen the message that was just {@link #acknowledged}. */
    void disprove(QueueEntry entry) {
        queue.disprove();
        TenantOutage own = find(entry);
        if (own != null) {
            own.outage.disprove();
        }
    }

    /** The outage that holds back a failing key: the whole queue's if there is one. */
    Outage of(KeyState key) {
        return queue.isOn() || key.outage == null ? queue : key.outage;
    }

    private boolean hasOutage(@Nullable TenantOutage own) {
        return queue.isOn() || (own != null && own.outage.isOn());
    }

    private static long deliveredMillis(QueueEntry entry, long nowMillis) {
        return nowMillis - entry.unsettledMillis(nowMillis);
    }

    // Timers.

    long nextDueMillis() {
        return Math.min(
                queue.nextDueMillis(), scheduled.isEmpty() ? QueueEntry.NEVER : scheduled.first().scheduledMillis);
    }

    void tick(long nowMillis) {
        queue.tick(nowMillis);
        while (!scheduled.isEmpty() && scheduled.first().scheduledMillis <= nowMillis) {
            TenantOutage own = scheduled.first();
            own.outage.tick(nowMillis);
            changed(own);
        }
    }

    /** Called when the queue stops. Its keys are not released. */
    void close() {
        byTenant.clear();
        scheduled.clear();
        queue.close();
    }

    /** Any thread may call it. */
    long footprint() {
        return (long) byTenant.size() * TENANT_BYTES;
    }
}
