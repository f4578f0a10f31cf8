package io.jumpmq.stats.tenant;

import static io.jumpmq.stats.tenant.TenantSimulation.SMALL;
import static io.jumpmq.stats.tenant.TenantSimulation.TENANTS;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.ring.hash.ElasticHash;
import io.jumpmq.stats.simulation.Figures;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * One tenant publishes many messages at once, while small tenants use half of the capacity.
 *
 * @param cost how many times as long the flood's messages take as the others
 * @param p99Seconds the target for the small tenants with the {@linkplain TenantFleet#USUAL usual fleet}
 */
record Flood(int messages, int keys, int cost, double p99Seconds) {
    static final Flood MANY_KEYS = new Flood(30_000, 10_000, 1, 1);
    static final Flood FEW_KEYS = new Flood(30_000, 20, 1, 1);
    static final Flood COSTLY = new Flood(3_000, 10_000, 10, 5);

    private static final String TENANT = "big";

    /** A flood of a fifth of the size, which gives its first seconds, the worst ones, more weight. */
    Flood shortened() {
        return new Flood(messages / 5, keys, cost, p99Seconds);
    }

    void run(TenantFleet fleet, long seed, Figures figures) {
        TenantSimulation run = warmedUp(fleet, seed).withCost(TENANT, cost);
        double start = run.second();
        run.flood(TENANT, messages, keys);
        double end = run.runUntilLeft(TENANT, 0);
        run.finish();
        figures.note("median", run.ledger.percentile(50, SMALL, start, end));
        figures.atMost("p99", run.ledger.percentile(99, SMALL, start, end), target(fleet));
        if (equals(MANY_KEYS) && fleet.handlers() == 1) {
            figures.atLeast("capacity in use", run.utilisation(start, end), 0.9);
        } else if (keys == MANY_KEYS.keys && fleet.handlers() * fleet.consumers() * 10 < messages) {
            // At the end of a short flood, the members that have finished their part are idle.
            figures.atLeast("capacity in use in the first half", run.utilisation(start, (start + end) / 2), 0.9);
        } else {
            figures.note("capacity in use", run.utilisation(start, end));
        }
        figures.note("buckets moved", (double) run.figures().bucketsMoved());
    }

    /**
     * Longer work lengthens the target. So do a round trip and a batch, because a consumer must hold enough messages to
     * cover them, and no message overtakes those.
     */
    private double target(TenantFleet fleet) {
        double heldMillis = fleet.roundTripMillis() + (fleet.batch() - 1) * fleet.workMillis();
        return Math.max(p99Seconds, 15 * fleet.workMillis() / 1_000) + 4 * heldMillis / 1_000;
    }

    /** The usual fleet has run for 10 s. */
    private static TenantSimulation warmedUp(TenantFleet fleet, long seed) {
        return new TenantSimulation(fleet, seed, TENANTS)
                .withSmallTenants(0.5)
                .runFor(Math.max(6_000 / fleet.capacity(), 12 * fleet.workMillis() / 1_000));
    }

    /** One member slows down during a flood, so much that it cannot even serve its small tenants. */
    static void withSlowMember(TenantFleet fleet, double speed, long seed, Figures figures) {
        TenantSimulation run =
                warmedUp(fleet, seed).flood(TENANT, 15_000, MANY_KEYS.keys).runFor(2);
        double start = run.second();
        run.workers.get(0).setSpeed(speed);
        run.runFor(45);
        run.workers.get(0).setSpeed(1);
        run.finish();
        figures.note("p99 in the first 25 s", run.ledger.percentile(99, SMALL, start, start + 25));
        if (speed == 0) { // A stalled member loses its buckets after about 6 s.
            figures.atMost("p95 after 4 to 6 s", run.ledger.percentile(95, SMALL, start + 4, start + 6), 3);
        }
        figures.atMost("p99 afterwards", run.ledger.percentile(99, SMALL, start + 25, start + 40), 1);
    }

    /** In a queue without tenants, one key has a backlog of 20 s, and another key of its bucket gets a few messages. */
    static void onOneKey(TenantFleet fleet, long seed, Figures figures) {
        TenantSimulation run = new TenantSimulation(fleet, seed, Map.of()).flood("hot", 1_000, 1);
        int bucket = bucketOf(run.keyOf("hot", 0));
        int neighbour = IntStream.iterate(0, key -> key + 1)
                .filter(key -> bucketOf(run.keyOf("small", key)) == bucket)
                .findFirst()
                .orElseThrow();
        for (int message = 0; message < 20; message++) {
            run.runFor(0.5).publish("small", neighbour);
        }
        run.finish();
        figures.atMost("the neighbour's longest wait", run.ledger.percentile(99, SMALL, 0, run.second()), 0.1);
    }

    private static int bucketOf(String key) {
        return ElasticHash.bucket(key.getBytes(UTF_8), ElasticSettings.DEFAULT.buckets());
    }
}
