package io.jumpmq.broker.queue.retry;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.tenant.FakeTenant;
import io.jumpmq.broker.queue.tenant.Tenant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Which of the {@link PackedKeys} becomes due next, and how many may be due together. */
class DueKeysTest {
    private static final int MAX_DUE_KEYS = 12;

    private final PackedKeys packed = new PackedKeys(MAX_DUE_KEYS);
    private final Tenant a = new FakeTenant("a");
    private final Tenant b = new FakeTenant("b");
    private long lastId;

    private KeyState key(Tenant tenant, long dueMillis) {
        lastId++;
        KeyState state = new KeyState(lastId, ("k" + lastId).getBytes(UTF_8), 0);
        state.position = lastId;
        state.tenant = tenant;
        state.dueMillis = dueMillis;
        return state;
    }

    private long pack(Tenant tenant, long dueMillis) {
        packed.pack(key(tenant, dueMillis));
        return lastId;
    }

    private void packMany(Tenant tenant) {
        for (int i = 0; i < 100; i++) {
            pack(tenant, 1_000 + i);
        }
    }

    /** Makes as many keys due as the limit allows. */
    private List<KeyState> makeDue() {
        List<KeyState> due = new ArrayList<>();
        while (packed.nextDueMillis() != QueueEntry.NEVER) {
            KeyState state = packed.unpack(packed.nextId());
            packed.setDue(state, true);
            due.add(state);
        }
        return due;
    }

    private boolean review() {
        return packed.widenStalled(tenant -> true);
    }

    @Test
    void keysOfAllTenantsBecomeDueInTheOrderOfTheirTimes() {
        long late = pack(a, 3_000);
        long first = pack(b, 1_000);
        long second = pack(a, 2_000);

        assertThat(packed.nextDueMillis()).isEqualTo(1_000);
        assertThat(makeDue()).extracting(KeyState::id).containsExactly(first, second, late);
    }

    @Test
    void noTenantIsForgottenIfSeveralAreDueAtTheSameTime() {
        List<Long> ids = List.of(pack(a, 1_000), pack(b, 1_000), pack(new FakeTenant("c"), 1_000));

        assertThat(makeDue()).extracting(KeyState::id).isEqualTo(ids);
    }

    @Test
    void tenantsShareTheLimitEqually() {
        packMany(a);
        packMany(b);
        assertThat(packed.mayBecomeDue(key(a, 0))).isTrue();

        List<KeyState> due = makeDue();

        assertThat(due)
                .hasSize(MAX_DUE_KEYS)
                .filteredOn(key -> a.equals(key.tenant))
                .hasSize(MAX_DUE_KEYS / 2);
        assertThat(packed.mayBecomeDue(key(a, 0))).isFalse();
        assertThat(packed.mayBecomeDue(key(new FakeTenant("new"), 0))).isTrue();
    }

    @Test
    void theLimitDoublesWhileNoDueKeyIsDelivered() {
        packMany(a);
        makeDue();

        assertThat(review()).as("the first review has nothing to compare with").isFalse();
        assertThat(review()).isTrue();
        assertThat(makeDue()).hasSize(MAX_DUE_KEYS);
        assertThat(review()).isTrue();
        assertThat(makeDue()).hasSize(2 * MAX_DUE_KEYS);
    }

    @Test
    void theLimitStaysWhileDueKeysAreDeliveredOrTheTenantMayGetNone() {
        packMany(a);
        List<KeyState> due = makeDue();
        review();

        packed.setDue(due.get(0), false);
        assertThat(makeDue()).hasSize(1);

        assertThat(review()).isFalse();
        assertThat(packed.widenStalled(tenant -> false)).isFalse();
        assertThat(makeDue()).isEmpty();
    }

    @Test
    void theLimitFallsAgainOnceTheDueKeysAreDelivered() {
        packMany(a);
        List<KeyState> due = makeDue();
        review();
        review();
        due.addAll(makeDue());

        due.forEach(key -> packed.setDue(key, false));

        assertThat(makeDue()).hasSize(MAX_DUE_KEYS);
    }

    @Test
    void theLimitStaysWhileAnOutageWithholdsTheKeys() {
        Outage outage = new Outage(new RecordingGate(), null);
        KeyState failed = key(a, 5_000);
        failed.outage = outage;
        packed.pack(failed);
        packMany(a);
        makeDue();
        review();

        outage.budget().beginOutage(0);
        assertThat(review()).isFalse();

        outage.budget().open();
        assertThat(review()).isTrue();
    }

    @Test
    void onlyAKeyThatHasFailedBelongsToItsTenantsOutage() {
        KeyState failed = key(a, 1_000);
        failed.outage = new Outage(new RecordingGate(), null);
        packed.pack(failed);
        long postponed = pack(a, 2_000);

        assertThat(packed.peek(failed.id).outage).isSameAs(failed.outage);
        assertThat(packed.peek(postponed).outage).isNull();
    }

    @Test
    void aShorterDelayMakesAKeyDueEarlier() {
        long first = pack(a, 5_000);
        long second = pack(b, 6_000);

        assertThat(packed.shortenDelay(second, 4_000)).isTrue();
        assertThat(packed.shortenDelay(second + 1, 0)).isFalse();
        assertThat(packed.nextId()).isEqualTo(second);

        packed.shortenDelays(a, 3_000, key -> true);
        assertThat(packed.nextDueMillis()).isEqualTo(3_000);
        assertThat(packed.nextId()).isEqualTo(first);
    }

    @Test
    void aKeyIsFoundByItsText() {
        pack(a, 1_000);
        long id = pack(a, 1_000);

        assertThat(packed.idsOf(("k" + id).getBytes(UTF_8))).containsExactly(id);
    }

    @Test
    void aFurtherTenantTakesMoreMemoryThanAFurtherKey() {
        pack(a, 1_000);
        long ofOne = packed.footprint();
        pack(a, 1_000);
        long ofKey = packed.footprint() - ofOne;
        pack(b, 1_000);

        assertThat(ofKey).isBetween(50L, 100L);
        assertThat(ofOne).isGreaterThan(3 * ofKey);
        assertThat(packed.footprint()).isEqualTo(2 * ofOne + ofKey);
    }
}
