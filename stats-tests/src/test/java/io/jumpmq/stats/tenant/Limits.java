package io.jumpmq.stats.tenant;

import static io.jumpmq.stats.tenant.TenantSimulation.ALL;
import static io.jumpmq.stats.tenant.TenantSimulation.SMALL;
import static io.jumpmq.stats.tenant.TenantSimulation.TENANTS;

import io.jumpmq.broker.catalog.TenantOverride;
import io.jumpmq.stats.simulation.Figures;
import java.util.Map;

/** Measures how exactly a limit holds, and what it does to other tenants. */
final class Limits {
    private static final int PER_SECOND = 200;
    private static final int SECONDS = 20;

    /** A limit or pause of one tenant. */
    record Restraint(TenantOverride.Rule rule, String value) {
        @Override
        public String toString() {
            return rule == TenantOverride.Rule.PAUSE ? rule.field() : rule.field() + " " + value;
        }
    }

    private Limits() {}

    /** One tenant has a backlog, under the rate that this argument sets. */
    static void rate(TenantFleet fleet, String argument, long seed, Figures figures) {
        TenantSimulation run = new TenantSimulation(
                        fleet, seed, Map.of("x-tenant-word", 1, argument, PER_SECOND + "/s"))
                .flood("a", 10 * PER_SECOND, 100_000)
                .finish();
        long[] millis = run.ledger.deliveryMillis(ALL);
        int most = 0;
        for (int first = 0, last = 0; last < millis.length; last++) {
            while (millis[last] - millis[first] >= 1_000) {
                first++;
            }
            most = Math.max(most, last - first + 1);
        }
        int counted = millis.length * 4 / 5; // The last messages may all belong to one member.
        figures.atMost("most deliveries in a second", most, PER_SECOND + 1);
        figures.atLeast("share of the rate", 1_000.0 * counted / (millis[counted] - millis[0]) / PER_SECOND, 0.95);
    }

    /** Compares a restrained tenant's flood with a run without it. The tenant may use up to one consumer. */
    static void restrained(Restraint restraint, long seed, Figures figures) {
        TenantSimulation control = new TenantSimulation(TenantFleet.USUAL, seed, TENANTS)
                .withSmallTenants(0.5)
                .runFor(5);
        TenantSimulation run = new TenantSimulation(TenantFleet.USUAL, seed, TENANTS)
                .override(new TenantOverride("big", restraint.rule, restraint.value))
                .withSmallTenants(0.5)
                .runFor(5)
                .flood("big", 10_000, 10_000);
        int neededWithout = mostNeededConsumers(control);
        figures.atMost(
                "needed consumers",
                mostNeededConsumers(run),
                neededWithout + (restraint.rule == TenantOverride.Rule.PAUSE ? 0 : 1));
        figures.note("without the flood", neededWithout);
        figures.atMost("buckets moved", (double) run.figures().bucketsMoved(), (double)
                control.figures().bucketsMoved());
        run.override().finish();
        double p99Without = control.finish().ledger.percentile(99, SMALL, 5, 3 + SECONDS);
        figures.atMost("p99", run.ledger.percentile(99, SMALL, 5, 3 + SECONDS), p99Without + 0.1);
        figures.note("without the flood", p99Without);
    }

    private static int mostNeededConsumers(TenantSimulation run) {
        int most = 0;
        for (int second = 0; second < SECONDS; second++) {
            most = Math.max(most, run.runFor(1).figures().verdict().neededConsumers());
        }
        return most;
    }
}
