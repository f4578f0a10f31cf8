package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.queue.backlog.Backlog;
import io.jumpmq.broker.queue.backlog.QueueOutput;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.tenant.Tenant;
import io.jumpmq.metrics.QueueEvent;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The outages of a queue with tenants. Each outcome counts twice: for its {@link TenantOutage}, and for this outage of the
 * whole queue, in which several different tenants fail and none succeeds. The failures of a tenant with an outage of its
 * own do not begin the queue's. The tenants take turns at the queue's probes.
 */
final class TenantOutages extends Outage {
    /** About the memory of a tenant's outage with its evidence. */
    private static final int TENANT_BYTES = 900;

    private final Backlog ready;
    private final QueueOutput output;

    /** The tenants that fail or recover, in the order of their turns at the queue's probes. */
    private final Map<Tenant, TenantOutage> byTenant = new LinkedHashMap<>(0);

    private final TreeSet<TenantOutage> scheduled = new TreeSet<>(
            Comparator.<TenantOutage>comparingLong(own -> own.scheduledMillis).thenComparingLong(own -> own.id));

    private long lastId;

    TenantOutages(OutageGate gate, KeyTable keys, Backlog ready, QueueOutput output) {
        super(gate, keys);
        this.ready = ready;
        this.output = output;
    }

    @Override
    void setEnabled(boolean enabled) {
        super.setEnabled(enabled);
        for (TenantOutage own : List.copyOf(byTenant.values())) {
            own.setEnabled(enabled);
            changed(own);
        }
    }

    /** Passes an event on to the outage of a message's tenant, if that has one. */
    private void forward(QueueEntry entry, Consumer<TenantOutage> event) {
        TenantOutage own = byTenant.isEmpty() ? null : byTenant.get(ready.tenantOf(entry));
        if (own != null) {
            event.accept(own);
            changed(own);
        }
    }

    private TenantOutage create(Tenant tenant) {
        TenantOutage own = new TenantOutage(new TenantOutage.Gate(tenant), ++lastId, this);
        own.setEnabled(isEnabled());
        return own;
    }

    /** Follows each change of a tenant's outage: sets its timer or forgets it, and reports its end. */
    void changed(TenantOutage own) {
        boolean isOver = own.isOver();
        long dueMillis = isOver ? QueueEntry.NEVER : own.nextDueMillis();
        if (dueMillis != own.scheduledMillis) {
            scheduled.remove(own);
            own.scheduledMillis = dueMillis;
            if (dueMillis != QueueEntry.NEVER) {
                scheduled.add(own);
            }
        }
        if (isOver) {
            byTenant.remove(own.tenant);
        }
        own.tenant.setHasOutage(own.isOn() && !isOver);
        // An outage that returns during the recovery counts as the same one.
        if (own.isReported && (isOver || (!isKnown(own) && !own.isRecovering()))) {
            own.isReported = false;
            output.report(new QueueEvent.TenantOutage(own.tenant.name(), true));
        }
    }

    private static boolean isKnown(Outage outage) {
        return outage.sinceMillis() != QueueEntry.NEVER;
    }

    // Deliveries and their outcomes.

    @Override
    Excuse failed(KeyState key, QueueEntry entry, boolean isGet, boolean isLast, long nowMillis) {
        TenantOutage own = byTenant.computeIfAbsent(Objects.requireNonNull(ready.tenantOf(entry)), this::create);
        Excuse ofQueue = isKnown(this) || !isKnown(own) || isGet
                ? judge(own.nameHash, key, entry, isGet, isLast, nowMillis)
                : Excuse.NONE;
        Excuse ofTenant = own.failed(key, entry, isGet, isLast, nowMillis);
        if (isKnown(own) && !isKnown(this)) {
            evidence.ofConsumers.exclude(own.nameHash);
            if (!own.isReported) {
                own.isReported = true;
                output.report(new QueueEvent.TenantOutage(own.tenant.name(), false));
            }
        }
        changed(own);
        return ofQueue.compareTo(ofTenant) > 0 ? ofQueue : ofTenant;
    }

    @Override
    void delivered(QueueEntry entry, boolean noAck, long nowMillis) {
        super.delivered(entry, noAck, nowMillis);
        forward(entry, own -> own.delivered(entry, noAck, nowMillis));
    }

    @Override
    void succeeded(@Nullable KeyState key, QueueEntry entry, long nowMillis) {
        super.succeeded(key, entry, nowMillis);
        forward(entry, own -> own.succeeded(key, entry, nowMillis));
    }

    @Override
    void fetched(@Nullable KeyState key, QueueEntry entry, long nowMillis) {
        super.fetched(key, entry, nowMillis);
        forward(entry, own -> own.fetched(key, entry, nowMillis));
    }

    @Override
    void rejected(QueueEntry entry, long nowMillis) {
        super.rejected(entry, nowMillis);
        forward(entry, own -> own.rejected(entry, nowMillis));
    }

    // Retries.

    @Override
    boolean releaseProbe() {
        for (int left = byTenant.size(); left > 0; left--) {
            TenantOutage next = byTenant.values().iterator().next();
            byTenant.remove(next.tenant);
            byTenant.put(next.tenant, next);
            if (next.takeTurn()) {
                return true;
            }
        }
        return false;
    }

    @Override
    void releaseWithheld() {
        byTenant.values().forEach(TenantOutage::queueRecovers);
    }

    // Timers.

    @Override
    long nextDueMillis() {
        return Math.min(
                super.nextDueMillis(), scheduled.isEmpty() ? QueueEntry.NEVER : scheduled.first().scheduledMillis);
    }

    @Override
    void tick(long nowMillis) {
        super.tick(nowMillis);
        while (!scheduled.isEmpty() && scheduled.first().scheduledMillis <= nowMillis) {
            TenantOutage own = scheduled.first();
            own.tick(nowMillis);
            changed(own);
        }
    }

    @Override
    void close() {
        byTenant.clear();
        scheduled.clear();
        super.close();
    }

    @Override
    long footprint() {
        return (long) byTenant.size() * TENANT_BYTES;
    }
}
