package io.jumpmq.broker.queue.elastic.turns;

import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.stats.TenantFigures.Hold;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Keeps paused and limited tenants out of the members' way. A {@link Lane} is set aside when its turn comes while its tenant
 * may not deliver. The lanes return one by one for as long as the tenant may, so a limit costs little for each delivery,
 * however many lines the tenant has.
 */
public final class TenantRestraints {
    /** A tenant's backlog counts as lag again once no restraint has held it back for this time. */
    private static final long LASTING_MILLIS = 1_000;

    /** A tenant that has lately been held back. */
    private static final class Restrained {
        private final TenantShare tenant;
        private final long serial;
        private @Nullable Hold lastHold;
        private long lastMillis;
        private boolean isScheduled;
        private long opensAtMillis;

        Restrained(TenantShare tenant, long serial) {
            this.tenant = tenant;
            this.serial = serial;
        }
    }

    private final Map<TenantShare, Restrained> restrained = new LinkedHashMap<>(0);

    /** Those for which a message waits, by the time at which they may deliver again. */
    private final TreeSet<Restrained> scheduled = new TreeSet<>(
            Comparator.<Restrained>comparingLong(one -> one.opensAtMillis).thenComparingLong(one -> one.serial));

    private long lastSerial;
    private long reviewMillis = QueueEntry.NEVER;

    /** Notes that a tenant keeps a message from a consumer or a get. The queue's timer fires when that may end. */
    public void holdsBack(TenantShare tenant, long nowMillis) {
        Restrained own = restrain(tenant, nowMillis);
        if (!own.isScheduled) {
            schedule(own);
        }
    }

    /** Stops counting a tenant's backlog as lag if it is held back, even if no consumer has been offered its messages. */
    public void review(TenantShare tenant, long nowMillis) {
        if (isHeldBack(tenant, nowMillis)) {
            restrain(tenant, nowMillis);
        }
    }

    /** An outage holds a tenant back even while a probe may leave. A rate does so only if its intervals are long. */
    private static boolean isHeldBack(TenantShare tenant, long nowMillis) {
        return tenant.hasOutage() || tenant.opensAtMillis() > nowMillis + LASTING_MILLIS;
    }

    private Restrained restrain(TenantShare tenant, long nowMillis) {
        Restrained own = restrained.computeIfAbsent(tenant, added -> new Restrained(added, ++lastSerial));
        own.lastHold = tenant.restraint(nowMillis);
        own.lastMillis = nowMillis;
        if (!tenant.isRestrained()) {
            tenant.setRestrained(true);
            reviewMillis = Math.min(reviewMillis, nowMillis + LASTING_MILLIS);
        }
        return own;
    }

    /** Lets all lines of a lane wait, after its tenant has {@linkplain #holdsBack held back} this one. */
    public void setAside(RankedLine line) {
        Objects.requireNonNull(line.lane()).setAside();
    }

    /** Notes that a tenant may be able to deliver at another time. */
    public void changed(TenantShare tenant) {
        Restrained own = tenant.isRestrained() ? restrained.get(tenant) : null;
        if (own != null && own.isScheduled) {
            schedule(own);
        }
    }

    private void schedule(Restrained own) {
        scheduled.remove(own);
        own.isScheduled = true;
        own.opensAtMillis = own.tenant.opensAtMillis();
        scheduled.add(own);
    }

    public long nextDeadline() {
        return Math.min(reviewMillis, nextOpeningMillis());
    }

    private long nextOpeningMillis() {
        return scheduled.isEmpty() ? QueueEntry.NEVER : scheduled.first().opensAtMillis;
    }

    /** Offers the members one lane of a tenant that may deliver again. Returns its owner, or null if there is no such lane. */
    public @Nullable Owner releaseOne(long nowMillis) {
        while (nextOpeningMillis() <= nowMillis) {
            Restrained own = scheduled.first();
            own.tenant.opens();
            if (!own.tenant.isWaiting()) {
                scheduled.remove(own);
                own.isScheduled = false;
            } else if (own.tenant.opensAtMillis() <= nowMillis) {
                Lane lane = own.tenant.waiting().element();
                lane.release();
                return lane.owner();
            } else {
                schedule(restrain(own.tenant, nowMillis));
            }
        }
        return null;
    }

    /**
     * Why a tenant's messages wait; null if no restraint explains that. A rate holds a tenant back briefly after every
     * delivery, so it counts only if the tenant reaches it, or the wait is long.
     */
    public @Nullable Hold causeOfWait(TenantShare tenant, long nowMillis) {
        Hold hold = recentHold(tenant, nowMillis);
        boolean isBelowRate = !tenant.isAtRate(nowMillis) && tenant.opensAtMillis() < nowMillis + LASTING_MILLIS;
        return hold == Hold.RATE && isBelowRate ? null : hold;
    }

    /** What holds a tenant back now, or has done so within about the last second; null if nothing does. */
    private @Nullable Hold recentHold(TenantShare tenant, long nowMillis) {
        Hold now = tenant.restraint(nowMillis);
        if (now != null || tenant.hasOutage()) {
            return now == null ? Hold.OUTAGE : now; // In an outage, nothing holds it back while a probe may leave.
        }
        Restrained own = restrained.get(tenant);
        return own == null ? null : own.lastHold;
    }

    /** The tenants whose backlog is not lag. */
    Set<TenantShare> tenants() {
        return restrained.keySet();
    }

    /** Counts the backlogs as lag again that no restraint has held back lately. */
    public void review(long nowMillis) {
        if (reviewMillis > nowMillis) {
            return;
        }
        for (Iterator<Restrained> each = restrained.values().iterator(); each.hasNext(); ) {
            Restrained own = each.next();
            if (nowMillis - own.lastMillis >= LASTING_MILLIS
                    && !own.tenant.isWaiting()
                    && (own.tenant.ready() == 0
                            || (!own.tenant.hasOutage() && own.tenant.opensAtMillis() <= nowMillis))) {
                own.tenant.setRestrained(false);
                scheduled.remove(own);
                each.remove();
            }
        }
        reviewMillis = restrained.isEmpty() ? QueueEntry.NEVER : nowMillis + LASTING_MILLIS;
    }
}
