package io.jumpmq.stats.tenant;

import static io.jumpmq.stats.tenant.TenantFleet.USUAL;
import static io.jumpmq.stats.tenant.TenantFleet.Work.CONSTANT;
import static io.jumpmq.stats.tenant.TenantFleet.Work.EXPONENTIAL;
import static io.jumpmq.stats.tenant.TenantFleet.Work.JITTERED;
import static io.jumpmq.stats.tenant.TenantFleet.concurrent;

import io.jumpmq.broker.catalog.TenantOverride.Rule;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.stats.simulation.Figures;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that tenants and keys take turns, and prints the figures in docs/internals/turns.md. */
@Tag("slow")
class TenantTargetsTest {
    private static final List<TenantFleet> ONE = List.of(USUAL);
    private static final List<TenantFleet> PREFETCHES =
            List.of(USUAL.withPrefetch(1), USUAL.withPrefetch(250), USUAL.withPrefetch(0));
    private static final List<TenantFleet> BALANCES =
            List.of(USUAL.withBalance(Balance.KEYS), USUAL.withBalance(Balance.LOAD), USUAL.withBalance(Balance.FREE));
    private static final List<TenantFleet> DELAYED_ACKS = List.of(
            USUAL.withRoundTrip(50),
            USUAL.withPrefetch(0).withRoundTrip(200),
            USUAL.withPrefetch(0).withBatch(10),
            USUAL.withPrefetch(250).withBatch(50));

    /** About 1,000 handlers. Between them, these have each kind of work in one consumer and in twelve. */
    private static final List<TenantFleet> CONCURRENT = List.of(
            concurrent(1, 1_000, CONSTANT, 20),
            concurrent(12, 84, CONSTANT, 1_000),
            concurrent(1, 1_000, JITTERED, 1_000),
            concurrent(12, 84, JITTERED, 20),
            concurrent(1, 1_000, EXPONENTIAL, 1_000),
            concurrent(12, 84, EXPONENTIAL, 20));

    private static final List<TenantFleet> LONG_WORK =
            CONCURRENT.stream().filter(fleet -> fleet.workMillis() == 1_000).toList();

    @Test
    void aFloodDoesNotDelaySmallTenants() throws IOException {
        check("flood", ONE, Flood.MANY_KEYS::run);
        check("flood-on-20-keys", ONE, Flood.FEW_KEYS::run);
        check("costly-flood", ONE, Flood.COSTLY::run);
    }

    @Tag("sweep")
    @Test
    void aFloodDoesNotDelaySmallTenantsInOtherFleets() throws IOException {
        check("flood-all", join(PREFETCHES, BALANCES, DELAYED_ACKS), Flood.MANY_KEYS.shortened()::run);
        check("flood-concurrent", CONCURRENT, Flood.MANY_KEYS::run);
    }

    @Tag("sweep")
    @Test
    void aFloodOnFewKeysDoesNotDelaySmallTenantsInOtherFleets() throws IOException {
        check("flood-on-20-keys-all", join(PREFETCHES, BALANCES), Flood.FEW_KEYS.shortened()::run);
    }

    @Tag("sweep")
    @Test
    void aCostlyFloodDoesNotDelaySmallTenantsInOtherFleets() throws IOException {
        check("costly-flood-all", join(PREFETCHES, BALANCES, LONG_WORK), Flood.COSTLY.shortened()::run);
    }

    @Test
    void aSlowOrStalledMemberDoesNotDelaySmallTenantsDuringAFlood() throws IOException {
        check("slow-member", ONE, (fleet, seed, figures) -> Flood.withSlowMember(fleet, 1.0 / 3, seed, figures));
        check("stalled-member", ONE, (fleet, seed, figures) -> Flood.withSlowMember(fleet, 0, seed, figures));
    }

    @Test
    void tenantsShareTheConsumersByWeight() throws IOException {
        check("weights", ONE, Shares::byWeight);
    }

    @Test
    void tenantsShareTimeAndNotMessages() throws IOException {
        check("costs", ONE, Shares::byTime);
    }

    @Tag("sweep")
    @Test
    void tenantsShareOtherFleetsByWeight() throws IOException {
        check("weights-all", join(PREFETCHES, BALANCES, DELAYED_ACKS.subList(2, 4), LONG_WORK), Shares::byWeight);
    }

    @Test
    void aLoneTenantGetsAllHandlers() throws IOException {
        check("lone-tenant", List.of(concurrent(1, 1_000, EXPONENTIAL, 20)), Shares::ofLoneTenant);
    }

    @Tag("sweep")
    @Test
    void aLoneTenantKeepsAllHandlersWhenTheServiceBecomesTenTimesSlower() throws IOException {
        check("slower-service", CONCURRENT, Shares::withSlowerService);
    }

    @Test
    void aRateIsUsedAndNeverExceeded() throws IOException {
        List<TenantFleet> fleets =
                join(ONE, PREFETCHES, List.of(USUAL.withRoundTrip(50), concurrent(1, 1_000, EXPONENTIAL, 1_000)));
        check("delivery-rate", fleets, (fleet, seed, figures) -> Limits.rate(fleet, "x-delivery-rate", seed, figures));
        check("tenant-rate", fleets, (fleet, seed, figures) -> Limits.rate(fleet, "x-tenant-rate", seed, figures));
    }

    @Test
    void aLimitedOrPausedTenantAffectsNoOther() throws IOException {
        check(
                "limited-tenant",
                List.of(
                        new Limits.Restraint(Rule.RATE, "20/s"),
                        new Limits.Restraint(Rule.MAX_UNACKED, "1"),
                        new Limits.Restraint(Rule.PAUSE, "" + Long.MAX_VALUE)),
                Limits::restrained);
    }

    @Test
    void aKeysBacklogDelaysNoOtherKeyOfItsBucket() throws IOException {
        List<TenantFleet> fleets = new ArrayList<>();
        for (int handlers : List.of(1, 100)) {
            List.of(1, 20, 0)
                    .forEach(prefetch ->
                            fleets.add(concurrent(12, handlers, JITTERED, 20).withPrefetch(prefetch)));
        }
        check("neighbour", fleets, Flood::onOneKey);
    }

    @SafeVarargs
    private static List<TenantFleet> join(List<TenantFleet>... lists) {
        List<TenantFleet> all = new ArrayList<>();
        for (List<TenantFleet> list : lists) {
            all.addAll(list);
        }
        return all;
    }

    @SuppressWarnings("SystemOut") // Meant to be read in the build's output.
    static <S> void check(String name, List<S> setups, Figures.Run<S> run) throws IOException {
        String file = "tenants/" + name + ".txt";
        Figures.check(file, setups, run);
        System.out.println(name + "\n" + Files.readString(Path.of("target", file)));
    }
}
