package io.jumpmq.stats.tenant;

import static io.jumpmq.stats.tenant.TenantFleet.Work.JITTERED;
import static io.jumpmq.stats.tenant.TenantFleet.concurrent;
import static io.jumpmq.stats.tenant.TenantSimulation.ALL;
import static io.jumpmq.stats.tenant.TenantSimulation.TENANTS;

import io.jumpmq.stats.simulation.Figures;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks what a delivery window costs and saves, and prints the figures in docs/internals/turns.md. */
class WindowTargetsTest {
    private record Start(boolean hasTenants, boolean statesConcurrency) {}

    private static final List<Start> STARTS =
            List.of(new Start(false, false), new Start(true, false), new Start(false, true), new Start(true, true));

    @Test
    void aFirstBatchFillsAtOnceWithAStatedConcurrency() throws IOException {
        TenantFleet fleet = concurrent(1, 1, JITTERED, 1_000_000);
        TenantTargetsTest.check(
                "first-batch", STARTS, (start, seed, figures) -> start(fleet, start, 50, seed, figures));
    }

    @Test
    @Tag("slow")
    void aThousandHandlersStartAtOnceWithAStatedConcurrency() throws IOException {
        TenantFleet fleet = concurrent(1, 1_000, JITTERED, 30_000);
        TenantTargetsTest.check(
                "first-jobs", STARTS, (start, seed, figures) -> start(fleet, start, 1_000, seed, figures));
    }

    /** Measures the time until a consumer has this many messages. */
    private static void start(TenantFleet fleet, Start start, int messages, long seed, Figures figures) {
        TenantSimulation run = new TenantSimulation(
                        fleet, seed, start.hasTenants ? TENANTS : Map.of(), start.statesConcurrency ? messages : 0)
                .flood("a", 10 * messages, 100_000);
        while (run.queue.unacknowledged() < messages && run.second() < 600) {
            run.runFor(0.1);
        }
        figures.atMost("seconds", run.second(), start.statesConcurrency ? 1 : 150);
    }

    @Test
    @Tag("slow")
    void aWorkerThatHangsWithoutAPrefetchLimitHoldsFewMessages() throws IOException {
        TenantTargetsTest.check("hang", List.of(concurrent(3, 1, JITTERED, 20)), (fleet, seed, figures) -> {
            TenantSimulation run = new TenantSimulation(fleet, seed, Map.of());
            for (int message = 0; message < 5_000; message++) {
                run.workers.get(0).setSpeed(run.second() < 20 ? 1 : 0);
                run.flood("a", 1, 20_000).runFor(0.02);
            }
            figures.atMost("percentage held for over 5 s", 100 * run.ledger.shareSlowerThan(5, 20, 95), 2);
            figures.note("median", run.ledger.percentile(50, ALL, 20, 95));
        });
    }
}
