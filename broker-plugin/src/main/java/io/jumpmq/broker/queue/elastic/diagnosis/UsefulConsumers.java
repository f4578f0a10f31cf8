package io.jumpmq.broker.queue.elastic.diagnosis;

import io.jumpmq.broker.queue.elastic.balancing.LagMeter;
import io.jumpmq.broker.queue.elastic.lines.TenantBacklog;
import io.jumpmq.broker.queue.settings.DeliveryLimits;
import io.jumpmq.broker.queue.settings.Rate;
import io.jumpmq.broker.queue.stats.TenantFigures;
import io.jumpmq.broker.queue.stats.Verdict;
import io.jumpmq.broker.queue.stats.Verdict.Kind;
import java.util.Collection;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lowers the number of needed consumers to what the limits of the queue and its tenants let work. A limit that has been
 * reached already keeps its backlog from counting as lag, so this matters while too few consumers cannot reach it.
 */
public final class UsefulConsumers {
    private final Collection<TenantBacklog> tenants;
    private final Supplier<TenantFigures> figures;
    private DeliveryLimits limits = DeliveryLimits.NONE;

    /** @param tenants a view of the queue's tenants; empty if it has none */
    public UsefulConsumers(Collection<TenantBacklog> tenants, Supplier<TenantFigures> figures) {
        this.tenants = tenants;
        this.figures = figures;
    }

    public void adopt(DeliveryLimits next) {
        limits = next;
    }

    /** Never lowers the number below that of the present consumers. */
    public Verdict applyTo(Verdict verdict, LagMeter.Round round) {
        int members = round.members().size();
        int needed = verdict.neededConsumers();
        if (needed <= Math.max(1, members)) {
            return verdict;
        }
        TenantFigures.Backlog failing = figures.get().failing();
        double perConsumer = Diagnosis.UTILISATION * round.capacity();
        double most = Math.min(allowedBy(limits, perConsumer), allowedByTenants(needed, members, perConsumer, failing));
        int useful = (int) Math.max(members, Math.min(needed, Math.ceil(most)));
        if (useful > members || verdict.kind() != Kind.NEEDS_CONSUMERS) {
            return verdict.withNeededConsumers(useful);
        }
        return Verdict.forWholeQueue(failing == null ? Kind.LIMITED : Kind.STUCK_KEYS, useful, verdict.lag());
    }

    /**
     * The tenants without limits keep the present consumers, or their share of the needed ones. More consumers would only
     * fail more of a failing tenant's messages.
     */
    private double allowedByTenants(
            int needed, int members, double perConsumer, TenantFigures.@Nullable Backlog failing) {
        double ofLimited = 0;
        long all = 0;
        long unlimited = 0;
        for (TenantBacklog tenant : tenants) {
            if (tenant.ready() > 0 && !tenant.isRestrained()) {
                boolean fails = failing != null && failing.tenant().equals(tenant.name());
                double allowed = fails ? 0 : allowedBy(tenant.rules().limits(), perConsumer);
                all += tenant.ready();
                unlimited += Double.isInfinite(allowed) ? tenant.ready() : 0;
                ofLimited += Double.isInfinite(allowed) ? 0 : allowed;
            }
        }
        if (unlimited == all) {
            return failing == null || all > 0 ? needed : members;
        }
        return ofLimited + (unlimited == 0 ? 0 : Math.max(members, (double) needed * unlimited / all));
    }

    private static double allowedBy(DeliveryLimits limits, double perConsumer) {
        Rate rate = limits.rate();
        return Math.min(
                limits.maxUnacked() == DeliveryLimits.UNLIMITED ? Double.POSITIVE_INFINITY : limits.maxUnacked(),
                rate == null ? Double.POSITIVE_INFINITY : 1_000.0 * rate.count() / rate.periodMillis() / perConsumer);
    }
}
