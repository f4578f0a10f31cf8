package io.jumpmq.stats.tenant;

import static io.jumpmq.stats.tenant.TenantSimulation.ALL;
import static io.jumpmq.stats.tenant.TenantSimulation.TENANTS;

import io.jumpmq.broker.catalog.TenantOverride;
import io.jumpmq.stats.simulation.Figures;
import java.util.Map;

/** Measures how much of the consumers' time tenants with a backlog get. */
final class Shares {
    private static final int KEYS = 10_000;

    private Shares() {}

    /** Three tenants with the weights 1, 1 and 2. The third publishes last. */
    static void byWeight(TenantFleet fleet, long seed, Figures figures) {
        int messages = fleet.handlers() == 1 ? 3_000 : 10_000;
        TenantSimulation run = new TenantSimulation(fleet, seed, TENANTS)
                .override(new TenantOverride("c", TenantOverride.Rule.WEIGHT, "2"))
                .flood("a", messages, KEYS)
                .flood("b", messages, KEYS)
                .flood("c", 2 * messages, KEYS);
        double start = run.runUntilLeft("c", 2 * messages * 4 / 5);
        double end = run.runUntilLeft("c", 2 * messages / 4);
        run.finish();
        double error = 0;
        for (String tenant : new String[] {"a", "b", "c"}) {
            double share =
                    run.ledger.busyHandlers(tenant::equals, start, end) / run.ledger.busyHandlers(ALL, start, end);
            figures.note(tenant, share);
            error = Math.max(error, Math.abs(share / (tenant.equals("c") ? 0.5 : 0.25) - 1));
        }
        figures.atMost("largest relative error", error, 0.1);
        figures.atLeast("capacity in use", run.utilisation(start, end), 0.9);
    }

    /** Two tenants with 500 keys each, of which one has messages that take ten times as long. */
    static void byTime(TenantFleet fleet, long seed, Figures figures) {
        TenantSimulation run = new TenantSimulation(fleet, seed, TENANTS)
                .withCost("costly", 10)
                .flood("cheap", 20_000, 500)
                .flood("costly", 2_500, 500)
                .finish();
        double share = run.ledger.busyHandlers("costly"::equals, 20, 60) / run.ledger.busyHandlers(ALL, 20, 60);
        figures.note("the costly tenant's share", share);
        figures.atMost("relative error", Math.abs(share / 0.5 - 1), 0.1);
    }

    /** Compares the rate with that of a queue without tenants, from the moment at which the consumers start. */
    static void ofLoneTenant(TenantFleet fleet, long seed, Figures figures) {
        double ratio = secondsForBacklog(new TenantSimulation(fleet, seed, Map.of()))
                / secondsForBacklog(new TenantSimulation(fleet, seed, TENANTS));
        figures.atLeast("share of the rate without tenants", ratio, 0.9);
    }

    private static double secondsForBacklog(TenantSimulation run) {
        double seconds = run.flood("a", 60_000, KEYS).runUntilLeft("a", KEYS);
        run.finish();
        return seconds;
    }

    /** A lone tenant's messages suddenly take ten times as long, which must not be mistaken for waiting. */
    static void withSlowerService(TenantFleet fleet, long seed, Figures figures) {
        TenantSimulation run = new TenantSimulation(fleet, seed, TENANTS).flood("a", 40_000, 2 * KEYS);
        double start = run.runUntilLeft("a", 38_000);
        double change = run.runUntilLeft("a", 30_000);
        run.workers.forEach(worker -> worker.setSpeed(0.1));
        double end = run.runUntilLeft("a", 5_000);
        run.finish();
        figures.note("seconds for the first 2,000 messages", start);
        figures.atLeast("capacity in use before", run.utilisation(start, change), 0.9);
        figures.atLeast("afterwards", run.utilisation(change, end), 0.9);
    }
}
