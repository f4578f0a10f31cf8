package io.jumpmq.broker.queue.tenant;

import static io.jumpmq.broker.queue.settings.DeliveryLimits.UNLIMITED;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.limit.BackOff;
import io.jumpmq.broker.queue.log.MessageLog;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.log.StateRecords;
import io.jumpmq.broker.queue.log.StoredTimes;
import io.jumpmq.broker.queue.settings.DeliveryLimits;
import io.jumpmq.broker.queue.settings.Rate;
import io.jumpmq.broker.queue.settings.TenantRules;
import io.jumpmq.broker.queue.settings.TenantSettings;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Which tenants {@link Tenants} keeps, and that a new leader finds the same tenant under each number. */
class TenantTableTest {
    private static final long NOW = 1_800_000_000_000L;
    private static final TenantRules HOURLY =
            new TenantRules(1, new DeliveryLimits(Rate.parse("1/h"), UNLIMITED), UNLIMITED, TenantRules.NOT_PAUSED);

    private final TreeMap<Long, Stored> stored = new TreeMap<>();
    private long nextPosition;
    private Tenants<FakeTenant> tenants = start(100, 100);

    @Test
    void newRulesApplyToKnownAndToLaterTenants() {
        FakeTenant known = tenants.of("known");

        tenants.adopt(settings(Map.of("known", HOURLY, "later", HOURLY)));

        assertThat(known.rules()).isEqualTo(HOURLY);
        assertThat(tenants.of("later").rules()).isEqualTo(HOURLY);
        assertThat(tenants.of("other").rules()).isEqualTo(TenantRules.DEFAULT);
    }

    @Test
    void aNewLeaderFindsEachTenantUnderItsNumber() {
        List<FakeTenant> before = IntStream.range(0, 70)
                .mapToObj(i -> numbered("%0255d".formatted(i)))
                .toList();
        assertThat(stored).as("one record for every 32 tenants").hasSize(3);

        tenants = start(100, 100);

        assertThat(before)
                .allSatisfy(
                        old -> assertThat(tenants.ofStored(old.number()).name()).isEqualTo(old.name()));
        assertThat(numbered("new").number()).isEqualTo(70);
        assertThat(stored).hasSize(3);
    }

    @Test
    void aNewLeaderDeletesARecordThatWasReplacedJustBeforeACrash() {
        numbered("a");
        Map<Long, Stored> replaced = Map.copyOf(stored);
        numbered("b");
        Map<Long, Stored> latest = Map.copyOf(stored);
        stored.putAll(replaced);

        tenants = start(100, 100);

        assertThat(stored).containsOnlyKeys(latest.keySet());
    }

    @Test
    void aTenantKeepsItsNumber() {
        int number = numbered("a").number();

        assertThat(numbered("a").number()).isEqualTo(number);
    }

    @Test
    void aTenantWithMessagesGetsNoNumber() {
        tenants.of("ready").ready = 1;
        tenants.of("unsettled").held();

        assertThat(numbered("ready").number()).isEqualTo(Tenants.NO_NUMBER);
        assertThat(numbered("unsettled").number()).isEqualTo(Tenants.NO_NUMBER);
    }

    @Test
    void tenantsBeyondTheLastNumberGetNone() {
        tenants = start(2, 100);

        assertThat(List.of(numbered("a"), numbered("b"), numbered("c")))
                .map(Tenant::number)
                .containsExactly(0, 1, Tenants.NO_NUMBER);
    }

    @Test
    void aNumberThatStoredMessagesHaveIsNotReusedAlthoughItsNameIsLost() {
        assertThat(tenants.ofStored(0)).isNull();

        assertThat(numbered("a").number()).isOne();
    }

    @Test
    void aForgottenTenantsNumberIsFreeForThisLeaderAndTheNext() {
        IntStream.range(0, 40).forEach(i -> numbered("t" + i).ready = i == 35 ? 0 : 1);

        tenants.forgetIdle(0, NOW);
        assertThat(start(100, 100).find("t35")).isNull();
        assertThat(numbered("new").number()).isEqualTo(35);
    }

