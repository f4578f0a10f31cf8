package io.jumpmq.broker.queue.elastic.turns;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.limit.BackOff;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.stats.TenantFigures.Hold;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The lanes of a tenant that may not deliver wait, return in their order, and do not count as lag meanwhile. */
class TenantRestraintsTest {
    private final TurnsUnderTest test = new TurnsUnderTest();
    private final TenantRestraints restraints = test.restraints;
    private final TenantShare tenant = test.tenant("a");
    private final RankedLine line = test.line(test.owner, "a", 0, 5, true);

    private void holdUntil(long millis, RankedLine... lines) {
        for (RankedLine held : lines) {
            held.lane().tenant().awaitTrial(millis);
            restraints.holdsBack(held.lane().tenant(), 0);
            restraints.setAside(held);
        }
    }

    @Test
    void aLaneReturnsWhenItsTenantMayDeliver() {
        assertThat(restraints.nextDeadline()).isEqualTo(QueueEntry.NEVER);
        holdUntil(500, line);
        assertThat(test.owner.hasDeliverable()).isFalse();
        assertThat(restraints.nextDeadline()).isEqualTo(500);
        assertThat(restraints.releaseOne(499)).isNull();

        assertThat(restraints.releaseOne(500)).isNotNull();

        assertThat(test.owner.hasDeliverable()).isTrue();
        assertThat(restraints.releaseOne(500)).isNull();
        assertThat(restraints.nextDeadline()).as("the next review").isEqualTo(1_000);
    }

    @Test
    void tenantsThatMayDeliverAtTheSameTimeAllReturnInTheirOrder() {
        Owner other = new Owner(test.turns);
        holdUntil(500, line, test.line(other, "b", 1, 1, true));

        assertThat(restraints.releaseOne(500)).isNotNull();
        assertThat(List.of(test.owner.hasDeliverable(), other.hasDeliverable())).containsExactly(true, false);

        assertThat(restraints.releaseOne(500)).isNotNull();
        assertThat(other.hasDeliverable()).isTrue();
    }

    @Test
    void aLaneWithAnUrgentLineReturnsFirst() {
        Owner other = new Owner(test.turns);
        RankedLine urgent = test.line(other, "a", 1, 1, true);
        urgent.offer(true, test.turns.dueRank(true), -1);
        holdUntil(500, line, urgent);

        restraints.releaseOne(500);

        assertThat(List.of(test.owner.hasDeliverable(), other.hasDeliverable())).containsExactly(false, true);
    }

    @Test
    void aLineThatBecomesUrgentBringsItsLaneBack() {
        holdUntil(500, line);

        line.offer(true, test.turns.dueRank(true), -1);

        assertThat(test.owner.hasDeliverable()).isTrue();
    }

    @Test
    void aBacklogIsLagAgainASecondAfterItWasLastHeldBack() {
        holdUntil(500, line);
        restraints.holdsBack(tenant, 400);
        restraints.releaseOne(500);

        restraints.review(1_000);
        assertThat(test.owner.ready()).isZero();
        assertThat(restraints.causeOfWait(tenant, 1_000)).isEqualTo(Hold.TRIAL);
        restraints.review(1_999);
        assertThat(test.owner.ready()).isZero();

        restraints.review(2_000);
        assertThat(test.owner.ready()).isEqualTo(5);
        assertThat(restraints.causeOfWait(tenant, 2_000)).isNull();
        assertThat(restraints.nextDeadline()).isEqualTo(QueueEntry.NEVER);
    }

    @Test
    void aBacklogIsNoLagWhileItsTenantStillMayNotDeliver() {
        tenant.awaitTrial(2_000);
        restraints.holdsBack(tenant, 0);

        restraints.review(1_000);
        assertThat(tenant.isRestrained()).isTrue();
        restraints.review(2_000);
        assertThat(tenant.isRestrained()).isFalse();
    }

    @Test
    void aTenantWithoutMessagesIsForgottenAlthoughItMayNotDeliver() {
        holdUntil(60_000, line);
        test.turns.assign(line, tenant, test.owner, 0);

        restraints.review(1_000);

        assertThat(restraints.tenants()).isEmpty();
        assertThat(restraints.nextDeadline()).isEqualTo(QueueEntry.NEVER);
    }

    @Test
    void aTenantInAnOutageIsShownAsHeldBackAlthoughAProbeMayLeave() {
        tenant.setHasOutage(true);
        assertThat(restraints.causeOfWait(tenant, 0)).isEqualTo(Hold.OUTAGE);

        tenant.setBackOff(new BackOff(500));
        assertThat(restraints.causeOfWait(tenant, 0)).isEqualTo(Hold.BACK_OFF);
    }
}
