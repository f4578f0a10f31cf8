package io.jumpmq.broker.queue.elastic.diagnosis;

import io.jumpmq.broker.queue.elastic.balancing.ArrivalTimes;
import io.jumpmq.broker.queue.elastic.balancing.FailingMembers;
import io.jumpmq.broker.queue.elastic.lines.TenantBacklog;
import io.jumpmq.broker.queue.elastic.members.FailureShare;
import io.jumpmq.broker.queue.elastic.turns.TenantRestraints;
import io.jumpmq.broker.queue.stats.TenantFigures;
import io.jumpmq.broker.queue.stats.TenantFigures.Backlog;
import io.jumpmq.broker.queue.stats.TenantListing;
import io.jumpmq.broker.queue.tenant.Tenants;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Counts and lists an elastic queue's tenants for operators. Each call on the queue's loop visits all tenants. */
public final class TenantSurvey {
    // A flood is a backlog of at least so many messages, and so many times the average of the other tenants.
    private static final int FLOOD_MESSAGES = 100;
    private static final int FLOOD_FACTOR = 10;

    /** Another tenant waits for the one that has most handlers if its message is this old. */
    private static final long WAITING_MILLIS = 3_000;

    private static final Comparator<TenantBacklog> BY_BACKLOG = Comparator.comparingInt(TenantBacklog::ready)
            .thenComparingInt(TenantBacklog::unsettled)
            .thenComparing(TenantBacklog::name, Comparator.reverseOrder());

    private final Tenants<TenantBacklog> tenants;
    private final TenantRestraints restraints;
    private final ArrivalTimes arrivals;
    private volatile TenantFigures figures = TenantFigures.NONE;

    public TenantSurvey(Tenants<TenantBacklog> tenants, TenantRestraints restraints, ArrivalTimes arrivals) {
        this.restraints = restraints;
        this.tenants = tenants;
        this.arrivals = arrivals;
    }

    /** The result of the last {@link #refresh}. Any thread may call it. */
    public TenantFigures figures() {
        return figures;
    }

    public void refresh(long nowMillis) {
        int total = 0;
        int heldBack = 0;
        long allReady = 0;
        TenantBacklog limited = null;
        TenantBacklog largest = null;
        TenantBacklog failing = null;
        long allFailures = 0;
        for (TenantBacklog tenant : tenants.all()) {
            total += tenant.isIdle() ? 0 : 1;
            allFailures += tenant.recentFailures(nowMillis);
            failing = failing == null || tenant.recentFailures(nowMillis) > failing.recentFailures(nowMillis)
                    ? tenant
                    : failing;
            if (holdOf(tenant, nowMillis) == null) {
                allReady += tenant.ready();
                largest = larger(largest, tenant);
            } else {
                heldBack++;
                limited = larger(limited, tenant);
            }
        }
        figures = new TenantFigures(
                total,
                heldBack,
                limited == null ? null : describe(limited, nowMillis),
                failing != null && failsMost(failing, allFailures, nowMillis) ? describe(failing, nowMillis) : null,
                largest != null && floods(largest.ready(), allReady) ? describe(largest, nowMillis) : null,
                occupation(nowMillis));
    }

    private TenantFigures.@Nullable Occupation occupation(long nowMillis) {
        int unsettled =
                tenants.all().stream().mapToInt(TenantBacklog::unsettled).sum();
        return tenants.all().stream()
                .filter(tenant -> tenant.unsettled() > 1 && 2L * tenant.unsettled() > unsettled)
                .filter(tenant -> tenants.all().stream().anyMatch(other -> other != tenant && waits(other, nowMillis)))
                .map(tenant -> new TenantFigures.Occupation(describe(tenant, nowMillis), unsettled))
                .findFirst()
                .orElse(null);
    }

    private boolean waits(TenantBacklog tenant, long nowMillis) {
        return !tenant.isRestrained()
                && arrivals.ageMillis(tenant.oldestUnparkedPosition(), nowMillis) >= WAITING_MILLIS;
    }

    /** A few bad messages do not count, because a limit would not help them. A tenant's outage has its own report. */
    private static boolean failsMost(TenantBacklog tenant, long allFailures, long nowMillis) {
        int failures = tenant.recentFailures(nowMillis);
        return failures >= FailingMembers.MANY_FAILURES
                && 2L * failures > allFailures
                && tenant.failuresPerSecond(nowMillis) >= FailureShare.HIGH * tenant.deliveriesPerSecond(nowMillis)
                && !tenant.hasOutage();
    }

    private static TenantBacklog larger(@Nullable TenantBacklog best, TenantBacklog other) {
        return best == null || other.ready() > best.ready() ? other : best;
    }

    /** Idle tenants count, because the small tenants beside a flood are served at once. Backlogs that are held back do not. */
    private boolean floods(long backlog, long allReady) {
        int others = tenants.all().size() - 1;
        return backlog >= FLOOD_MESSAGES && others > 0 && backlog * others >= FLOOD_FACTOR * (allReady - backlog);
    }

    /** Lists up to {@code count} tenants with messages, and those that are named. */
    public TenantListing list(int count, Collection<String> named, long nowMillis) {
        refresh(nowMillis);
        Set<TenantBacklog> listed = new LinkedHashSet<>(count == 0 ? List.of() : largest(count));
        named.stream().map(tenants::find).filter(Objects::nonNull).forEach(listed::add);
        return new TenantListing(
                figures, listed.stream().map(one -> describe(one, nowMillis)).toList());
    }

    private List<TenantBacklog> largest(int count) {
        PriorityQueue<TenantBacklog> largest = new PriorityQueue<>(BY_BACKLOG);
        for (TenantBacklog tenant : tenants.all()) {
            if (largest.size() < count && !tenant.isIdle()) {
                largest.add(tenant);
            } else if (!largest.isEmpty() && BY_BACKLOG.compare(tenant, largest.element()) > 0) {
                largest.remove();
                largest.add(tenant);
            }
        }
        return largest.stream().sorted(BY_BACKLOG.reversed()).toList();
    }

    private Backlog describe(TenantBacklog tenant, long nowMillis) {
        return new Backlog(
                tenant.name(),
                tenant.ready(),
                tenant.unsettled(),
                arrivals.ageMillis(tenant.oldestPosition(), nowMillis),
                tenant.deliveriesPerSecond(nowMillis),
                tenant.failuresPerSecond(nowMillis),
                tenant.backOffMillis(nowMillis),
                holdOf(tenant, nowMillis));
    }

    private TenantFigures.@Nullable Hold holdOf(TenantBacklog tenant, long nowMillis) {
        return tenant.ready() == 0 ? null : restraints.causeOfWait(tenant, nowMillis);
    }
}