    @Test
    void aNewTenantReplacesTheLeastRecentlyUsedIdleOne() {
        tenants = start(100, 3);
        tenants.of("busy").ready = 1;

        use("a", "b", "a", "c");

        assertThat(names()).containsExactlyInAnyOrder("busy", "a", "c");
    }

    @Test
    void theTableShrinksGraduallyAfterManyTenantsWereBusy() {
        tenants = start(100, 3);
        IntStream.range(0, 20).forEach(i -> tenants.of("t" + i).ready = 1);
        assertThat(names()).hasSize(20);
        tenants.all().forEach(tenant -> tenant.ready = 0);

        use("a");
        assertThat(names()).hasSize(17);

        use("b", "c", "d", "e", "f", "g");
        assertThat(names()).containsExactly("e", "f", "g");
    }

    @Test
    void withoutMemoryOnlyTenantsWithMessagesOrABackOffStay() {
        tenants.of("ready").ready = 1;
        tenants.of("unsettled").held();
        tenants.of("backing-off").setBackOff(new BackOff(NOW + 1_000));
        long footprint = tenants.footprint();
        use("idle", "limited");
        waitForRate("limited");

        tenants.forgetIdle(0, NOW);

        assertThat(names()).containsExactlyInAnyOrder("ready", "unsettled", "backing-off");
        assertThat(tenants.footprint()).isEqualTo(footprint);
    }

    @Test
    void aMemoryLimitHalvesTheTableButKeepsTenantsThatAreBusyOrWaitForTheirRate() {
        tenants.of("busy").ready = 1;
        waitForRate("rate");
        IntStream.range(100, 118).forEach(i -> use("t" + i));
        long footprint = tenants.footprint();

        tenants.forgetIdle(footprint, NOW);
        assertThat(names()).hasSize(20);

        tenants.forgetIdle(footprint - 1, NOW);
        assertThat(names()).hasSizeBetween(9, 10).contains("busy", "rate", "t117");
    }

    @Test
    void aLongNameCountsTowardsTheFootprint() {
        use("a");
        long one = tenants.footprint();

        use("b".repeat(201));

        assertThat(tenants.footprint()).isEqualTo(2 * one + 200);
    }

    /** Starts a table from the stored records, as a new leader does. */
    private Tenants<FakeTenant> start(int numbers, int remembered) {
        StateRecords states = new StateRecords(log(), true, () -> nextPosition++, new StoredTimes());
        Tenants<FakeTenant> table = new Tenants<>(settings(Map.of()), states, numbers, remembered, FakeTenant::new);
        for (Stored record : List.copyOf(stored.values())) {
            states.recovered(record);
            table.recovered(record);
        }
        table.restore();
        return table;
    }

    /** A log that only appends to and deletes from {@link #stored}. */
    private MessageLog log() {
        return (MessageLog) Proxy.newProxyInstance(
                MessageLog.class.getClassLoader(), new Class<?>[] {MessageLog.class}, (log, method, arguments) -> {
                    switch (method.getName()) {
                        case "append" -> {
                            QueueEntry entry = (QueueEntry) arguments[0];
                            stored.put(entry.position(), entry.stored(true));
                        }
                        case "delete" -> stored.remove((Long) arguments[0]);
                        default -> throw new UnsupportedOperationException(method.getName());
                    }
                    return true;
                });
    }

    private static TenantSettings settings(Map<String, TenantRules> overridden) {
        return new TenantSettings("tenant", 0, TenantRules.DEFAULT, overridden);
    }

    private FakeTenant numbered(String name) {
        FakeTenant tenant = tenants.of(name);
        tenants.number(tenant);
        return tenant;
    }

    private void waitForRate(String name) {
        tenants.adopt(settings(Map.of(name, HOURLY)));
        tenants.of(name).handedOut(NOW);
    }

    private void use(String... names) {
        List.of(names).forEach(tenants::of);
    }

    private List<String> names() {
        return tenants.all().stream().map(Tenant::name).toList();
    }
}
