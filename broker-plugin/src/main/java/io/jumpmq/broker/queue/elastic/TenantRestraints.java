package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.stats.TenantFigures.Hold;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;

/**
 * Keeps the lines of paused and limited tenants out of the members' way. A line is set aside when its turn comes while its
 * tenant may not deliver. The lines return one by one for as long as the tenant may, so a rate costs little for each
 * delivery, however many lines the tenant has.
 */
final class TenantRestraints {
    /** A tenant's backlog counts as lag again once no restraint has held it back for this time. */
    private static final long LASTING_MILLIS = 1_000;

    private final Buckets buckets;

    /** The tenants that have been held back, by the time at which they may deliver again. */
    private final TreeSet<TenantBacklog> scheduled =
            new TreeSet<>(Comparator.<TenantBacklog>comparingLong(tenant -> tenant.scheduledMillis)
                    .thenComparingLong(tenant -> tenant.serial));

    /** The tenants whose backlog is not lag. */
    private final Set<TenantBacklog> restrained = new LinkedHashSet<>();

    TenantRestraints(Buckets buckets) {
        this.buckets = buckets;
    }

    /** Whether a tenant's message may leave now. If not, the queue's timer fires when it may. */
    boolean allows(TenantBacklog tenant, long nowMillis) {
        Hold restraint = tenant.restraint(nowMillis);
        if (restraint != null) {
            tenant.lastRestraint = restraint;
            tenant.lastRestraintMillis = nowMillis;
            if (!tenant.isScheduled) {
                schedule(tenant);
            }
            if (!tenant.isRestrained) {
                setRestrained(tenant, true);
            }
        }
        return restraint == null;
    }

    /**
     * Whether a line whose turn has come may deliver now. It must not pass its tenant's waiting lines, because a key with
     * a backlog would otherwise take every delivery that the tenant's limit allows.
     */
    boolean allowsLine(SharedLine line, long nowMillis) {
        TenantBacklog tenant = Objects.requireNonNull(line.tenant);
        return allows(tenant, nowMillis) && (line.isReleased || tenant.waiting.isEmpty());
    }

    /** Puts a line that may not deliver now behind its tenant's waiting lines. */
    void setAside(SharedLine line) {
        line.awaitsTenant = true;
        Objects.requireNonNull(line.tenant).waiting.add(line);
        buckets.place(line);
    }

    void schedule(TenantBacklog tenant) {
        scheduled.remove(tenant);
        tenant.isScheduled = true;
        tenant.scheduledMillis = tenant.opensAtMillis();
        scheduled.add(tenant);
    }

    long nextDeadline() {
        return scheduled.isEmpty() ? QueueEntry.NEVER : scheduled.first().scheduledMillis;
    }

    /** Offers the members one line of a tenant that may deliver again. Returns false if there is none. */
    boolean releaseOne(long nowMillis) {
        while (nextDeadline() <= nowMillis) {
            TenantBacklog tenant = scheduled.first();
            if (tenant.waiting.isEmpty()) {
                scheduled.remove(tenant);
                tenant.isScheduled = false;
            } else if (allows(tenant, nowMillis)) {
                SharedLine line = tenant.prefersNewest
                        ? Collections.max(tenant.waiting, Comparator.comparingLong(Buckets::newestIn))
                        : tenant.waiting.iterator().next();
                tenant.prefersNewest = false;
                line.release();
                buckets.place(line);
                return true;
            } else {
                schedule(tenant);
            }
        }
        return false;
    }

    /** Whether {@link #review} has tenants to look at. */
    boolean hasRestrained() {
        return !restrained.isEmpty();
    }

    /** Counts the backlogs as lag again that no restraint has held back lately. To be called about once a second. */
    void review(long nowMillis) {
        for (TenantBacklog tenant : List.copyOf(restrained)) {
            if (tenant.ready() == 0
                    || (tenant.restraint(nowMillis) == null
                            && nowMillis - tenant.lastRestraintMillis >= LASTING_MILLIS)) {
                setRestrained(tenant, false);
            }
        }
    }

    private void setRestrained(TenantBacklog tenant, boolean on) {
        tenant.isRestrained = on;
        if (on) {
            restrained.add(tenant);
        } else {
            restrained.remove(tenant);
        }
        List.copyOf(tenant.lines.values()).forEach(buckets::place);
    }
}
