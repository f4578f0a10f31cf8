package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.tenant.Tenant;
import java.util.function.Consumer;

/** What the {@link Outages} keep for a tenant while its keys fail or recover. */
final class TenantOutage implements OutageGate {
    final Tenant tenant;
    final long id;
    final Outage outage;

    /** What the queue's evidence knows of the tenant as a whole, since the tenant's outage began. */
    OutageEvidence.Marks marks = new OutageEvidence.Marks();

    // When it is next ticked, and whether the log has its beginning but not its end.
    long scheduledMillis = QueueEntry.NEVER;
    boolean isReported;

    /** @param noKeyFails is told when the tenant's last failing message has left */
    TenantOutage(Tenant tenant, long id, KeyTable keys, Outage queue, Consumer<Tenant> noKeyFails) {
        this.tenant = tenant;
        this.id = id;
        this.outage = new Outage(this, keys, queue, tenant, () -> noKeyFails.accept(tenant));
    }

    boolean isKnown() {
        return outage.sinceMillis() != QueueEntry.NEVER;
    }

    @Override
    public void setPausedForOutage(boolean on) {
        tenant.setStoppedForOutage(on);
    }

    @Override
    public void setAwaitsProbe(boolean on) {
        tenant.setAwaitsProbe(on);
    }

    @Override
    public void setPrefersNewest(boolean on) {
        tenant.setPrefersNewest(on);
    }
}
